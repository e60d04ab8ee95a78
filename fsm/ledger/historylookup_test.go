package ledger

import (
	"encoding/binary"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	. "github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger/internal/ids"
	"github.com/ballastdb/ballast/internal/testing/long"
)

var lookupSeeds = flag.Uint64("lookup-seeds", 100, "how many histories TestHistoryLookupAgainstModel plays")

// TestHistoryLookupAgainstModel plays leaders that search history, callers that repeat themselves,
// and a state that forgets ids after a few others, at random. No id may take effect twice, no
// refused call later, and what is repeated gets the first answer. A member that restarts again and
// again must agree with one that never does.
func TestHistoryLookupAgainstModel(t *testing.T) {
	long.Sweep(t)
	for seed := range *lookupSeeds {
		if err := playRecall(seed, ""); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
	}
}

// TestHistoryLookupWithPlantedFaults leaves out one step of what a leader does after the other: the
// play above has to notice.
func TestHistoryLookupWithPlantedFaults(t *testing.T) {
	long.Sweep(t)
	for _, bug := range []string{
		"does not wait for the index", "stamps after the search", "searches only the first operation of a group", "believes a hole",
		"skips old UUIDv7s",
		"drops the oldest entry that is kept", "surveys nothing",
	} {
		t.Run(bug, func(t *testing.T) { mustBeCaught(t, bug) })
	}
}

func mustBeCaught(t *testing.T, bug string) {
	for seed := range uint64(3000) {
		if err := playRecall(seed, bug); err != nil {
			t.Logf("seed %d: %v", seed, err)
			return
		}
	}
	t.Errorf("nothing notices a leader that %s", bug)
}

// play is a state, its history, and calls that are on their way.
type play struct {
	*rand.Rand
	s      *State
	steady *State // never restarts
	// shortMemory means that the budget forgets ids long before the window does, and that callers
	// are often refused and try again. crowded means that the budget forgets refusals, too.
	shortMemory, crowded bool
	bug                  string
	index                uint64
	now                  int64
	out                  Output
	history              []Entry
	indexed              int    // entries that the index of history has
	expired              uint64 // entries that history has lost to retention
	hole                 [2]int
	under                []*proposalOf
	sent                 []callOf
	effects              map[string]uint64 // by canonical id: sequence of its entry
	refusals             map[string]Code   // by call
}

// callOf is one call, copies of which may be repeated: a group has several operations.
type callOf struct {
	name string
	ops  []Operation
}

// proposalOf is a call that a leader has searched for and not proposed yet.
type proposalOf struct {
	callOf
	searched []Operation
	searches int
}

const playSpan = int64(MinIDWindow)

func playRecall(seed uint64, bug string) (err error) {
	p := &play{
		Rand: rand.New(rand.NewPCG(seed, 1)), s: New(), steady: New(), shortMemory: seed%4 != 0, crowded: seed%4 == 1,
		bug: bug, now: storyStart, effects: map[string]uint64{}, refusals: map[string]Code{},
	}
	settings := DefaultSettings()
	settings.IDWindow = MinIDWindow
	p.index++
	if err := errors.Join(p.s.SetSettings(p.index, p.now, settings), p.steady.SetSettings(p.index, p.now, settings)); err != nil {
		return err
	}
	upgraded := p.IntN(3) == 0
	if !upgraded {
		p.enableHistoryLookup()
	}
	setup := []Operation{
		{Kind: KindCreateLedger, Ledger: []byte("usd"), Asset: []byte("USD")},
		{Kind: KindCreateAccount, Ledger: []byte("usd"), Credit: []byte("a")},
		{Kind: KindCreateAccount, Ledger: []byte("usd"), Credit: []byte("b"), HasFloor: true, Floor: -50},
	}
	for i := range setup {
		setup[i].ID, setup[i].Attempt, setup[i].IssuedAt = fmt.Appendf(nil, "setup-%d", i), 1, p.now
		if err := p.propose(&proposalOf{
			callOf: callOf{fmt.Sprint("setup ", i), setup[i : i+1]}, searched: p.search(setup[i : i+1]),
		}); err != nil {
			return err
		}
	}
	version3 := p.IntN(200) // the step from which it is in force, if the play gets there
	if !upgraded && p.IntN(2) == 0 {
		version3 = 0
	}
	for step := range 150 {
		if upgraded && step == 50 {
			p.enableHistoryLookup()
		}
		if step >= version3 && p.s.Version() == Version2 {
			p.index++
			p.s.RaiseVersion(p.index, p.now, Version3)
			p.steady.RaiseVersion(p.index, p.now, Version3)
		}
		if err := p.step(); err != nil {
			return fmt.Errorf("step %d: %w", step, err)
		}
	}
	return nil
}

