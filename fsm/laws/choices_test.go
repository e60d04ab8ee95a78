package laws

import (
	"math"
	"slices"
	"time"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/opid"
)

// choice says how the generator makes one kind of operation.
type choice struct {
	kind   format.Kind
	name   string
	weight int
	// fill sets the options. It returns false if the state has nothing that the kind could act on.
	fill func(g *generator, a *action) bool
}

var choices = []choice{
	{format.KindCredit, "credit", 4, func(g *generator, a *action) bool { return g.credit(a) && g.opening(a) && g.past(a) }},
	{format.KindBoundedCredit, "bounded credit", 1, func(g *generator, a *action) bool { return g.credit(a) && g.bound(a, 40) }},
	{format.KindDebit, "debit", 8, (*generator).debit},
	{format.KindBoundedDebit, "bounded debit", 1, func(g *generator, a *action) bool { return g.spend(a) && g.bound(a, 5) }},
	{format.KindTransfer, "transfer", 3, func(g *generator, a *action) bool { return g.spend(a) && g.payee(a) }},
	{format.KindUpTo, "debit up to", 2, func(g *generator, a *action) bool { return g.spend(a) && (g.oneIn(2) || g.payee(a)) }},
	{format.KindReverse, "reverse", 6, (*generator).reverse},
	{format.KindRefund, "refund", 3, (*generator).refund},
	{format.KindHold, "hold", 6, (*generator).hold},
	{format.KindCapture, "capture", 5, (*generator).capture},
	{format.KindCharge, "charge", 6, (*generator).charge},
	{format.KindVoid, "void", 2, (*generator).openHold},
	{format.KindExtend, "extend hold", 1, func(g *generator, a *action) bool { a.Timeout = g.duration(); return g.openHold(a) }},
	{format.KindGrant, "grant", 5, (*generator).grant},
	{format.KindExtendGrant, "extend grant", 1, func(g *generator, a *action) bool { g.end(a); return g.someGrant(a) }},
	{format.KindRevokeGrant, "revoke grant", 2, (*generator).revoke},
	{format.KindPayout, "payout", 1, (*generator).payout},
	{format.KindChargeback, "chargeback", 3, (*generator).chargeback},
	{format.KindWriteOff, "write off", 3, (*generator).writeOff},
	{format.KindSetAllowance, "set allowance", 4, (*generator).allowance},
	{format.KindSetVelocity, "set caps", 3, (*generator).caps},
	{format.KindAddExtra, "add extra room", 2, (*generator).extra},
	{format.KindSetLimits, "set limits", 2, (*generator).limits},
	{format.KindSetLedgerLimits, "set the ledger's limits", 1, (*generator).ledgerLimits},
	{format.KindSetFrozen, "set frozen", 1, (*generator).freeze},
	{format.KindSetLowBalance, "set threshold", 1, (*generator).threshold},
	{format.KindSetTopUp, "set top-up policy", 3, (*generator).policy},
	{format.KindLeaseTopUp, "lease top-up", 2, (*generator).lease},
	{format.KindSettleTopUp, "settle top-up", 6, (*generator).settle},
	{format.KindCloseAccount, "close account", 1, (*generator).closeAccount},
	{format.KindSetLabels, "set labels", 1, (*generator).relabel},
	{format.KindCreateAccount, "create account", 0, nil}, // see generator.open
	{format.KindCreateLedger, "create ledger", 0, nil},
}

func choiceOf(kind format.Kind) choice {
	return choices[slices.IndexFunc(choices, func(c choice) bool { return c.kind == kind })]
}

// action returns an action of a kind, or of another if that kind has nothing to act on.
func (g *generator) action(kind format.Kind) action {
	a := action{Kind: kind, Terms: &format.Terms{}, account: "a"}
	if g.uses("two accounts") && g.oneIn(2) {
		a.account = "b"
	}
	if !choiceOf(kind).fill(g, &a) {
		return g.action(pick(g, g.kinds...))
	}
	a.ID = g.id()
	if kind == format.KindCharge && a.Hold != nil {
		a.ID = []byte(opid.OfHoldsCharge(string(a.Hold), a.Amount))
	}
	if g.pair.second == nil && g.oneIn(6) { // two runs have different versions
		a.IfVersion = pick[uint64](g, 1, 1, 1, 2)
		a.Optimistic = g.oneIn(2)
	}
	if g.pair.second == nil && g.follows(format.Version7) && g.oneIn(12) {
		a.IfLabels = g.labels()
	}
	if g.oneIn(10) {
		a.Code = 7
		a.Reference = []byte("order")
		a.EventTime = start
	}
	if g.uses("codes") {
		a.Code = pick[uint32](g, 1, 2, 3)
	}
	g.guard(&a)
	return a
}

