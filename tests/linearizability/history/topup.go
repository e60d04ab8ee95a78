package history

import (
	"fmt"
	"math"
	"slices"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// checkTopUps checks the top-ups that no entry explains. Unless a wait has ended, each needs a call
// that was refused at that moment, and that a payment would have let pass.
func (c *cell) checkTopUps(attempts []*attempt) (violations []Violation) {
	for before, s := range c.steps[1:] {
		e := s.entries[0]
		if e.GetKind() != ballastv1.EntryKind_ENTRY_KIND_TOP_UP_OPENED {
			continue
		}
		books, account := c.steps[before].books.At(e.GetLogTime()), e.GetCreditAccount()
		isCured := func(call *Call) bool {
			return c.mayBeRefusedAfter(before, call) && books.PaymentCures(account, call.Operations)
		}
		hasCuredCall := func(a *attempt) bool { return slices.ContainsFunc(a.calls, isCured) }
		if !books.AwaitsRetry(account) && !slices.ContainsFunc(attempts, hasCuredCall) {
			violations = append(violations, Violation{ChargedInVain, fmt.Sprintf("no refusal that a payment would cure explains %v", e)})
		}
	}
	return violations
}

// mayBeRefusedAfter reports whether a call may have been refused in the state after step i.
func (c *cell) mayBeRefusedAfter(i int, call *Call) bool {
	end := call.End
	if call.Outcome == Unknown {
		end = math.MaxInt64
	}
	first, last := c.span(call.Start, end)
	return !call.Applied() && first <= i && i <= last
}
