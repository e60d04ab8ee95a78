//go:build lab

package lab

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/pgtest"
	"github.com/ballastdb/ballast/internal/wait"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Each customer starts at the threshold of its top-up policy, so its one debit makes one top-up.
const (
	threshold = 100
	spent     = 30
	topUp     = 500
)

// customers is a load that gives every worker something to do.
type customers struct {
	stop func()

	mu    sync.Mutex
	names []string
}

// signUp lets customers come until stop is called. No call may fail.
func (l *lab) signUp(c *client.Client) *customers {
	ctx, cancel := context.WithCancel(l.t.Context())
	var running sync.WaitGroup
	cu := &customers{stop: func() {
		cancel()
		running.Wait()
	}}
	l.t.Cleanup(cu.stop)
	for caller := range callers {
		running.Go(func() {
			for n := 0; wait.For(ctx, 200*time.Millisecond) == nil; n++ { // a rate that a busy machine's workers can follow
				if err := cu.add(context.WithoutCancel(ctx), c, fmt.Sprintf("customer-%d-%d", caller, n)); err != nil {
					l.t.Errorf("a call failed: %v", err)
					return
				}
			}
		})
	}
	return cu
}

func (cu *customers) add(ctx context.Context, c *client.Client, name string) error {
	if _, err := c.CreateAccount(ctx, name, "usd", client.Limits{}); err != nil {
		return err
	}
	if _, err := c.Credit(ctx, name, threshold); err != nil {
		return err
	}
	if _, err := c.SetTopUpPolicy(ctx, name, client.TopUpPolicy{Threshold: threshold, Amount: topUp, Payment: "card"}); err != nil {
		return err
	}
	if _, err := c.Debit(ctx, name, spent); err != nil {
		return err
	}
	cu.mu.Lock()
	defer cu.mu.Unlock()
	cu.names = append(cu.names, name)
	return nil
}

// entries returns the cluster's whole journal.
func (l *lab) entries(c *client.Client) (all []*ballastv1.Entry) {
	l.t.Helper()
	committed, err := c.CommittedIndex(l.ctx())
	must(l.t, err)
	for answer, err := range c.Watch(l.ctx(), client.From(client.Position{})) {
		must(l.t, err)
		all = append(all, answer.GetEntries()...)
		if answer.GetIndex() >= committed && answer.GetSequence() == answer.GetNewestSequence() {
			break
		}
	}
	return all
}

// awaitEvents waits until the service has each of these entries.
func (co *company) awaitEvents(entries []*ballastv1.Entry) {
	l := co.l
	l.t.Helper()
	l.until("every entry has come as a webhook", func(context.Context) error {
		co.mu.Lock()
		defer co.mu.Unlock()
		for _, e := range entries {
			if got := co.events[e.GetSequence()]; got != kindOf(e) {
				return fmt.Errorf("entry %d of %d is %s, and came as %q", e.GetSequence(), len(entries), kindOf(e), got)
			}
		}
		return nil
	})
}

// awaitEntries waits until the service, PostgreSQL and the archive have each of these entries.
func (co *company) awaitEntries(entries []*ballastv1.Entry) {
	l := co.l
	l.t.Helper()
	co.awaitEvents(entries)
	pgtest.Await(l.t, co.database, fmt.Sprintf("(SELECT count(*) FROM ballast.entries WHERE sequence <= %d) = %[1]d", len(entries)))
	l.until("the archive has every entry, without a gap", func(ctx context.Context) error {
		out, err := l.shell(ctx, co.archive("list -o json")).Output()
		if err != nil {
			return err
		}
		var windows []struct {
			To int `json:"to_sequence"`
		}
		if err := json.Unmarshal(out, &windows); err != nil || len(windows) != 1 || windows[0].To < len(entries) {
			return fmt.Errorf("want %d entries in %s", len(entries), out)
		}
		return nil
	})
}

func kindOf(e *ballastv1.Entry) string {
	return strings.ToLower(strings.TrimPrefix(e.GetKind().String(), "ENTRY_KIND_"))
}

// archive returns a command of ballast archive for the guide's store.
func (co *company) archive(verb string) string {
	return strings.Join(co.store.Env, " ") + " ballast archive " + verb + " s3://ballast/bank"
}

// checkBooks checks that everything has arrived exactly, once the customers have stopped.
func (co *company) checkBooks(c *client.Client, cu *customers) {
	l := co.l
	l.t.Helper()
	const balance = threshold - spent + topUp
	for _, name := range cu.names {
		l.until(name+" has its writes and its top-up, once each", func(ctx context.Context) error {
			got, err := c.Account(ctx, name)
			if err == nil && got.Posted != balance {
				err = fmt.Errorf("it has %d, want %d", got.Posted, balance)
			}
			return err
		})
	}
	entries := l.entries(c)
	co.awaitEntries(entries)
	db := pgtest.Session(l.t, co.database)
	ctx := l.ctx()
	count := func(rows string, args ...any) (n int) {
		must(l.t, db.QueryRow(ctx, "SELECT count(*) FROM "+rows, args...).Scan(&n))
		return n
	}
	for _, e := range entries {
		if count("ballast.entries WHERE sequence = $1 AND kind = $2", e.GetSequence(), kindOf(e)) != 1 {
			l.t.Fatalf("PostgreSQL has another row for %v", e)
		}
	}
	rows := count("ballast.entries")
	right := count("ballast.accounts WHERE posted = $1::numeric / 100", balance)
	co.mu.Lock()
	defer co.mu.Unlock()
	l.t.Logf("%d customers, %d acknowledged writes, %d cards charged, %d right balances in PostgreSQL",
		len(cu.names), 4*len(cu.names), len(co.charges), right)
	l.t.Logf("%d entries, %d webhooks (and %d repeats), %d rows in PostgreSQL", len(entries), len(co.events), co.repeats, rows)
	l.t.Logf("requests for a charge, by host: %v", co.chargedBy)
	if len(co.charges) != len(cu.names) || right != len(cu.names) || len(co.events) != len(entries) || rows != len(entries) {
		l.t.Error("want one charge and one balance for each customer, and one webhook and one row for each entry")
	}
}
