package shadowtests

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/testing/testbuild"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/migrate/shadow"
	"github.com/ballastdb/ballast/tests/internal/shadowtest"
)

const (
	patience  = shadowtest.Patience
	reference = "reference/shadow.md"
)

func programs(t *testing.T) string { return testbuild.Programs(t, "ballast", "ballastd") }

// call is a change that a customer asks for. A negative amount is a debit.
type call struct {
	account int
	amount  int64
	id      string
}

// load is steady traffic. Half of it goes to account 0, and many debits are refused.
type load struct {
	t     *testing.T
	calls atomic.Uint64
	stop  func()
}

// startLoad runs callers that each have their own send. Any error fails the test.
func startLoad(t *testing.T, callers, accounts int, connect func() func(call) error) *load {
	l := &load{t: t}
	var stopped atomic.Bool
	var running sync.WaitGroup
	for caller := range callers {
		send, random := connect(), rand.New(rand.NewPCG(1, uint64(caller)))
		running.Go(func() {
			for n := 0; !stopped.Load(); n++ {
				c := call{account: random.IntN(2) * random.IntN(accounts), amount: -1 - random.Int64N(40), id: fmt.Sprint("call-", caller, "-", n)}
				if random.IntN(8) == 0 {
					c.amount = 120
				}
				if err := send(c); err != nil {
					t.Errorf("a real call has failed: %v", err)
					return
				}
				l.calls.Add(1)
				time.Sleep(4 * time.Millisecond) // sets the rate
			}
		})
	}
	l.stop = func() {
		stopped.Store(true)
		running.Wait()
	}
	t.Cleanup(l.stop)
	return l
}

// more waits until so many more calls were answered.
func (l *load) more(calls uint64) {
	l.t.Helper()
	want := l.calls.Load() + calls
	testcheck.Within(patience).Eventually(l.t, "more calls", func() bool { return l.calls.Load() >= want || l.t.Failed() })
}

// troubleCluster kills the cluster alone, makes it hang, and kills it with the shadow. meanwhile
// runs while all of Ballast is down.
func troubleCluster(t *testing.T, s *shadowtest.Shadow, l *load, meanwhile func()) {
	t.Helper()
	member := s.MemberPID()
	testcheck.Must(t, syscall.Kill(member, syscall.SIGSTOP))
	l.more(200)
	testcheck.Must(t, syscall.Kill(member, syscall.SIGKILL))
	l.more(200)
	s.Report()
	s.Kill()
	meanwhile()
	l.more(600)
	s.Restart()
}

// finds checks the differences of a current report, in any order, and its exit code.
func finds(t *testing.T, s *shadowtest.Shadow, want ...string) shadow.Report {
	t.Helper()
	r, code := s.Report()
	got := slices.Sorted(slices.Values(shadowtest.Findings(r)))
	if !slices.Equal(got, slices.Sorted(slices.Values(want))) || r.Total() != uint64(len(want)) || (code == 5) != (len(want) > 0) {
		t.Fatalf("exit %d, want %q: %+v", code, want, r)
	}
	return r
}

// says runs ballast, and checks its exit code and parts of what it prints.
func says(t *testing.T, s *shadowtest.Shadow, args []string, code int, parts ...string) string {
	t.Helper()
	out, messages, got := s.Ballast(args...)
	for _, part := range append(parts, "") {
		if got != code || !strings.Contains(out+messages, part) {
			t.Fatalf("ballast %q: exit %d, want %d and %q\n%s%s", args, got, code, part, out, messages)
		}
	}
	return out
}

// clusterFlags returns the flags that the shadow prints for its cluster. The first two are the
// endpoint.
func clusterFlags(s *shadowtest.Shadow) []string {
	return strings.Fields(regexp.MustCompile("--endpoints .*").FindString(s.Log()))
}

var report = []string{"shadow", "report"}
