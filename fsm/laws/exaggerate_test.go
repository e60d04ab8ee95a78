package laws

import (
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"strings"
	"sync"
	"testing"
	"time"
	_ "time/tzdata" // a machine may have no zone files

	"github.com/ballastdb/ballast/fsm/codenames"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/fsm/upkeep"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/opid"
)

// This file has the generator's extreme mode. It changes the options of the usual actions to values
// at their limits, and keeps each change that format.Validate accepts. It finds the options by
// reflection, so a new number or flag needs no work here.

// extreme has the choices that last for a whole extreme history.
type extreme struct {
	start int64
	// unit multiplies the usual amounts, so that huge credits meet huge debits.
	unit int64
	// changes is the most changes that are tried on one action.
	changes int
}

// maxRenewals limits a jump of the clock, because each renewal on the way writes entries.
const maxRenewals = 200

var (
	accountNames = []string{
		"a", "b", "team", "key", "c", "d", strings.Repeat("é", limits.Account/2), limits.StandbyAccount("usd"), limits.CreditsAccount("usd"),
	}
	ledgerNames   = []string{"usd", "usd", strings.Repeat("l", limits.Ledger)}
	currencyNames = []string{"", "USD", "EUR", "JPY", "KWD", "CLF"}
	// extremeDurations has the limits of all kinds of durations, and the months of a period.
	extremeDurations = []int64{
		0, 1, 2, limits.Months, int64(time.Second), int64(time.Second) + 1, int64(time.Minute), int64(time.Hour), int64(time.Hour) + 1,
		int64(day) - 1, int64(366 * day), limits.MaxFixedPeriod - 1, limits.MaxFixedPeriod, limits.MaxGrantLifetime, math.MaxInt64,
	}
)

// subscribing has the kinds of histories in which the payments for plans go back.
var subscribing = []format.Kind{
	format.KindSetAllowance, format.KindSetAllowance, format.KindDebit, format.KindDebit, format.KindChargeback, format.KindChargeback,
	format.KindReverse, format.KindRevokeGrant, format.KindHold, format.KindCapture,
}

// locations have the largest offsets, a skipped day, changes at midnight or by half an hour, and
// more changes than a format.Zone can hold.
var locations = sync.OnceValue(func() (list []*time.Location) {
	for _, name := range []string{
		berlin.Name, "Pacific/Kiritimati", "Pacific/Pago_Pago", "Pacific/Apia", "America/Havana", "America/St_Johns", "Australia/Lord_Howe",
		"Asia/Gaza",
	} {
		location, err := time.LoadLocation(name)
		must(err)
		list = append(list, location)
	}
	return list
})

// zones has the rules of the locations, as a leader sends them.
var zones = sync.OnceValue(func() (list []format.Zone) {
	for _, location := range locations() {
		t := time.Unix(0, format.EarliestAnchor).In(location)
		_, offset := t.Zone()
		shifts := []format.Shift{{Offset: int32(offset)}}
		for len(shifts) < format.MaxShifts {
			_, end := t.ZoneBounds()
			if end.IsZero() || end.UnixNano() > format.LatestAnchor {
				break
			}
			if !end.After(t) { // on the last day of a leap year, ZoneBounds reports an end that has passed
				end = t.Add(day)
			}
			t = end
			if _, offset := t.Zone(); int32(offset) != shifts[len(shifts)-1].Offset {
				shifts = append(shifts, format.Shift{At: uint32(t.Unix()), Offset: int32(offset)})
			}
		}
		list = append(list, format.Zone{Name: location.String(), Shifts: shifts})
	}
	return list
})

func newExtremeGenerator(t *testing.T, source rand.Source) *generator {
	g := &generator{Rand: rand.New(source), odds: map[string]float64{}}
	beforeSkippedDay := time.Date(2011, time.December, 28, 0, 0, 0, 0, time.UTC).UnixNano() // in Pacific/Apia
	g.extreme = &extreme{
		start:   pick(g, start, start, limits.EarliestTestTime, beforeSkippedDay, limits.LatestTestTime-int64(800*day)),
		unit:    pick[int64](g, 1, 1, 1<<32, math.MaxInt64/1000, math.MaxInt64/100, math.MaxInt64/30),
		changes: pick(g, 2, 6, 20),
	}
	g.version = newest
	if g.oneIn(3) {
		g.version = pick(g, format.Version4, 1+g.Uint32N(newest), 1+g.Uint32N(newest))
	}
	switch g.IntN(8) {
	case 0:
		g.kinds = disputing
	case 1:
		g.kinds = charging
	case 2, 3:
		g.kinds = subscribing
		g.odds["prices"], g.odds["rollovers"] = 0.9, 0.9
	default:
		g.chooseKinds([]format.Kind{format.KindCredit, format.KindDebit})
	}
	m := newMember(t, g.extreme.start, g.version, g.version == newest && g.oneIn(6))
	g.pair = &pair{first: m.run, edits: map[editKey]action{}}
	return g
}

