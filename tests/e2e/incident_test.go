package e2e

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/topup"
	"github.com/ballastdb/ballast/internal/faults"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// TestIncident replays the failure that Ballast is built against (docs/architecture.md): a network
// drop cuts off all replicas at once, the loaded leader becomes slow, and a leader is killed and
// started with a wrong configuration.
//
// Meanwhile programs charge for usage as they did in Redis, and a payment processor
// that loses requests and answers charges cards. go test -v tells the story as it happens.
func TestIncident(t *testing.T) {
	s := newStorm(t)
	s.tell("%d programs charge customers for usage, by a script for Redis. Cards are charged when a balance runs low.", len(s.programs))
	s.start()
	s.waitSucceeded(3)

	s.tell("The network drops: all replicas are cut off at once, and the programs lose their connections.")
	for _, m := range s.followers() {
		must(t, s.cluster.Isolate(m))
	}
	s.network.drop()
	s.checkNobodyIsCharged()
	s.tell("No balance could be read or written, and no card was charged. All replicas are back at once.")
	must(t, s.cluster.Heal())
	s.waitSucceeded(s.succeeded() + 3)

	slow := s.leader()
	s.tell("The loaded leader, %s, becomes slow: each write to its disk takes 3 s.", slow.Name)
	must(t, slow.SetFaults(faults.Faults{LogStall: 3 * time.Second}))
	s.waitReplaced(slow)
	s.waitSucceeded(s.succeeded() + 3)
	if !slow.Running() {
		t.Fatal("the slow member has ended")
	}
	s.tell("The others have elected %s, and charges go on. No member was restarted.", s.leader().Name)
	must(t, s.cluster.Heal())

	leader := s.killAtCharge()
	s.tell("A card was charged, and before that could be written down the loaded leader, %s, was killed.", leader.Name)
	before := s.succeeded()
	correct := s.misconfigure(leader)
	must(t, leader.Start())
	code, err := leader.Wait(s.ctx())
	must(t, err)
	if code == 0 {
		t.Error("a member without its data ended well")
	}
	s.tell("It was started with a wrong configuration, finds no data, and refuses to begin at zero: exit code %d.", code)
	s.waitSucceeded(before + 3)
	s.tell("The other two members went on. The configuration is corrected.")
	correct()
	must(t, leader.Start())

	s.stopUsage()
	s.waitSettled()
	s.checkBooks()
	s.checkEqual()
	s.tell("All members have the same books.")
}

// storm is usage on all accounts of a bank, a worker that tops them up, and a processor with all
// its faults.
type storm struct {
	*bank
	began     time.Time
	processor *watchedProcessor
	leases    *watchedStore
	network   *callerNet
	programs  []*program
	stop      chan struct{}
	usage     sync.WaitGroup
}

const (
	stormThreshold = 50_000
	stormCharge    = 500_000
	stormLease     = 2 * time.Second
)

func newStorm(t *testing.T) *storm {
	declared, err := filepath.Abs("../redis/testdata/scripts.toml")
	must(t, err)
	b := openBank(t, testcluster.Options{ByHand: true, Redis: true, Config: map[string]string{
		"redis_keys": "credits:{account}", "redis_scripts": declared, "redis_plain_writes": "all",
	}})
	must(t, testcluster.Until(b.ctx(), "the cluster version is raised", func(ctx context.Context) error {
		_, _, err := b.client.Operator().RaiseClusterVersion(ctx, 0)
		return err
	}))
	s := &storm{bank: b, began: time.Now(), stop: make(chan struct{}), network: &callerNet{cluster: b.cluster}}
	s.processor = &watchedProcessor{Simulated: topup.NewSimulated(topup.SimulatedConfig{
		Seed: 7, DeclinePercent: 10, LostPercent: 10, LatePercent: 10, AnswerLostPercent: 10, DuplicatePercent: 20,
	})}
	s.leases = &watchedStore{Client: b.client}
	bank := s.network.client(t)
	for i, account := range slices.Sorted(maps.Keys(b.expected)) {
		_, err := b.client.SetTopUpPolicy(b.ctx(), account, client.TopUpPolicy{
			Threshold: stormThreshold, Amount: stormCharge, BackOff: time.Second, KeyLifetime: time.Hour, Payment: "card of " + account,
			MaxCount: 1 << 30, CountWindow: time.Hour,
		})
		must(b.t, err)
		for lane := range programsEach {
			s.programs = append(s.programs, &program{
				t: t, redis: bank, customer: account, named: i%2 == 1, cost: firstCost + int64(lane), heard: map[int64]verdict{},
			})
		}
	}
	return s
}

