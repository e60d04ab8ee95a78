package laws

import (
	"slices"
	"time"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
)

const day = 24 * time.Hour

// start is when every history begins: near the end of a month, and before the clocks change.
var start = time.Date(2027, time.January, 30, 9, 0, 0, 0, time.UTC).UnixNano()

// berlin has that zone's rules for the first year.
var berlin = format.Zone{Name: "Europe/Berlin", Shifts: []format.Shift{
	{At: 0, Offset: 3600},
	{At: uint32(time.Date(2027, time.March, 28, 1, 0, 0, 0, time.UTC).Unix()), Offset: 7200},
	{At: uint32(time.Date(2027, time.October, 31, 1, 0, 0, 0, time.UTC).Unix()), Offset: 3600},
}}

// sourceOf is a variable so that a test can plant a fault.
var sourceOf = format.SourceOf

// run plays steps on a ledger, as a leader would, and shows all that happens to a judge.
type run struct {
	state *ledger.State
	judge Judge
	now   int64
	// log has all calls, for a replay on a whole state machine.
	log     []call
	entries []format.Entry    // all; the first has the sequence number 1
	seen    int               // how many of them the judge has seen
	steps   []Step            // all that the judge has seen, without readings
	firsts  map[string]uint64 // the first entry of each operation that took effect
	// readings are those after the last step, or nil during an outage.
	readings []Reading
	// raisedAt is when the version was raised, or 0.
	raisedAt int64
	found    []Violation
	// member is the whole state machine that state belongs to, or nil. A run with one has no judge,
	// because the judge's own sums overflow with extreme amounts.
	member *member
}

// call is a batch of operations, a tick if it has none, or the raise of the version.
type call struct {
	now     int64
	ops     []format.Operation
	version uint32
}

func newRun(version uint32) *run {
	r := &run{state: ledger.New(), now: start - 1, firsts: map[string]uint64{}}
	r.call(call{version: version})
	r.now = start
	return r
}

// call applies one log entry at the present time.
func (r *run) call(c call) []format.Result {
	c.now = r.now
	if r.member != nil {
		return r.member.apply(c)
	}
	r.log = append(r.log, c)
	index := uint64(len(r.log))
	if c.version != 0 {
		r.state.RaiseVersion(index, c.now, c.version)
		return nil
	}
	var out ledger.Output
	r.state.Apply(index, c.now, c.ops, &out)
	r.addEntries(out.Entries)
	return out.Results
}

func (r *run) addEntries(b []byte) {
	for len(b) > 0 {
		e, n, err := format.DecodeEntry(b)
		if err != nil {
			panic(err)
		}
		r.entries = append(r.entries, e)
		b = b[n:]
	}
}

// observe lets the ledger write what is due, and passes all that is new to the judge.
func (r *run) observe(ops []format.Operation, results []format.Result) {
	for at, ok := r.state.NextDue(); ok && at <= r.now; at, ok = r.state.NextDue() {
		r.call(call{})
	}
	r.readings = Read(r.state)
	if r.member != nil {
		return
	}
	s := Step{Time: r.now, Version: r.state.Version(), Operations: ops, Results: results, Entries: r.entries[r.seen:], Readings: r.readings}
	s.Cure = r.cure(ops, results)
	r.found = append(r.found, r.judge.Observe(&s)...)
	r.seen = len(r.entries)
	s.Readings = nil
	r.steps = append(r.steps, s)
}

// play plays a step, and returns the results of its operations.
func (r *run) play(s *step) []format.Result {
	switch {
	case s.raise:
		r.raise()
	case s.outage:
		r.now += int64(s.jump)
		r.readings = nil
		must(r.state.Rebuild(nil)) // as after a restart
	case s.jump != 0:
		r.now += int64(s.jump)
		r.tick()
	default:
		return r.do(s.actions...)
	}
	return nil
}

func (r *run) tick() {
	r.call(call{})
	r.observe(nil, nil)
}

// do applies actions as one group. It returns nil if they cannot be sent.
func (r *run) do(actions ...action) []format.Result {
	ops := make([]format.Operation, len(actions))
	// After an outage, references to the state need a read, which waits for what is due.
	if r.readings == nil && slices.ContainsFunc(actions, func(a action) bool { return a.nth != 0 || a.payment != 0 || a.TopUp != nil }) {
		r.tick()
	}
	for i := range actions {
		ops[i] = r.resolve(&actions[i])
		ops[i].Linked = i < len(ops)-1
		if version, _ := ops[i].Since(); version > r.state.Version() || format.Validate(&ops[i]) != nil {
			return nil
		}
	}
	if r.member == nil {
		r.recallCharges(ops)
	}
	results := r.call(call{ops: ops})
	if results[0].Code == format.CodeNotSearched && r.readings == nil { // a charge waits for what is due
		r.tick()
		return r.do(actions...)
	}
	for i, res := range results {
		if res.Code == format.CodeApplied {
			r.firsts[string(ops[i].ID)] = res.Sequence
		}
	}
	r.observe(ops, results)
	return results
}

