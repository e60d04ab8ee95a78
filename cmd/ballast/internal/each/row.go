package each

import (
	"cmp"

	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
	"github.com/ballastdb/ballast/views/refusal"
	"github.com/ballastdb/ballast/views/termchange"
)

// The outcomes of a run for an account.
const (
	eachChanged = "changed"
	eachSkipped = "skipped"
	eachRefused = "refused"
	eachUnknown = "unknown"
)

// The reasons for an outcome, besides the names of refusals.
const (
	doneBefore  = "done_before"
	otherValues = "done_before_with_other_values"
	unchanged   = "unchanged"
	notSelected = "no_longer_selected"
	notSent     = "not_sent"
	noAnswer    = "no_answer"
	// withoutGrant marks an account that --run does not select. It gets no row.
	withoutGrant = "unknown_grant"
	// untouched marks an account that is neither selected nor changed by this command. It gets no
	// row.
	untouched = "untouched"
)

// The sums of a run. The first three count in the ledger's asset.
const (
	sumGranted   = "granted"
	sumPerPeriod = "per_period"
	sumRevoked   = "revoked"
	sumTopUp     = "top_up"
	sumCharge    = "charge"
	sumRefund    = "refund"
)

// eachRow is what a run does with one account. The plan stores the exported fields.
type eachRow struct {
	Account, Ledger, Operation string
	Outcome, Reason            string
	// Detail explains a refusal.
	Detail   string
	Sequence uint64
	Amounts  []eachAmount
	Terms    []termchange.Change
	// Outside means that the account is not selected, so it is only reported.
	Outside bool

	account *ballastv1.Account
	op      *ballastv1.Operation
	// topUps are those that the newest preview would open.
	topUps   []*ballastv1.PreviewedTopUp
	foreseen *ballastv1.PreviewedOutcome
}

// eachAmount is an account's share in one of a run's sums.
type eachAmount struct {
	Sum   eachSumKey
	Units int64
}

// eachSumKey identifies a sum. Currency is empty for the ledger's asset.
type eachSumKey struct {
	What     string `json:"what"`
	Ledger   string `json:"ledger"`
	Currency string `json:"currency,omitempty"`
	// Every is the period of an allowance, so that months are never added to years.
	Every string `json:"every,omitempty"`
	Scale uint32 `json:"-"`
}

func newEachRow(account *ballastv1.Account) *eachRow {
	return &eachRow{Account: account.GetId(), Ledger: account.GetLedger(), account: account}
}

// end gives a row an outcome that moves nothing.
func (row *eachRow) end(outcome, reason string) {
	row.Outcome, row.Reason = outcome, reason
	row.Amounts = nil
	if outcome != eachUnknown {
		row.Terms = nil
	}
}

// judgePreview takes a row's outcome from the preview of its operation.
func (row *eachRow) judgePreview(result *ballastv1.Result, command Command) {
	row.judge(result, command)
	otherLabels := false // values are no content, so the cluster cannot call them a conflict
	for key, value := range row.op.GetSetLabels().GetLabels() {
		otherLabels = otherLabels || row.account.GetLabels()[key] != value
	}
	switch isDone := opinfo.Applied(result) && result.GetReplayed(); {
	case row.Outside:
		if row.Reason != doneBefore {
			row.end(eachSkipped, untouched)
		}
	case isDone && otherLabels:
		row.end(eachSkipped, otherValues)
	case row.Outcome != eachChanged:
	case row.foreseen.GetUnchanged(), row.op.GetSetFrozen().GetFrozen() && row.account.GetFrozenCredits():
		row.end(eachSkipped, unchanged) // a run that freezes never lifts a freeze of credits
	}
}

// judge takes a row's outcome from a result.
func (row *eachRow) judge(result *ballastv1.Result, command Command) {
	row.Sequence = result.GetSequence()
	switch code := result.GetCode(); {
	case opinfo.Applied(result) && result.GetEffect().GetUnchanged():
		row.end(eachSkipped, unchanged)
	case opinfo.Applied(result):
		row.end(eachChanged, "")
		row.addAmounts(result)
		row.Terms, _ = termchange.Of(row.op, row.foreseen)
		if result.GetReplayed() { // the amounts stay, because the other call may have left no report
			row.Outcome, row.Reason = eachSkipped, doneBefore
		}
	case isSkipped(row.op, code):
		row.end(eachSkipped, opinfo.CodeName(code))
	default:
		row.end(eachRefused, opinfo.CodeName(code))
		row.Detail = command.Explain(&refusal.Refused{Op: row.op, Result: result, Scale: row.account.GetScale(), Ledger: row.Ledger})
	}
}

// isSkipped reports whether a refusal only says that the change is not meant for the account.
func isSkipped(op *ballastv1.Operation, code ballastv1.ResultCode) bool {
	switch code {
	case ballastv1.ResultCode_RESULT_CODE_LABEL_MISMATCH, ballastv1.ResultCode_RESULT_CODE_ALLOWANCE_OFF,
		ballastv1.ResultCode_RESULT_CODE_ACCOUNT_CLOSED, ballastv1.ResultCode_RESULT_CODE_HAS_PARENT:
		return true
	case ballastv1.ResultCode_RESULT_CODE_UNKNOWN_GRANT, ballastv1.ResultCode_RESULT_CODE_GRANT_ENDED:
		return op.GetRevokeGrant() != nil
	}
	return false
}

func (row *eachRow) addAmounts(result *ballastv1.Result) {
	add := func(what string, units int64, currency string) {
		if units != 0 {
			key := eachSumKey{what, row.Ledger, currency, "", activity.ScaleOf(currency, row.account.GetScale())}
			if set := row.op.GetSetAllowance(); what == sumPerPeriod {
				key.Every = cmp.Or(termchange.Allowance(row.foreseen.GetAfter().GetAllowances(), set.GetName()).GetAllowance(), set).GetEvery()
			}
			row.Amounts = append(row.Amounts, eachAmount{key, units})
		}
	}
	if grant := row.op.GetCreateGrant(); grant != nil {
		add(sumGranted, grant.GetAmount(), "")
		add(sumCharge, grant.GetPrice(), grant.GetCurrency())
	} else if row.op.GetCredit() != nil || row.op.GetBoundedChange() != nil {
		add(sumGranted, opinfo.Amount(row.op, result), "")
	}
	add(sumPerPeriod, row.op.GetSetAllowance().GetAmount(), "")
	for _, change := range result.GetEffect().GetChanges() {
		add(sumGranted, change.GetGranted(), "")
		add(sumRevoked, change.GetRevoked(), "")
		add(sumCharge, change.GetCharge(), change.GetCurrency())
		add(sumRefund, change.GetRefund(), change.GetCurrency())
	}
	for _, topUp := range row.topUps {
		units, currency := activity.CardCharge(topUp)
		add(sumTopUp, units, currency)
	}
}
