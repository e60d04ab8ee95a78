package history

import (
	"fmt"
	"math"
	"path"
	"slices"
	"time"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/tests/linearizability/model"
)

// Truth is the store's final state, after every fault was healed and every call and late copy has
// ended.
type Truth struct {
	// Time is on the recorder's clock. Everything was read after it.
	Time int64
	// Ledger is the one that the cells' accounts belong to.
	Ledger string
	// Accounts were read at one index, at LogTime. They include the system accounts.
	Accounts []*ballastv1.Account
	LogTime  int64
	// Ahead is as in Read.
	Ahead time.Duration
	// Entries has the entries of these accounts until then, each once, in order of sequence.
	Entries []*ballastv1.Entry
	// Operations has the outcome of each id that NeedsOperation returns.
	Operations map[string]*ballastv1.GetOperationResponse
}

// NeedsOperation lists the ids to look up: those that were not simply acknowledged, because the
// calls alone do not show their outcome, and some of the others.
func NeedsOperation(calls []*Call) (ids []string) {
	const sample = 8
	attempts, _ := merge(calls)
	for i, a := range attempts {
		if len(a.acknowledgements) == 0 || len(a.interim) > 0 || a.number > 1 || i%sample == 0 {
			for _, op := range a.operations {
				ids = append(ids, op.GetId())
			}
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// finalRead returns the final state of a cell's accounts as one more read.
func (t *Truth) finalRead(cell string) *Call {
	accounts := slices.DeleteFunc(slices.Clone(t.Accounts), func(a *ballastv1.Account) bool { return path.Dir(a.GetId()) != cell })
	read := &Read{Accounts: accounts, LogTime: t.LogTime, Ahead: t.Ahead}
	return &Call{Door: GRPC, Start: t.Time, End: math.MaxInt64 - 1, Outcome: Answered, Read: read}
}

// automatic reports whether the store wrote an entry by itself.
func automatic(e *ballastv1.Entry) bool {
	switch e.GetKind() {
	case ballastv1.EntryKind_ENTRY_KIND_HOLD_EXPIRED, ballastv1.EntryKind_ENTRY_KIND_LOW_BALANCE, ballastv1.EntryKind_ENTRY_KIND_CAP_ALERT,
		ballastv1.EntryKind_ENTRY_KIND_TOP_UP_OPENED, ballastv1.EntryKind_ENTRY_KIND_TOP_UP_CANCELLED,
		ballastv1.EntryKind_ENTRY_KIND_TOP_UP_HELD_BACK,
		ballastv1.EntryKind_ENTRY_KIND_GRANT_EXPIRED, ballastv1.EntryKind_ENTRY_KIND_GRANT_CARRIED,
		ballastv1.EntryKind_ENTRY_KIND_GRANT_STARTED, ballastv1.EntryKind_ENTRY_KIND_GRANT_ENDING,
		ballastv1.EntryKind_ENTRY_KIND_ALLOWANCE_ALERT, ballastv1.EntryKind_ENTRY_KIND_BALANCE_RECOVERED,
		ballastv1.EntryKind_ENTRY_KIND_ALLOWANCE_GRANTED, ballastv1.EntryKind_ENTRY_KIND_DEBT_PAID, ballastv1.EntryKind_ENTRY_KIND_CAP_REFUSED:
		return true
	case ballastv1.EntryKind_ENTRY_KIND_GRANT_REVOKED, // of money that came back to the grant, or by prorating
		ballastv1.EntryKind_ENTRY_KIND_REVERSAL: // of a write-off
		return e.GetCaller() == "system"
	default:
		return false
	}
}

// cellEntries returns the entries without those that make the cells' ledger and its own accounts.
func (t *Truth) cellEntries() []*ballastv1.Entry {
	return slices.DeleteFunc(slices.Clone(t.Entries), func(e *ballastv1.Entry) bool {
		opens := e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_LEDGER_CREATED || e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_ACCOUNT_CREATED
		return opens && e.GetLedger() == t.Ledger && model.IsSystem(e.GetCreditAccount())
	})
}

// settle finds the entries of each attempt, and compares that with what its calls were told.
func (t *Truth) settle(attempts []*attempt) []Violation {
	entries, violations := t.entriesByID(attempts)
	for _, a := range attempts {
		t.finalize(a)
		var found []*ballastv1.Entry
		for _, op := range a.operations {
			if e := entries[op.GetId()]; e != nil && t.tookEffectIn(a, op.GetId()) {
				found = append(found, e)
			}
		}
		report := func(kind Kind, format string, args ...any) {
			violations = append(violations, Violation{kind, a.String() + " " + fmt.Sprintf(format, args...)})
		}
		switch refusals := a.bindingRefusals(); {
		case len(found) == 0 && len(a.acknowledgements) > 0:
			report(Lost, "has no entry, but %s", a.acknowledgements[0])
		case len(found) == 0:
			if problem := t.forgotten(a); problem != "" && !t.startedOver(a, attempts) {
				report(Forgotten, "%s", problem)
			}
		case len(found) != len(a.operations):
			report(NotLinearizable, "is an atomic group of %d, of which %d took effect", len(a.operations), len(found))
		case len(refusals) > 0:
			report(RefusedTookEffect, "has the entry %v, but %s", found[0], refusals[0])
		case a.start == math.MaxInt64:
			report(NotDoneTookEffect, "was reported not done by all its %d calls; the journal has %v", len(a.calls), found[0])
		default:
			a.entries = found
		}
	}
	return violations
}

// entriesByID checks that each entry belongs to an operation of the history, and each operation to
// one entry. A capture above its hold has a second entry, and so may its refund. That is left out.
func (t *Truth) entriesByID(attempts []*attempt) (map[string]*ballastv1.Entry, []Violation) {
	asked := map[string]bool{}
	for _, a := range attempts {
		for _, op := range a.operations {
			asked[op.GetId()] = true
		}
	}
	var violations []Violation
	entries := map[string]*ballastv1.Entry{}
	for _, e := range t.cellEntries() {
		switch first := entries[e.GetOperationId()]; {
		case automatic(e), first.GetExcess() != 0 && e.GetSequence() == first.GetSequence()+1:
		case e.GetReversedSequence() != 0 && e.GetReversedSequence()+1 == first.GetReversedSequence() && e.GetLogTime() == first.GetLogTime():
		case first != nil:
			violations = append(violations, Violation{AppliedTwice, fmt.Sprintf("%s has %v and %v", e.GetOperationId(), first, e)})
		case !asked[e.GetOperationId()]:
			violations = append(violations, Violation{Stranger, fmt.Sprint(e)})
		default:
			entries[e.GetOperationId()] = e
		}
	}
	return entries, violations
}

// tookEffectIn reports whether this attempt is the one that created its id's entry.
func (t *Truth) tookEffectIn(a *attempt, id string) bool {
	op := t.Operations[id]
	return !op.GetKnown() || op.GetResult().GetAttempt() == a.number
}

// forgotten says how the store's memory of a refused attempt differs from the answer that it gave.
// It returns "" if they match, or if the store may have forgotten the refusal.
func (t *Truth) forgotten(a *attempt) string {
	reasons := a.reasons()
	mayBeUnknown := func(c *Call) bool { return refusalOf(c).permanent() || refusalOf(c).leavesIDFree() }
	if len(reasons) == 0 || slices.ContainsFunc(reasons, mayBeUnknown) {
		return ""
	}
	r := refusalOf(reasons[0])
	if r.place < 0 && len(a.operations) > 1 {
		return "" // only the operation with the reason must be remembered
	}
	op := a.operations[max(r.place, 0)]
	switch now := t.Operations[op.GetId()]; {
	case op.GetIssuedAt() < now.GetHorizon() && now.GetResult().GetCode() != applied: // it may have been evicted
	case !now.GetKnown():
		return fmt.Sprintf("is not remembered, but %s", reasons[0])
	case now.GetResult().GetAttempt() < a.number, now.GetResult().GetAttempt() == a.number && now.GetResult().GetCode() != r.code:
		return fmt.Sprintf("is remembered as %v, but %s", now.GetResult(), reasons[0])
	}
	return ""
}

// books checks that each ledger sums to zero and that each account's entries lead to its balance.
func (t *Truth) books() (violations []Violation) {
	sums := map[string]int64{}
	walked := map[string]int64{}
	mayOwe := map[string]bool{} // a chargeback and an overrun pass the floor
	for _, e := range t.Entries {
		if e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_CHARGEBACK || e.GetOverrun() {
			mayOwe[e.GetDebitAccount()] = true
		}
		for _, side := range []struct {
			account        string
			change, posted int64
		}{
			{e.GetDebitAccount(), -e.GetAmount(), e.GetDebitPosted()},
			{e.GetCreditAccount(), e.GetAmount(), e.GetCreditPosted()},
		} {
			if side.account == "" || e.GetAmount() == 0 {
				continue
			}
			before := walked[side.account]
			walked[side.account] = before + side.change
			if walked[side.account] != side.posted {
				violations = append(violations, Violation{
					Unbalanced,
					fmt.Sprintf("%s was %d before entry %d of %d, which leaves it at %d", side.account, before, e.GetSequence(), side.change, side.posted),
				})
				walked[side.account] = side.posted
			}
		}
	}
	for _, a := range t.Accounts {
		sums[a.GetLedger()] += a.GetPosted()
		if posted := walked[a.GetId()]; posted != a.GetPosted() {
			violations = append(violations, Violation{
				Unbalanced, fmt.Sprintf("%s has %d, its entries lead to %d", a.GetId(), a.GetPosted(), posted),
			})
		}
		if a.GetPosted() < a.GetFloor() && !a.GetSystem() && !mayOwe[a.GetId()] {
			violations = append(violations, Violation{
				Unbalanced, fmt.Sprintf("%s has %d, below its floor %d", a.GetId(), a.GetPosted(), a.GetFloor()),
			})
		}
	}
	for ledger, sum := range sums {
		if sum != 0 {
			violations = append(violations, Violation{Unbalanced, fmt.Sprintf("ledger %s sums to %d", ledger, sum)})
		}
	}
	return violations
}
