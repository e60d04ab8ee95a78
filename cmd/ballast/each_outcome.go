package main

import (
	"cmp"
	"slices"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
	"github.com/ballastdb/ballast/views/refusal"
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
)

// The sums of a run. The first four count in the ledger's asset.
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

	account *ballastv1.Account
	op      *ballastv1.Operation
	// topUp is what the newest preview would charge the account's card.
	topUp int64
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
	Scale    uint32 `json:"-"`
}

func newEachRow(account *ballastv1.Account) *eachRow {
	return &eachRow{Account: account.GetId(), Ledger: account.GetLedger(), account: account}
}

// end gives a row an outcome that moves nothing.
func (row *eachRow) end(outcome, reason string) {
	row.Outcome, row.Reason = outcome, reason
	row.Amounts = nil
}

// judgePreview takes a row's outcome from the preview of its operation.
func (row *eachRow) judgePreview(result *ballastv1.Result) {
	row.judge(result)
	switch applied := opinfo.Applied(result); {
	case applied && result.GetReplayed() && !hasLabels(row.account, row.op.GetSetLabels().GetLabels()):
		row.end(eachSkipped, otherValues) // values are no content, so the cluster cannot call this a conflict
	case applied && result.GetReplayed():
		row.Outcome = eachSkipped // the amounts stay, because the earlier call may have left no report
		row.Reason = doneBefore
	case applied && hasSettings(row.account, row.op):
		row.end(eachSkipped, unchanged)
	}
}

// judge takes a row's outcome from a result. A replayed result counts as a change, because the
// client may have retried.
func (row *eachRow) judge(result *ballastv1.Result) {
	row.Sequence = result.GetSequence()
	switch code := result.GetCode(); {
	case opinfo.Applied(result) && result.GetEffect().GetUnchanged():
		row.end(eachSkipped, unchanged)
	case opinfo.Applied(result):
		row.end(eachChanged, "")
		row.addAmounts(result)
	case isSkipped(row.op, code):
		row.end(eachSkipped, opinfo.CodeName(code))
	default:
		row.end(eachRefused, opinfo.CodeName(code))
		why := (&refusal.Refused{Op: row.op, Result: result, Scale: row.account.GetScale(), Ledger: row.Ledger, Spell: spell}).Explain()
		row.Detail = why.Cause
		if why.Remedy != "" {
			row.Detail += ". " + why.Remedy
		}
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
			key := eachSumKey{what, row.Ledger, currency, activity.ScaleOf(currency, row.account.GetScale())}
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
	add(sumTopUp, row.topUp, "")
}

// hasSettings reports whether an account is already as an operation would leave it. It covers the
// kinds whose answers do not say so. A freeze of debits leaves a freeze of credits alone.
func hasSettings(a *ballastv1.Account, op *ballastv1.Operation) bool {
	switch kind := op.GetKind().(type) {
	case *ballastv1.Operation_SetFrozen:
		set := kind.SetFrozen
		return a.GetFrozen() == set.GetFrozen() && (a.GetFrozenCredits() == set.GetCreditsToo() || set.GetFrozen() && a.GetFrozenCredits())
	case *ballastv1.Operation_SetLowBalance:
		set := kind.SetLowBalance
		return a.GetLowBalance() == set.GetThreshold() && a.GetLowIgnoresHolds() == set.GetIgnoreHolds()
	case *ballastv1.Operation_SetLimits:
		set := kind.SetLimits
		keeps := func(given, present *int64) bool { return given == nil || present != nil && *given == *present }
		return keeps(set.Floor, &a.Floor) && keeps(set.DebtLimit, &a.DebtLimit) && keeps(set.Ceiling, a.Ceiling) &&
			!(set.GetNoCeiling() && a.Ceiling != nil)
	case *ballastv1.Operation_SetVelocity:
		set := kind.SetVelocity
		if len(set.GetOnly()) > 0 && len(a.GetCodeCaps()) == 0 {
			return len(set.GetCaps())+len(set.GetCalendarCaps()) == 0
		}
		return slices.ContainsFunc(activity.CapLists(a), func(list *ballastv1.CodeCaps) bool { return hasCaps(list, set) })
	}
	return false
}

// hasCaps reports whether a list is the one that an operation sets, and has its caps already. It
// may miss a list whose codes are spelled differently. Setting the same caps again does no harm.
func hasCaps(list *ballastv1.CodeCaps, set *ballastv1.SetVelocity) bool {
	if !slices.Equal(slices.Sorted(slices.Values(list.GetOnly())), slices.Sorted(slices.Values(set.GetOnly()))) {
		return false
	}
	same := 0
	for _, c := range set.GetCaps() {
		for _, use := range list.GetCaps() {
			if has := use.GetCap(); has.GetWindow() == c.GetWindow() && has.GetLimit() == c.GetLimit() {
				same++
			}
		}
	}
	for _, c := range set.GetCalendarCaps() {
		if slices.ContainsFunc(list.GetCalendarCaps(), func(use *ballastv1.CalendarCapUse) bool { return isSameCap(use.GetCap(), c, set) }) {
			same++
		}
	}
	return same == len(set.GetCaps())+len(set.GetCalendarCaps()) && (set.GetMerge() || same == len(list.GetCaps())+len(list.GetCalendarCaps()))
}

func isSameCap(has, given *ballastv1.CalendarCap, set *ballastv1.SetVelocity) bool {
	zone, from := cmp.Or(has.GetTimezone(), "UTC"), cmp.Or(has.GetFrom(), client.DefaultFrom)
	alerts := slices.DeleteFunc(slices.Clone(activity.AlertsOf(given)), func(share uint32) bool { return share == 0 })
	keepsAlerts := set.GetMerge() && len(activity.AlertsOf(given)) == 0
	return has.GetPeriod() == given.GetPeriod() && has.GetLimit() == given.GetLimit() && cmp.Or(given.GetTimezone(), zone) == zone &&
		cmp.Or(given.GetFrom(), from) == from && (keepsAlerts || slices.Equal(alerts, activity.AlertsOf(has)))
}