// guard marks most operations that set terms as a leader does. The others stand for those that a
// restore brings back.
func (g *generator) guard(a *action) {
	setsTerms := a.Kind == format.KindSetAllowance || a.Kind == format.KindSetVelocity || a.Kind == format.KindSetTopUp
	if !setsTerms || !g.follows(format.Version13) || g.oneIn(4) {
		return
	}
	merges := a.Keeps(^format.TermSet(0)) || g.oneIn(8)
	a.guard = guard{Guarded: true, Merges: merges, Confirmed: !merges && g.oneIn(2)}
}

func (g *generator) follows(version uint32) bool { return g.pair.first.state.Version() >= version }

func (g *generator) amount() int64 {
	unit := int64(1)
	if g.extreme != nil && !g.uses("small amounts") {
		unit = g.extreme.unit
	}
	if g.oneIn(2) {
		return unit * pick[int64](g, 5, 10, 10, 20, 30)
	}
	return unit * (1 + g.Int64N(20))
}

// term returns the amount of a grant, an allowance or a policy. For law 10 it may be huge.
func (g *generator) term(a *action) int64 {
	if g.law == 10 && a.account == "a" && g.lawsCount() {
		return math.MaxInt64 >> pick(g, 0, 1, g.IntN(24))
	}
	return g.amount()
}

func (g *generator) duration() int64 {
	return int64(pick(g, time.Hour, 15*time.Hour, day, day, 2*day, 3*day, 10*day, 40*day))
}

// orZero returns a value if the history uses an option here, and otherwise the zero value.
func orZero[T any](g *generator, option string, value T) (zero T) {
	if g.uses(option) {
		return value
	}
	return zero
}

// level moves an action on the first account to any of its levels.
func (g *generator) level(a *action) []byte {
	if a.account == "a" && g.uses("parents") {
		a.account = pick(g, "team", "key", "key")
	}
	return []byte(a.account)
}

func (g *generator) rootAccount(id string) format.Operation {
	op := format.Operation{Kind: format.KindCreateAccount, Credit: []byte(id), Ledger: []byte("usd"), Terms: &format.Terms{}}
	if g.follows(format.Version7) && g.oneIn(2) {
		op.Terms.Labels = g.labels()
	}
	if op.HasFloor = g.oneIn(2); op.HasFloor {
		op.Floor = -pick[int64](g, 10, 50, 50, 300)
	}
	if op.HasCeiling = g.oneIn(8); op.HasCeiling {
		op.Ceiling = 3 * g.amount()
	}
	if op.Terms.HasDebtLimit = g.statesLimits() && g.oneIn(2); op.Terms.HasDebtLimit {
		op.Terms.DebtLimit = pick[int64](g, 5, 50, 300)
	} else {
		op.Terms.ZeroDebtLimit = g.statesLimits() && g.follows(format.Version13) && g.oneIn(4)
	}
	return op
}

func (g *generator) credit(a *action) bool {
	a.Credit = []byte(a.account)
	a.Amount = g.amount()
	return true
}

func (g *generator) bound(a *action, most int64) bool {
	a.HasCeiling = true
	a.Ceiling = g.Int64N(most)
	a.Parts = g.oneIn(2)
	return true
}

func (g *generator) spend(a *action) bool {
	a.Debit = g.level(a)
	a.Amount = g.amount()
	if account, _ := g.pair.first.state.Account(a.Debit); account.Available > 0 && account.Available < 1000 && g.oneIn(4) {
		a.Amount = pick(g, account.Available, 1+g.Int64N(account.Available))
	}
	return true
}

func (g *generator) debit(a *action) bool {
	a.Terms.Overrun = g.uses("overruns")
	return g.spend(a) && g.opening(a)
}

// opening may make a credit or a debit book a balance from another system.
func (g *generator) opening(a *action) bool {
	a.Terms.OpeningBalance = g.follows(format.Version6) && g.uses("opening balances")
	return true
}

// past may make a credit a payment that another system has booked.
func (g *generator) past(a *action) bool {
	a.Terms.AlreadyBooked = !a.Terms.OpeningBalance && g.follows(format.Version14) && g.uses("past payments") && g.oneIn(2)
	return true
}

func (g *generator) payee(a *action) bool {
	a.Credit = []byte("b")
	if a.account == "b" {
		a.Credit = []byte("a")
	}
	a.Terms.SpendGrants = g.uses("spend grants")
	return true
}

