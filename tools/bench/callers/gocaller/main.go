// Command gocaller makes the calls of ballastbench callers, which builds it with the Go library of
// any checkout. ../languages.go describes its input and output.
package main

import (
	"cmp"
	"context"
	"fmt"
	"log"
	"os"
	"sync"
	"sync/atomic"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"

	"github.com/ballastdb/ballast/client"
)

const estimate, cost = 10, 7

// caller has the works of one caller, by their names.
type caller map[string]func() error

func main() {
	ctx := context.Background()
	var callers []caller
	if os.Getenv("SYSTEM") == "postgres" {
		for _, account := range os.Args[1:] {
			conn, err := pgx.Connect(ctx, "")
			must(err)
			callers = append(callers, withPostgres(ctx, conn, account))
		}
	} else {
		c, err := client.New([]string{os.Getenv("BALLAST_ENDPOINTS")}, client.WithoutChargesDir(),
			client.WithToken(os.Getenv("BALLAST_CA"), client.Token(os.Getenv("BALLAST_TOKEN"))))
		must(err)
		defer func() { must(c.Close()) }()
		for _, account := range os.Args[1:] {
			callers = append(callers, withBallast(ctx, c, account))
		}
	}
	for {
		var work string
		var number, milliseconds int
		if _, err := fmt.Scanln(&work, &number, &milliseconds); err != nil {
			return
		}
		fmt.Println(repeat(callers[:number], work, time.Duration(milliseconds)*time.Millisecond))
	}
}

func repeat(callers []caller, work string, length time.Duration) int64 {
	var count atomic.Int64
	var running sync.WaitGroup
	end := time.Now().Add(length)
	for _, c := range callers {
		running.Go(func() {
			for more := true; more; more = time.Now().Before(end) {
				must(c[work]())
				count.Add(1)
			}
		})
	}
	running.Wait()
	return count.Load()
}

func withBallast(ctx context.Context, c *client.Client, account string) caller {
	var meter *client.Meter
	return caller{
		"job": func() error {
			hold, err := c.OpenHold(ctx, account, estimate, client.ID(newID()))
			if err != nil {
				return err
			}
			defer hold.Close()
			charge, err := hold.Charge(ctx, cost)
			return cmp.Or(err, charge.Err)
		},
		"debit": func() error {
			_, err := c.Debit(ctx, account, cost, client.ID(newID()))
			return err
		},
		"balance": func() error {
			_, err := c.Account(ctx, account)
			return err
		},
		"meter": func() (err error) {
			if meter == nil {
				if meter, err = c.OpenMeter(ctx, account, cost); err != nil {
					return err
				}
			}
			return meter.Add(ctx, cost)
		},
	}
}

func withPostgres(ctx context.Context, conn *pgx.Conn, account string) caller {
	query := func(sql string, args ...any) error {
		var available int64
		return conn.QueryRow(ctx, sql, args...).Scan(&available)
	}
	var step string
	return caller{
		"job": func() error {
			id := newID()
			if err := query("SELECT hold($1, $2, $3)", id, account, estimate); err != nil {
				return err
			}
			return query("SELECT charge($1, $2, $3)", id, account, cost)
		},
		"debit":   func() error { return query("SELECT debit($1, $2, $3)", newID(), account, cost) },
		"balance": func() error { return query("SELECT posted - held FROM wallets WHERE id = $1", account) },
		"meter": func() error {
			previous := step
			step = newID()
			return query("SELECT step($1, $2, $3, $4)", previous, step, account, cost)
		},
	}
}

func newID() string { return uuid.NewV4().String() }

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