// tell logs what happens, and when.
func (s *storm) tell(format string, args ...any) {
	s.t.Helper()
	s.t.Logf("%4.1f s  %s", time.Since(s.began).Seconds(), fmt.Sprintf(format, args...))
}

func (s *storm) start() {
	worker, err := topup.New(topup.Config{
		Store: s.leases, Processor: s.processor, Name: "storm", Lease: stormLease, Poll: 20 * time.Millisecond,
	})
	must(s.t, err)
	ctx, cancel := context.WithCancel(context.Background())
	working := make(chan struct{})
	go func() {
		defer close(working)
		worker.Run(ctx)
	}()
	s.t.Cleanup(func() { cancel(); <-working })
	for _, p := range s.programs {
		s.usage.Go(func() { p.run(s.stop) })
	}
	s.t.Cleanup(s.stopUsage)
}

// killAtCharge kills the leader when a card was charged, before anybody can say so.
func (s *storm) killAtCharge() *testcluster.Member {
	s.t.Helper()
	type death struct {
		leader *testcluster.Member
		err    error
	}
	died, ctx := make(chan death, 1), s.ctx()
	s.processor.beforeAnswer(func() {
		leader, err := s.cluster.WaitLeader(ctx)
		if err == nil {
			err = leader.Kill()
		}
		died <- death{leader, err}
	})
	select {
	case d := <-died:
		must(s.t, d.err)
		return d.leader
	case <-ctx.Done():
		s.t.Fatal("no card was charged")
		return nil
	}
}

// misconfigure has a member look for its data in another place. correct undoes it.
func (s *storm) misconfigure(m *testcluster.Member) (correct func()) {
	s.t.Helper()
	path := filepath.Join(m.Dir, "ballastd.toml")
	right, err := os.ReadFile(path)
	must(s.t, err)
	wrong := bytes.Replace(right, []byte(m.DataDir()), []byte(m.DataDir()+"-old"), 1)
	must(s.t, os.WriteFile(path, wrong, 0o600))
	return func() { must(s.t, os.WriteFile(path, right, 0o600)) }
}

func (s *storm) stopUsage() {
	select {
	case <-s.stop:
	default:
		close(s.stop)
	}
	s.usage.Wait()
}

func (s *storm) succeeded() int64 { return s.leases.succeeded.Load() }

func (s *storm) waitSucceeded(n int64) {
	s.t.Helper()
	s.until(func() bool { return s.succeeded() >= n })
}

// until waits for a condition.
func (s *storm) until(condition func() bool) {
	s.t.Helper()
	ctx := s.ctx()
	for !condition() {
		select {
		case <-ctx.Done():
			s.t.Fatal(ctx.Err())
		case <-time.After(10 * time.Millisecond):
		}
	}
}

// checkNobodyIsCharged: without a majority no read is answered, and once what was leased before has
// ended nobody is charged.
func (s *storm) checkNobodyIsCharged() {
	s.t.Helper()
	failed := s.leases.failed.Load()
	s.until(func() bool { return s.leases.failed.Load() > failed && s.processor.busy.Load() == 0 })
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	if a, err := s.client.Account(ctx, "account-0"); !unavailable(err) && !errors.Is(err, context.DeadlineExceeded) {
		s.t.Errorf("without a majority the balance is %v, %v", a, err)
	}
	asked, failed := s.processor.Asked(), s.leases.failed.Load()
	s.until(func() bool { return s.leases.failed.Load() >= failed+2 })
	if more := s.processor.Asked(); more != asked {
		s.t.Errorf("%d charges were asked for without a majority", more-asked)
	}
}

