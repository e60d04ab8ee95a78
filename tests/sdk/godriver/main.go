// Command godriver makes the calls of the scenarios with the Go library. The contract is in
// ../driver_test.go.
package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strconv"
	"sync"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/testing/testbalancer"
)

const scale = 2

// answer is a line of the output.
type answer map[string]any

type driver struct {
	client *client.Client
	jobs   sync.Map // the meters and holds, by name
	losses sync.Map // the last one of each account

	mu                sync.Mutex
	uncharged, traced map[string]int64 // by account
}

func main() {
	d := &driver{uncharged: map[string]int64{}, traced: map[string]int64{}}
	d.client = must(client.New([]string{cmp.Or(os.Getenv("DRIVER_BALANCER"), os.Getenv("BALLAST_ENDPOINTS"))}, d.options()...))
	defer d.client.Close()
	var calls sync.WaitGroup
	defer calls.Wait()
	for input := json.NewDecoder(os.Stdin); ; {
		var c call
		if input.Decode(&c) != nil {
			return
		}
		calls.Go(func() {
			a := answer{"n": c.N, "outcome": "done"}
			if err := d.do(context.Background(), c, a); err != nil {
				a.fail(err)
			}
			must(fmt.Printf("%s\n", must(json.Marshal(a)))) // a file takes one write at a time
		})
	}
}

func (d *driver) options() []client.Option {
	options := []client.Option{
		client.WithTimeout(must(time.ParseDuration(os.Args[1] + "s"))),
		client.WithOnUncharged(func(c client.Charge) {
			d.losses.Store(c.Account, c)
			if !c.Pending {
				d.count(d.uncharged, c.Account, c.Uncharged)
			}
		}),
		client.WithHook(func(ctx context.Context, c client.Call, next func(context.Context) error) error {
			d.count(d.traced, c.Account, 1)
			return next(ctx)
		}),
	}
	ca := os.Getenv("BALLAST_CA")
	for variable, option := range map[string]func(value string) client.Option{
		"BALLAST_TOKEN":      func(token string) client.Option { return client.WithToken(ca, client.Token(token)) },
		"BALLAST_TOKEN_FILE": func(file string) client.Option { return client.WithTokenFile(ca, file) },
		"DRIVER_BALANCER":    func(address string) client.Option { return client.WithDialOptions(testbalancer.OnlyThrough(address)) },
		"DRIVER_BILL_LATER":  func(limit string) client.Option { return client.WithBillLater(units(limit)) },
		"DRIVER_MAX_PENDING": func(n string) client.Option { return client.WithMaxPending(must(strconv.Atoi(n))) },
	} {
		if value := os.Getenv(variable); value != "" {
			options = append(options, option(value))
		}
	}
	return options
}

// count adds to an account's sum, and returns it.
func (d *driver) count(sums map[string]int64, account string, more int64) int64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	sums[account] += more
	return sums[account]
}

// fail describes an error with the names that the other libraries give it.
func (a answer) fail(err error) {
	a["outcome"], a["message"] = "crash", err.Error()
	if refusal, ok := errors.AsType[*client.RefusedError](err); ok {
		a["outcome"], a["id"] = "refused", refusal.ID
		a["asked"], a["available"] = text(refusal.Asked), text(refusal.Available)
	} else if unknown, ok := errors.AsType[*client.UnknownOutcomeError](err); ok {
		a["outcome"], a["id"] = "unknown", unknown.IDs[0]
	} else if pending, ok := errors.AsType[*client.PendingChargeError](err); ok {
		a["outcome"], a["error"] = "unknown", "PendingChargeError"
		a["pending"], a["request"] = true, pending.Request
	} else if errors.Is(err, client.ErrNotDone) {
		a["outcome"] = "not_done"
	}
	a.name(err)
}

func (a answer) name(err error) {
	switch {
	case errors.Is(err, client.ErrInsufficientFunds):
		a["error"] = "InsufficientFundsError"
	case errors.Is(err, client.ErrVelocityExceeded):
		a["error"] = "VelocityExceededError"
	case errors.Is(err, client.ErrAccountFrozen):
		a["error"] = "AccountFrozenError"
	case errors.Is(err, client.ErrConflict):
		a["error"] = "ConflictError"
	}
}

func units(text string) int64 { return must(amount.Parse(text, scale)) }

func text(units int64) string { return amount.Format(units, scale) }

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
