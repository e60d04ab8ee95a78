package client

import (
	"context"
	"errors"
	"io"
	"runtime"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/internal/overload"
	"github.com/ballastdb/ballast/internal/wait"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// leaderRate is how many operations a modelLeader proposes in a second.
const leaderRate = 400

// modelLeader is a stream that serves requests in order, in the time of synctest.
type modelLeader struct {
	ctx     context.Context
	answers chan response
	// commit is how long a proposal takes. If sheds is set, each request is then shed.
	commit time.Duration
	sheds  bool

	mu      sync.Mutex
	free    time.Time
	ids     []string // as they arrived
	reports int      // of calls that the client has shed
}

func (m *modelLeader) SendMsg(message any) error {
	var r ballastv1.SubmitStreamRequest
	if err := proto.Unmarshal(message.(frame), &r); err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if r.GetHasShed() {
		m.reports++
	}
	results := &ballastv1.SubmitResponse{}
	answer := &ballastv1.SubmitStreamResponse{Tag: r.GetTag(), Outcome: &ballastv1.SubmitStreamResponse_Response{Response: results}}
	m.free = later(m.free, time.Now())
	if delay := time.Until(m.free); delay > overload.TargetDelay {
		answer.QueueDelay = int64(delay)
	}
	for _, op := range r.GetOperations() {
		m.ids = append(m.ids, op.GetId())
		m.free = m.free.Add(time.Second / leaderRate)
		results.Results = append(results.Results, &ballastv1.Result{Code: ballastv1.ResultCode_RESULT_CODE_APPLIED})
	}
	if m.sheds {
		answer.Outcome = &ballastv1.SubmitStreamResponse_Failure{Failure: &ballastv1.StreamFailure{
			Code: int32(codes.ResourceExhausted), Failure: &ballastv1.Failure{Outcome: ballastv1.Outcome_OUTCOME_NOT_DONE},
		}}
	}
	data, marshalErr := proto.Marshal(answer)
	got, err := readResponse(data)
	time.AfterFunc(time.Until(m.free)+m.commit, func() { m.answers <- got })
	return errors.Join(marshalErr, err)
}

func (m *modelLeader) Recv() (response, error) {
	select {
	case r := <-m.answers:
		return r, nil
	case <-m.ctx.Done():
		return response{}, io.EOF
	}
}

// emptyPools keeps the channels of reused calls from entering or leaving a synctest bubble.
func emptyPools() {
	runtime.GC()
	runtime.GC()
}

// connect returns a client with one link, which leads to m.
func (m *modelLeader) connect(t *testing.T, options ...Option) *Client {
	emptyPools()
	t.Cleanup(func() {
		synctest.Wait() // the calls that Close has ended return to the pool
		emptyPools()
	})
	const endpoint = "127.0.0.1:1" // never dialed
	c, err := New([]string{endpoint}, append(options, WithoutFallbacks())...)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	m.ctx, m.answers = ctx, make(chan response, 100)
	l := &link{endpoint: endpoint, cancel: cancel, forLeader: &watchdog{}, conn: callerConn{home: c.home()}}
	l.forLeader.running.Store(true)
	l.lane = newLane(endpoint, func(context.Context) (submitStream, error) { return m, nil }, c.clock, c.config.logger)
	c.links.byRoute[l.route] = l
	c.links.wg.Go(func() { l.lane.run(ctx) })
	c.links.wg.Go(func() {
		for wait.For(ctx, slowProbes) == nil {
			l.lane.noteProbe(true, true)
		}
	})
	t.Cleanup(func() { _ = c.Close() })
	return c
}

type outcomes struct{ done, shed, other int }

// offer starts calls at a multiple of the leader's rate, and counts how they end.
func offer(c *Client, load float64, length time.Duration, newContext func() (context.Context, func())) (counts func() outcomes) {
	var all sync.WaitGroup
	var mu sync.Mutex
	var got outcomes
	ops := []*ballastv1.Operation{{Reference: strings.Repeat("x", packBytes/64)}} // stands for a batch
	for end := time.Now().Add(length); time.Now().Before(end); time.Sleep(time.Duration(float64(time.Second) / leaderRate / load)) {
		all.Go(func() {
			ctx, cancel := newContext()
			defer cancel()
			_, err := c.submitOnce(ctx, ops)
			mu.Lock()
			defer mu.Unlock()
			switch {
			case err == nil:
				got.done++
			case errors.Is(err, ErrNotDone) && hasCode(err, codes.ResourceExhausted):
				got.shed++
			default:
				got.other++
			}
		})
	}
	return func() outcomes {
		all.Wait()
		return got
	}
}

func ownCall() (context.Context, func()) { return context.Background(), func() {} }

func TestAnOverloadedClientKeepsItsGoodputAndRecovers(t *testing.T) {
	var timeout overload.Timeout
	hangsUp := func() (context.Context, func()) {
		ctx, cancel := context.WithTimeout(overload.ForDoor(context.Background(), &timeout), 10*time.Second)
		began := time.Now()
		timer := time.AfterFunc(3*time.Second, func() {
			timeout.Left(began)
			cancel()
		})
		return ctx, func() {
			timer.Stop()
			cancel()
		}
	}
	for name, newContext := range map[string]func() (context.Context, func()){"deadline": ownCall, "door": hangsUp} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				leader := &modelLeader{commit: 20 * time.Millisecond}
				c := leader.connect(t, WithTimeout(3*time.Second))
				offer(c, 5, 5*time.Second, newContext)
				during := offer(c, 5, 4*time.Second, newContext)
				offer(c, 5, time.Second, newContext)
				offer(c, 0.5, 3*time.Second, newContext)
				after := offer(c, 0.5, 2*time.Second, newContext)
				if got := during(); got.done < 4*leaderRate*8/10 || got.other > got.done/10 {
					t.Errorf("in 4 s at five times %d calls a second: %+v", leaderRate, got)
				}
				if got := after(); got.shed+got.other > 0 {
					t.Errorf("after the overload: %+v", got)
				}
				if leader.reports == 0 {
					t.Error("the leader was not told about the calls that were shed")
				}
			})
		})
	}
}