func (g *generator) reverse(a *action) bool {
	if len(g.movements) == 0 {
		return false
	}
	m := pick(g, g.movements...)
	a.of = m.of
	a.excess = m.excess
	a.account = m.account
	a.Terms.InParts = g.uses("refunds in parts")
	a.Amount = orZero(g, "refunds in parts", 1+g.Int64N(max(1, format.OriginalOf(g.pair.first.entryOf(a)).Amount)))
	return true
}

// refund names a charge by its id.
func (g *generator) refund(a *action) bool {
	r := g.pair.first
	if r.state.Version() < format.Version5 || !g.reverse(a) {
		return false
	}
	a.excess = false
	a.Terms = &format.Terms{Payment: []byte(a.of)}
	return r.entryOf(a).Kind.IsCharge()
}

func (g *generator) hold(a *action) bool {
	a.Timeout = g.duration()
	a.Parts = g.uses("holds in parts")
	a.Terms.NoGrants = g.isNewest() && g.uses("holds without grants")
	return g.spend(a)
}

func (g *generator) openHold(a *action) bool {
	holds, _, _ := g.pair.first.state.Holds([]byte(a.account), ledger.HoldCursor{}, 20)
	if len(holds) > 0 {
		a.Hold = []byte(pick(g, holds...).ID)
	}
	return len(holds) > 0
}

func (g *generator) capture(a *action) bool {
	if !g.openHold(a) {
		return false
	}
	h, _ := g.pair.first.state.Hold(a.Hold)
	a.Amount = g.Int64N(min(h.Remaining, math.MaxInt64-1) + 1)
	a.Last = g.oneIn(4)
	if a.Terms.Overrun = g.uses("overruns"); a.Terms.Overrun {
		a.Amount += g.amount()
	}
	return !g.uses("captures to an account") || g.oneIn(2) || g.payee(a)
}

func (g *generator) end(a *action) {
	if g.oneIn(4) {
		a.Terms.Expires = g.pair.first.now + g.duration()
	} else {
		a.Terms.Lifetime = g.duration()
	}
}

func (g *generator) order(a *action) {
	a.Terms.Free = g.uses("free credit")
	a.Terms.Priority = orZero(g, "priorities", pick[uint8](g, 10, 50, 90))
}

func (g *generator) grant(a *action) bool {
	if !g.oneIn(5) {
		g.end(a)
	}
	g.order(a)
	g.price(a, g.amount())
	g.restrict(a)
	g.grantTimes(a)
	a.Terms.OpeningBalance = g.follows(format.Version12) && g.uses("opening balances")
	a.Credit = []byte(a.account)
	a.Amount = g.term(a)
	return true
}

func (g *generator) someGrant(a *action) bool {
	if len(g.grants) > 0 && g.oneIn(2) {
		a.Terms.Grant = pick(g, g.grants...)
		return true
	}
	grants, _ := g.pair.first.state.ActiveGrants([]byte(a.account))
	a.nth = 1 + g.IntN(max(1, len(grants)))
	return len(grants) > 0
}

// schedule returns a schedule with the period, whose start may be past or still to come.
func (g *generator) schedule(period format.Period) format.Schedule {
	s := format.Schedule{Period: period, Zone: orZero(g, "zones", pick(g, berlin.Name, berlin.Name, format.UTC))}
	if period == format.PeriodFixed {
		s.Length = int64(pick(g, day, 36*time.Hour, 30*day))
	}
	if g.uses("anchors") {
		today := g.pair.first.now - g.pair.first.now%int64(day)
		s.From = today + int64(pick(g, -31*day, -7*day, -day, 0, 0, 6*time.Hour, day, 3*day))
		s.Unconverted = g.oneIn(6)
	}
	return s
}

func (g *generator) allowance(a *action) bool {
	a.Credit = []byte(a.account)
	name := g.allowanceName()
	was, _, has := g.pair.first.state.Allowance(a.Credit, name)
	if has && !was.Off && g.oneIn(4) {
		a.Terms.Allowance = &format.AllowanceTerms{Off: true, Name: name, Prorate: g.hasBills() && g.uses("prorating")}
		return true
	}
	period := pick(g, format.PeriodDay, format.PeriodWeek, format.PeriodMonth, format.PeriodMonth, format.PeriodYear, format.PeriodFixed)
	if g.law == 10 && period != format.PeriodYear { // years of shorter periods would take long
		period = format.PeriodMonth
	}
	t := &format.AllowanceTerms{
		Amount: g.term(a), Schedule: g.schedule(period), Now: g.uses("upgrades"), Name: name,
		Rollover: orZero(g, "rollovers", pick(g, g.term(a), 100)), Times: orZero(g, "times", pick[uint32](g, 0, 1, 2, 5)),
	}
	if period == format.PeriodMonth && g.usesNew("several months") {
		t.Length = pick[int64](g, 2, 3, 12)
	}
	if has && !g.uses("new schedules") {
		t.Schedule = pick(g, was.Schedule, format.Schedule{Period: was.Period, Length: was.Length})
	}
	a.Terms.Allowance = t
	g.planTerms(a)
	g.order(a)
	g.price(a, pick(g, 0, g.amount(), g.amount(), g.amount()))
	if g.follows(format.Version13) && (!has || g.oneIn(8)) && g.uses("opening balances") {
		g.openingPlan(a)
	} else if g.follows(format.Version7) && g.uses("merges") {
		g.mergeAllowance(a, &was)
	}
	return true
}