// nextExtreme plays the next step, or does one of the things that the laws' histories lack.
func (g *generator) nextExtreme() {
	m := g.pair.first.member
	switch g.IntN(50) {
	case 0:
		m.restart()
	case 1:
		m.summarize()
	case 2, 3:
		g.readAll()
	case 4, 5:
		g.operate()
	case 6, 7, 8: // a retry
		g.add(pick(g, g.steps...))
	case 9, 10:
		g.add(step{actions: []action{g.creation()}})
	default:
		g.next()
	}
}

// creation returns an action that creates another ledger or account.
func (g *generator) creation() action {
	name, ledger := pick(g, accountNames[4:]...), []byte(pick(g, ledgerNames...))
	op := g.rootAccount(name)
	op.Ledger = ledger
	switch {
	case g.oneIn(4):
		op = format.Operation{Kind: format.KindCreateLedger, Ledger: ledger, Asset: []byte("USD")}
	case name[0] == format.SystemPrefix:
		op = format.Operation{Kind: op.Kind, Credit: op.Credit, Ledger: ledger, Reference: []byte(limits.StandbyReference)}
	case g.oneIn(2):
		op = format.Operation{Kind: op.Kind, Credit: op.Credit, Terms: &format.Terms{Parent: []byte(pick(g, accountNames...))}}
	}
	op.ID = g.id()
	return action{Operation: op, account: name}
}

// operate proposes one of an operator's commands, which the state may refuse.
func (g *generator) operate() {
	m := g.pair.first.member
	m.tick()
	version := m.machine.ClusterVersion()
	propose := func(data []byte, err error) {
		m.must(err)
		m.propose(data)
	}
	switch n := g.IntN(4); {
	case version < newest && g.oneIn(2):
		m.call(call{version: version + 1 + g.Uint32N(newest-version)})
		early, done, err := m.machine.NewSurvey().Step()
		if m.must(err); done {
			m.propose(proposal.EncodeSurvey(m.now, m.machine.ClusterVersion(), early))
		}
	case n == 0 && version == newest:
		limit := format.DailyLimit{Ledger: "usd", Amount: pick(g, format.NoDailyLimit, 0, g.amount(), math.MaxInt64)}
		m.propose(proposal.EncodeDailyLimit(m.now, version, limit))
	case n == 1 && version == newest:
		propose(proposal.EncodeNameCode(m.now, version, codenames.Change{Ledger: "usd", Code: 1 + g.Uint32N(3), Name: "images"}))
	default:
		propose(proposal.EncodeSettings(m.now, version, "test", []proposal.Setting{
			{Number: proposal.SettingIDWindow, Value: uint64(pick(g, format.MinIDWindow, day, format.MaxIDWindow))},
			{Number: proposal.SettingJournalRetentionTime, Value: uint64(pick(g, 0, upkeep.MinHistoryTime))},
		}))
		to, ok, err := m.machine.Expirable(m.now)
		if m.must(err); ok {
			m.propose(proposal.EncodeExpire(m.now, version, to))
		}
	}
}

// exaggerate returns a step with extreme values.
func (g *generator) exaggerate(s step) step {
	s = s.clone()
	if s.jump != 0 {
		s.jump = g.extremeJump(s.jump)
	}
	for i := range s.actions {
		a := &s.actions[i]
		if g.follows(newest) && g.uses("people") {
			a.Caller = []byte(format.PersonPrefix + pick(g, "ada", strings.Repeat("p", format.MaxCallerLen-len(format.PersonPrefix))))
		}
		switch {
		case a.Kind == format.KindCreateLedger:
			a.Scale = pick[uint8](g, 0, 2, 2, 6, limits.Scale)
			a.Asset = []byte(pick(g, "USD", "USD", "JPY", "tokens"))
		case g.oneIn(4):
		default:
			for range g.IntN(g.extreme.changes + 1) {
				g.tryChange(a)
			}
		}
	}
	return s
}

