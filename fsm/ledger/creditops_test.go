package ledger

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	. "github.com/ballastdb/ballast/fsm/format"
)

// This file makes the random operations of a creditRun.

const (
	hour = 3600 * second
	day  = 24 * hour

	topUpAmount = 30
	// buyer is the account with a top-up policy. It is never frozen or closed.
	buyer = "c"
)

var (
	modelRoots = []string{"a", "b", buyer}
	modelKeys  = []string{"k1", "k2", "k3", "k4", "k5"}
	modelNames = slices.Concat(modelRoots, modelKeys)
)

var zoneRules = sync.OnceValue(func() map[string]Zone {
	all := map[string]Zone{}
	for _, name := range modelZones[1:] {
		all[name] = zoneOf(name)
	}
	return all
})

func oneOf[T any](r *creditRun, values ...T) T { return values[r.rnd.IntN(len(values))] }

// recent returns one of the last n values, or the zero value.
func recent[T any](r *creditRun, values []T, n int) (v T) {
	if len(values) == 0 {
		return v
	}
	return oneOf(r, values[max(0, len(values)-n):]...)
}

func (r *creditRun) chance(oneIn int) bool { return r.rnd.IntN(oneIn) == 0 }

func (r *creditRun) amount() int64 {
	if r.huge && r.chance(2) {
		return oneOf[int64](r, math.MaxInt64, math.MaxInt64/2+1, math.MaxInt64/3, math.MaxInt64/8) - r.rnd.Int64N(3)
	}
	return 1 + r.rnd.Int64N(oneOf[int64](r, 5, 30, 30, 100))
}

func (r *creditRun) root() []byte {
	if r.chance(25) {
		return []byte(oneOf(r, modelKeys...))
	}
	return []byte(oneOf(r, "a", "a", "a", "b", buyer))
}

func (r *creditRun) spender() []byte {
	if r.chance(2) {
		return r.root()
	}
	return []byte(oneOf(r, modelNames...))
}

func (r *creditRun) lifetime() int64 {
	return oneOf(r, 1, hour, 5*hour, day, 2*day, 9*day, 40*day, day-r.now%day)
}

// schedule returns periods of which no two with another From have the same windows.
func (r *creditRun) schedule(op *Operation, period Period) Schedule {
	v := Schedule{Period: period, Zone: oneOf(r, r.zone, r.zone, r.zone, oneOf(r, modelZones...))}
	if r.chance(3) {
		v.From = oneOf(r, time.Date(2026, 12, 31, 6, 0, 0, 0, time.UTC), time.Date(2024, 2, 29, 2, 30, 0, 0, time.UTC)).UnixNano()
		v.Unconverted = r.chance(4)
	}
	if period == PeriodFixed {
		v.Length, v.Zone = oneOf(r, 7*hour, 36*hour, 30*day), ""
	}
	if v.Zone != "" {
		if op.Facts == nil {
			op.Facts = &Facts{}
		}
		op.Facts.Zones = append(op.Facts.Zones, zoneRules()[v.Zone])
	}
	if r.chance(4) {
		v.Zone = oneOf(r, "", "", UTC)
	}
	return v
}

// operation returns a valid operation, and its subject: see creditModel.evaluate.
func (r *creditRun) operation() (op Operation, subject string) {
	r.made++
	t := &Terms{}
	id := fmt.Appendf(nil, "%d%s", r.made, strings.Repeat("x", oneOf(r, 0, 0, 0, 0, 0, 70)))
	op = Operation{ID: id, Attempt: 1, IssuedAt: r.now, Terms: t}
	switch n := r.rnd.IntN(100); {
	case n < 27:
		r.movement(&op)
	case n < 49:
		r.holding(&op)
	case n < 66:
		r.granting(&op)
	case n < 79:
		subject = r.refunding(&op)
	case n < 86:
		r.allowing(&op)
	default:
		r.setting(&op)
	}
	if r.s.Version() >= Version4 {
		r.addMoney(&op)
	}
	if t.Empty() {
		op.Terms = nil
	}
	if Validate(&op) != nil { // such as a capture before there is any hold
		return r.operation()
	}
	return op, subject
}

