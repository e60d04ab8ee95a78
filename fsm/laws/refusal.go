package laws

import (
	"slices"

	"github.com/ballastdb/ballast/fsm/format"
)

// This file has law 14, and the part of law 9 that is about refusals.

// Cure says whether a payment would have let a refused operation pass. A caller learns that from a
// preview in which the payment comes first.
type Cure uint8

// Values of Cure.
const (
	CureUnknown Cure = iota
	Curable
	Incurable
)

// refusedAt returns the place of the operation that was refused for a reason of its own, or -1.
func refusedAt(results []format.Result) int {
	return slices.IndexFunc(results, func(r format.Result) bool { return r.Code != format.CodeApplied && r.Code != format.CodeGroupRefused })
}

// lackingMoney returns the account that an operation has tried to spend from, if the refusal blames
// its balance. Otherwise it returns nil.
func (j *Judge) lackingMoney(op *format.Operation, res *format.Result) *account {
	lacks := res.Code == format.CodeInsufficientFunds || res.Code == format.CodeBoundExceeded
	if !lacks || res.Replayed || op.Kind == format.KindPayout || op.GetTerms().OpeningBalance {
		return nil
	}
	return j.spenderOf(op)
}

// noteRefusal counts an attempt to spend as use, unless no payment could have let it pass. It
// returns the account that was used, or nil.
func (j *Judge) noteRefusal(s *Step) *account {
	i := refusedAt(s.Results)
	if i < 0 || s.Cure == Incurable {
		return nil
	}
	a := j.lackingMoney(&s.Operations[i], &s.Results[i])
	if a != nil {
		a.card.use()
		a.card.must = a.card.must || s.Cure == Curable
	}
	return a
}

// judgeRefusalsEffect checks that a refusal has changed nothing about any card but that of the used
// account. If time has passed, an expiry may have done so.
func (j *Judge) judgeRefusalsEffect(s *Step, used *account) {
	if refusedAt(s.Results) < 0 || s.Time != j.time {
		return
	}
	for i := range s.Readings {
		a, is := j.byID[s.Readings[i].ID], &s.Readings[i].Policy
		if a == used || a.reading == nil {
			continue
		}
		switch was := &a.reading.Policy; {
		case is.Made != was.Made:
			j.report(14, a, "a refusal that no payment could cure opens a top-up", "is charged %d", s.Readings[i].TopUp.Amount)
		case is.HeldBack != was.HeldBack:
			j.report(14, a, "a refusal that no payment could cure counts as use", "has the obstacle %d, and had %d", is.HeldBack, was.HeldBack)
		}
	}
}