func (p *play) enableHistoryLookup() {
	p.index++
	p.s.EnableHistoryLookup(p.index, p.now)
	p.steady.EnableHistoryLookup(p.index, p.now)
}

// survey is what a leader does once after an upgrade.
func (p *play) survey() {
	var early EarlyIDs
	for at := p.expired; at < p.s.Unsurveyed() && p.bug != "surveys nothing"; at++ {
		early.Add(&p.history[at])
	}
	p.index++
	p.s.Surveyed(p.index, p.now, early.Times())
	p.steady.Surveyed(p.index, p.now, early.Times())
}

// expire removes history up to an entry, or as much of it as the state allows.
func (p *play) expire(newest uint64) {
	for ; newest > p.expired; newest-- {
		to := Beginning{Sequence: newest, Bytes: newest, Time: p.history[newest].Time}
		p.index++
		if errors.Join(p.s.Expire(p.index, p.now, to), p.steady.Expire(p.index, p.now, to)) == nil {
			p.expired = newest
		}
	}
}

func (p *play) step() error {
	pauses := []int64{0, 0, 1, 1e9, 5e9, playSpan / 2, playSpan + 1}
	if p.shortMemory {
		pauses = pauses[:5]
	}
	p.now += pauses[p.IntN(len(pauses))]
	if p.indexed < len(p.history) && p.IntN(2) == 0 {
		p.indexed += 1 + p.IntN(len(p.history)-p.indexed)
	}
	if p.IntN(20) == 0 {
		n := p.IntN(len(p.history) + 1)
		p.hole = [2]int{n, n + p.IntN(5)}
	}
	if p.s.Unsurveyed() != 0 && p.IntN(5) == 0 {
		p.survey()
	}
	if p.IntN(15) == 0 {
		p.expire(uint64(p.IntN(len(p.history))))
	}
	if p.IntN(10) == 0 {
		p.s = reload(panicking{}, p.s)
	}
	for _, s := range []*State{p.s, p.steady} {
		limits := ids.LimitsOf(s.settings)
		limits.Done = 3 // far below what a budget may be
		if p.crowded {
			limits.Bucket = 24
			if s.Version() >= Version3 {
				limits.Bucket = 1 // it borrows from the others
			}
		}
		s.ids.SetLimits(limits)
	}
	if len(p.sent) == 0 || p.IntN(2) == 0 {
		p.sent = append(p.sent, p.newCall())
	}
	c := p.sent[len(p.sent)-1-p.IntN(min(len(p.sent), 12))]
	if p.IntN(3) == 0 || p.shortMemory && p.IntN(2) == 0 { // not a copy: the caller calls again
		c = p.again(c)
		p.sent = append(p.sent, c)
	}
	p.under = append(p.under, &proposalOf{callOf: c, searched: p.search(c.ops)})
	for len(p.under) > 0 && p.IntN(3) > 0 {
		i := p.IntN(len(p.under))
		next := p.under[i]
		p.under = append(p.under[:i], p.under[i+1:]...)
		if err := p.propose(next); err != nil {
			return err
		}
	}
	return nil
}

func (p *play) newCall() callOf {
	n := 1
	if p.IntN(5) == 0 {
		n = 2
	}
	ops := make([]Operation, n)
	for i := range ops {
		ops[i] = Operation{
			ID: p.newID(), Attempt: 1, IssuedAt: p.callersTime(), Kind: KindDebit, Debit: []byte("b"), Amount: 1 + int64(p.IntN(20)),
			Linked: i < n-1,
		}
		if p.IntN(2) == 0 {
			ops[i].Kind, ops[i].Debit, ops[i].Credit = KindCredit, nil, []byte("b")
		} else if p.shortMemory {
			ops[i].Amount *= 2
		}
	}
	return callOf{fmt.Sprintf("call %d", len(p.sent)), ops}
}

// callersTime is the time by a clock that may be wrong.
func (p *play) callersTime() int64 { return p.now + []int64{0, 0, 0, 0, -5e9, 30e9}[p.IntN(6)] }

