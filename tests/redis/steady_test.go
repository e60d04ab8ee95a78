package redis

import (
	"context"
	"flag"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/wait"
)

var steadyRate = flag.Int("rate", 500, "calls a second of each client in BenchmarkSteadyLoad")

// steadyLoad credits an account by 1 at a fixed rate, however many calls are open. Unlike a payer,
// it never repeats a call.
type steadyLoad struct {
	account string
	send    sender

	mu    sync.Mutex
	tally tally
}

// connectLoad returns a load whose client is connected.
func connectLoad(t testing.TB, account string, send sender) *steadyLoad {
	await(t, account+" is connected", func(ctx context.Context) error {
		if got := send(ctx, parse("PING")); got.Value == nil {
			return fmt.Errorf("PING: %s", got)
		}
		return nil
	})
	return &steadyLoad{account: account, send: send}
}

// run spreads so many calls evenly over a time, and waits for their answers.
func (l *steadyLoad) run(ctx context.Context, calls int, length time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	var open sync.WaitGroup
	defer open.Wait()
	began := time.Now()
	for n := range calls {
		due := began.Add(length * time.Duration(n) / time.Duration(calls))
		if wait.For(ctx, time.Until(due)) != nil {
			return
		}
		open.Go(func() {
			got := l.send(ctx, parse(fmt.Sprintf("INCRBY balance:%s?id=%[1]s-%d 1", l.account, n)))
			l.mu.Lock()
			defer l.mu.Unlock()
			l.tally.add(got, due)
		})
	}
}

// BenchmarkSteadyLoad prints how many calls of the guide's four connections fail when the leader is
// lost. The clients run at once, and all begin at the leader, or all at a follower.
func BenchmarkSteadyLoad(b *testing.B) {
	enterOwnNetwork(b)
	for _, fault := range []struct {
		name  string
		begin func(hosts, int) (undo func())
	}{{"frozen", hosts.freeze}, {"cut", hosts.cut}} {
		for host, place := range []string{"leader", "follower"} {
			for _, resends := range []bool{true, false} {
				b.Run(fmt.Sprintf("%s/at-%s/resends=%t", fault.name, place, resends), func(b *testing.B) {
					d := deploy(b, testcluster.Options{})
					must(b, d.cluster.MakeLeader(b.Context(), d.cluster.Member(1)))
					d.settle()
					d.printFailedCalls(d.connectLoads(host, resends), func() func() { return fault.begin(d, 0) })
				})
			}
		}
	}
}

// connectLoads connects each of the guide's clients to one member.
func (d *deployment) connectLoads(host int, resends bool) (loads []*steadyLoad) {
	for _, library := range guideClients {
		a := d.access
		a.sentinels = slices.Concat(a.sentinels[host:], a.sentinels[:host])
		if library == "go-redis" { // it asks all Sentinels at once, and learns the others from the first
			a.sentinels = a.sentinels[:1]
		}
		d.open(library)
		loads = append(loads, connectLoad(d.t, library, a.connect(d.t, library, resends)))
	}
	return loads
}

// printFailedCalls begins a fault while the loads run. The fault lasts until every call has ended.
func (d *deployment) printFailedCalls(loads []*steadyLoad, fault func() (undo func())) {
	const before, length = 1500 * time.Millisecond, 5 * time.Second
	calls := *steadyRate * int(length/time.Second)
	var running sync.WaitGroup
	for _, l := range loads {
		running.Go(func() { l.run(d.t.Context(), calls, length) })
	}
	time.Sleep(before)
	undo := fault()
	running.Wait()
	undo()
	for _, l := range loads {
		seen, booked := l.tally, d.balance(l.account)
		fmt.Printf("%-52s %-10s %4d of %d calls failed, %.1f s without an answer  %.70s\n",
			d.t.Name(), l.account, seen.failed, calls, seen.longest.Seconds(), seen.lastError)
		if booked < seen.done || booked > int64(calls) {
			d.t.Errorf("%s: %d credits were acknowledged, and %d booked", l.account, seen.done, booked)
		}
	}
}