// extremeJump returns a jump of the clock that ends within the years that schedules are made for.
func (g *generator) extremeJump(usual time.Duration) time.Duration {
	r := g.pair.first
	jump := int64(usual)
	if due, ok := r.state.NextDue(); ok && g.oneIn(4) {
		jump = due - r.now + pick[int64](g, -1, 0, 1)
	} else if g.uses("extreme jumps") {
		jump = pick(g, pick(g, extremeDurations...), limits.MaxAdvance)
	}
	for _, id := range accountNames {
		allowances, _ := r.state.Allowances([]byte(id))
		for _, a := range allowances {
			shortest := [...]time.Duration{0, day, 7 * day, 28 * day, 365 * day, time.Duration(a.Length)}[a.AllowanceTerms.Period]
			if !a.Off && shortest < 365*day {
				jump = min(jump, maxRenewals*int64(shortest)/int64(len(allowances)))
			}
		}
	}
	return time.Duration(max(1, min(jump, limits.LatestTestTime-r.now)))
}

// tryChange changes an action, unless the server would then refuse it as invalid.
func (g *generator) tryChange(a *action) {
	changed := *a
	changed.Operation = withAllParts(a.Operation)
	if g.oneIn(8) {
		g.changeCall(&changed)
	} else {
		g.changeOptions(&changed.Operation)
	}
	dropEmptyParts(reflect.ValueOf(&changed.Operation).Elem())
	if a.TopUp != nil && changed.TopUp == nil {
		changed.TopUp = &format.TopUpFields{}
	}
	if changed.Kind == format.KindCharge && changed.Hold != nil {
		changed.ID = []byte(opid.OfHoldsCharge(string(changed.Hold), changed.Amount))
	}
	r := g.pair.first
	op := r.resolve(&changed)
	if version, _ := op.Since(); version <= r.state.Version() && format.Validate(&op) == nil {
		*a = changed
	}
}

// changeCall changes what eachOption leaves out, or what a run looks up.
func (g *generator) changeCall(a *action) {
	r := g.pair.first
	switch g.IntN(8) {
	case 0, 1:
		a.ID = []byte(g.extremeID())
	case 2:
		a.Attempt = pick[uint32](g, 2, 3, math.MaxUint32)
	case 3:
		a.IssuedAt = pick(g, 1, r.now-g.duration(), r.now+int64(format.MaxEarly), r.now+int64(format.MaxIssuedAhead))
	case 4:
		if a.Kind == format.KindCharge {
			a.Facts = &format.Facts{HasUncharged: true, Uncharged: pick(g, 0, 1, a.Amount)}
		} else if g.follows(format.Version5) && (a.Kind == format.KindHold || a.Kind == format.KindCapture || a.Kind == format.KindVoid) {
			a.Facts = &format.Facts{ByCharger: true}
		}
	default:
		if a.Kind == format.KindReverse || a.Kind == format.KindChargeback {
			a.Entry = pick(g, 1+g.Uint64N(uint64(len(r.entries))+1), 1+g.Uint64N(uint64(len(r.entries))+1), math.MaxUint64)
		}
	}
}

// changeOptions changes a number that is set, or else any option. It may change the option before
// that one too, because a value often counts only with the flag before it.
func (g *generator) changeOptions(op *format.Operation) {
	var names []string
	var values []reflect.Value
	var set []int
	eachOption(op, func(name string, v reflect.Value) {
		if v.CanInt() && !v.IsZero() {
			set = append(set, len(names))
		}
		names, values = append(names, name[strings.LastIndex(name, ".")+1:]), append(values, v)
	})
	i := g.IntN(len(names))
	if len(set) > 0 && g.oneIn(4) {
		i = pick(g, set...)
	} else if t := op.Terms; g.oneIn(4) && (t.Allowance.Period != 0 || t.Caps[0].Period != 0) {
		schedule := &t.Allowance.Schedule
		if schedule.Period == 0 {
			schedule = &t.Caps[g.IntN(len(t.Caps))].Schedule
		}
		g.changeSchedule(schedule)
		return
	}
	g.changeOption(names[i], values[i])
	if i > 0 && strings.HasPrefix(names[i-1], "Has") {
		values[i-1].SetBool(true)
	}
}

