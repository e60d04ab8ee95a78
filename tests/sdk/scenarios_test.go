package sdk

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/testing/testbalancer"
)

// TestScenarios runs each scenario with all libraries at once, on one cluster. After each, the
// books must agree with what the libraries said: nothing has moved twice, and nothing has moved of
// which an error said that it was refused or not done.
func TestScenarios(t *testing.T) {
	t.Parallel()
	all := withJava(t, libraries(t))
	b := openBank(t)
	for _, test := range []struct {
		name string
		run  func(*scenario)
		// inHTTP: the fault is that of an HTTP proxy.
		inHTTP bool
	}{
		{"the leader is killed", killLeader, false},
		{"a proxy drops answers", dropSomeAnswers, true},
		{"a proxy drops all answers", dropAllAnswers, true},
		{"a member hangs", hangMember, false},
		{"a member hangs behind nginx", hangBehind(testbalancer.Nginx), false},
		{"a member hangs behind HAProxy", hangBehind(testbalancer.HAProxy), false},
		{"a member hangs behind a TCP balancer", hangBehind(testbalancer.TCP), false},
		{"the leader is silent", silenceLeader, false},
		{"a token is revoked", revokeToken, true},
		{"a token is renewed", renewToken, false},
		{"nginx decodes paths", decodePaths, true},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := &scenario{t: t, bank: b}
			_, urls := b.leader(t)
			for _, l := range all {
				if test.inHTTP && !l.speaksHTTP() {
					continue
				}
				c := b.newCustomer(t, l)
				s.customers, s.direct = append(s.customers, c), append(s.direct, c.connect(urls, b.token, patience))
			}
			if len(s.customers) == 0 {
				t.Skip("The tools of no library that speaks HTTP are installed.")
			}
			test.run(s)
			must(t, b.awaitStatus(t, b.token, http.StatusOK))
			for i, c := range s.customers {
				c.audit(s.direct[i])
			}
		})
	}
}

// scenario has a customer for each library, and for each a driver that calls the leader first.
type scenario struct {
	t         *testing.T
	bank      *bank
	customers []*customer
	direct    []*driver
}

// connect starts another driver for each customer.
func (s *scenario) connect(url func() string, token string, timeout time.Duration) (drivers []*driver) {
	for _, c := range s.customers {
		drivers = append(drivers, c.connect(url(), token, timeout))
	}
	return drivers
}

// load keeps 20 calls running for each customer, until stop is called.
func (s *scenario) load(drivers []*driver, calls ...call) (stop func()) {
	var stopped atomic.Bool
	var callers sync.WaitGroup
	for i, c := range s.customers {
		for caller := range 20 {
			callers.Go(func() {
				for !stopped.Load() && s.t.Context().Err() == nil {
					c.change(drivers[i], calls[caller%len(calls)])
				}
			})
		}
	}
	stop = func() { stopped.Store(true); callers.Wait() }
	s.t.Cleanup(stop)
	return stop
}

// await waits until n more calls of each customer have ended with the outcome.
func (s *scenario) await(n int, outcome string) {
	s.t.Helper()
	var before []int
	for _, c := range s.customers {
		before = append(before, c.count(outcome))
	}
	must(s.t, until(s.t, "calls are "+outcome, func(context.Context) error {
		for i, c := range s.customers {
			if more := c.count(outcome) - before[i]; more < n {
				return fmt.Errorf("%s: %d of %d", c.library.name, more, n)
			}
		}
		return nil
	}))
}

// outlast makes a fault while the drivers make changes and follow the feed. No call may fail, no
// hold may stay open, and the feed and the statement must have every entry once.
func (s *scenario) outlast(drivers []*driver, fault func()) {
	feeds := make([]chan answer, len(drivers))
	for i, c := range s.customers {
		if c.library.name == "java" { // the others' load would starve a JVM that is still starting
			drivers[i].awaitConnection(s.t)
		}
		feeds[i] = make(chan answer, 1)
		go func() { feeds[i] <- drivers[i].do(call{Call: "watch", Account: c.account, Until: "last"}) }()
	}
	stop := s.load(drivers, mixedUse...)
	s.await(30, done)
	fault()
	s.await(60, done)
	stop()
	for i, c := range s.customers {
		if last := drivers[i].do(call{Call: "debit", Account: c.account, Amount: "1.00", Reference: "last"}); last.Outcome != done {
			s.t.Fatalf("%s: the last debit: %+v", c.library.name, last)
		}
		sequences, _ := c.books()
		statement := drivers[i].do(call{Call: "statement", Account: c.account, PageSize: min(len(sequences)/3, 1000)})
		slices.Reverse(statement.Sequences)
		for name, a := range map[string]answer{"feed": <-feeds[i], "statement": statement} {
			if !slices.Equal(a.Sequences, sequences) {
				s.t.Errorf("%s: the %s is %+v, want %v", c.library.name, name, a, sequences)
			}
		}
		account, err := s.bank.operator.Account(s.t.Context(), c.account)
		must(s.t, err)
		if failed := c.count(notDone, unknown); failed > 0 || account.GetHeld() != 0 {
			s.t.Errorf("%s: %d calls have failed, and %d cents are held", c.library.name, failed, account.GetHeld())
		}
	}
}

