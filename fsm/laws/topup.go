package laws

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
)

// This file has law 9, and law 8 for top-up policies.

// card is what is known of the reasons to charge an account's card.
type card struct {
	// may is set while a top-up may be due, and must while one is certainly due.
	may, must bool
	// used is set if the account may have been used since its last top-up was opened, and charged
	// if it was certainly charged since that succeeded.
	used, charged bool
	// usedSinceOpen takes the place of used if the open top-up succeeds.
	usedSinceOpen bool
	// served is set if a top-up has succeeded since the policy was set.
	served bool
	// paused is set if a top-up was taken back while there was a policy. disputed is set if there
	// was a chargeback. Only resuming ends that pause.
	paused, disputed bool
	hadChargeback    bool
	// edited is set from a change of the policy to the next reading.
	edited bool
	policy policy
	// terms are those of the newest policy, even if that was removed.
	terms   policy
	attempt attempt
	// open is the id of its newest top-up, and source the slot of the account that pays for that.
	open   string
	source uint32
	// raisedWith is the id of the top-up that was open at a raise of the version.
	raisedWith string
	// openPrice is the price of that top-up.
	openPrice cardPrice
	// toldObstacle is that of the newest entry about a held-back top-up, until a top-up opens.
	// stillWaits is set if nothing has ended the wait since that entry.
	toldObstacle ledger.Obstacle
	stillWaits   bool
	// bought has the entries of the top-ups that succeeded.
	bought map[uint64]bool
	series series
	// approvedDebt is what is left of the debt that staff have let top-ups pay.
	approvedDebt int64
	history      cardHistory
	declined
}

// declined is what is known of a card's declines since its last success or new terms. A new
// threshold alone does not count as new terms, and neither does switching off and on.
type declined struct {
	declines   int
	restsUntil int64
	// needsCharge is set from the eighth decline to the next use.
	needsCharge bool
	// broken is the rule that a try has broken. It is reported at the next reading, because a
	// history without readings shows neither refused charges nor a raise of the version.
	broken string
}

// declinesUntilCharge is the number of declines in a row from which a try needs a new charge.
const declinesUntilCharge = 8

func (c *card) followDecline(e *format.Entry) {
	if !c.foundNothing(e) {
		c.rememberDecline(e)
	}
	if !c.countsDecline(e) {
		return
	}
	const week = float64(7 * 24 * time.Hour)
	doubled := min(math.Ldexp(float64(c.terms.BackOff), c.declines), week)
	c.declines++
	c.restsUntil = e.Time + max(c.terms.BackOff, int64(doubled))
	c.needsCharge = c.declines >= declinesUntilCharge
	if e.TopUp.NeedsCharge {
		c.must, c.charged = false, false
	}
}

type policy struct {
	format.TopUpTerms
	ignoreHolds bool
	lifetime    int64
	price       cardPrice
}

// raise follows a raise of the version. Until then, a low balance alone may have made a top-up due,
// and other rules began and ended a pause.
func (c *card) raise(isLow, isPaused bool) {
	c.may = c.may || isLow
	c.served = c.served && !isLow
	c.charged = false
	c.paused = isPaused
	c.disputed = c.hadChargeback && isPaused
	c.must = false
	c.declined = declined{} // a wait that has begun ends as the older rules said
	c.history = cardHistory{}
	c.raisedWith = c.open
}

func (c *card) pauseIf(takesBack bool) {
	if takesBack {
		c.paused, c.approvedDebt = true, 0
	}
}

func (c *card) use() {
	c.needsCharge = false
	c.series = series{}
	c.may = true
	c.used = true
	c.usedSinceOpen = true
}

// spenderOf returns the account whose money the operation asks for, or nil.
func (j *Judge) spenderOf(op *format.Operation) *account {
	if a := j.byID[string(op.Debit)]; a != nil {
		return a.root
	}
	for _, a := range j.accounts {
		if op.Kind == format.KindSettleTopUp && a.card.open == string(op.TopUp.ID) && a.card.open != "" {
			return j.accounts[a.card.source]
		}
		for _, h := range a.holds {
			if op.Kind == format.KindCapture && h.id == string(op.Hold) {
				return a
			}
		}
	}
	return nil
}

