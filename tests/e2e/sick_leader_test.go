package e2e

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/faults"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/wait"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

var (
	overloadTime  = flag.Duration("overload", 0, "for how long TestLeadershipStaysUnderOverload runs; 0: not at all")
	overloadQuota = flag.Duration("overload-quota", 0, "for how much of every 100 ms each member runs in that test; 0: all")
)

// waitReplaced waits until another member leads, and names this one as unwell.
func (b *bank) waitReplaced(sick *testcluster.Member) {
	b.t.Helper()
	must(b.t, testcluster.Until(b.ctx(), sick.Name+" has given way", func(ctx context.Context) error {
		leader, err := b.cluster.WaitLeader(ctx)
		if err != nil || leader == sick {
			return errors.Join(errors.New("no other member leads"), err)
		}
		s, err := leader.Status(ctx)
		if err == nil && (len(s.GetUnwell()) != 1 || s.GetUnwell()[0].GetName() != sick.Name) {
			return fmt.Errorf("unwell are %v", s.GetUnwell())
		}
		return err
	}))
}

// waitSays repeats a command until it prints a text and ends with a code.
func (b *bank) waitSays(code int, text string, args ...string) {
	b.t.Helper()
	program := ballastProgram(b.t)
	must(b.t, testcluster.Until(b.ctx(), "ballast says "+text, func(context.Context) error {
		out, got := ballast(b, program, args...)
		if got != code || !strings.Contains(strings.Join(strings.Fields(out), " "), text) {
			return fmt.Errorf("exit code %d: %s", got, out)
		}
		return nil
	}))
}

func TestStatusAndDoctorNameALeaderThatGaveWay(t *testing.T) {
	b := openBank(t, testcluster.Options{})
	sick := b.leader()
	must(t, sick.SetFaults(faults.Faults{LogStall: 3 * time.Second}))
	b.credit(4)
	b.waitReplaced(sick)
	const finding = "it is unwell, and leads only if no other member can: its disk is slow"
	b.waitSays(0, sick.Name+": "+finding, "status")
	b.waitSays(1, finding, "cluster", "doctor")

	b.waitSays(0, "preferred_leader "+sick.Name, "settings", "set", "preferred_leader="+sick.Name)
	b.waitSays(0, "the preferred leader waits, because "+sick.Name+" is unwell", "status")
	must(t, b.cluster.Heal())
	b.waitSays(0, sick.Name+" leads in term", "status")
	b.waitSays(0, sick.Name, "settings", "history", "preferred_leader")
	b.check()
}

// The members check each other with their certificates, at the address of callers.
func TestALeaderGivesWayWithTLS(t *testing.T) {
	t.Parallel()
	b := &bank{t: t, cluster: testcluster.Start(t, testcluster.Options{TLS: true})}
	sick := b.leader()
	must(t, sick.SetFaults(faults.Faults{LogStall: 3 * time.Second}))
	b.waitReplaced(sick)
}

// Before a client notices by keepalive that the leader is silent, it would fail 30 such reads.
func TestShortReadsLeaveASilentLeader(t *testing.T) {
	b := openBank(t, testcluster.Options{})
	b.check()
	silent := b.leader()
	must(t, silent.Pause())
	b.waitReplaced(silent)
	for tries := 0; ; {
		ctx, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
		_, err := b.client.Account(ctx, "account-0")
		cancel()
		failed, is := errors.AsType[*client.StatusError](err)
		if !is || failed.Endpoint != silent.ClientAddress {
			break
		}
		tries++
		if tries > 2 {
			t.Fatalf("read %d still goes to the silent member: %v", tries, err)
		}
	}
	b.check()
}

// The callers send more than the cluster can do, and members take snapshots meanwhile. It needs the
// machine for itself: go test ./tests/e2e -v -run UnderOverload -overload 10m -timeout 20m
func TestLeadershipStaysUnderOverload(t *testing.T) {
	if *overloadTime == 0 {
		t.Skip("it needs the whole machine: add -overload 10m")
	}
	b := newBank(t, testcluster.Options{Config: map[string]string{"log_level": "info"}})
	b.set(&ballastv1.Settings{ // bounds memory and disk
		IdBudgetBytes: new(uint64(128 << 20)), IdWindow: durationpb.New(time.Minute),
		JournalRetentionBytes: new(uint64(256 << 20)), LogRetentionBytes: new(uint64(256 << 20)),
	})
	before, err := b.leader().Status(b.ctx())
	must(t, err)
	for _, m := range b.cluster.Members {
		if *overloadQuota > 0 {
			throttle(t, m.PID(), *overloadQuota, 100*time.Millisecond)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), *overloadTime)
	defer cancel()
	var done, failed atomic.Int64
	var callers sync.WaitGroup
	for range 32 {
		c, err := client.New(b.cluster.Endpoints())
		must(t, err)
		t.Cleanup(func() { must(t, c.Close()) })
		for i := range 64 {
			callers.Go(func() { overload(ctx, c, 1+i*4, &done, &failed) })
		}
	}
	snapshots := 0
	for wait.For(ctx, 10*time.Second) == nil {
		if _, err := b.client.Operator().TakeSnapshot(ctx); err == nil {
			snapshots++
		}
	}
	callers.Wait()
	after, err := b.leader().Status(b.ctx())
	must(t, err)
	verdicts := 0
	for _, m := range b.cluster.Members {
		log, err := os.ReadFile(m.LogPath())
		must(t, err)
		verdicts += strings.Count(string(log), "finds a member unwell")
	}
	t.Logf("%d operations, %d failed calls, %d snapshots on request, %d verdicts of unwell; the term went from %d to %d",
		done.Load(), failed.Load(), snapshots, verdicts, before.GetTerm(), after.GetTerm())
	if after.GetTerm() != before.GetTerm() || done.Load() == 0 {
		t.Error("leadership has changed, or nothing was written")
	}
}

// overload writes a batch and reads a balance, without a pause, until ctx ends.
func overload(ctx context.Context, c *client.Client, batch int, done, failed *atomic.Int64) {
	for ctx.Err() == nil {
		ops := make([]*operation, batch)
		for i := range ops {
			ops[i] = client.NewCredit("account-0", 1)
		}
		results, written := c.Submit(ctx, ops...)
		_, read := c.Account(ctx, "account-0")
		done.Add(int64(len(results)))
		if errors.Join(written, read) != nil && ctx.Err() == nil {
			failed.Add(1)
		}
	}
}

// throttle lets a process run for only a part of each period, until the test ends.
func throttle(t *testing.T, pid int, runs, period time.Duration) {
	var throttling sync.WaitGroup
	t.Cleanup(throttling.Wait)
	throttling.Go(func() {
		for wait.For(t.Context(), runs) == nil && syscall.Kill(pid, syscall.SIGSTOP) == nil {
			time.Sleep(period - runs)
			if err := syscall.Kill(pid, syscall.SIGCONT); err != nil {
				t.Error(err)
			}
		}
	})
}

// The leader runs for a tenth of the time, often enough for raft's heartbeats. On a fast machine,
// that begins before the followers have measured its distance.
func TestAStarvedLeaderGivesWay(t *testing.T) {
	b := openBank(t, testcluster.Options{})
	starved := b.leader()
	throttle(t, starved.PID(), 30*time.Millisecond, 300*time.Millisecond)
	began := time.Now()
	must(t, testcluster.Until(b.ctx(), "another member leads", func(context.Context) error {
		b.credit(1)
		if b.leader() == starved {
			return errors.New("it still leads")
		}
		return nil
	}))
	t.Logf("it gave way after %v", time.Since(began))
	b.check()
}
