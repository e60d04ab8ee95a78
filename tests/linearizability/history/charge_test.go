package history

import (
	"slices"
	"testing"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestOnlyAChargeOverHTTPStartsOverAfterAForgottenRefusal(t *testing.T) {
	const id, issuedAt = "job/charge", 100
	const later = issuedAt + 1
	call := func(door Door, result *ballastv1.Result) *Call {
		charge := &ballastv1.Operation_Charge{Charge: &ballastv1.Charge{Account: "ann", Hold: "job", Amount: 1}}
		op := &ballastv1.Operation{Id: id, IssuedAt: issuedAt, Attempt: result.GetAttempt(), Kind: charge}
		return &Call{Door: door, Outcome: Answered, Operations: []*ballastv1.Operation{op}, Results: []*ballastv1.Result{result}}
	}
	first := &ballastv1.Result{Code: ballastv1.ResultCode_RESULT_CODE_ACCOUNT_FROZEN, Attempt: 1}
	second := &ballastv1.Result{Code: first.GetCode(), Attempt: 2}
	tooOld := &ballastv1.Result{Code: ballastv1.ResultCode_RESULT_CODE_TOO_OLD, Attempt: 1}
	booked := &ballastv1.Result{Code: applied, Attempt: 1}
	bookedSecond := &ballastv1.Result{Code: applied, Attempt: 2}
	withoutHold := func(result *ballastv1.Result) *Call {
		c := call(HTTP, result)
		c.Operations[0].GetCharge().Hold = ""
		return c
	}
	for name, row := range map[string]struct {
		calls   []*Call // one after the other
		horizon int64
		want    []Kind
	}{
		"forgotten":                 {[]*Call{call(HTTP, first), call(GRPC, second), call(HTTP, booked)}, later, nil},
		"must be remembered":        {[]*Call{call(GRPC, second), call(HTTP, booked)}, issuedAt, []Kind{Forgotten}},
		"same attempt, forgotten":   {[]*Call{call(HTTP, first), call(HTTP, booked)}, later, nil},
		"same attempt, remembered":  {[]*Call{call(HTTP, first), call(HTTP, booked)}, issuedAt, []Kind{RefusedTookEffect}},
		"no hold, forgotten":        {[]*Call{withoutHold(second), withoutHold(bookedSecond)}, later, nil},
		"no hold, remembered":       {[]*Call{withoutHold(second), withoutHold(bookedSecond)}, issuedAt, []Kind{RefusedTookEffect}},
		"no hold, first attempt":    {[]*Call{withoutHold(first), withoutHold(booked)}, later, []Kind{RefusedTookEffect}},
		"has a time":                {[]*Call{call(GRPC, second), call(GRPC, booked)}, later, []Kind{Forgotten}},
		"only repeated over HTTP":   {[]*Call{call(GRPC, second), call(GRPC, booked), call(HTTP, booked)}, later, []Kind{Forgotten}},
		"only refused over HTTP":    {[]*Call{call(HTTP, first), call(GRPC, booked)}, later, []Kind{RefusedTookEffect}},
		"a door's clock is behind":  {[]*Call{call(HTTP, tooOld), call(GRPC, booked)}, 0, nil},
		"refused after the booking": {[]*Call{call(HTTP, booked), call(GRPC, second)}, later, []Kind{Forgotten}},
	} {
		for i, c := range row.calls {
			c.Start, c.End = int64(2*i), int64(2*i+1)
		}
		attempts, _ := merge(row.calls)
		truth := Truth{
			Entries:    []*ballastv1.Entry{{Kind: ballastv1.EntryKind_ENTRY_KIND_DEBIT, OperationId: id}},
			Operations: map[string]*ballastv1.GetOperationResponse{id: {Known: true, Result: booked, Horizon: row.horizon}},
		}
		if row.calls[1].Results[0] == bookedSecond {
			truth.Operations[id].Result = bookedSecond
		}
		violations := truth.settle(attempts)
		if !slices.EqualFunc(violations, row.want, func(v Violation, kind Kind) bool { return v.Kind == kind }) {
			t.Errorf("%s: the violations are %v, want %v", name, violations, row.want)
		}
	}
}