func killLeader(s *scenario) {
	leader, _ := s.bank.leader(s.t)
	s.outlast(s.direct, func() { must(s.t, leader.Kill()) })
	must(s.t, leader.Start())
}

// hangMember stops the member that the libraries call. When it continues, it finds late copies of
// their requests.
func hangMember(s *scenario) {
	leader, _ := s.bank.leader(s.t)
	s.outlast(s.direct, func() { must(s.t, leader.Pause()) })
	must(s.t, leader.Resume())
}

// silenceLeader stops the member that the libraries call, while they only read, and give each read
// less time than a member waits for its leader.
func silenceLeader(s *scenario) {
	leader, urls := s.bank.leader(s.t)
	drivers := s.connect(func() string { return urls }, s.bank.token, time.Second)
	read := func() {
		for i, c := range s.customers {
			begun := time.Now()
			must(s.t, until(s.t, c.library.name+" reads", func(context.Context) error {
				return drivers[i].do(call{Call: "balance", Account: c.account}).is(done)
			}))
			s.t.Logf("%s has an answer after %v", c.library.name, time.Since(begun))
		}
	}
	read()
	must(s.t, leader.Pause())
	defer func() { must(s.t, leader.Resume()) }()
	read()
}

func dropSomeAnswers(s *scenario) {
	leader, _ := s.bank.leader(s.t)
	proxy := func() string {
		changes := inTurn(dropAnswer, passOn, passOn, sayUnavailable, passOn, passOn, cutAnswer, passOn, passOn)
		return s.bank.proxy(s.t, leader, func(w http.ResponseWriter, from *http.Response) {
			if from.Request.URL.Path == "/v1/feed" {
				passOnSomeLines(w, from)
			} else {
				changes(w, from)
			}
		})
	}
	s.outlast(s.connect(proxy, s.bank.token, patience), func() {})
}

// dropAllAnswers lets calls time out although they take effect.
func dropAllAnswers(s *scenario) {
	leader, _ := s.bank.leader(s.t)
	proxy := func() string { return s.bank.proxy(s.t, leader, inTurn(dropAnswer, cutAnswer, sayUnavailable)) }
	stop := s.load(s.connect(proxy, s.bank.token, 500*time.Millisecond), debit, debit, tooMuch)
	s.await(20, unknown)
	for _, c := range s.customers {
		must(s.t, until(s.t, "a call takes effect", func(context.Context) error {
			if _, references := c.books(); len(references) < 2 { // one is the empty reference
				return fmt.Errorf("%s has none", c.library.name)
			}
			return nil
		}))
	}
	stop()
}

// revokeToken revokes a token while calls run, and after a debit took effect whose answer is lost.
// The retry of that debit is turned away, which must not be reported as "not done".
func revokeToken(s *scenario) {
	leader, urls := s.bank.leader(s.t)
	token := s.bank.newToken(s.t, "revoked")
	applied, revoked := make(chan struct{}, len(s.customers)), make(chan struct{})
	proxy := func() string {
		var first sync.Once
		return s.bank.proxy(s.t, leader, func(w http.ResponseWriter, from *http.Response) {
			if from.StatusCode != http.StatusOK {
				passOn(w, from)
				return
			}
			first.Do(func() { applied <- struct{}{} })
			select {
			case <-revoked:
			case <-s.t.Context().Done():
			}
			dropAnswer(w, from)
		})
	}
	busy, lost := s.connect(func() string { return urls }, token, patience), s.connect(proxy, token, patience)
	stop := s.load(busy, mixedUse...)
	s.await(30, done)
	answers := make(chan answer, len(s.customers))
	for i, c := range s.customers {
		go func() { answers <- c.change(lost[i], debit) }()
		select {
		case <-applied:
		case a := <-answers:
			s.t.Fatalf("%s: the debit has ended early: %+v", c.library.name, a)
		}
	}
	must(s.t, s.bank.operator.Operator().RevokeToken(s.t.Context(), "revoked"))
	must(s.t, s.bank.awaitStatus(s.t, token, http.StatusUnauthorized))
	close(revoked)
	stop()
	for i, c := range s.customers {
		if a := <-answers; a.Outcome != unknown {
			s.t.Errorf("the debit whose answer was lost: %+v", a)
		}
		if a := c.change(busy[i], debit); a.Outcome != notDone || a.Error != "AuthenticationError" {
			s.t.Errorf("%s: a debit with the revoked token: %+v", c.library.name, a)
		}
	}
}