func (j *Judge) followCard(c *change) {
	j.judgeWriteOff(c)
	j.followSeries(c)
	k := &c.card
	switch e := c.entry; {
	case e.Kind == format.EntryTopUpPolicySet:
		k.followPolicy(e, j.version)
		j.followApproval(c)
		if k.policy.On && limitsOf(&k.policy) == [format.MaxCaps]format.Cap{} && j.version >= format.Version14 {
			j.report(19, c.account, "a policy has no limit", "has entry %d", e.Sequence)
		}
	case e.Kind == format.EntryTopUpOpened:
		j.judgeOpening(c)
		k.may = true // if this one is not enough, another may follow
		k.open = e.TopUp.ID
		k.usedSinceOpen = false
	case e.Kind == format.EntryTopUpSucceeded && c.amount > 0:
		if k.bought == nil {
			k.bought = map[uint64]bool{}
		}
		k.bought[e.Sequence] = true
		k.history.rememberPayment(e, j.version)
		k.used = k.usedSinceOpen
		k.served = !k.edited
		k.charged = false
		k.must = false
		k.declined = declined{}
	case e.Kind == format.EntryTopUpDeclined, k.wasTriedInVain(e):
		k.followDecline(e)
	case e.More().OpeningBalance, e.More().WriteOff: // it is no use
	case e.Kind == format.EntryPayout:
		k.charged = false
		k.must = false
	case e.Kind == format.EntryChargeback:
		k.hadChargeback = k.hadChargeback || c.pays
		k.disputed = k.disputed || c.pays
		k.pauseIf(c.pays)
	case e.Kind == format.EntryReversal && c.amount < 0:
		k.pauseIf(k.policy.On && k.bought[e.Original])
	case e.Kind == format.EntryGrantRevoked:
		first := e.More().Grant.First
		k.pauseIf(k.policy.On && k.bought[first])
		if j.grants[first].revoked {
			delete(k.bought, first) // money that returns to it later has entries of the same kind
		}
	case e.Kind == format.EntryGrantExpired:
		k.may = k.may || k.used
		k.must = k.must || k.charged
		// What a top-up bought has expired unused, so nothing justifies another.
		if k.bought[e.More().Grant.First] && k.served && !k.used {
			k.may = false
			k.must = false
		}
	case c.amount < 0 || e.Kind == format.EntryHoldCreated || e.More().Uncharged > 0:
		k.use()
		k.must = true
		k.charged = k.charged || c.amount < 0 && c.other.role == debits
	case e.Kind == format.EntryDebit: // a charge of 0 in a group
		k.use()
	}
	k.must = k.must && c.isLow()
}

// level returns what the account's policy compares with its threshold.
func (a *account) level() int64 {
	if a.card.policy.ignoreHolds {
		return a.posted - a.restricted - a.restrictedHeld - a.floor
	}
	return a.available()
}

func (a *account) isLow() bool { return a.card.policy.On && a.level() < a.card.policy.Threshold }

// followPolicy follows an entry that sets a policy. Law 7 says that the same terms change nothing,
// so they need not make a top-up due.
func (c *card) followPolicy(e *format.Entry, version uint32) {
	terms := cmp.Or(e.More().Terms, &format.Terms{})
	p := policy{*e.Policy, terms.IgnoreHolds, terms.Lifetime, cardPriceOf(e)}
	c.edited = c.edited || p != c.policy
	c.may = true
	moved := c.terms
	moved.Threshold, moved.CountCap, moved.SumCap = p.Threshold, p.CountCap, p.SumCap
	isGrouped, isChanged := e.Fingerprint.Place != 0, p != c.policy
	mayRenew := isGrouped && p.Payment == c.terms.Payment
	endsWait := terms.Resume || terms.RetryCard
	switch {
	case !p.On && !isGrouped && !endsWait:
	case p != moved || endsWait: // a group that removes a policy may end the wait too
		c.must = true
		c.declined = declined{}
	case !c.policy.On || p.Threshold != c.policy.Threshold: // new limits alone make no top-up due
		c.must = c.must || c.declines < declinesUntilCharge
	}
	c.served = false
	c.disputed = c.disputed && !terms.Resume
	c.paused = c.paused && p.On && !terms.Resume || c.disputed
	c.policy = p
	if p.On {
		c.followLimits(&p)
		c.terms = p
		c.source = p.Source
	}
	if terms.RetryCard || terms.Resume && version < format.Version14 {
		c.revive()
	}
	if !endsWait && p.On && isChanged && !mayRenew {
		c.waitForCardTests()
	}
}

func (j *Judge) judgeOpening(c *change) {
	switch k := &c.card; {
	case k.paused:
		j.report(9, c.account, "a top-up opens after one was taken back", "is charged %d", c.entry.TopUp.Amount)
	case j.accounts[k.source].stop != running:
		j.report(15, c.account, "a top-up opens while its source is stopped", "is charged %d", c.entry.TopUp.Amount)
	case !k.may && !k.used:
		j.report(9, c.account, "a top-up opens without use", "is charged %d", c.entry.TopUp.Amount)
	case k.isDead():
		j.report(19, c.account, "a card is tried after a final decline", "is charged %d", c.entry.TopUp.Amount)
	case k.exceedsLimit(c.entry):
		j.report(19, c.account, "a top-up exceeds a limit", "is charged %d", c.entry.TopUp.Amount)
	case c.entry.Time < k.restsUntil:
		k.broken = "a declined card is tried too soon"
	case k.needsCharge:
		k.broken = "a card that is always declined is tried without a charge"
	}
}

