package laws

import (
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
)

// This file has the laws that compare two runs. The second run differs from the first in steps
// that must not matter. The runs are compared after every later step too, because a trace may be
// hidden at first.

// twin says how the second run plays a step.
type twin uint8

const (
	alike twin = iota
	// Law 4. Only the second run has the step.
	undone
	undoneInParts
	capturedAndUndone
	chargedAndUndone
	// Law 5.
	split
	heldFirst
	heldMore
	heldLess
	charged
	smallSteps
	// Law 7. Only the second run has the step, which repeats the account's last edit of its kind.
	repeated
)

var twinTexts = [...]string{
	undone:            "only in the second run, which undoes it at once",
	undoneInParts:     "only in the second run, which refunds PART and then the rest",
	capturedAndUndone: "only in the second run, which captures PART and refunds that",
	chargedAndUndone:  "only in the second run, which charges PART and refunds that",
	split:             "the second run debits PART and then the rest",
	heldFirst:         "the second run holds it and captures it",
	heldMore:          "the second run holds PART more and captures it",
	heldLess:          "the second run holds PART and captures it as an overrun",
	charged:           "the second run holds PART and charges the whole amount",
	smallSteps:        "the second run takes small steps",
	repeated:          "only in the second run, which sends the last terms of this kind again",
}

func (t twin) onlySecond() bool { return t != alike && t < split || t == repeated }

// pair plays a history, and compares it with a second run for law 4, 5 or 7.
type pair struct {
	law   int
	first *run
	// second is nil if there is none, or if the runs have parted for a good reason.
	second *run
	edits  map[editKey]action
	// compared counts the comparisons since the runs first differed in a step.
	compared int
	differs  bool
	found    []Violation
}

type editKey struct {
	account, allowance string
	kind               format.Kind
}

func keyOf(a *action) editKey {
	key := editKey{account: string(a.Credit), kind: a.Kind}
	if t := a.GetTerms().Allowance; t != nil {
		key.allowance = t.Name
	}
	return key
}

func newPair(law int, version uint32) *pair {
	p := &pair{law: law, first: newRun(version), edits: map[editKey]action{}}
	if law == 4 || law == 5 || law == 7 {
		p.second = newRun(version)
	}
	return p
}

// play plays a step in both runs, and returns the results of the first.
func (p *pair) play(s *step) (results []format.Result) {
	if p.second != nil && slices.ContainsFunc(s.actions, p.isRememberedLonger) {
		p.part()
	}
	if !s.twin.onlySecond() {
		results = p.first.play(s)
	}
	if s.raise {
		p.found = nil
		// A debt limit of 0 is the account's own only if it is set after the raise.
		maps.DeleteFunc(p.edits, func(_ editKey, a action) bool { return a.GetTerms().HasDebtLimit && a.GetTerms().DebtLimit == 0 })
	}
	for _, a := range s.actions {
		if applied(results) && named(&a.Operation) != nil && !a.resumesOnly() && a.Kind != format.KindAddExtra {
			p.edits[keyOf(&a)] = a
		}
	}
	if p.second != nil && (!p.playSecond(s, results) || !p.compare()) {
		p.part()
	}
	return results
}

// part ends the second run.
func (p *pair) part() {
	p.found = append(p.found, p.second.found...)
	p.second = nil
}

// isRememberedLonger reports whether an action charges back a grant that the first run has
// forgotten. The second may still know it, because it has charged it back before.
func (p *pair) isRememberedLonger(a action) bool {
	payments := p.first.paymentsOf(a.account)
	if p.law != 4 || a.payment == 0 || a.payment > len(payments) || payments[a.payment-1].More().Grant == nil {
		return false
	}
	id := payments[a.payment-1].More().Grant.ID
	_, inFirst := p.first.state.Grant(id)
	_, inSecond := p.second.state.Grant(id)
	return inSecond && !inFirst
}

