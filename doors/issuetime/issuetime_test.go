package issuetime

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// fakeClocks has a door's clock that is off from log time.
type fakeClocks struct {
	off  time.Duration
	test bool
	err  error
}

func (c fakeClocks) Now() time.Time { return time.Now().Add(c.off) }

func (c fakeClocks) Clock(context.Context, ...client.ReadOption) (time.Time, bool, error) {
	return time.Now(), c.test, c.err
}

var errAhead = fmt.Errorf("%w: operations[0].issued_at: want at most 1h0m0s ahead", client.ErrInvalid)

func TestOnlyAWrongTimeOfTheDoorIsReplaced(t *testing.T) {
	type results = []*ballastv1.Result
	old := &ballastv1.Result{Code: ballastv1.ResultCode_RESULT_CODE_TOO_OLD}
	early := &ballastv1.Result{Code: ballastv1.ResultCode_RESULT_CODE_TOO_EARLY}
	applied := &ballastv1.Result{Code: ballastv1.ResultCode_RESULT_CODE_APPLIED}
	replayed := &ballastv1.Result{Code: ballastv1.ResultCode_RESULT_CODE_APPLIED, Replayed: true}
	wrong := fakeClocks{off: time.Hour}
	for name, c := range map[string]struct {
		clocks  fakeClocks
		results results
		err     error
		calls   int
	}{
		"far ahead":             {wrong, nil, errAhead, 2},
		"too early":             {wrong, results{early, early}, nil, 2},
		"early, and a repeat":   {wrong, results{early, replayed}, nil, 2},
		"too old":               {wrong, results{old, old}, nil, 1},
		"partly applied":        {wrong, results{early, applied}, nil, 1},
		"another invalid field": {wrong, nil, client.ErrInvalid, 1},
		"unknown outcome":       {wrong, nil, &client.UnknownOutcomeError{Cause: errors.New(errAhead.Error())}, 1},
		"the door is right":     {fakeClocks{}, results{early, early}, nil, 1},
		"test clock":            {fakeClocks{off: time.Hour, test: true}, results{early, early}, nil, 1},
	} {
		ops, calls := []*ballastv1.Operation{{Id: "order-18"}, {Id: "order-19", IssuedAt: 7}}, 0
		_, err := send(t.Context(), c.clocks, ops, func() (results, error) {
			calls++
			return c.results, c.err
		})
		if calls != c.calls || !errors.Is(err, c.err) || ops[1].GetIssuedAt() != 7 {
			t.Errorf("%s: %d calls of %v end with %v, want %d calls", name, calls, ops, err, c.calls)
		}
	}
}

func TestTheTimeInACallersIDIsKept(t *testing.T) {
	op, calls := &ballastv1.Operation{Id: client.NewID()}, 0
	_, err := send(t.Context(), fakeClocks{off: time.Hour}, []*ballastv1.Operation{op}, func() ([]*ballastv1.Result, error) {
		calls++
		return nil, errAhead
	})
	if calls != 1 || !errors.Is(err, errAhead) || op.GetIssuedAt() != 0 { // the client reads the id
		t.Errorf("%d calls of %v end with %v", calls, op, err)
	}
}

func TestACallerMayRetryIfLogTimeIsUnavailable(t *testing.T) {
	ops := []*ballastv1.Operation{{Id: "order-18"}}
	_, err := send(t.Context(), fakeClocks{err: client.ErrUnavailable}, ops, func() ([]*ballastv1.Result, error) { return nil, errAhead })
	if !errors.Is(err, client.ErrNotDone) || errors.Is(err, client.ErrInvalid) {
		t.Errorf("the call ends with %v", err)
	}
}
