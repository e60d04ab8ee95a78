package ledger

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	. "github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger/internal/ids"
	"github.com/ballastdb/ballast/internal/testing/long"
)

// idModel is the rule for ids at cluster version 3, written for obviousness, on the books of the
// naive model. It remembers for ever what took effect, and knows no budget.
type idModel struct {
	*model
	done   map[string]idAnswer    // by id
	normal map[string]idAnswer    // by id
	exact  map[[2]string]idAnswer // by id and call
}

type idAnswer struct {
	content        string
	issuedAt, keep int64
	result         Result
	// explained means that the refusal that caused a GROUP_REFUSED had a record too. cause is then
	// its id.
	cause     string
	explained bool
}

// contents returns, for each operation of a unit, what it asks for.
func contents(unit []Operation) []string {
	unit = slices.Clone(unit)
	for i := range unit {
		if op := &unit[i]; op.Optimistic {
			op.IfVersion = 0
		}
		unit[i].IssuedAt, unit[i].Optimistic = 0, false
	}
	return payloads(unit)
}

// calls returns, for each operation of a unit, what all copies of its call have in common.
func calls(unit []Operation) []string {
	unit = slices.Clone(unit)
	for i := range unit {
		unit[i].Optimistic = false
	}
	return payloads(unit)
}

// known returns what the rule says before evaluation, and whether that needs a record. CodeNone
// means that the operation is evaluated.
func (m *idModel) known(op Operation, content, call string, causeGone bool) (res Result, record bool) {
	id := string(op.ID)
	again := func(a idAnswer) Result { a.result.Replayed = true; return a.result }
	refusal := func(c Code) Result { return Result{Code: c, Attempt: op.Attempt} }
	if a, ok := m.exact[[2]string{id, call}]; ok && op.Attempt <= a.result.Attempt && !(causeGone && a.explained) {
		if op.Attempt < a.result.Attempt {
			return refusal(CodeSuperseded), false
		}
		return again(a), false
	}
	if a, ok := m.done[id]; ok && a.content == content {
		return again(a), false
	} else if ok {
		return Result{Code: CodeConflict, Attempt: op.Attempt, Sequence: a.result.Sequence}, true
	}
	a, refused := m.normal[id]
	lostRace := a.result.Code == CodeVersionMismatch || a.cause != "" && m.normal[a.cause].result.Code == CodeVersionMismatch
	refused = refused && !(op.Optimistic && lostRace) && !(causeGone && a.explained)
	switch {
	case refused && a.content != content:
		return refusal(CodeConflict), true
	case refused && op.Attempt <= a.result.Attempt:
		return again(a), op.IssuedAt > a.keep
	case op.IssuedAt < m.horizon && !(refused && a.issuedAt == op.IssuedAt):
		return refusal(CodeTooOld), false
	case op.IssuedAt > m.now+maxAhead:
		return refusal(CodeTooEarly), true
	}
	return Result{}, true
}

func (m *idModel) unit(now int64, ops []Operation) []Result {
	m.apply(now, nil)
	for id, a := range m.normal {
		if a.keep < m.horizon {
			delete(m.normal, id)
		}
	}
	for call, a := range m.exact {
		if a.keep < m.horizon {
			delete(m.exact, call)
		}
	}
	content, call := contents(ops), calls(ops)
	results, record := make([]Result, len(ops)), make([]bool, len(ops))
	has := func(code Code) bool {
		return slices.ContainsFunc(results, func(r Result) bool { return r.Code == code })
	}
	unknown := false
	for i, op := range ops {
		results[i], record[i] = m.known(op, content[i], call[i], false)
		_, refused := m.normal[string(op.ID)]
		unknown = unknown || results[i].Code == CodeNone && !refused
	}
	hasReason := slices.ContainsFunc(results, func(r Result) bool { return r.Code != CodeNone && r.Code != CodeGroupRefused })
	if unknown && !hasReason {
		for i, op := range ops {
			results[i], record[i] = m.known(op, content[i], call[i], true)
		}
	}
	// Operations that took effect are a conflict in a group that did not.
	if slices.ContainsFunc(results, func(r Result) bool { return !r.Replayed }) {
		for i, r := range results {
			if r.Code == CodeApplied {
				results[i], record[i] = Result{Code: CodeConflict, Attempt: ops[i].Attempt, Sequence: r.Sequence}, true
			}
		}
	}
	binds := make([]bool, len(ops))
	for i := range ops {
		binds[i] = results[i].Code == CodeNone && !has(CodeTooEarly)
	}
	if refuseOthers(ops, results) {
		if !has(CodeTooOld) {
			m.remember(ops, results, record, binds)
		}
		return results
	}
	results = m.evaluate(ops)
	for i, op := range ops {
		switch r := results[i]; {
		case !op.Optimistic:
		case r.Code == CodeVersionMismatch && op.IfVersion < r.Version, r.Code == CodeAccountExists && r.Account != 0:
			return results
		case r.Code == CodeVersionMismatch:
			clear(binds)
		}
	}
	m.remember(ops, results, record, binds)
	return results
}