func TestTheBacklogWaitsInTheClient(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		leader := &modelLeader{commit: 20 * time.Millisecond}
		calls := offer(leader.connect(t, WithTimeout(time.Minute)), 5, 5*time.Second, ownCall)
		leader.mu.Lock()
		if backlog := time.Until(leader.free); backlog > 5*overload.TargetDelay {
			t.Errorf("the leader has %v of work", backlog)
		}
		leader.mu.Unlock()
		calls()
	})
}

// The backlog has a different age at the end of each overload.
func TestNewCallsAreQuickWithinFiveSecondsOfAnOverload(t *testing.T) {
	for length := 6 * time.Second; length < 10*time.Second; length += time.Second {
		synctest.Test(t, func(t *testing.T) {
			c := (&modelLeader{commit: 20 * time.Millisecond}).connect(t)
			offer(c, 5, length, ownCall)
			offer(c, 0.5, 5*time.Second, ownCall)
			began := time.Now()
			if got := offer(c, 0.5, 100*time.Millisecond, ownCall)(); got.shed+got.other > 0 || time.Since(began) > 2*time.Second {
				t.Errorf("5 s after an overload of %v, calls take %v: %+v", length, time.Since(began), got)
			}
		})
	}
}

func TestALateCallTakesOnlyStaleCallsWithASimilarTimeoutAlong(t *testing.T) {
	now, l := time.Now(), newLane("", nil, nil, nil)
	l.window.size = 1
	l.latency.Observe(now.Add(-200*time.Millisecond), now.Add(-100*time.Millisecond))
	l.latency.Observe(now.Add(-100*time.Millisecond), now)
	waiting := func(waited, timeout time.Duration) *call {
		c := newCall(nil, 1, false, now.Add(timeout-waited))
		c.began = now.Add(-waited)
		return c
	}
	patient, stale, fresh := waiting(30*time.Second, time.Minute), waiting(2*time.Second, 5*time.Second), waiting(time.Second, 5*time.Second)
	if l.shedLate([]*call{patient, stale, fresh}, now); stale.state != callWaiting {
		t.Fatal("a call was shed although none was late")
	}
	l.shedLate([]*call{patient, waiting(4900*time.Millisecond, 5*time.Second), stale, fresh}, now)
	if patient.state != callWaiting || stale.state != callLeft || fresh.state != callWaiting {
		t.Errorf("the patient, the stale and the fresh call have the states %d, %d and %d", patient.state, stale.state, fresh.state)
	}
}

func TestWorkThatFitsIsNotShed(t *testing.T) {
	for name, s := range map[string]struct {
		load           float64
		length, commit time.Duration
	}{
		"a burst of 5 s of work": {10, 500 * time.Millisecond, 20 * time.Millisecond},
		"a slow disk":            {0.3, 15 * time.Second, 2 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := (&modelLeader{commit: s.commit}).connect(t)
				if got := offer(c, s.load, s.length, ownCall)(); got.shed+got.other > 0 {
					t.Errorf("%+v", got)
				}
			})
		})
	}
}