// openingPlan makes an allowance bring a period from another system.
func (g *generator) openingPlan(a *action) {
	t := a.Terms.Allowance
	a.Terms.OpeningBalance, t.Now, t.Prorate = true, false, false
	t.Left = pick(g, 0, t.Amount, t.Amount/3, t.Amount-1)
	length := int64(pick[time.Duration](g, 30, 365) * day)
	if g.law == 10 {
		length = int64(365 * day)
	}
	t.Schedule = format.Schedule{Period: format.PeriodFixed, Length: length, From: start - length/3}
	t.PeriodEnd = t.From + ((g.pair.first.state.LogTime()-t.From)/length+1)*length
	if g.follows(format.Version14) && g.oneIn(3) { // a trial
		t.From = t.PeriodEnd
	}
}

// mergeAllowance makes an operation keep some terms. It puts the present ones in their places,
// where the judge reads them.
func (g *generator) mergeAllowance(a *action, was *ledger.Allowance) {
	t := a.Terms.Allowance
	a.Terms.KeepOff = g.oneIn(3)
	if was.Off || was.Amount == 0 {
		return
	}
	for _, kept := range []struct {
		term format.TermSet
		fill func()
	}{
		{format.TermAmount, func() { t.Amount = was.Amount }},
		{format.TermRollover, func() { t.Rollover = was.Rollover }},
		{format.TermTimes, func() { t.Times = was.Times }},
		{format.TermPriority, func() { a.Terms.Priority = was.Priority }},
	} {
		if g.oneIn(2) {
			a.Terms.Keep |= kept.term
			kept.fill()
		}
	}
}

func (g *generator) labels() format.Labels {
	return format.NewLabels(map[string]string{"plan": pick(g, "pro", "pro", "free")})
}

func (g *generator) relabel(a *action) bool {
	a.Credit = g.level(a)
	if g.oneIn(4) {
		a.Terms.RemovedLabels = g.labels().Keys()
	} else {
		a.Terms.Labels = g.labels()
	}
	return g.follows(format.Version7)
}

func (g *generator) limits(a *action) bool {
	a.Credit = []byte(a.account)
	if a.HasFloor = g.oneIn(2); a.HasFloor {
		a.Floor = -pick(g, 0, g.amount(), 50)
	}
	if a.HasCeiling = g.uses("ceilings"); a.HasCeiling {
		a.Ceiling = 2 * g.amount()
	}
	a.NoCeiling = !a.HasCeiling && g.oneIn(2)
	if a.Terms.HasDebtLimit = g.statesLimits() && g.oneIn(2); a.Terms.HasDebtLimit {
		a.Terms.DebtLimit = pick(g, 0, g.amount(), 50)
	} else {
		a.Terms.NoDebtLimit = g.follows(format.Version13) && g.oneIn(3)
	}
	return true
}

// statesLimits is false for the histories of law 18, which have the default terms.
func (g *generator) statesLimits() bool { return g.law != 18 }

func (g *generator) newLedger() format.Operation {
	op := format.Operation{Kind: format.KindCreateLedger, Ledger: []byte("usd"), Asset: []byte("USD"), Scale: 2}
	if g.statesLimits() && g.follows(format.Version13) && g.oneIn(3) {
		op.Terms = &format.Terms{HasDebtLimit: true, DebtLimit: pick[int64](g, 0, 0, 20)}
	}
	return op
}

func (g *generator) ledgerLimits(a *action) bool {
	a.Ledger = []byte("usd")
	if a.Terms.NoDebtLimit = !g.statesLimits() || g.oneIn(2); !a.Terms.NoDebtLimit {
		a.Terms.HasDebtLimit, a.Terms.DebtLimit = true, pick(g, 0, g.amount())
	}
	return g.follows(format.Version13)
}