func (g *generator) changeSchedule(s *format.Schedule) {
	switch g.IntN(3) {
	case 0:
		s.Zone = pick(g, zones()...).Name
	case 1:
		s.From = g.extremeTime()
		s.From -= s.From % int64(time.Second)
	default:
		s.Period, s.Length = format.PeriodFixed, pick(g, limits.MinFixedPeriod, limits.MinFixedPeriod+1, limits.MaxFixedPeriod)
	}
}

func (g *generator) changeOption(name string, v reflect.Value) {
	set := func(value any) { v.Set(reflect.ValueOf(value).Convert(v.Type())) }
	switch name {
	case "Linked", "Entry", "Payment": // a run sets them
	case "Expires", "From", "EventTime", "Starts":
		set(g.extremeTime())
	case "Timeout", "Lifetime", "Length", "Window", "BackOff", "KeyLifetime", "Warn":
		set(pick(g, extremeDurations...))
	case "Debit", "Credit", "Parent":
		set(pick(g, accountNames...))
	case "Ledger":
		set(pick(g, ledgerNames...))
	case "Hold", "Grant":
		set(g.someID())
	case "Reference":
		set(pick(g, limits.StandbyReference, limits.AppliedReference, strings.Repeat("r", limits.Reference)))
	case "Zone":
		set(pick(g, zones()...).Name)
	case "Currency":
		set(pick(g, currencyNames...))
	case "Name":
		set(pick(g, "", "images", strings.Repeat("n", limits.AllowanceName)))
	case "Labels", "IfLabels":
		set(g.extremeLabels())
	case "RemovedLabels":
		set(g.extremeLabels().Keys())
	case "Keep":
		set(v.Uint() ^ 1<<g.IntN(17))
	default:
		switch {
		case v.Kind() == reflect.Bool:
			set(!v.Bool())
		case v.CanInt():
			set(g.extremeAmount())
		case v.CanUint():
			set(pick[uint64](g, 0, 1, 2, 3, 4, 5, 100, math.MaxInt32, math.MaxUint64))
		}
	}
}

func (g *generator) extremeAmount() int64 {
	account, _ := g.pair.first.state.Account([]byte(pick(g, "a", "a", "b", limits.CreditsAccount("usd"))))
	amount := pick(g,
		0, 1, math.MaxInt64, math.MaxInt64, math.MaxInt64/2, math.MaxInt64>>g.IntN(63), g.Int64(),
		account.Available, account.Posted, math.MaxInt64-max(account.Posted, -account.Posted),
	)
	amount += pick[int64](g, 0, 0, 0, -1, 1)
	return pick(g, amount, amount, amount, -amount)
}

func (g *generator) extremeTime() int64 {
	now := g.pair.first.now
	leapDay := time.Date(2096, time.February, 29, 23, 59, 59, 0, time.UTC).UnixNano()
	return pick(g,
		math.MinInt64, -1, 1, format.EarliestAnchor, g.extreme.start, now-1, now, now+1, now-g.duration(), now+g.duration(), leapDay,
		format.LatestAnchor, math.MaxInt64-limits.MaxGrantLifetime, math.MaxInt64-int64(day), math.MaxInt64-1, math.MaxInt64,
	)
}

func (g *generator) extremeLabels() format.Labels {
	labels := map[string]string{}
	for range pick(g, 1, 3, 16) {
		labels[fmt.Sprint("k", g.IntN(40))] = strings.Repeat("v", pick(g, 1, 60, 128))
	}
	return format.NewLabels(labels)
}

// extremeID returns an id that is long, carries a time, was used before, or is a step of a job.
func (g *generator) extremeID() string {
	ms := pick(g, 0, g.pair.first.now/1e6, g.pair.first.now/1e6)
	uuid := fmt.Sprintf("%08x-%04x-7000-8000-%012x", ms>>16, ms&0xffff, g.ids)
	job := g.someID()
	if jobs := g.earlier(pick(g, format.KindHold, format.KindCharge)); len(jobs) > 0 {
		job, _ = opid.CutStep(string(pick(g, jobs...).ID))
	}
	step := job + pick(g, "", "/charge", "/late", "/part1")
	return pick(g, uuid, fmt.Sprintf("%0*d", limits.ID, g.ids), g.someID(), step, step, step)
}

// someID returns the id of an earlier operation, or one that the ledger has derived.
func (g *generator) someID() string {
	entries := g.pair.first.entries
	if len(entries) == 0 {
		return "none"
	}
	e := &entries[g.IntN(len(entries))]
	if grant := e.More().Grant; grant != nil {
		return string(grant.ID)
	}
	return string(e.OperationID)
}