// newID is an id of the caller's own or a UUIDv7 of a clock that may be wrong, or one that was used
// already.
func (p *play) newID() []byte {
	if len(p.sent) > 0 && p.IntN(8) == 0 {
		return p.sent[p.IntN(len(p.sent))].ops[0].ID
	}
	if p.IntN(2) == 0 {
		return fmt.Appendf(nil, "invoice-%d", p.Int())
	}
	var u [16]byte
	binary.BigEndian.PutUint64(u[8:], p.Uint64())
	at := p.now + []int64{0, 0, 0, -1e9, 30e9, -playSpan, 2 * playSpan, int64(time.Hour)}[p.IntN(8)]
	binary.BigEndian.PutUint64(u[:], uint64(at/1e6)<<16|7<<12|p.Uint64()&0xfff)
	if p.IntN(3) == 0 {
		return []byte(strings.ToUpper(string(AppendUUID(nil, u[:]))))
	}
	return AppendUUID(nil, u[:])
}

// again is the same request, made anew: later, and maybe with other letters, another amount or
// another attempt.
func (p *play) again(c callOf) callOf {
	ops := append([]Operation(nil), c.ops...)
	for i := range ops {
		if p.IntN(4) > 0 {
			ops[i].IssuedAt = p.callersTime()
		}
		if p.IntN(3) == 0 && len(ops[i].ID) == UUIDTextLen && p.s.HistoryLookupEnabled() { // before, other letters are another id
			ops[i].ID = []byte([]string{strings.ToUpper(string(ops[i].ID)), strings.ToLower(string(ops[i].ID))}[p.IntN(2)])
		}
		if p.IntN(5) == 0 {
			ops[i].Amount++
		}
		if p.IntN(2) == 0 {
			ops[i].Attempt++
		}
	}
	if i := slices.IndexFunc(p.sent, func(c callOf) bool { return reflect.DeepEqual(c.ops, ops) }); i >= 0 {
		return p.sent[i] // by chance it is a copy
	}
	return callOf{fmt.Sprintf("call %d", len(p.sent)), ops}
}

// search is what a leader does before it proposes.
func (p *play) search(ops []Operation) []Operation {
	found := append([]Operation(nil), ops...)
	if !p.s.HistoryLookupEnabled() {
		return found
	}
	needed := false
	for i := range ops {
		needed = needed || mayBeOld(p.s, &ops[i])
	}
	if !needed || p.bug == "skips old UUIDv7s" && len(ops[0].ID) == UUIDTextLen {
		if p.bug == "skips old UUIDv7s" && needed {
			for i := range found {
				found[i].Searched = p.s.LogTime()
			}
		}
		return found
	}
	stamp := p.s.LogTime()
	if p.bug != "does not wait for the index" {
		p.indexed = len(p.history)
	}
	for i := range found {
		op := &found[i]
		if p.bug == "searches only the first operation of a group" && i > 0 {
			op.Searched = stamp
			continue
		}
		k := KeyOfID(op.ID)
		for at, e := range p.history[:p.indexed] {
			if p.bug == "believes a hole" && at >= p.hole[0] && at < p.hole[1] {
				continue
			}
			if e.Sequence <= p.expired || p.bug == "drops the oldest entry that is kept" && e.Sequence == p.expired+1 {
				continue
			}
			if KeyOfID(e.OperationID) == k {
				op.Found = &Found{Sequence: e.Sequence, Time: e.Time, Same: p.same(op, &e), DebitPosted: e.DebitPosted, CreditPosted: e.CreditPosted}
			}
		}
		op.Searched = stamp
		if p.bug == "stamps after the search" {
			op.Searched = p.now + playSpan
		}
	}
	return found
}

func (p *play) same(op *Operation, e *Entry) bool {
	return op.Kind == KindDebit && e.Kind == EntryDebit && e.Amount == op.Amount ||
		op.Kind == KindCredit && e.Kind == EntryCredit && e.Amount == op.Amount
}