func (r *creditRun) movement(op *Operation) {
	op.Kind = oneOf(r, KindCredit, KindCredit, KindDebit, KindDebit, KindDebit, KindDebit, KindTransfer, KindUpTo, KindBoundedDebit)
	op.Amount = r.amount()
	if op.Kind != KindCredit {
		op.Debit = r.spender()
	}
	switch {
	case op.Kind == KindCredit:
		op.Credit = r.root()
	case op.Kind == KindDebit:
		op.Terms.Overrun = r.chance(3)
	case op.Kind == KindBoundedDebit:
		op.HasCeiling, op.Ceiling = true, r.amount()
	case op.Kind == KindTransfer || r.chance(2):
		op.Credit, op.Terms.SpendGrants = r.root(), r.chance(2)
	}
}

func (r *creditRun) holding(op *Operation) {
	switch op.Kind = oneOf(r, KindHold, KindHold, KindHold, KindHold, KindCapture, KindCapture, KindCapture, KindVoid, KindExtend); op.Kind {
	case KindHold:
		op.Debit, op.Amount, op.Timeout, op.Parts = r.spender(), r.amount(), r.lifetime(), r.chance(3)
		r.holds = append(r.holds, op.ID)
		return
	case KindCapture:
		op.Amount, op.Last, op.Terms.Overrun = oneOf(r, 0, 1, r.amount(), r.amount()), r.chance(5), r.chance(2)
		if r.chance(4) {
			op.Credit, op.Terms.SpendGrants = r.root(), r.chance(2)
		}
	case KindExtend:
		op.Timeout = r.lifetime()
	}
	op.Hold = recent(r, r.holds, 3)
}

func (r *creditRun) granting(op *Operation) {
	t := op.Terms
	if op.Kind = oneOf(r, KindGrant, KindGrant, KindGrant, KindGrant, KindExtendGrant, KindRevokeGrant); op.Kind == KindGrant {
		op.Credit, op.Amount, t.Priority, t.Free = r.root(), r.amount(), oneOf[uint8](r, 50, 50, 50, 0, 100), r.chance(2)
		r.grants = append(r.grants, op.ID)
	} else {
		t.Grant = recent(r, r.grants, 6)
	}
	switch {
	case op.Kind == KindRevokeGrant, op.Kind == KindGrant && r.chance(10):
	case r.chance(4):
		t.Expires = r.now - r.now%day + oneOf(r, 0, day, 2*day, 3*day)
	default:
		t.Lifetime = r.lifetime()
	}
}

func (r *creditRun) refunding(op *Operation) (subject string) {
	if r.topUp != "" && r.chance(2) {
		op.Kind, op.TopUp, r.topUp = KindSettleTopUp, &TopUpFields{ID: []byte(r.topUp), Outcome: OutcomeSucceeded}, ""
		return buyer
	}
	op.Kind, op.Entry = KindReverse, recent(r, r.refundable, oneOf(r, 3, 8, 100))
	if op.Entry == 0 {
		return ""
	}
	e := &r.entries[op.Entry-1]
	op.Amount, op.Terms.InParts = oneOf(r, 0, 1+e.Amount/3, r.amount()), !r.chance(4)
	op.Original, op.Facts = OriginalOf(e), &Facts{Source: SourceOf(e)}
	if r.entries[op.Entry-2].More().Excess != 0 {
		return string(e.OperationID) + " excess"
	}
	return string(e.OperationID)
}

func (r *creditRun) allowing(op *Operation) {
	t := op.Terms
	if op.Kind, op.Credit, t.Allowance = KindSetAllowance, r.root(), (&AllowanceTerms{Off: true}); r.chance(7) {
		return
	}
	v := r.schedule(op, oneOf(r, PeriodDay, PeriodDay, PeriodDay, PeriodWeek, PeriodMonth, PeriodYear, PeriodFixed))
	if r.chance(8) {
		v.From = r.now - r.now%day + 2*day
	} else if len(r.schedules) > 0 && r.chance(2) { // the state knows its zone
		v, op.Facts = recent(r, r.schedules, 3), nil
	}
	r.schedules = append(r.schedules, v)
	t.Priority, t.Free = oneOf[uint8](r, 50, 50, 10), r.chance(3)
	t.Allowance = &AllowanceTerms{
		Amount: r.amount(), Schedule: v, Rollover: oneOf(r, 0, r.amount()), Times: oneOf[uint32](r, 0, 0, 0, 1, 3), Now: r.chance(2),
	}
}