func TestAVoidOvertakesOnlyTheHoldsOfOthers(t *testing.T) {
	door := overload.ForDoor(context.Background(), &overload.Timeout{})
	for name, s := range map[string]struct {
		ctx        context.Context
		hold, last string
	}{
		"another hold": {context.Background(), "older", "hold"},
		"its own hold": {context.Background(), "hold", "void"},
		"in a door":    {door, "older", "void"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				leader := &modelLeader{}
				c := leader.connect(t, WithTimeout(time.Minute))
				backlog := offer(c, 5, 2*time.Second, ownCall)
				var calls sync.WaitGroup
				for _, op := range []*ballastv1.Operation{
					{Id: "hold", Kind: &ballastv1.Operation_Hold{Hold: &ballastv1.Hold{}}},
					{Id: "void", Kind: &ballastv1.Operation_VoidHold{VoidHold: &ballastv1.VoidHold{Hold: s.hold}}},
				} {
					calls.Go(func() {
						if _, err := c.submitOnce(s.ctx, []*ballastv1.Operation{op}); err != nil {
							t.Error(err)
						}
					})
					synctest.Wait()
				}
				calls.Wait()
				backlog()
				if last := leader.ids[len(leader.ids)-1]; last != s.last || len(c.holds.byID) > 0 {
					t.Errorf("%q came last, want %q; unanswered holds: %v", last, s.last, c.holds.byID)
				}
			})
		})
	}
}

func TestCallsThatFinishWorkAreShedLast(t *testing.T) {
	now := time.Now()
	for _, s := range []struct{ late, timely, shed bool }{{false, false, true}, {true, false, false}, {true, true, true}} {
		l := newLane("", nil, nil, nil)
		l.window.size = 1
		l.latency.Observe(now.Add(-2*time.Second), now.Add(-time.Second))
		l.latency.Observe(now.Add(-time.Second), now)
		late, timely := newCall(nil, 1, false, now.Add(time.Second)), newCall(nil, 1, false, now.Add(time.Hour))
		late.began, late.finishes, timely.finishes = now.Add(-time.Second), s.late, s.timely
		if l.shedLate([]*call{late, timely}, now); (late.state == callLeft) != s.shed {
			t.Errorf("%+v: the late call has the state %d", s, late.state)
		}
	}
}

func TestAShedCallIsNotResentAndBeginsNoEarlyOutage(t *testing.T) {
	for billsLater, want := range map[bool]time.Duration{false: 3 * time.Second, true: outagePatience} {
		synctest.Test(t, func(t *testing.T) {
			leader := &modelLeader{commit: 3 * time.Second, sheds: true}
			c := leader.connect(t, func(c *config) {
				if billsLater {
					c.charges.billLater = func(string) int64 { return 100 }
					c.charges.dir = t.TempDir()
				}
			})
			began := time.Now()
			_, err := c.Debit(t.Context(), "alice", 1)
			if took := time.Since(began).Truncate(time.Second); !errors.Is(err, ErrNotDone) || took != want || len(leader.ids) != 1 {
				t.Errorf("%d tries in %v, want one in %v: %v", len(leader.ids), took, want, err)
			}
		})
	}
}

func TestRareImpatientCallersMakeADoorShedNoBurst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var timeout overload.Timeout
		patient := func() (context.Context, func()) { return overload.ForDoor(context.Background(), &timeout), func() {} }
		c := (&modelLeader{commit: 20 * time.Millisecond}).connect(t, WithTimeout(10*time.Second))
		for range 10 {
			offer(c, 0.5, 100*time.Millisecond, patient)()
			timeout.Left(time.Now().Add(-300 * time.Millisecond))
		}
		if got := offer(c, 3, 2*time.Second, patient)(); got.shed+got.other > 0 {
			t.Errorf("%+v", got)
		}
	})
}

func TestQuickSheddingBeginsNoEarlyOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := (&modelLeader{sheds: true}).connect(t, WithBillLater(100), WithChargesDir(t.TempDir()))
		began := time.Now()
		if _, err := c.Debit(t.Context(), "alice", 1); err == nil || time.Since(began) < outagePatience {
			t.Errorf("the call ended after %v: %v", time.Since(began), err)
		}
	})
}
