package client_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// TestOutcomesAreTrue runs callers against members that fail in every known way. It compares what
// each caller was told with what the store did: done means once, not done means never, unknown
// means at most once.
func TestOutcomesAreTrue(t *testing.T) {
	for seed := range uint64(6) {
		t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) { testOutcomes(t, seed) })
	}
}

func testOutcomes(t *testing.T, seed uint64) {
	store, members, stop := startFake(3)
	defer stop()
	store.balances["alice"] = 0
	random := &lockedRand{r: rand.New(rand.NewPCG(seed, 1))}
	var leader atomic.Int64
	for i, m := range members {
		m.play(func(e *exchange) error { return misbehave(e, i, members, &leader, random) })
	}
	c, err := client.New([]string{members[0].address, members[1].address})
	if err != nil {
		t.Fatal(err)
	}

	told := make(map[string]error)
	var mu sync.Mutex
	var done atomic.Int64
	more := untilOneSucceeds(10, &done)
	var wg sync.WaitGroup
	for range 32 {
		wg.Go(func() {
			for i := 0; more(i); i++ {
				ops := []*ballastv1.Operation{client.NewCredit("alice", 1)}
				if random.IntN(4) == 0 {
					ops = append(ops, client.NewCredit("alice", 1))
				}
				timeout := time.Duration(1+random.IntN(200)) * time.Millisecond
				ctx, cancel := context.WithTimeout(context.Background(), timeout)
				_, err := c.Submit(ctx, ops...)
				cancel()
				if err == nil {
					done.Add(1)
				}
				mu.Lock()
				for _, op := range ops {
					told[op.GetId()] = err
				}
				mu.Unlock()
			}
		})
	}
	wg.Wait()
	_ = c.Close()
	stop() // no late effects after this point
	compare(t, store, told)
}

// untilOneSucceeds tells a caller whether to make another call. On a busy machine all short
// timeouts may run out, so callers go on until one call has succeeded, for two minutes at most.
func untilOneSucceeds(least int, succeeded *atomic.Int64) func(calls int) bool {
	giveUp := time.Now().Add(2 * time.Minute)
	return func(calls int) bool { return calls < least || succeeded.Load() == 0 && time.Now().Before(giveUp) }
}

// misbehave answers one request in a random way that the protocol allows.
func misbehave(e *exchange, self int, members []*fakeMember, leader *atomic.Int64, random *lockedRand) error {
	if random.IntN(20) == 0 {
		leader.Store(int64(random.IntN(len(members))))
	}
	if now := int(leader.Load()); now != self {
		e.notLeader(members[now].address)
		return nil
	}
	switch random.IntN(10) {
	case 0: // lost
	case 1:
		return errBreak
	case 2:
		e.apply()
		return errBreak
	case 3:
		e.notDone(codes.ResourceExhausted, time.Millisecond)
	case 4:
		e.notDone(codes.Unavailable, 0)
	case 5:
		e.fail(codes.Unavailable, &ballastv1.Failure{Outcome: ballastv1.Outcome_OUTCOME_UNKNOWN})
	case 6: // done, but the caller does not learn it
		e.fail(codes.DeadlineExceeded, &ballastv1.Failure{Outcome: ballastv1.Outcome_OUTCOME_UNKNOWN})
		e.apply()
	case 7:
		answer := e.apply()
		e.send(answer)
		e.send(answer)
	default:
		e.serve()
	}
	return nil
}

func compare(t *testing.T, store *fakeStore, told map[string]error) {
	t.Helper()
	done := 0
	for id, err := range told {
		switch times := store.timesApplied(id); {
		case err == nil:
			done++
			if times != 1 {
				t.Errorf("%s: told done, applied %d times", id, times)
			}
		case errors.Is(err, client.ErrUnknownOutcome):
			if times > 1 {
				t.Errorf("%s: told unknown, applied %d times", id, times)
			}
		case errors.Is(err, client.ErrNotDone):
			if times != 0 {
				t.Errorf("%s: told not done, applied %d times: %v", id, times, err)
			}
		default:
			t.Errorf("%s: neither done, nor not done, nor unknown: %v", id, err)
		}
	}
	if done == 0 {
		t.Error("nothing was done at all")
	}
}

// lockedRand is a seeded source for many goroutines.
type lockedRand struct {
	mu sync.Mutex
	r  *rand.Rand
}

func (l *lockedRand) IntN(n int) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.r.IntN(n)
}

// TestReadsAreTrue lets callers read random accounts together from members that fail in many ways.
// A caller that gets an answer gets its own, whatever the others asked for and however they left.
func TestReadsAreTrue(t *testing.T) {
	store, members, stop := startFake(3)
	defer stop()
	for i := range 100 {
		store.balances[fmt.Sprint("account-", i)] = int64(i)
	}
	random := &lockedRand{r: rand.New(rand.NewPCG(1, 1))}
	for i, m := range members {
		m.read = func(ctx context.Context) error { return misread(ctx, members[(i+1)%3].address, random) }
	}
	c, err := client.New([]string{members[0].address, members[1].address})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.Close() }()
	var answered atomic.Int64
	more := untilOneSucceeds(20, &answered)
	var wg sync.WaitGroup
	for range 64 {
		wg.Go(func() {
			for i := 0; more(i); i++ {
				if readSome(t, c, random) {
					answered.Add(1)
				}
			}
		})
	}
	wg.Wait()
	if answered.Load() == 0 {
		t.Error("nothing was answered at all")
	}
}

// misread is what a member does before it reads.
func misread(ctx context.Context, other string, random *lockedRand) error {
	switch random.IntN(12) {
	case 0:
		<-ctx.Done()
		return ctx.Err()
	case 1:
		return status.Error(codes.Unavailable, "scripted")
	case 2:
		return notLeader(other)
	case 3:
		return status.Error(codes.InvalidArgument, "scripted")
	}
	return nil
}

// readSome reads accounts 0 to 99 and some that do not exist. It returns false if there was no
// answer.
func readSome(t *testing.T, c *client.Client, random *lockedRand) bool {
	var ids []string
	want := ""
	for range 1 + random.IntN(5) {
		account := random.IntN(120)
		ids = append(ids, fmt.Sprint("account-", account))
		if account < 100 {
			want += fmt.Sprintf("account-%d:%d ", account, account)
		}
	}
	var options []client.ReadOption
	if random.IntN(2) == 0 {
		options = append(options, client.Stale())
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Duration(1+random.IntN(100))*time.Millisecond)
	defer cancel()
	answer, err := c.Accounts(ctx, ids, options...)
	if err != nil {
		if !errors.Is(err, client.ErrUnavailable) && !errors.Is(err, client.ErrInvalid) && ctx.Err() == nil {
			t.Errorf("%v: %v", ids, err)
		}
		return false
	}
	got := ""
	for _, a := range answer.GetAccounts() {
		got += fmt.Sprintf("%s:%d ", a.GetId(), a.GetPosted())
	}
	if got != want || len(answer.GetAccounts())+len(answer.GetUnknown()) != len(ids) || answer.GetState().GetStale() != (len(options) > 0) {
		t.Errorf("%v: got %v", ids, answer)
	}
	return true
}
