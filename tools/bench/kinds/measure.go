package kinds

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/tools/bench/driver"
)

// batch is how many operations are applied at a time, like in a proposal.
const batch = 500

// Command returns the benchmark of the kinds of operations.
func Command() *cobra.Command {
	cmd := &cobra.Command{Use: "kinds", Short: "Measure what applying each kind of operation costs, in this program and on one core"}
	return driver.Command(cmd, 1, func(ctx context.Context, r *driver.Run, _ []string) error {
		if cmd.Flags().Changed("ballastd") {
			return errors.New("--ballastd has no effect: this measures the ledger that is built into ballastbench")
		}
		return r.Alternate(ctx, "takes as long as this many transfers", driver.Subject{Name: "ballast", Measure: measureAll})
	})
}

func measureAll(ctx context.Context, t *driver.Turn) error {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	accounts, batches := 20*batch, 41
	if t.Smoke {
		accounts, batches = batch, 2
	}
	var transfers []time.Duration
	for _, c := range cases() {
		cost, transfer, err := measure(ctx, c, accounts, batches)
		if err != nil {
			return fmt.Errorf("%s: %w", c.kind, err)
		}
		t.Add(c.kind, float64(cost)/float64(transfer))
		transfers = append(transfers, transfer)
	}
	t.Add("one transfer, ns", float64(driver.Median(transfers))/batch)
	return nil
}

// measure returns the median times of a batch of a kind, and of the plain transfers between them.
func measure(ctx context.Context, c kindCase, accounts, rounds int) (time.Duration, time.Duration, error) {
	other, err := openBank(kindCase{}, accounts) // its accounts get only plain transfers
	if err != nil {
		return 0, 0, err
	}
	b, err := openBank(c, accounts)
	if err != nil {
		return 0, 0, err
	}
	var plain, each []time.Duration
	for round := range rounds {
		if err := ctx.Err(); err != nil {
			return 0, 0, err
		}
		transfers := other.transfers()
		took, err := timed(func() error { return other.apply(transfers) })
		if err != nil {
			return 0, 0, err
		}
		var before []format.Operation
		if c.before != nil {
			before = c.before(b)
		}
		if err := b.apply(before); err != nil {
			return 0, 0, err
		}
		ops := c.ops(b, before)
		cost, err := timed(func() error { return b.apply(ops) })
		if err != nil {
			return 0, 0, err
		}
		if round > 0 { // the first round allocates what the others reuse
			plain, each = append(plain, took), append(each, cost)
		}
	}
	if err := b.state.CheckBooks(); err != nil {
		return 0, 0, err
	}
	return driver.Median(each), driver.Median(plain), nil
}

// timed returns the CPU time that this thread spends in do. So other load on the machine has little
// effect.
func timed(do func() error) (time.Duration, error) {
	var from, to unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &from); err != nil {
		return 0, err
	}
	if err := do(); err != nil {
		return 0, err
	}
	if err := unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &to); err != nil {
		return 0, err
	}
	return time.Duration(to.Nano() - from.Nano()), nil
}
