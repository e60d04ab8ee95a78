package money

import (
	"github.com/ballastdb/ballast/fsm/format"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// What a reversal does with its credit depends on the reversals before it, but one preview takes
// only maxPreviewed operations. The size of the steps does not matter, so the refund of a long run
// is previewed as that of a few large charges. Each of them stands for consecutive charges that
// were paid in the same way.

// mergedReversals is one group of reversals that has the same effect as many.
type mergedReversals struct {
	previewed
	// entries has the newest entry that each reversal stands for.
	entries []chargeEntry
	// isIncomplete means that the reversals do not fit into one preview.
	isIncomplete bool
}

// add adds the reversal of the next older entry.
func (m *mergedReversals) add(c chargeEntry, p *ballastv1.Operation, op *format.Operation) {
	last := len(m.ops) - 1
	switch {
	case m.isIncomplete:
	case last >= 0 && m.entries[last].isWhole() && c.isWhole() && mergeReversal(&m.ops[last], op):
	case len(m.ops) == maxPreviewed:
		m.isIncomplete = true
	default:
		m.entries, m.operations, m.ops = append(m.entries, c), append(m.operations, p), append(m.ops, *op)
	}
}

// group returns the reversals as one group.
func (m *mergedReversals) group() *previewed {
	for i := range m.ops {
		m.ops[i].Linked = i < len(m.ops)-1
	}
	return &m.previewed
}

func (c chargeEntry) isWhole() bool { return c.left == c.amount }

// mergeReversal adds an older charge to the original of a reversal, and reports whether it could.
// Both must have been paid by one grant, by the plain balance, or by adjoining debts.
func mergeReversal(into, older *format.Operation) bool {
	a, b := into.GetSource(), older.GetSource()
	switch {
	case isPlain(a) && isPlain(b):
	case isOneGrants(into) && isOneGrants(older) && a.Parts[0].First == b.Parts[0].First:
		a.Parts[0].Amount += b.Parts[0].Amount
		a.Parts[0].Value.Change += b.Parts[0].Value.Change
	case isDebt(into) && isDebt(older) && a.DebtEnd-a.Overdraft == b.DebtEnd:
		a.Overdraft += b.Overdraft
	default:
		return false
	}
	into.Original.Amount += older.Original.Amount
	return true
}

func isPlain(source *format.Extension) bool { return len(source.Parts) == 0 && source.Overdraft == 0 }

func isOneGrants(op *format.Operation) bool {
	parts := op.GetSource().Parts
	return len(parts) == 1 && parts[0].Amount == op.Original.Amount
}

func isDebt(op *format.Operation) bool {
	source := op.GetSource()
	return source.DebtEnd != 0 && source.Overdraft == op.Original.Amount
}
