package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/faults"
	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Three members with 512 MiB each are filled until they refuse accounts. Every account changes
// during a snapshot, and a follower returns from beyond the log. The kernel kills no member, and no
// call fails.
func TestFullMembersSurviveSnapshots(t *testing.T) {
	slow.Test(t)
	const limit, leastAccounts = 512 << 20, 810_000
	b, _ := openLimitedBank(t, limit, testcluster.Options{Members: 3})
	b.set(&ballastv1.Settings{LogRetentionTime: durationpb.New(time.Second), LogRetentionBytes: new(uint64(1 << 20))})
	stopPaying := b.keepPaying()
	defer stopPaying()

	accounts, err := b.create(5_000_000)
	if !errors.Is(err, client.ErrMemoryLow) || accounts < leastAccounts {
		t.Fatalf("%d accounts were made, then: %v", accounts, err)
	}
	b.show(fmt.Sprint("filled with ", accounts, " accounts"))

	b.stallSnapshots(time.Hour)
	for _, m := range b.cluster.Members {
		b.sweepUntil(accounts, m.Name+" gives up a snapshot that hangs", func() error { return hasLogged(m, "copies are freed") })
	}
	b.show("every account changed during a snapshot that hangs")

	b.stallSnapshots(100 * time.Millisecond)
	slowFrom, err := b.leader().Status(b.ctx())
	must(t, err)
	for _, m := range b.cluster.Members {
		b.sweepUntil(accounts, m.Name+" completes a slow snapshot", func() error {
			return hasSnapshotAfter(b.ctx(), m, slowFrom.GetCommitIndex())
		})
	}
	b.stallSnapshots(0)
	b.show("a slow snapshot is complete")

	leader, away := b.leader(), b.followers()[0]
	before, err := away.Status(b.ctx())
	must(t, err)
	must(t, away.Pause())
	must(t, b.sweep(b.ctx(), accounts))
	missed := (before.GetLastLogIndex() + b.takeSnapshot()) / 2
	must(t, testcluster.Until(b.ctx(), "the log is trimmed", func(context.Context) error { return firstIndexAbove(leader, missed) }))
	must(t, away.Resume())
	must(t, b.sweep(b.ctx(), accounts))
	must(t, testcluster.Until(b.ctx(), away.Name+" catches up", func(ctx context.Context) error { return caughtUp(ctx, b.cluster, away) }))
	must(t, hasLogged(away, "the leader's snapshot is loaded"))

	stopPaying()
	b.checkEqual()
	b.check()
	b.show(away.Name + " returned from beyond the log")
}

// keepPaying credits an account 50 times a second, until stop is called. No credit may fail.
func (b *bank) keepPaying() (stop func()) {
	done, ctx := make(chan struct{}), b.t.Context()
	var paying sync.WaitGroup
	var calls int64
	var longest time.Duration
	paying.Go(func() {
		ticks := time.NewTicker(20 * time.Millisecond)
		defer ticks.Stop()
		for {
			select {
			case <-done:
				return
			case <-ticks.C:
			}
			began := time.Now()
			call, cancel := context.WithTimeout(ctx, callTimeout)
			_, err := b.client.Credit(call, "account-0", 1)
			cancel()
			if err != nil {
				b.t.Errorf("a credit failed: %v", err)
				return
			}
			calls++
			longest = max(longest, time.Since(began))
		}
	})
	return sync.OnceFunc(func() {
		close(done)
		paying.Wait()
		b.expected["account-0"] += calls
		b.t.Logf("%d single credits; the longest took %s", calls, longest.Round(time.Millisecond))
	})
}

// callTimeout is longer than the library's default, because other tests share the processors.
const callTimeout = 15 * time.Second

// sweepUntil asks for a snapshot and credits every account, until holds returns nil.
func (b *bank) sweepUntil(accounts int, what string, holds func() error) {
	b.t.Helper()
	must(b.t, testcluster.Until(b.ctx(), what, func(ctx context.Context) error {
		if holds() == nil {
			return nil
		}
		sweeping, end := context.WithCancel(ctx)
		var asking sync.WaitGroup
		asking.Go(func() { _, _ = b.client.Operator().TakeSnapshot(sweeping) }) // holds judges the result
		err := b.sweep(ctx, accounts)
		end()
		asking.Wait()
		if err != nil {
			return testcluster.Final(err)
		}
		return holds()
	}))
}

// sweep credits the accounts of create. It begins with those that a snapshot reads last.
func (b *bank) sweep(ctx context.Context, accounts int) error {
	const batch = 2000
	requests, ctx := errgroup.WithContext(ctx)
	requests.SetLimit(4)
	for end := accounts; end > 0; end -= batch {
		requests.Go(func() error {
			ops := make([]*operation, min(batch, end))
			for i := range ops {
				ops[i] = client.NewCredit(fmt.Sprint("customer-", end-1-i), 1)
			}
			ctx, cancel := context.WithTimeout(ctx, callTimeout)
			defer cancel()
			results, err := b.client.Submit(ctx, ops...)
			for i, r := range results {
				err = errors.Join(err, client.AsRefusal(ops[i], r))
			}
			return err
		})
	}
	return requests.Wait()
}

func (b *bank) stallSnapshots(stall time.Duration) {
	b.t.Helper()
	for _, m := range b.cluster.Members {
		must(b.t, m.SetFaults(faults.Faults{SnapshotStall: stall}))
	}
}

func hasSnapshotAfter(ctx context.Context, m *testcluster.Member, index uint64) error {
	s, err := m.Status(ctx)
	if err == nil && s.GetSnapshot().GetIndex() <= index {
		err = fmt.Errorf("the snapshot of %s is at index %d", m.Name, s.GetSnapshot().GetIndex())
	}
	return err
}

func hasLogged(m *testcluster.Member, text string) error {
	log, err := os.ReadFile(m.LogPath())
	if err == nil && !strings.Contains(string(log), text) {
		err = fmt.Errorf("%s has not logged %q", m.Name, text)
	}
	return err
}