// evaluate has the naive model decide a unit that it has never seen.
func (m *idModel) evaluate(ops []Operation) []Result {
	clear(m.model.normal)
	clear(m.model.exact)
	ops = slices.Clone(ops)
	for i := range ops {
		ops[i].IssuedAt = m.now
	}
	return m.model.unit(ops)
}

func (m *idModel) remember(ops []Operation, results []Result, record, binds []bool) {
	keep, explained := m.now, false
	for i, op := range ops {
		keep = max(keep, op.IssuedAt, m.normal[string(op.ID)].keep)
		isCause := results[i].Code != CodeGroupRefused && results[i].Code != CodeApplied
		explained = explained || isCause && (record[i] || results[i].Replayed)
	}
	content, call := contents(ops), calls(ops)
	for i, op := range ops {
		id, a := string(op.ID), idAnswer{content: content[i], issuedAt: op.IssuedAt, keep: keep, result: results[i]}
		if a.result.Code == CodeGroupRefused && explained {
			a.cause, a.explained = string(ops[a.result.FailedMember].ID), explained
		}
		switch {
		case !record[i]:
		case a.result.Code == CodeApplied:
			m.done[id] = a
			delete(m.normal, id)
		case binds[i]:
			m.normal[id] = a
		default:
			m.exact[[2]string{id, call[i]}] = a
		}
	}
}

// TestIDsAgainstModel sends random operations, and copies of them, to a state at cluster version 3.
// With enough memory it must answer as idModel does. With next to none it must still keep the
// promises, and agree with a state that restarts.
func TestIDsAgainstModel(t *testing.T) {
	long.Sweep(t)
	for seed := range *lookupSeeds / 2 {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			p := newIDPlay(t, seed)
			for range 250 {
				p.c.now += second * pick(p, int64(0), 0, 0, 0, 0, 1, 1, 10)
				unit := p.next()
				p.sent = append(p.sent, unit)
				p.send(unit)
			}
		})
	}
}

// idPlay has few accounts and small amounts, so that the reason of a refusal often goes away.
type idPlay struct {
	*rand.Rand
	c       *cluster
	m       *idModel
	crowded bool
	sent    [][]Operation
	holds   [][]byte
	refused map[string]Code // by call and attempts
}

func newIDPlay(t *testing.T, seed uint64) *idPlay {
	p := &idPlay{
		Rand: rand.New(rand.NewPCG(seed, 3)), c: &cluster{T: t, s: New(), now: storyStart}, crowded: seed%2 == 1, refused: map[string]Code{},
		m:     &idModel{newModel(int64(MinIDWindow)), map[string]idAnswer{}, map[string]idAnswer{}, map[[2]string]idAnswer{}},
		holds: [][]byte{[]byte("none")},
	}
	p.c.raise(Version3)
	settings := DefaultSettings()
	settings.IDWindow = MinIDWindow
	if err := p.c.s.SetSettings(p.c.index, p.c.now, settings); err != nil {
		t.Fatal(err)
	}
	p.send([]Operation{
		{ID: []byte("usd"), Attempt: 1, IssuedAt: storyStart, Kind: KindCreateLedger, Ledger: []byte("usd"), Asset: []byte("USD")},
	})
	return p
}

func pick[T any](p *idPlay, values ...T) T { return values[p.IntN(len(values))] }

// next returns a new unit, or an earlier one as it was or not quite.
func (p *idPlay) next() []Operation {
	var unit []Operation
	if len(p.sent) == 0 || p.IntN(2) == 0 {
		optimistic := p.IntN(3) == 0
		for i := range pick(p, 1, 1, 2, 3) {
			op := p.operation()
			op.ID, op.Attempt, op.Optimistic = fmt.Appendf(nil, "%d/%d", len(p.sent), i), 1, optimistic
			if op.Kind == KindHold {
				p.holds = append(p.holds, op.ID)
			}
			unit = append(unit, op)
		}
		p.issue(unit)
		return unit
	}
	unit = slices.Clone(p.sent[len(p.sent)-1-p.IntN(min(len(p.sent), 30))])
	one := p.IntN(len(unit))
	switch p.IntN(10) {
	case 0, 1:
		p.issue(unit)
	case 2:
		for i := range unit {
			unit[i].Attempt++
		}
	case 3:
		unit[one].Attempt++
	case 4:
		other := p.operation()
		other.ID, other.Attempt, other.IssuedAt = unit[one].ID, unit[one].Attempt, unit[one].IssuedAt
		unit[one] = other
	case 5:
		unit = unit[one : one+1]
	}
	return unit
}