func (g *generator) freeze(a *action) bool {
	a.Credit = g.level(a)
	account, _ := g.pair.first.state.Account(a.Credit)
	if g.follows(format.Version11) && !account.Suspended && g.uses("suspensions") {
		a.Frozen, a.Terms.Suspended = true, true
		return true
	}
	a.Frozen = !account.Frozen
	if account.Suspended {
		a.Frozen = g.oneIn(4)
	}
	a.FrozenCredits = a.Frozen && g.oneIn(3)
	return true
}

func (g *generator) threshold(a *action) bool {
	a.Terms.IgnoreHolds = g.oneIn(3)
	return g.credit(a)
}

func (g *generator) closeAccount(a *action) bool {
	a.account = pick(g, "b", "key", "team")
	a.Credit = []byte(a.account)
	return true
}

// allButThreshold has the terms that a policy keeps if only its threshold is given.
const allButThreshold = format.TermAmount | format.TermCountCap | format.TermSumCap | format.TermBackOff | format.TermKeyLifetime |
	format.TermPayment | format.TermRoundTo | format.TermIgnoreHolds | format.TermExpiresIn | format.TermSource

func (g *generator) policy(a *action) bool {
	a.Credit = []byte(a.account)
	if g.oneIn(8) {
		a.TopUp = &format.TopUpFields{Off: true}
		return true
	}
	policy, _, _ := g.pair.first.state.TopUpPolicy(a.Credit)
	a.Terms.Resume = policy.Paused && g.oneIn(2) || policy.On && g.isNewest() && g.oneIn(8)
	if g.follows(format.Version14) {
		a.Terms.RetryCard = policy.FinalDecline && g.oneIn(2) || g.oneIn(20)
		a.Terms.CollectDebt = policy.HeldBack == ledger.ObstacleDebt && g.oneIn(2) || g.oneIn(20)
	}
	if a.Terms.EndsObstacle() && g.oneIn(2) {
		a.TopUp = &format.TopUpFields{}
		return true
	}
	if policy.On && g.follows(format.Version11) && g.uses("new thresholds") {
		a.TopUp = &format.TopUpFields{Threshold: g.amount()}
		a.Terms.Keep = allButThreshold
		return true
	}
	unit := max(1, orZero[int64](g, "rounding", 5))
	a.TopUp = &format.TopUpFields{
		Threshold: g.amount(), BackOff: g.duration(), KeyLifetime: int64(pick(g, day, day, 2*day)),
		RoundTo: unit - 1/unit, Payment: []byte(pick(g, "visa", "visa", "amex")),
	}
	if g.uses("targets") {
		a.TopUp.Target = max(a.TopUp.Threshold+g.amount(), g.term(a))
	} else {
		a.Amount = max(1, g.term(a)/unit) * unit
	}
	a.Caps[0] = orZero(g, "count caps", format.Cap{Window: int64(pick(g, day, day, 7*day)), Limit: 1 + g.Int64N(2)})
	a.Caps[1] = orZero(g, "sum caps", format.Cap{Window: int64(pick(g, 2*day, 2*day, 30*day)), Limit: a.Amount + g.amount()})
	a.Terms.IgnoreHolds = g.uses("ignore holds")
	a.Terms.Lifetime = orZero(g, "top-ups that expire", g.duration())
	if a.account == "a" && g.oneIn(8) {
		a.Debit = []byte("b")
	}
	g.priceTopUps(a, &policy)
	if policy.On && g.follows(format.Version7) && g.uses("merges") {
		a.Terms.Keep = format.TermBackOff
		a.TopUp.BackOff = policy.BackOff
	}
	return true
}

func (g *generator) hasTopUp(a *action) bool {
	policy, _, _ := g.pair.first.state.TopUpPolicy([]byte(a.account))
	return policy.Open != ""
}

func (g *generator) lease(a *action) bool {
	a.TopUp = &format.TopUpFields{}
	a.Timeout = int64(time.Hour)
	a.Terms.HasPrice = g.follows(format.Version11) && !g.oneIn(4)
	return g.hasTopUp(a)
}

func (g *generator) settle(a *action) bool {
	outcome := format.OutcomeSucceeded
	if g.oneIn(3) {
		outcome = pick(g, format.OutcomeDeclined, format.OutcomeUnknown)
	}
	a.TopUp = &format.TopUpFields{Outcome: outcome, Lease: pick[uint32](g, 0, 1, 1)}
	if outcome == format.OutcomeDeclined && g.follows(format.Version13) && g.uses("final declines") {
		a.Terms.Final, a.Terms.Reason = true, "stolen_card"
	}
	return g.hasTopUp(a)
}