// playSecond plays a step in the second run. It returns false if that was accepted only in part.
func (p *pair) playSecond(s *step, first []format.Result) bool {
	r := p.second
	switch {
	case s.twin == smallSteps:
		r.walkTo(r.now + int64(s.jump))
	case s.twin == repeated:
		p.repeat(s.actions[0])
	case s.twin.onlySecond():
		p.differs = true
		return r.doAndUndo(s)
	case s.twin != alike && applied(first) && s.part < s.actions[0].Amount:
		p.differs = true
		return r.debitInSteps(s)
	default:
		r.play(s)
		return true
	}
	p.differs = true
	return true
}

// walkTo moves the clock in small steps: to every instant at which something is due, and between.
func (r *run) walkTo(end int64) {
	for stride := max(1, (end-r.now)/3); r.now < end; {
		next := min(end, r.now+stride)
		if at, ok := r.state.NextDue(); ok {
			next = max(r.now+1, min(next, at))
		}
		r.now = next
		r.call(call{})
	}
	r.observe(nil, nil)
}

func (p *pair) repeat(like action) {
	a, ok := p.edits[keyOf(&like)]
	// After the last period of an allowance, the same terms ask for a new one.
	allowance, _, exists := p.second.state.Allowance(like.Credit, keyOf(&like).allowance)
	hasEnded := allowance.Off || !exists // another name may have taken its place
	if !ok || p.second.readings == nil || a.Kind == format.KindSetAllowance && hasEnded && !a.Terms.Allowance.Off {
		return
	}
	// A top-up that the older rules could not open is still due, and opens with any operation.
	if policy, _, _ := p.second.state.TopUpPolicy(like.Credit); p.second.raisedAt != 0 && policy.HeldBack == ledger.ObstacleUnused {
		return
	}
	a.Operation = cloneOperation(a.Operation)
	a.ID = like.ID
	// These are commands, not terms.
	if a.Terms != nil {
		a.Terms.Resume, a.Terms.RetryCard, a.Terms.CollectDebt = false, false, false
		a.Terms.UsedCaps = nil
	}
	if a.Kind == format.KindSetAllowance {
		a.Terms.Allowance.Now = false
		a.Terms.Allowance.Prorate = false
	}
	p.second.do(a)
}

func (r *run) doAndUndo(s *step) bool {
	a := s.actions[0]
	if r.readings == nil || !applied(r.do(a)) {
		return true
	}
	id := string(a.ID)
	refund := func(of, id string, amount int64) bool {
		op := format.Operation{Kind: format.KindReverse, ID: []byte(id), Amount: amount, Terms: &format.Terms{InParts: true}}
		return applied(r.do(action{Operation: op, of: of}))
	}
	switch {
	case s.twin == capturedAndUndone:
		capture := format.Operation{Kind: format.KindCapture, ID: []byte(id + "-capture"), Hold: a.ID, Amount: s.part, Last: true}
		return applied(r.do(action{Operation: capture})) && refund(id+"-capture", id+"-refund", 0)
	case s.twin == chargedAndUndone:
		charge := format.Operation{Kind: format.KindCharge, ID: []byte(id + "/charge"), Debit: a.Debit, Hold: a.ID, Amount: s.part}
		undo := format.Operation{Kind: format.KindRefund, ID: []byte(id + "-refund"), Terms: &format.Terms{Payment: charge.ID}}
		return applied(r.do(action{Operation: charge})) && applied(r.do(action{Operation: undo, of: id + "/charge"}))
	case a.Kind == format.KindHold:
		return applied(r.do(action{Kind: format.KindVoid, ID: []byte(id + "-void"), Hold: a.ID}))
	case s.twin == undoneInParts && !refund(id, id+"-part", s.part):
		return false
	}
	return refund(id, id+"-refund", 0)
}

