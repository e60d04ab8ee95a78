package importer

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// earlierRows is what the rows that a dry run has previewed would have done.
type earlierRows struct {
	now      int64
	accounts map[string]*projectedAccount
	credits  int64 // all come from one of the ledger's own accounts, which can overflow
}

// projectedAccount is what those rows would have done to one account.
type projectedAccount struct {
	moved  int64
	grants []projectedGrant // those with credit left
	// scheduled counts the grants that start later.
	scheduled int
	plans     []string // their names
}

type projectedGrant struct {
	left int64
	only string // as in grantTerms
}

func (g projectedGrant) pays(debit *row) bool {
	return g.only == "" || slices.Contains(strings.Split(g.only, ","), strconv.FormatInt(debit.code, 10))
}

// project corrects the preview of a new row for the earlier rows, and then adds the row to them.
// posted is the balance of the row's account in the store.
func (e *earlierRows) project(next *row, result *ballastv1.Result, posted int64) {
	a := cmp.Or(e.accounts[next.account], &projectedAccount{})
	e.accounts[next.account] = a
	a.adjustForFunds(next, result)
	switch {
	case !opinfo.Applied(result):
	case next.isPlan() && slices.Contains(a.plans, next.name):
		result.Code = ballastv1.ResultCode_RESULT_CODE_ALLOWANCE_EXISTS
	case next.isPlan() && len(a.plans) >= limits.Allowances:
		result.Code = ballastv1.ResultCode_RESULT_CODE_TOO_MANY_ALLOWANCES
	case next.isGrant && len(a.grants)+a.scheduled >= limits.OpenGrants:
		result.Code = ballastv1.ResultCode_RESULT_CODE_TOO_MANY_GRANTS
	case next.starts > e.now:
		a.scheduled++
	case next.credit && next.units > math.MaxInt64-e.credits:
		result.Code = ballastv1.ResultCode_RESULT_CODE_OVERFLOW
	default:
		if next.credit {
			e.credits += next.units
		}
		a.add(next)
		result.CreditPosted = posted + a.moved
		result.DebitPosted = result.GetCreditPosted()
	}
}

// adjustForFunds decides again whether a row fits between the account's floor and its ceiling.
func (a *projectedAccount) adjustForFunds(next *row, result *ballastv1.Result) {
	spendable := a.moved
	for _, g := range a.grants {
		if !g.pays(next) {
			spendable -= g.left
		}
	}
	refusal, room := result.GetCode(), result.GetAvailable()
	switch {
	case refusal == ballastv1.ResultCode_RESULT_CODE_INSUFFICIENT_FUNDS:
		room += spendable
	case refusal == ballastv1.ResultCode_RESULT_CODE_CEILING_EXCEEDED:
		room -= a.moved
	case opinfo.Applied(result) && !next.credit && spendable < 0 && result.GetRestricted() == 0:
		refusal, room = ballastv1.ResultCode_RESULT_CODE_INSUFFICIENT_FUNDS, room+next.units+spendable
	default:
		return
	}
	result.Code = refusal
	result.Asked, result.Available = next.units, room
	if room >= next.units || next.overrun { // an overrun gets its debt limit first
		result.Code = ballastv1.ResultCode_RESULT_CODE_APPLIED
	}
}

// add moves a row's money. A debit spends the grants in the order of their rows.
func (a *projectedAccount) add(next *row) {
	a.moved += next.signedUnits()
	if next.isPlan() {
		a.plans = append(a.plans, next.name)
	}
	if next.isGrant {
		a.grants = append(a.grants, projectedGrant{next.units, next.only})
	}
	if next.credit {
		return
	}
	cost := next.units
	for i, g := range a.grants {
		if g.pays(next) {
			spent := min(cost, g.left)
			a.grants[i].left, cost = g.left-spent, cost-spent
		}
	}
	a.grants = slices.DeleteFunc(a.grants, func(g projectedGrant) bool { return g.left == 0 })
}