// waitSettled waits until every account has enough and nothing is open.
func (s *storm) waitSettled() {
	s.t.Helper()
	s.until(func() bool {
		for _, err := range s.client.ListTopUps(s.ctx(), false) {
			must(s.t, err)
			return false
		}
		for account := range s.expected {
			a, err := s.client.Account(s.ctx(), account)
			must(s.t, err)
			if a.GetAvailable() < stormThreshold {
				return false
			}
		}
		return true
	})
}

// checkBooks compares what the processor charged and what programs heard with the accounts.
func (s *storm) checkBooks() {
	s.t.Helper()
	charged, twice := s.processor.Settle()
	if twice != 0 {
		s.t.Errorf("%d top-ups were charged more than once", twice)
	}
	var named, plain tally
	for account := range s.expected {
		credited, debits := int64(0), map[int64]int{} // by amount, which no other charge has
		for e, err := range s.client.Statement(s.ctx(), account, 0) {
			must(s.t, err)
			switch e.GetKind() {
			case ballastv1.EntryKind_ENTRY_KIND_TOP_UP_SUCCEEDED:
				credited += e.GetAmount()
			case ballastv1.EntryKind_ENTRY_KIND_DEBIT:
				debits[e.GetAmount()]++
			}
		}
		if credited != charged[account] {
			s.t.Errorf("%s was charged %d and credited %d", account, charged[account], credited)
		}
		s.expected[account] = credited
		for amount, times := range debits {
			s.expected[account] -= amount * int64(times)
		}
		for _, p := range s.programs {
			if p.customer == account && p.named {
				named.add(p.heard, debits)
			} else if p.customer == account {
				plain.add(p.heard, debits)
			}
		}
	}
	s.check()
	s.tell("Cards were charged %d times, and each charge is credited once.", s.succeeded())
	s.tell("Charges with an id in the key: %s", named)
	s.tell("Charges by the script as it was: %s", plain)
	if named.lost+plain.lost > 0 || named.again+named.unheard > 0 {
		s.t.Error("acknowledged charges are not in the books, or charges with an id were taken twice")
	}
}

// watchedProcessor tells how many charges are under way.
type watchedProcessor struct {
	*topup.Simulated
	busy atomic.Int64

	mu     sync.Mutex
	before func() // called once, behind a charge that succeeded
}

func (p *watchedProcessor) beforeAnswer(do func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.before = do
}

func (p *watchedProcessor) Charge(ctx context.Context, c topup.Charge) (topup.Outcome, error) {
	p.busy.Add(1)
	defer p.busy.Add(-1)
	outcome, err := p.Simulated.Charge(ctx, c)
	if err == nil && outcome.Status == topup.Succeeded {
		p.mu.Lock()
		do := p.before
		p.before = nil
		p.mu.Unlock()
		if do != nil {
			do()
		}
	}
	return outcome, err
}

// watchedStore counts leases that failed and settlements that succeeded.
type watchedStore struct {
	*client.Client
	failed, succeeded atomic.Int64
}

func (s *watchedStore) LeaseTopUps(
	ctx context.Context, worker string, limit uint32, lease time.Duration,
) ([]*ballastv1.TopUpRecord, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	leased, err := s.Client.LeaseTopUps(ctx, worker, limit, lease)
	if err != nil {
		s.failed.Add(1)
	}
	return leased, err
}

func (s *watchedStore) SettleTopUp(
	ctx context.Context, id string, of client.Settlement, options ...client.OpOption,
) (*ballastv1.Result, error) {
	r, err := s.Client.SettleTopUp(ctx, id, of, options...)
	if err == nil && of.Outcome == ballastv1.TopUpOutcome_TOP_UP_OUTCOME_SUCCEEDED {
		s.succeeded.Add(1)
	}
	return r, err
}