func (r *creditRun) setting(op *Operation) {
	t := op.Terms
	op.Credit = r.spender()
	op.Kind = oneOf(r, KindSetVelocity, KindSetVelocity, KindSetVelocity, KindSetLimits, KindSetLimits, KindSetFrozen,
		KindSetLowBalance, KindCreateAccount, KindCloseAccount)
	switch op.Kind {
	case KindSetVelocity:
		for _, period := range []Period{PeriodDay, oneOf(r, PeriodWeek, PeriodMonth), PeriodYear}[:oneOf(r, 0, 1, 1, 2, 2, 3)] {
			limit := saturatingAdd(r.amount(), int64(period*period)*40)
			t.Caps = append(t.Caps, CalendarCap{Schedule: r.schedule(op, period), Limit: limit, AlertPercent: oneOf[uint8](r, 0, 10, 80, 100)})
		}
		if r.chance(4) {
			op.Caps[0] = Cap{Window: oneOf(r, hour, day), Limit: saturatingAdd(r.amount(), 40)}
		}
	case KindSetLimits:
		switch op.Credit = r.root(); r.rnd.IntN(4) {
		case 0:
			op.HasFloor, op.Floor = true, -oneOf(r, 0, r.amount(), r.amount())
		case 1:
			op.HasCeiling, op.Ceiling = true, saturatingAdd(r.amount(), oneOf[int64](r, 30, 150, 1000))
		default:
			t.HasDebtLimit, t.DebtLimit = true, oneOf(r, 0, r.amount(), r.amount())
		}
	case KindSetFrozen:
		op.Frozen = string(op.Credit) != buyer && r.chance(5)
		op.FrozenCredits = op.Frozen && r.chance(2)
	case KindSetLowBalance:
		op.Credit, op.Amount, t.IgnoreHolds = r.root(), r.amount(), r.chance(2)
	case KindCreateAccount:
		op.Credit, t.Parent = []byte(oneOf(r, modelKeys...)), r.spender()
	case KindCloseAccount:
		op.Credit = []byte(oneOf(r, "b", "k2", "k3", "k4", "k5"))
	}
}

// addMoney turns some operations into those of cluster version 4 about prices and money that goes
// back.
func (r *creditRun) addMoney(op *Operation) {
	switch t := op.Terms; {
	case r.chance(2):
	case op.Kind == KindGrant, op.Kind == KindSetAllowance && !t.Allowance.Off:
		t.Free, t.HasPrice, t.Price, t.Currency = false, true, r.amount(), oneOf(r, "", "", "EUR", "JPY")
	case op.Kind == KindHold:
		t.NoGrants = r.chance(2)
	case op.Kind == KindRevokeGrant:
		op.Amount = r.amount()
	case op.Kind == KindUpTo:
		op.Kind, op.Credit, op.Amount, t.SpendGrants = KindPayout, nil, oneOf(r, 0, op.Amount), false
	case op.Kind == KindBoundedDebit, op.Kind == KindExtend, op.Kind == KindSetLowBalance, op.Kind == KindCloseAccount:
		*t = Terms{}
		*op = Operation{ID: op.ID, Attempt: 1, IssuedAt: op.IssuedAt, Kind: KindChargeback, Amount: oneOf(r, 0, r.amount()), Terms: t}
		if op.Entry = recent(r, r.payments, 8); op.Entry != 0 {
			op.Original = OriginalOf(&r.entries[op.Entry-1])
			op.Facts = &Facts{Source: SourceOf(&r.entries[op.Entry-1])}
		}
	}
}