// issue makes a new call of a unit, by a clock that may be wrong, and with versions that were read
// a moment ago or that lie ahead.
func (p *idPlay) issue(unit []Operation) {
	issuedAt := p.c.now + second*pick(p, int64(0), 0, 0, 0, 0, -20, -70, 5, 70)
	for i := range unit {
		op := &unit[i]
		op.IssuedAt = issuedAt
		if a, exists := p.c.s.Account(op.Debit); exists && (op.Optimistic || op.IfVersion != 0 || p.IntN(8) == 0) {
			op.IfVersion = a.Version + pick(p, uint64(0), 1, 1, 2) - 1
		}
	}
}

func (p *idPlay) operation() Operation {
	accounts := []string{"a", "b", fmt.Sprint("new-", len(p.sent)/25)}
	p.Shuffle(len(accounts), func(i, j int) { accounts[i], accounts[j] = accounts[j], accounts[i] })
	one, other, amount := []byte(accounts[0]), []byte(accounts[1]), pick(p, int64(1), 5, 9)
	hold := p.holds[len(p.holds)-1-p.IntN(min(len(p.holds), 3))]
	return pick(
		p,
		Operation{Kind: KindCreateAccount, Ledger: []byte("usd"), Credit: one},
		Operation{Kind: KindCredit, Credit: one, Amount: amount},
		Operation{Kind: KindCredit, Credit: one, Amount: amount},
		Operation{Kind: KindDebit, Debit: one, Amount: amount},
		Operation{Kind: KindDebit, Debit: one, Amount: amount},
		Operation{Kind: KindTransfer, Debit: one, Credit: other, Amount: amount},
		Operation{Kind: KindHold, Debit: one, Amount: amount, Timeout: 30 * second},
		Operation{Kind: KindCapture, Hold: hold},
		Operation{Kind: KindSetFrozen, Credit: one, Frozen: amount == 1, FrozenCredits: amount == 1},
	)
}

func (p *idPlay) send(unit []Operation) {
	c, t := p.c, p.c.T
	for i := range unit {
		unit[i].Linked = i < len(unit)-1
	}
	if !p.crowded {
		got := c.do(unit...)
		for i, want := range p.m.unit(c.now, unit) {
			got[i].At = 0
			got[i].AtIsLate = false
			want.At = 0
			if want.Replayed && want.Code == CodeApplied { // from history it is today's
				want.Available = got[i].Available
			}
			if got[i] != want {
				t.Fatalf("operation %d of %+v\n got %+v\nwant %+v", i, unit, got[i], want)
			}
		}
		return
	}
	twin := *c
	restarts := p.IntN(100) == 0
	if restarts {
		twin.s, twin.history = reload(panicking{}, c.s), slices.Clone(c.history)
	}
	before := slices.Clone(c.history)
	got := p.evicting(c).do(unit...)
	if restarts && (!slices.Equal(p.evicting(&twin).do(unit...), got) || twin.s.Space().Digest() != c.s.Space().Digest()) {
		t.Fatalf("a state that restarted differs after %+v", unit)
	}
	if c.s.SureHorizon() > c.now || c.s.Horizon() > c.now {
		t.Fatal("a horizon is ahead of log time")
	}
	call := fmt.Sprint(calls(unit))
	for _, op := range unit {
		call = fmt.Sprint(call, op.ID, " ", op.Attempt, op.Optimistic)
	}
	for i, r := range got {
		op := &unit[i]
		tookEffect := slices.ContainsFunc(before, func(e Entry) bool { return Asked(e.Kind) && string(e.OperationID) == string(op.ID) })
		switch applied := r.Code == CodeApplied; {
		case applied && r.Replayed != tookEffect:
			t.Fatalf("%+v took effect before: %t, and gets %+v", op, tookEffect, r)
		case applied && !r.Replayed && p.refused[call] != CodeNone:
			t.Fatalf("%+v was refused (%s), and a copy took effect", unit, codeNames[p.refused[call]])
		case r.Code == CodeTooOld && op.IssuedAt >= c.now:
			t.Fatalf("%+v is issued now, and too old", op)
		}
		if leftOpen := r.Attempt == 0; r.Code != CodeApplied && !leftOpen {
			p.refused[call] = r.Code
		}
	}
}

// evicting leaves a cluster room for 2 ids that took effect and for no refusal at all, or at times
// for a few, so that groups are evicted in part.
func (p *idPlay) evicting(c *cluster) *cluster {
	c.s.ids.SetLimits(ids.Limits{Done: 2, Bucket: uint64(len(p.sent) / 50 % 2)})
	return c
}
