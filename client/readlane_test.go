package client

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// asked is a request that a test answers.
type asked struct {
	ctx    context.Context
	ids    []string
	answer chan error // nil: answer like a member
}

// askedLane is a lane whose requests the test answers.
type askedLane struct {
	*readLane
	asked chan asked
	end   context.CancelFunc
}

func newAskedLane(t *testing.T) *askedLane {
	t.Helper()
	l := &askedLane{asked: make(chan asked, 100)}
	ctx, cancel := context.WithCancel(t.Context())
	l.end = cancel
	l.readLane = &readLane{ctx: ctx, ask: func(ctx context.Context, ids []string) (readAnswer, error) {
		a := asked{ctx, ids, make(chan error, 1)}
		l.asked <- a
		select {
		case err := <-a.answer:
			if err != nil {
				return readAnswer{}, err
			}
			return readAccountsAnswer(accountsAnswer(t, ids))
		case <-ctx.Done():
			return readAnswer{}, status.FromContextError(ctx.Err()).Err()
		}
	}}
	return l
}

// accountsAnswer returns a member's answer. Accounts exist unless their id begins with "no".
func accountsAnswer(t *testing.T, ids []string) []byte {
	t.Helper()
	m := &ballastv1.GetAccountsResponse{State: &ballastv1.ReadState{Index: 7, LogTime: 9}}
	for _, id := range ids {
		if strings.HasPrefix(id, "no") {
			m.Unknown = append(m.Unknown, id)
		} else {
			m.Accounts = append(m.Accounts, &ballastv1.Account{Id: id, Posted: int64(len(id))})
		}
	}
	data, err := proto.Marshal(m)
	if err != nil {
		t.Error(err)
	}
	return data
}

// read reads in the background and describes the result in words.
func (l *askedLane) read(t *testing.T, within time.Duration, ids ...string) <-chan string {
	t.Helper()
	told := make(chan string, 1)
	go func() {
		answer, err := l.accounts(t.Context(), ids, within, nil)
		if err != nil {
			told <- status.Code(err).String()
			return
		}
		told <- describe(answer)
	}()
	synctest.Wait()
	return told
}

func describe(m *ballastv1.GetAccountsResponse) string {
	var found []string
	for _, a := range m.GetAccounts() {
		found = append(found, a.GetId())
	}
	return fmt.Sprint(found, m.GetUnknown(), m.GetState().GetIndex())
}

// busy sends as many requests as may be in flight.
func (l *askedLane) busy(t *testing.T) (under []asked) {
	t.Helper()
	for range maxReads {
		l.read(t, time.Minute, "busy")
		under = append(under, l.next(t))
	}
	return under
}

func (l *askedLane) next(t *testing.T) asked {
	t.Helper()
	select {
	case a := <-l.asked:
		return a
	default:
		t.Fatal("nothing was asked")
		return asked{}
	}
}

func (l *askedLane) idle(t *testing.T) {
	t.Helper()
	if len(l.asked) > 0 {
		t.Errorf("%d requests, want none", len(l.asked))
	}
}

func expect(t *testing.T, told <-chan string, want string) {
	t.Helper()
	synctest.Wait()
	select {
	case got := <-told:
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	default:
		t.Errorf("no answer, want %s", want)
	}
}

func inBubble(t *testing.T, test func(t *testing.T, l *askedLane)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		l := newAskedLane(t)
		test(t, l)
		l.end()
		l.close()
	})
}

func TestReadsShareTheNextRequest(t *testing.T) {
	inBubble(t, func(t *testing.T, l *askedLane) {
		under := l.busy(t)
		alice, both, nobody := l.read(t, time.Minute, "alice"), l.read(t, time.Minute, "no-1", "bob", "bob"), l.read(t, time.Minute, "no-1")
		l.idle(t)
		under[0].answer <- nil
		synctest.Wait()
		shared := l.next(t)
		l.idle(t)
		if got := fmt.Sprint(shared.ids); got != "[alice no-1 bob bob no-1]" {
			t.Errorf("asked for %s", got)
		}
		shared.answer <- nil
		expect(t, alice, "[alice] [] 7")
		expect(t, both, "[bob bob] [no-1] 7")
		expect(t, nobody, "[] [no-1] 7")
	})
}

func TestRequestsHaveALimitedNumberOfIDs(t *testing.T) {
	inBubble(t, func(t *testing.T, l *askedLane) {
		under := l.busy(t)
		for range 3 {
			l.read(t, time.Minute, make([]string, maxAccounts/2)...)
		}
		under[0].answer <- nil
		synctest.Wait()
		if got := len(l.next(t).ids); got != maxAccounts {
			t.Errorf("%d ids, want %d", got, maxAccounts)
		}
		l.idle(t)
		under[1].answer <- nil
		synctest.Wait()
		if got := len(l.next(t).ids); got != maxAccounts/2 {
			t.Errorf("then %d ids, want %d", got, maxAccounts/2)
		}
	})
}

func TestReadsLeaveByThemselves(t *testing.T) {
	inBubble(t, func(t *testing.T, l *askedLane) {
		under := l.busy(t)
		early, late := l.read(t, time.Second, "early"), l.read(t, time.Minute, "late")
		never := l.read(t, time.Millisecond, "never")
		time.Sleep(time.Millisecond)
		expect(t, never, "DeadlineExceeded")
		under[0].answer <- nil
		synctest.Wait()
		shared := l.next(t)
		if got := fmt.Sprint(shared.ids); got != "[early late]" {
			t.Errorf("asked for %s, want nothing of who left before", got)
		}
		time.Sleep(time.Second)
		expect(t, early, "DeadlineExceeded")
		if shared.ctx.Err() != nil {
			t.Error("the request ended with its first caller")
		}
		shared.answer <- nil
		expect(t, late, "[late] [] 7")
	})
}

func TestARequestThatNobodyWaitsForIsGivenUp(t *testing.T) {
	inBubble(t, func(t *testing.T, l *askedLane) {
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error, 1)
		go func() {
			_, err := l.accounts(ctx, []string{"alice"}, time.Minute, nil)
			done <- err
		}()
		synctest.Wait()
		request := l.next(t)
		cancel()
		synctest.Wait()
		if code := status.Code(<-done); code != codes.Canceled || request.ctx.Err() == nil {
			t.Errorf("got %v; the request's context: %v", code, request.ctx.Err())
		}
	})
}

// An error in one read does not fail the other reads in the same request.
func TestInvalidReadsSpoilNoOthers(t *testing.T) {
	inBubble(t, func(t *testing.T, l *askedLane) {
		under := l.busy(t)
		good, bad := l.read(t, time.Minute, "good"), l.read(t, time.Minute, "bad")
		under[0].answer <- nil
		synctest.Wait()
		invalid := status.Error(codes.InvalidArgument, "ids[1]")
		l.next(t).answer <- invalid
		synctest.Wait()
		for range 2 {
			switch alone := l.next(t); fmt.Sprint(alone.ids) {
			case "[good]":
				alone.answer <- nil
			case "[bad]":
				alone.answer <- invalid
			}
		}
		expect(t, good, "[good] [] 7")
		expect(t, bad, "InvalidArgument")
	})
}

func TestClosingEndsReads(t *testing.T) {
	inBubble(t, func(t *testing.T, l *askedLane) {
		l.busy(t)
		waits := l.read(t, time.Minute, "alice")
		// Close first. If the requests in flight ended first, the waiting read could still be sent.
		go l.close()
		synctest.Wait()
		l.end()
		expect(t, waits, "Unavailable")
		expect(t, l.read(t, time.Minute, "alice"), "Unavailable")
	})
}