// debitInSteps plays a debit as two operations. The second has the debit's id, unless it is a
// charge.
func (r *run) debitInSteps(s *step) bool {
	last := s.actions[0]
	first := last
	first.ID = []byte(string(last.ID) + "-first")
	if s.twin == split {
		first.Amount = s.part
		last.Amount -= s.part
		return applied(r.do(first)) && applied(r.do(last))
	}
	first.Kind = format.KindHold
	first.Timeout = int64(day)
	first.Terms = nil
	last.Kind = format.KindCapture
	last.Debit = nil
	switch s.twin {
	case charged:
		first.Amount = s.part
		last.Kind = format.KindCharge
		last.ID = []byte(string(first.ID) + "/charge")
		last.Debit = first.Debit
		last.Terms = nil
	case heldMore:
		first.Amount += s.part
	case heldLess:
		first.Amount = s.part
		last.Terms = &format.Terms{Overrun: true}
	}
	last.Hold = first.ID
	last.Code *= uint32(s.part % 2) // a capture without a code has its hold's
	return applied(r.do(first)) && applied(r.do(last))
}

// compare compares the runs. It returns false if there is no point in going on.
func (p *pair) compare() bool {
	if !p.differs || p.first.readings == nil || p.second.readings == nil {
		return true
	}
	p.compared++
	// Laws 4 and 5 say nothing of top-ups, and law 4 nothing of rolling caps. If these differ, so
	// may the rest of the history.
	free := map[int][]string{4: {"policy", "top-up", "rolling caps"}, 5: {"policy", "top-up"}}[p.law]
	parted := false
	for i := range p.first.readings {
		a := &p.first.readings[i]
		b := &p.second.readings[i]
		name, detail := difference(a, b, free)
		if x, y := p.first.judge.Flows(a.ID), p.second.judge.Flows(a.ID); name == "" && !reflect.DeepEqual(x, y) {
			name = "monthly sums"
			detail = fmt.Sprintf("%s has %v, and then %v", a.ID, formatFlows(x), formatFlows(y))
		}
		if name != "" {
			p.found = append(p.found, Violation{p.law, "the second run differs in " + name, detail})
			return false
		}
		sameTopUps := a.Policy == b.Policy && a.TopUp.Amount == b.TopUp.Amount && a.TopUp.Created == b.TopUp.Created
		sameRolling := reflect.DeepEqual(a.Aspects()["rolling caps"], b.Aspects()["rolling caps"])
		parted = parted || p.law != 7 && (!sameRolling || !sameTopUps)
	}
	return !parted
}

func formatFlows(months map[string]*Flows) (text string) {
	for _, month := range slices.Sorted(maps.Keys(months)) {
		text += fmt.Sprintf("[%s %+v]", month, *months[month])
	}
	return text
}

// difference returns the first aspect in which two readings differ, apart from some.
func difference(a, b *Reading, except []string) (name, detail string) {
	x := a.Aspects()
	y := b.Aspects()
	for aspect := range x {
		if (name == "" || aspect > name) && !slices.Contains(except, aspect) && !reflect.DeepEqual(x[aspect], y[aspect]) {
			name = aspect
		}
	}
	switch name {
	case "":
		return "", ""
	case "grants", "posted", "held":
		if describe(a) != describe(b) {
			return name, fmt.Sprintf("(%s), and then (%s)", describe(a), describe(b))
		}
	}
	return name, fmt.Sprintf("%s has %+v, and then %+v", a.ID, x[name], y[name])
}

// finish returns all violations of the history.
func (p *pair) finish() []Violation {
	if p.first.readings == nil {
		p.play(&step{jump: 1})
	}
	found := slices.Concat(p.found, p.first.found)
	if err := p.first.state.CheckBooks(); err != nil {
		found = append(found, Violation{3, "the books do not add up", err.Error()})
	}
	if p.second != nil {
		found = append(found, p.second.found...)
	}
	switch p.law {
	case 6:
		found = append(found, p.first.checkReports()...)
	case 10: // with amounts near 64 bits, the judge's own sums are worthless
		found = slices.DeleteFunc(found, func(v Violation) bool { return v.Law != 10 })
	}
	return found
}