func applied(results []format.Result) bool {
	return len(results) > 0 && results[0].Code == format.CodeApplied
}

// resolve makes an operation of an action. An IfVersion or a Lease of 1 stands for the present one.
func (r *run) resolve(a *action) format.Operation {
	op := cloneOperation(a.Operation)
	op.Attempt = 1
	op.IssuedAt = r.now
	op.Searched = r.now
	subject := []byte(a.account)
	if account, _ := r.state.Account(subject); op.IfVersion != 0 {
		op.IfVersion += max(1, account.Version) - 1
	}
	if op.Terms.Empty() {
		op.Terms = nil
	}
	switch op.Kind {
	case format.KindSetAllowance, format.KindSetVelocity:
		if op.Terms != nil {
			op.Facts = &format.Facts{Zones: []format.Zone{berlin}}
		}
	case format.KindExtendGrant, format.KindRevokeGrant:
		if grants, _ := r.state.ActiveGrants(subject); a.nth > 0 && a.nth <= len(grants) {
			if op.Terms == nil {
				op.Terms = &format.Terms{}
			}
			op.Terms.Grant = []byte(grants[a.nth-1].ID)
		}
	case format.KindLeaseTopUp, format.KindSettleTopUp:
		policy, _, _ := r.state.TopUpPolicy(subject)
		op.TopUp.ID = []byte(policy.Open)
		if topUp, _ := r.state.TopUp(op.TopUp.ID); op.TopUp.Lease != 0 {
			op.TopUp.Lease = topUp.Lease
		}
	case format.KindChargeback:
		r.resolvePayment(a, &op)
	case format.KindRefund:
		if e := r.entryOf(a); e != nil {
			op.Original = format.OriginalOf(e)
			op.Facts = &format.Facts{Source: sourceOf(e), Payment: e.Sequence}
			if excess := e.More().Excess; excess > 0 {
				op.Facts.Overrun = &format.Overrun{Amount: excess, Source: *sourceOf(&r.entries[e.Sequence])}
			}
		}
	case format.KindReverse:
		if e := r.entryOf(a); e != nil {
			op.Entry = e.Sequence
			op.Original = format.OriginalOf(e)
			op.Facts = &format.Facts{Source: sourceOf(e)}
		}
	}
	if r.member != nil {
		r.member.admit(a, &op)
	}
	if a.guard.Guarded && r.state.Version() >= format.Version13 {
		facts := op.OwnFacts()
		facts.Guarded, facts.Confirmed, facts.Merges = true, a.guard.Confirmed, a.guard.Merges
	}
	return op
}

// entryOf returns the entry that an action reverses, or nil.
func (r *run) entryOf(a *action) *format.Entry {
	first := r.firsts[a.of]
	switch {
	case first == 0, a.excess && r.entries[first-1].More().Excess == 0:
		return nil
	case a.excess:
		return &r.entries[first]
	}
	return &r.entries[first-1]
}

// raise raises the cluster version to the newest, and checks that this takes nothing from anybody.
func (r *run) raise() {
	r.tick()
	before := r.readings
	r.found = nil
	r.raisedAt = r.now
	r.judge.Raise()
	r.call(call{version: newest})
	r.observe(nil, nil)
	for i := range before {
		was := before[i]
		is := r.readings[i]
		was.Policy.HeldBack, was.Policy.Obstacles = is.Policy.HeldBack, is.Policy.Obstacles // they explain, by the rules in force
		if was.Policy.CountCap.Window == 0 && was.Policy.SumCap.Window == 0 {               // it gets the default
			was.Policy.CountCap = is.Policy.CountCap
		}
		// A top-up that the older rules could not open may open. The judge checks that it is due.
		if was.Policy.Open == "" && is.Policy.Open != "" {
			was.Policy = is.Policy
			was.TopUp = is.TopUp
		}
		if is.Plain() >= was.Plain() {
			was.Grants = is.Grants // they may have paid debt
			for n := range min(len(was.Allowances), len(is.Allowances)) {
				was.Allowances[n].Spent = is.Allowances[n].Spent
			}
		}
		if name, detail := difference(&was, &is, nil); name != "" {
			r.found = append(r.found, Violation{1, "the raise changes an account", detail})
		}
	}
}
