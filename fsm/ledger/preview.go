package ledger

import "github.com/ballastdb/ballast/fsm/format"

// Preview is what a reversal would do: its change of the credited account's balance, and its
// effect, if it has one.
type Preview struct {
	Change int64
	Effect *format.Effect
}

// PreviewReversals decides a group of reversals in a private unit that is never committed. It
// returns nil if the group would be refused, or if one of its accounts is due.
func (s *State) PreviewReversals(ops []format.Operation) (previews []Preview) {
	u := &unit{state: s}
	for i := range ops {
		var res format.Result
		t := u.open(ops[i].Original.Debit)
		before := t.posted
		u.evaluate(&ops[i], nil, &res)
		if res.Code != format.CodeApplied || s.anyDue(u.accounts) {
			return nil
		}
		previews = append(previews, Preview{t.posted - before, u.entryAt(res.Sequence).extend().Effect})
	}
	return previews
}
