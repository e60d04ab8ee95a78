package money_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/feature"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

// goLibrary is a client of a shop. It notes the names of its calls.
type goLibrary struct {
	*client.Client
	t     *testing.T
	calls []string
}

func (s *shop) goLibrary(options ...client.Option) *goLibrary {
	l := &goLibrary{t: s.t}
	note := func(ctx context.Context, call client.Call, next func(context.Context) error) error {
		if call.Operations != nil {
			l.calls = append(l.calls, call.Name)
		}
		return next(ctx)
	}
	noteRead := grpc.WithChainUnaryInterceptor(func(
		ctx context.Context, method string, request, answer any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, o ...grpc.CallOption,
	) error {
		if _, name, isRead := strings.Cut(method, "MoneyService/"); isRead {
			l.calls = append(l.calls, name)
		}
		return invoke(ctx, method, request, answer, conn, o...)
	})
	options = append(options, client.WithHook(note), client.WithDialOptions(noteRead), client.WithTimeout(time.Minute))
	var err error
	if l.Client, err = client.New([]string{s.Listen(s.t)}, options...); err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { _ = l.Close() })
	if _, err := l.Submit(s.t.Context(), s.Stamped(fakes.Credit("time", "busy", 1))); err != nil { // it learns the time
		s.t.Fatal(err)
	}
	l.calls = nil
	return l
}

// charges charges Ann for the work of a hold, and checks the outcome.
func (l *goLibrary) charges(hold string, cost, uncharged int64, why error) {
	l.t.Helper()
	charge, err := l.Charge(l.t.Context(), "ann", cost, client.WithHold(hold))
	if err != nil || charge.ID != hold || charge.Pending || charge.Uncharged != uncharged || !errors.Is(charge.Err, why) {
		l.t.Errorf("%+v, %v: want %d uncharged, and %v", charge, err, uncharged, why)
	}
}

func TestGoChargesTheHoldOfAnotherProcess(t *testing.T) {
	s := newShop(t, feature.OldestServed)
	s.Submit(t, "APPLIED", s.Stamped(forbidDebt()))
	s.hold("expired", time.Second)
	s.Pass(t, time.Minute)
	for _, id := range []string{"open", "voided", "free", "captured", "dear"} {
		s.hold(id, time.Hour)
	}
	s.do("APPLIED", "capture", &ballastv1.CaptureHold{Hold: "captured"})
	s.do("INSUFFICIENT_FUNDS", "refused", &ballastv1.Hold{Account: "ann", Amount: 5000, Timeout: int64(time.Hour)})
	s.do("APPLIED", "parts", &ballastv1.Hold{Account: "ann", Amount: 100, InParts: true, Timeout: int64(time.Hour)})
	s.work("by its owner")(10)
	l := s.goLibrary()
	s.do("APPLIED", "key", &ballastv1.CreateAccount{Account: "key", Parent: "ann"})
	s.do("APPLIED", "other", &ballastv1.Hold{Account: "key", Amount: 1, Timeout: int64(time.Hour)})
	for _, id := range []string{"voided", "free", "free", "expired", "lost"} {
		l.charges(id, 0, 0, nil)
	}
	for range 2 {
		for _, id := range []string{"open", "voided", "expired", "refused", "lost", "by its owner"} {
			l.charges(id, 10, 0, nil)
		}
		l.charges("captured", 10, 10, client.ErrHoldCaptured)
		l.charges("parts", 10, 10, client.ErrHoldInParts)
		l.charges("other", 1, 1, client.ErrHoldMismatch)
		l.charges("other", 0, 0, client.ErrHoldMismatch)
		l.charges("dear", 740, 1, client.ErrInsufficientFunds)
	}
	s.wantPosted(101)
	s.do("APPLIED", "still open", &ballastv1.VoidHold{Hold: "other"})
}

func TestGoAsksForTheVersionAtMostOnce(t *testing.T) {
	s := newShop(t, feature.OldestServed)
	l := s.goLibrary()
	for range 2 {
		hold, err := l.OpenHold(t.Context(), "ann", 100, client.WithHoldTimeout(time.Hour))
		if err != nil {
			t.Fatal(err)
		}
		_, _ = hold.Charge(t.Context(), 30) // the balance shows the outcomes
		_, _ = l.Charge(t.Context(), "ann", 20, client.WithOverrun())
	}
	s.wantPosted(900)
	if got := strings.Replace(strings.Join(l.calls, " "), " GetOperation", "", 1); got != "Hold Charge Charge Hold Charge Charge" {
		t.Errorf("the calls are %s", l.calls)
	}
}
