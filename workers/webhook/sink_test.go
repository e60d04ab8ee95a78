package webhook

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ballastdb/ballast/internal/limits"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/workers"
)

// simulate runs a test in simulated time, in which a sleep ends as soon as the sinks wait too.
func simulate(t *testing.T, test func(t *testing.T, w *world)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { test(t, newWorld(t)) })
}

// The sink is killed before and after each request that it makes, to the cluster or the receiver.
// Another process, which shares nothing with it, then delivers the rest.
func TestKilledAtEveryStep(t *testing.T) {
	killAt := 0
	for survived := false; !survived && !t.Failed(); {
		killAt++
		simulate(t, func(_ *testing.T, w *world) {
			w.add("a b a c a>b b c c>a b a")
			w.answer(rejecting(2))
			w.lease, w.giveUpAfter = 10*time.Second, 8*time.Second
			p := w.start(killAt)
			time.Sleep(20 * time.Second)
			w.locked(func() { survived = !p.killed() })
			w.start(0)
			time.Sleep(40 * time.Second)
			w.wantDone(2)
		})
	}
	t.Logf("killed at each of %d steps", killAt-1)
	if killAt < 50 {
		t.Error("too few steps")
	}
}

func TestRandomFailuresKeepTheOrder(t *testing.T) {
	for seed := range uint64(10) {
		simulate(t, func(_ *testing.T, w *world) {
			random, names := rand.New(rand.NewPCG(seed, 0)), strings.Fields("a b c d e a>b b>c d>a")
			for range 100 {
				w.add(names[random.IntN(len(names))])
			}
			w.answer(func(uint64) int { return []int{200, 200, 200, 200, 0, 400, 500, 503}[random.IntN(8)] })
			for i := range 3 {
				w.start(40 + int(seed)*i)
			}
			w.start(0)
			time.Sleep(30 * time.Minute)
			w.wantDone()
		})
	}
}

// A wrong secret gets any of these answers, depending on the receiver's framework.
func TestAReceiverThatRejectsEverythingLosesNothing(t *testing.T) {
	for _, status := range []int{0, 302, 400, 401, 403, 404, 410, 500, 503} {
		t.Run(fmt.Sprint(status), func(t *testing.T) {
			simulate(t, func(t *testing.T, w *world) {
				w.add("a b")
				p := w.start(0)
				time.Sleep(time.Minute)
				repair, repaired, triedAhead := false, false, 0
				w.answer(func(sequence uint64) int {
					isFirst := sequence <= 5 // of its account
					if repaired = repaired || repair && isFirst; repaired {
						return 200
					}
					if !isFirst {
						triedAhead++
					}
					return status
				})
				w.add(strings.Repeat("a b c a>c ", 10))
				time.Sleep(3 * time.Hour)
				w.locked(func() {
					if s := p.status; !s.Waiting || s.Position != 2 || s.Webhook.Pending != 40 || s.Webhook.Failed != 0 || s.LastError == "" {
						t.Errorf("status %+v", s)
					}
					if perMinute := len(w.requests) / 180; perMinute < 1 || perMinute > 5 {
						t.Errorf("%d requests a minute", perMinute)
					}
					// A repair during one of these would let that event arrive first.
					if triedAhead > 10 {
						t.Errorf("%d events were tried ahead of their turn", triedAhead)
					}
					repair = true
				})
				time.Sleep(2 * time.Minute)
				w.wantDone()
			})
		})
	}
}

// The time of an outage does not count against the events that waited for its end.
func TestAnUnsteadyReceiverAfterALongOutage(t *testing.T) {
	for seed := range uint64(4) {
		simulate(t, func(_ *testing.T, w *world) {
			w.add(strings.Repeat("a b c ", 10))
			w.answer(func(uint64) int { return 503 })
			w.start(0)
			time.Sleep(90 * time.Minute)
			random := rand.New(rand.NewPCG(seed, 0))
			w.answer(func(uint64) int { return []int{200, 500}[random.IntN(2)] })
			time.Sleep(50 * time.Minute)
			w.wantDone()
		})
	}
}

