package history

import (
	"slices"
	"testing"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestOnlyAChargeOverHTTPStartsOverAfterAForgottenRefusal(t *testing.T) {
	const id, issuedAt = "job/charge", 100
	for name, row := range map[string]struct {
		door    Door
		horizon int64
		allowed bool
	}{
		"forgotten":          {HTTP, issuedAt + 1, true},
		"must be remembered": {HTTP, issuedAt, false},
		"has a time":         {GRPC, issuedAt + 1, false},
	} {
		call := func(door Door, result *ballastv1.Result) *Call {
			charge := &ballastv1.Operation_Charge{Charge: &ballastv1.Charge{Account: "ann", Hold: "job", Amount: 1}}
			op := &ballastv1.Operation{Id: id, IssuedAt: issuedAt, Attempt: result.GetAttempt(), Kind: charge}
			return &Call{Door: door, Outcome: Answered, Operations: []*ballastv1.Operation{op}, Results: []*ballastv1.Result{result}}
		}
		frozen := &ballastv1.Result{Code: ballastv1.ResultCode_RESULT_CODE_ACCOUNT_FROZEN, Attempt: 2}
		first := &ballastv1.Result{Code: frozen.GetCode(), Attempt: 1}
		booked := &ballastv1.Result{Code: applied, Attempt: 1}
		attempts, _ := merge([]*Call{call(HTTP, first), call(GRPC, frozen), call(row.door, booked)})
		truth := Truth{
			Entries:    []*ballastv1.Entry{{Kind: ballastv1.EntryKind_ENTRY_KIND_DEBIT, OperationId: id}},
			Operations: map[string]*ballastv1.GetOperationResponse{id: {Known: true, Result: booked, Horizon: row.horizon}},
		}
		violations := truth.settle(attempts)
		if slices.ContainsFunc(violations, func(v Violation) bool { return v.Kind == Forgotten }) == row.allowed {
			t.Errorf("%s: the violations are %v", name, violations)
		}
	}
}
