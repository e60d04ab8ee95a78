package brokers

import (
	"context"
	"encoding/json"
	"errors"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"
	"golang.org/x/sync/errgroup"

	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/wait"
)

// TestKills kills the sink, the broker and Ballast's leader under load. The slow tier kills each
// twice, during 100,000 entries.
func TestKills(t *testing.T) {
	entries := 3000
	rounds := 1
	callers := 16
	if slow.Enabled() {
		entries = 100_000
		rounds = 2
		callers = 256
	}
	t.Parallel()
	eachBroker(t, func(t *testing.T, startBroker func() broker) {
		t.Parallel()
		b, to := openBank(t, testcluster.Options{TLS: true}), startBroker()
		sink, name := b.startSink(to, "events", "--lease=2s")
		b.awaitSaved(name)
		kills := []func(){
			func() {
				sink.Kill()
				sink, _ = b.startSink(to, "events", "--lease=2s")
			},
			func() {
				to.kill()
				to.restart()
			},
			func() {
				leader, err := b.cluster.WaitLeader(t.Context())
				must(t, err)
				must(t, leader.Kill())
				must(t, leader.Start())
			},
		}
		share := entries/(rounds*len(kills)) + 1
		for _, kill := range slices.Repeat(kills, rounds) {
			before := b.awaitSaved(name) // so that the sink is at work
			var load errgroup.Group
			load.Go(func() error { return b.load(callers, share) })
			until(t, "a third of the load is done", func(context.Context) error {
				if _, newest := b.position(name); newest < before+uint64(share/3) {
					return errors.New("not yet")
				}
				return nil
			})
			at, newest := b.position(name)
			kill()
			t.Logf("a kill at entry %d, with the saved position %d; this load ends at %d", newest, at, before+uint64(share))
			must(t, load.Wait())
		}
		newest := b.awaitSaved(name)
		repeats := b.wantBooks(to, newest)
		t.Logf("%d entries arrived in order, with %d repeats, and every balance is exact", newest, repeats)
		if _, drops := to.(natsServer); drops && repeats > 0 {
			t.Error("NATS should drop all repeats within its duplicate window")
		}
	})
}

// TestStandby hands the work over twice: after a stop, which repeats nothing, and after a pause,
// from which the old process wakes while the new one works.
func TestStandby(t *testing.T) {
	t.Parallel()
	shared := openBank(t, testcluster.Options{Members: 1})
	eachBroker(t, func(t *testing.T, startBroker func() broker) {
		b, to := shared.in(t), startBroker()
		first, name := b.startSink(to, "events")
		b.awaitSaved(name)
		second, _ := b.startSink(to, "events", "--lease=2s")
		second.AwaitOutput("stands by")
		kind := to.sinkArgs()[0]
		b.awaitStatus(kind + ` events \S+ active`)
		b.awaitStatus(kind + ` events \S+ standby`)
		b.start("cluster", "forget-worker", kind, "events").WantExit(2, "ballast sink delete "+name)

		var load errgroup.Group
		load.Go(func() error { return b.load(16, 1500) })
		at, _ := b.position(name)
		b.awaitPosition(name, at+1)
		first.Stop(patience)
		first.WantExit(0)
		must(t, load.Wait())
		if repeats := b.wantBooks(to, b.awaitSaved(name)); repeats > 0 {
			t.Errorf("a sink that was stopped caused %d repeats", repeats)
		}

		third, _ := b.startSink(to, "events")
		third.AwaitOutput("stands by")
		load.Go(func() error { return b.load(16, 1500) })
		at, _ = b.position(name)
		b.awaitPosition(name, at+1)
		must(t, syscall.Kill(second.PID(), syscall.SIGSTOP))
		third.AwaitOutput("sending events")
		must(t, load.Wait())
		load.Go(func() error { return b.load(16, 1500) })
		must(t, syscall.Kill(second.PID(), syscall.SIGCONT))
		second.AwaitOutput("starting again from the saved position")
		must(t, load.Wait())
		b.wantBooks(to, b.awaitSaved(name))
	})
}

// awaitStatus waits until the output of ballast status matches a pattern.
func (b *bank) awaitStatus(pattern string) {
	b.t.Helper()
	until(b.t, "ballast status has "+pattern, func(ctx context.Context) error {
		status := b.start("status")
		<-status.Exited()
		if text := strings.Join(strings.Fields(status.Output()), " "); !regexp.MustCompile(pattern).MatchString(text) {
			return errors.Join(errors.New(text), wait.For(ctx, 500*time.Millisecond))
		}
		return nil
	})
}

func TestRestore(t *testing.T) {
	t.Parallel()
	b, to := openBank(t, testcluster.Options{ByHand: true, Members: 1}), startNATS(t, "").withStream(jetstream.StreamConfig{})
	_, name := b.startSink(to, "kept")
	kept := b.awaitSaved(name)
	backup := filepath.Join(t.TempDir(), "backup")
	b.start("backup", backup).WantExit(0)
	younger, youngerName := b.startSink(startKafka(t), "younger")
	must(t, b.load(1, 1))
	b.awaitSaved(name)
	b.awaitSaved(youngerName)

	m := b.cluster.Member(1)
	must(t, m.Kill())
	must(t, m.Restore(t.Context(), backup))
	must(t, m.Start())
	b.start("cluster", "finish-restore", "--no-source", "--yes").WantExit(0)
	must(t, b.load(1, 2))
	b.awaitSaved(name)
	younger.WantExit(1, "restored to a time before the sink existed")
	var got []uint64
	for _, m := range to.read()[kept:] {
		var e event
		must(t, json.Unmarshal([]byte(m.body), &e))
		got = append(got, e.Data.Sequence)
	}
	if want := []uint64{kept + 1, kept + 1, kept + 2}; !slices.Equal(got, want) {
		t.Errorf("after the backup came the entries %v, want the dropped one and both new ones: %v", got, want)
	}
}