func (j *Judge) judgeTopUps(a *account, r *Reading) {
	k := &a.card
	p := &r.Policy
	low := p.On && a.isLow()
	k.may = k.may && low
	hasStoppedSource := j.accounts[k.source].stop != running
	k.must = k.must && low && !k.paused && !hasStoppedSource
	switch {
	case p.Open != "" && r.TopUp.Lease == 0:
		j.judgeUnleased(a, r, low)
	case p.Open == "" && k.must:
		j.judgeHeldBack(a, r, p.Target-a.level())
	}
	if low && p.Open == "" && !r.Closed && !j.isTrue(p.HeldBack, a, r) {
		j.report(8, a, "a top-up that is held back does not say why", "has the obstacle %d", p.HeldBack)
	}
	if p.FinalDecline != k.isDead() {
		j.report(19, a, "a final decline begins or ends without a reason", "reads final: %t", p.FinalDecline)
	}
	if p.Paused != (k.paused && (k.terms.On || j.version >= format.Version13)) { // older versions show no pause before the first policy
		j.report(9, a, "a pause begins or ends without a reason", "reads paused: %t", p.Paused)
	}
	j.judgeObstacles(a, r)
	if k.broken != "" {
		j.report(9, a, k.broken, "has %d declines in a row", k.declines)
	}
	k.edited, k.broken = false, ""
}

// judgeObstacles checks that a policy that is on names exactly the obstacles that waiting does not
// end.
func (j *Judge) judgeObstacles(a *account, r *Reading) {
	lasting := []ledger.Obstacle{
		ledger.ObstaclePaused, ledger.ObstacleFinalDecline, ledger.ObstacleSource, ledger.ObstacleDebt, ledger.ObstacleFrozen,
	}
	want := slices.DeleteFunc(lasting, func(o ledger.Obstacle) bool { return !j.isTrue(o, a, r) })
	if got := r.Policy.Obstacles.List(); r.Policy.On && j.version >= format.Version14 && !slices.Equal(got, want) {
		j.report(8, a, "a policy does not name its obstacles", "names %d, but has %d", got, want)
	}
}

// isTrue reports whether an account can have the obstacle that its policy names.
func (j *Judge) isTrue(o ledger.Obstacle, a *account, r *Reading) bool {
	switch k, p := &a.card, &r.Policy; o {
	case ledger.ObstacleDebt:
		return j.owesTooMuch(a)
	case ledger.ObstaclePaused:
		return k.paused
	case ledger.ObstacleFinalDecline:
		return k.isDead()
	case ledger.ObstacleSource:
		return j.accounts[k.source].stop != running
	case ledger.ObstacleUnused:
		return !k.must
	case ledger.ObstacleFrozen:
		return r.Frozen
	case ledger.ObstacleCeiling:
		return r.HasCeiling
	case ledger.ObstacleGrants:
		return p.Price != 0 && len(r.Grants) >= format.MaxActiveGrants
	case ledger.ObstacleBackOff:
		return p.RestsUntil != 0
	case ledger.ObstacleCountCap:
		return p.CountCap.Window != 0 && p.CountCap.Counted >= p.CountCap.Limit
	case ledger.ObstacleSumCap:
		return p.SumCap.Window != 0
	}
	return false
}

// judgeUnleased checks a top-up that no worker has leased against the present policy.
func (j *Judge) judgeUnleased(a *account, r *Reading, low bool) {
	p := &r.Policy
	t := &r.TopUp
	if a.card.paused {
		j.report(9, a, "a top-up stays open after one was taken back", "is to be charged %d", t.Amount)
	}
	if debt := max(0, -a.level()); p.Target != 0 && j.version >= format.Version14 && a.card.raisedWith != p.Open &&
		t.Amount-max(1, p.RoundTo)-debt >= p.Target {
		j.report(9, a, "an unleased top-up pays a debt that is gone", "is to be charged %d, and owes %d", t.Amount, debt)
	}
	if !a.card.edited {
		return
	}
	sameAmount := (p.Amount == 0 || t.Amount == p.Amount) && t.Amount%max(1, p.RoundTo) == 0
	if !low || !sameAmount || t.Payment != p.Payment || t.ChargeBy != t.Created+p.KeyLifetime {
		j.report(9, a, "an unleased top-up keeps old terms", "is to be charged %d on card %q", t.Amount, t.Payment)
	}
}

// judgeHeldBack looks for the obstacle of a top-up that is due and not open.
func (j *Judge) judgeHeldBack(a *account, r *Reading, missing int64) {
	p := &r.Policy
	unit := max(1, p.RoundTo)
	amount := (max(p.Amount, missing) + unit - 1) / unit * unit
	switch {
	case p.HeldBack == ledger.ObstacleGrants, p.HeldBack == ledger.ObstacleFinalDecline: // isTrue checks these
	case r.Frozen, p.RestsUntil != 0, r.HasCeiling && r.Posted+amount > r.Ceiling:
	case p.CountCap.Window != 0 && p.CountCap.Counted >= p.CountCap.Limit:
	case p.SumCap.Window == 0 || p.SumCap.Counted+amount <= p.SumCap.Limit:
		j.report(9, a, "a top-up that is due does not open", "has %d available, with a threshold of %d", r.Available, p.Threshold)
	case p.SumCap.Counted == 0:
		j.report(8, a, "a top-up can never open", "needs %d, and the policy allows %d", amount, p.SumCap.Limit)
	}
}