func TestARejectedEventHoldsUpOnlyItsAccount(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		w.add("a a b")
		w.answer(rejecting(1))
		p := w.start(0)
		time.Sleep(59 * time.Minute)
		w.wantAccepted(3)
		if got := w.stored().GetPosition(); got != 0 {
			t.Fatalf("position %d", got)
		}
		time.Sleep(3 * time.Minute)
		w.wantDone(1)
		w.locked(func() {
			if s := p.status; s.Waiting || s.Webhook.Failed != 1 || s.Webhook.Delivered != 2 {
				t.Errorf("status %+v", s)
			}
		})

		resend := func() {
			w.edit(func(s *ballastv1.Sink) { s.Failed[0].Resend = true })
			time.Sleep(time.Minute)
		}
		resend()
		if f := w.stored().GetFailed(); len(f) != 1 || f[0].GetResend() || f[0].GetStatus() != 422 {
			t.Fatalf("after it was rejected again: %v", f)
		}
		w.answer(rejecting())
		resend()
		w.wantAccepted(3, 2, 1)
		if f := w.failed(); len(f) != 0 {
			t.Fatalf("still given up: %v", f)
		}
	})
}

// Without events of other accounts, a later event shows that the receiver works.
func TestSeveralRejectedEventsOfTheOnlyAccount(t *testing.T) {
	simulate(t, func(_ *testing.T, w *world) {
		w.add("a a a a a a a a")
		w.answer(rejecting(1, 2, 3))
		w.start(0)
		time.Sleep(80 * time.Minute)
		w.wantAccepted(4, 5, 6, 7, 8)
		w.wantDone(1, 2, 3)
	})
}

func TestAnEventThatHangsTheReceiverIsGivenUp(t *testing.T) {
	simulate(t, func(_ *testing.T, w *world) {
		w.add("a a")
		w.answer(func(sequence uint64) int { return min(200, 200*int(sequence-1)) })
		w.start(0)
		for range 9 {
			w.add("b")
			time.Sleep(10 * time.Minute)
		}
		w.wantDone(1)
	})
}

// The account is so busy that its events fill the queue, and no other account's are read.
func TestAnEventThatCrashesTheReceiverDoesNotBlockAllForEver(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		w.add(strings.Repeat("a ", workers.MaxPending+10))
		w.answer(func(sequence uint64) int { return map[bool]int{true: 502, false: 200}[sequence == 1] })
		w.start(0)
		time.Sleep(65 * time.Minute)
		if got := w.failed(); !slices.Equal(got, []uint64{1}) {
			t.Fatalf("given up %v", got)
		}
	})
}

func TestAFullListOfFailedEventsLosesNone(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		const bad = limits.FailedEvents + 2
		w.add(strings.Repeat("a ", bad))
		w.answer(func(sequence uint64) int { return map[bool]int{true: 422, false: 200}[sequence <= bad] })
		w.giveUpAfter, w.index = time.Minute, 1
		w.record = &ballastv1.Sink{Revision: 1}
		for sequence := range uint64(limits.FailedEvents - 2) { // an earlier process has given these up
			w.record.Failed = append(w.record.Failed, &ballastv1.FailedEvent{Sequence: sequence + 1})
		}
		w.start(0)
		busy := func(d time.Duration) {
			for range d / (10 * time.Second) {
				w.add("b")
				time.Sleep(10 * time.Second)
			}
			time.Sleep(time.Minute)
		}
		busy(5 * time.Minute)
		if s := w.stored(); len(s.GetFailed()) != limits.FailedEvents || s.GetPosition() != limits.FailedEvents {
			t.Fatalf("%d given up, position %d", len(s.GetFailed()), s.GetPosition())
		}
		w.edit(func(s *ballastv1.Sink) { s.Failed = nil })
		busy(5 * time.Minute)
		if got := w.failed(); !slices.Equal(got, []uint64{bad - 1, bad}) {
			t.Fatalf("given up %v", got)
		}
	})
}

func TestRetryAfterIsObeyed(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		w.add("a")
		w.retryAfter = "300"
		w.answer(func(uint64) int { return 429 })
		w.start(0)
		time.Sleep(6 * time.Minute)
		w.locked(func() {
			if len(w.requests) != 2 || w.requests[1].Sub(w.requests[0]) < 5*time.Minute {
				t.Errorf("requests at %v", w.requests)
			}
		})
	})
}