func (p *play) propose(c *proposalOf) error {
	p.index++
	p.steady.Apply(p.index, p.now, c.searched, &p.out)
	results := slices.Clone(p.out.Results)
	p.s.Apply(p.index, p.now, c.searched, &p.out)
	if !slices.Equal(results, p.out.Results) || p.s.Space().Digest() != p.steady.Space().Digest() {
		return fmt.Errorf("%s: a member that restarted differs; it answers %+v, the other %+v", c.name, p.out.Results, results)
	}
	if err := p.record(); err != nil {
		return err
	}
	if results[0].Code == CodeNotSearched {
		if p.now <= max(p.s.Horizon(), lookupSince(p.s)) {
			p.under = append(p.under, c) // no search helps before time has passed
			return nil
		}
		if c.searches > 20 {
			return fmt.Errorf("%s is sent back for a search again and again", c.name)
		}
		again := &proposalOf{callOf: c.callOf, searched: p.search(c.ops), searches: c.searches + 1}
		for i := range again.searched { // a UUIDv7 that needs no search was sent back for another reason
			if again.searched[i].Searched == 0 {
				p.indexed = len(p.history)
				return p.searchAnyway(again)
			}
		}
		if p.IntN(4) == 0 { // the next leader goes on
			p.under = append(p.under, again)
			return nil
		}
		return p.propose(again)
	}
	for i := range results {
		if err := p.judge(c, i, &results[i]); err != nil {
			return err
		}
	}
	return nil
}

func (p *play) searchAnyway(c *proposalOf) error {
	for i := range c.searched {
		op := &c.searched[i]
		op.Searched = p.s.LogTime()
		for _, e := range p.history[p.expired:] {
			if KeyOfID(e.OperationID) == KeyOfID(op.ID) {
				op.Found = &Found{Sequence: e.Sequence, Time: e.Time, Same: p.same(op, &e), DebitPosted: e.DebitPosted, CreditPosted: e.CreditPosted}
			}
		}
	}
	return p.propose(c)
}

// record adds what took effect to history.
func (p *play) record() error {
	for b := p.out.Entries; len(b) > 0; {
		e, n, err := DecodeEntry(append([]byte(nil), b...))
		if err != nil {
			return err
		}
		b = b[n:]
		id := fmt.Sprint(KeyOfID(e.OperationID))
		if first := p.effects[id]; first > p.expired && p.s.HistoryLookupEnabled() {
			return fmt.Errorf("operation %s took effect twice, as entries %d and %d", e.OperationID, first, e.Sequence)
		}
		p.effects[id] = e.Sequence
		p.history = append(p.history, e)
	}
	return nil
}

func (p *play) judge(c *proposalOf, i int, res *Result) error {
	op := &c.ops[i]
	call := fmt.Sprintf("%s operation %d", c.name, i)
	refused, known := p.refusals[call]
	switch {
	case res.Code == CodeApplied && known:
		if first := p.effects[fmt.Sprint(KeyOfID(op.ID))]; !res.Replayed || first != res.Sequence && res.Sequence > p.expired {
			return fmt.Errorf("%s was refused (%d), and a copy of it took effect", call, refused)
		}
	case res.Code == CodeApplied && res.Replayed:
		if first := p.effects[fmt.Sprint(KeyOfID(op.ID))]; first != res.Sequence && res.Sequence > p.expired {
			return fmt.Errorf("%s: the first answer was entry %d, again %d", call, first, res.Sequence)
		}
	case res.Code == CodeApplied:
	case res.Code == CodeNone:
		return errors.New("no answer")
	default:
		if res.Code != CodeTooOld && res.Replayed && res.At == 0 {
			return fmt.Errorf("%s: a refusal that is given again does not tell since when", call)
		}
		p.refusals[call] = res.Code
		if e := p.effects[fmt.Sprint(KeyOfID(op.ID))]; e > p.expired && len(c.ops) == 1 && p.s.HistoryLookupEnabled() &&
			p.same(op, &p.history[e-1]) &&
			p.alone(op) &&
			res.Code != CodeSuperseded && !known {
			return fmt.Errorf("%s asks for what entry %d did, and is refused (%d)", call, e, res.Code)
		}
	}
	return nil
}

// alone: no other call has this id with other content or in a group, so that nothing but the first
// answer is right.
func (p *play) alone(op *Operation) bool {
	for _, c := range p.sent {
		for _, o := range c.ops {
			if KeyOfID(o.ID) == KeyOfID(op.ID) && (len(c.ops) > 1 || o.Amount != op.Amount || o.Kind != op.Kind ||
				o.Attempt != op.Attempt) {
				return false
			}
		}
	}
	return true
}

// mayBeOld reports whether the state refuses to take an operation's id for a new one, unless
// history was searched for it.
func mayBeOld(s *State, op *Operation) bool {
	return s.HistoryLookupEnabled() && !s.ids.RemembersID(op.Text())
}

// lookupSince returns the log time that the record of history lookup has.
func lookupSince(s *State) int64 {
	return i64(storedRecords(s, tableHistoryLookup, ids.LookupBytes)[0][8:])
}