func TestOnlyTheHolderOfTheLeaseSends(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		first := w.start(0)
		time.Sleep(time.Second)
		second := w.start(0)
		wantSent := func(byFirst, bySecond int) {
			t.Helper()
			w.locked(func() {
				if first.sent != byFirst || second.sent != bySecond {
					t.Errorf("they sent %d and %d, want %d and %d", first.sent, second.sent, byFirst, bySecond)
				}
			})
		}
		w.add("a a")
		time.Sleep(time.Hour)
		wantSent(2, 0)

		w.locked(func() { first.cutOff = true })
		time.Sleep(62 * time.Second)
		w.add("a")
		time.Sleep(20 * time.Second)
		wantSent(2, 1)

		w.locked(func() { first.cutOff = false })
		time.Sleep(2 * time.Hour)
		second.stop() // it frees the lease, so the other need not wait for its end
		if err := <-second.done; err != nil {
			t.Fatal(err)
		}
		w.add("a")
		time.Sleep(3 * time.Second)
		wantSent(3, 1)
		w.wantAccepted(1, 2, 3, 4)
	})
}

// Such a member keeps sending heartbeats, so the watch would never end by itself.
func TestAMemberThatGetsNoNewEntriesIsLeft(t *testing.T) {
	simulate(t, func(_ *testing.T, w *world) {
		w.add("a b a")
		w.staleWatches = 2
		w.start(0)
		time.Sleep(time.Minute)
		w.wantDone()
	})
}

func TestARunningSinkFollowsItsRecord(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		w.add("a a")
		p := w.start(0)
		time.Sleep(time.Minute)
		backup := w.stored()
		w.add("a")
		time.Sleep(time.Minute)

		w.locked(func() { w.record = backup }) // a restore, which keeps the third entry
		time.Sleep(time.Minute)
		w.wantAccepted(1, 2, 3, 3)

		w.edit(func(s *ballastv1.Sink) { s.Position, s.Holder = 1, "" })
		time.Sleep(time.Minute)
		w.wantAccepted(1, 2, 3, 3, 2, 3)

		w.locked(func() { w.record = nil })
		if err := <-p.done; !errors.Is(err, workers.ErrDeleted) {
			t.Fatal(err)
		}
	})
}

func TestExpiredEntriesAreNeverSkippedSilently(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		w.add("a a a a")
		w.index, w.expired = 1, 3
		w.record = &ballastv1.Sink{Revision: 1, Position: 1, Failed: []*ballastv1.FailedEvent{{Sequence: 1, Resend: true}}}
		err := <-w.start(0).done
		if text := fmt.Sprint(err); !strings.Contains(text, "from 2 to 3 have expired") || !strings.HasSuffix(text, "set mail --after 3") {
			t.Fatal(err)
		}
		w.edit(func(s *ballastv1.Sink) { s.Position = 3 })
		w.start(0)
		time.Sleep(time.Minute)
		w.wantAccepted(4)
		if f := w.stored().GetFailed(); len(f) != 1 || f[0].GetResend() {
			t.Fatalf("the expired event: %v", f)
		}
	})
}

func TestACleanStopWaitsForTheAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.add("a")
		p := w.start(0)
		synctest.Wait() // the request is on its way
		p.stop()
		if err := <-p.done; err != nil {
			t.Fatal(err)
		}
		w.wantDone()
	})
}

func TestARenewalsIDNeverChanges(t *testing.T) {
	e := &ballastv1.Entry{Sequence: 7, Amount: 5, Ledger: "usd", OperationId: "period-1", DueTime: 8, Renewal: new(true)}
	if got := workers.EventID(e); got != "evt_9fd85ef7db3157434c91ada19978867d" {
		t.Errorf("the id has changed to %s", got)
	}
}

func TestEventIDs(t *testing.T) {
	entry := func() *ballastv1.Entry {
		return &ballastv1.Entry{
			Sequence: 7, LogTime: 8, Kind: ballastv1.EntryKind_ENTRY_KIND_CREDIT, OperationId: "order-1", DebitAccount: "@usd/credits",
			CreditAccount: "alice", Amount: 5, DebitPosted: -5, CreditPosted: 5,
		}
	}
	const want = "evt_f1af0677bdceabd3ef9f08f14dd5eeaf"
	if got := workers.EventID(entry()); got != want {
		t.Errorf("the id has changed to %s", got)
	}
	for i, change := range []func(*ballastv1.Entry){
		func(e *ballastv1.Entry) { e.Sequence++ },
		func(e *ballastv1.Entry) { e.LogTime++ },
		func(e *ballastv1.Entry) { e.OperationId = "order-2" }, // a test clock repeats its times
		func(e *ballastv1.Entry) { e.CreditAccount = "bob" },
		func(e *ballastv1.Entry) { e.Amount++ },
	} {
		other := entry()
		change(other)
		if workers.EventID(other) == want {
			t.Errorf("change %d keeps the id", i)
		}
	}
}
