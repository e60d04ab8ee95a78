package ledger

import (
	"cmp"
	"math"
	"slices"

	"github.com/ballastdb/ballast/fsm/format"
)

// This file reads what one period of an allowance has granted and cost so far.

// periodKey names a period, whatever has become of its allowance.
type periodKey struct {
	wallet     *walletDraft
	name       allowanceName
	start, end int64
}

// The ids of a period's grants are numbered by the credit before them. Grants that have only a
// price are counted.
const (
	purposeCredit = "allowance"
	purposePrice  = "price"
)

func (k periodKey) grantID(purpose string, number int64) []byte {
	if k.name != (allowanceName{}) {
		purpose += "/" + k.name.String()
	}
	id := derivedUUID(purpose, k.wallet.owner.id, k.start, k.end, number)
	le.PutUint32(id[offPeriodAccount:], k.wallet.account)
	return format.AppendUUID(make([]byte, 0, format.UUIDTextLen), id)
}

// period is a period with its grants, while a unit works on it.
type period struct {
	periodKey
	*bill // nil until it has one
	u     *unit
	// grants has its own grants, oldest first, and standing those whose payment has not gone back.
	grants, standing []*grantDraft
	// granted is the sum of their amounts as sold, and empty the number of those that had none.
	granted, empty int64
	// wasFree means that its allowance was free before the operation.
	wasFree bool
}

func (u *unit) openPeriod(k periodKey) *period {
	p := &period{periodKey: k, u: u}
	for p.addGrant(k.grantID(purposeCredit, p.granted)) {
		g := p.grants[len(p.grants)-1]
		p.granted = saturatingAdd(p.granted, g.amount-g.returns.regained)
	}
	for p.addGrant(k.grantID(purposePrice, p.empty)) {
		p.empty++
	}
	slices.SortFunc(p.grants, func(a, b *grantDraft) int { return cmp.Compare(a.first, b.first) })
	p.standing = slices.DeleteFunc(slices.Clone(p.grants), u.hasGoneBack)
	if len(p.grants) > 0 {
		p.bill = u.billBeside(p.grants[0])
	}
	if p.bill != nil {
		p.billWonDisputes()
	}
	return p
}

// addGrant opens one of the period's grants, and returns false if there is none with this id.
func (p *period) addGrant(id []byte) bool {
	g := p.u.createdGrant(id)
	if slot, ok := p.u.state.grants.find(id, 0); ok && p.u.state.grants.at(slot).account == p.wallet.account {
		g = p.u.openedBySlot()[slot]
		if g == nil {
			g = p.u.openGrantAt(p.wallet, slot)
		}
	}
	if g != nil {
		p.grants = append(p.grants, g)
	}
	return g != nil
}

// billBeside returns the bill of the period whose first grant this is, or nil.
func (u *unit) billBeside(g *grantDraft) *bill {
	if c, ok := u.state.bills.reader(g.slot); ok && !g.created && g.bill == nil {
		g.bill = new(bill)
		g.bill.code(&c)
		if c, ok := u.state.undisputed.reader(g.slot); ok {
			g.bill.undisputed = new(bill)
			g.bill.undisputed.code(&c)
		}
	}
	return g.bill
}

// hasGoneBack reports whether revocations and chargebacks have returned all of a grant's price,
// and the customer has none of its credit any more. What has expired or was carried over was had.
func (u *unit) hasGoneBack(g *grantDraft) bool {
	isEmpty := g.wasRevoked || g.left+g.held+u.expiredCredit(g)+u.creditInPool(g) <= g.unpaid()
	return isEmpty && g.priced && g.price.amount > g.returns.money && u.restOfPrice(g) == 0
}

// lacksPayment reports whether one of the period's payments has wholly gone back.
func (p *period) lacksPayment() bool { return len(p.standing) < len(p.grants) }

// had returns the credit that counts as granted. If a payment has gone back, that is only what was
// spent of it and did not become debt.
func (p *period) had() (credit int64) {
	for _, g := range p.grants {
		if slices.Contains(p.standing, g) {
			credit = saturatingAdd(credit, g.amount-g.returns.taken)
		} else {
			credit = saturatingAdd(credit, max(0, g.spent-g.unpaid()))
		}
	}
	return credit
}

// uncovered returns the credit that counts as granted, although no payment stands for it.
func (p *period) uncovered() int64 {
	credit := p.had()
	for _, g := range p.standing {
		credit -= g.amount - g.returns.taken + g.returns.covered
	}
	return max(0, credit)
}

// takeable returns the credit that a change of plan can take from a grant.
func (g *grantDraft) takeable() int64 { return g.left * int64(bit(!g.wasRevoked)) }

func (p *period) takeable() (credit int64) {
	for _, g := range p.standing {
		credit += g.takeable()
	}
	return credit
}

// withdrawn returns the unspent credit that revocations and chargebacks have taken. While its
// payment stands, that counts as granted, but not as used.
func (g *grantDraft) withdrawn() int64 { return g.revoked - g.returns.taken }

func (p *period) withdrawn() (credit int64) {
	if p.hasOldExcess {
		return 0
	}
	for _, g := range p.standing {
		credit += g.withdrawn()
	}
	return credit
}

func (p *period) used() int64 { return p.had() - p.takeable() - p.withdrawn() }

func (p *period) noteUse() {
	p.keepUndisputedBill()
	p.setUse(p.used())
}

// price returns what the period's standing grants should cost. If a downgrade finds credit
// withdrawn, the customer has only what was used, and pays for that as if the downgrade had come
// first. The money of the withdrawn credit is settled, and does not go back twice.
func (p *period) price(currency string) int64 {
	owed, used := p.owed(currency), p.used()
	if p.withdrawn() == 0 || used+p.withdrawn() <= p.credit.whole {
		return owed
	}
	sum := shareOf(owed, used, max(used, p.credit.whole))
	for _, g := range p.standing {
		if g.hasPriceIn(currency) {
			sum = saturatingAdd(sum, p.settled(g))
		}
	}
	return max(owed, sum)
}

// settled returns the money that has gone back or was forfeited for a grant's withdrawn credit.
func (p *period) settled(g *grantDraft) int64 {
	if g.returns.refunded {
		disputed := p.u.takenFrom(g)
		return shareOf(disputed.money, disputed.left, disputed.credit()) + g.worthOf(max(0, g.withdrawn()-disputed.left))
	}
	returned := max(0, g.price.amount-g.returns.money-p.u.restOfPrice(g))
	return shareOf(returned, g.withdrawn(), g.withdrawn()+g.unpaid())
}

func (g *grantDraft) hasPriceIn(currency string) bool {
	return g.hasPrice() && g.price.currency == currency
}

// paidFor returns what grants have cost in a currency, less what changes of plan have returned.
func paidFor(grants []*grantDraft, currency string) (paid int64) {
	for _, g := range grants {
		if g.hasPriceIn(currency) {
			paid = saturatingAdd(paid, g.price.amount-g.returns.money)
		}
	}
	return paid
}

// maxSumOfPrices leaves room in 64 bits for one more change of plan: see ledgerShares.
const maxSumOfPrices = math.MaxInt64 / 4

// sumOfPrices returns all that the period has sold in any currency, even if it went back.
func (p *period) sumOfPrices() (sum int64) {
	for _, g := range p.grants {
		if g.hasPrice() {
			sum = saturatingAdd(sum, g.price.amount)
		}
	}
	return sum
}

// arePaidIn reports whether all that grants have cost is known in a currency.
func arePaidIn(grants []*grantDraft, currency string) bool {
	return !slices.ContainsFunc(grants, func(g *grantDraft) bool { return !g.free && !g.hasPriceIn(currency) })
}

// inForce returns the period's present plan, and whether it has had a prorated change. old is what
// its allowance knows of it.
func (p *period) inForce(old proration) (v plan, prorated bool) {
	switch {
	case p.bill != nil:
		return p.plan, p.prorated
	case len(p.grants) == 0:
		return plan{}, false
	}
	newest := p.grants[len(p.grants)-1]
	v = plan{amount: old.amount, price: old.price}
	if v.amount == 0 {
		v.amount = p.granted - old.taken
		if paid := paidFor(p.grants, newest.currency()) - old.returned; paid > 0 && arePaidIn(p.grants, newest.currency()) {
			v.price = money{paid, newest.currency()}
		}
	}
	isFree := newest.free || old.taken+old.excess > 0 && p.wasFree // a downgrade makes no grant
	v.unpriced = v.price.amount == 0 && !isFree
	return v, old.amount != 0 && old.excess >= 0
}

// openBill gives the period a bill if it has none, and notes what was spent under its plan.
func (p *period) openBill(old proration) {
	if p.bill == nil {
		inForce, prorated := p.inForce(old)
		p.bill = &bill{plan: inForce, prorated: prorated}
		if len(p.grants) > 0 {
			p.adoptProration(old)
		}
	}
	p.noteUse()
	if p.u.follows(freeExcessLowersNoRate) && p.used() <= p.credit.whole {
		p.skipsFreeExcess = true
	}
}

// billAsBooked sets the totals to what some grants have granted and cost.
func (p *period) billAsBooked(grants []*grantDraft) {
	p.credit = total{}
	for _, g := range grants {
		p.credit.whole = saturatingAdd(p.credit.whole, g.amount-g.returns.taken)
	}
	p.costAsBooked(grants)
}

func (p *period) costAsBooked(grants []*grantDraft) {
	clear(p.costs[:])
	for _, g := range grants {
		if sum := p.costIn(g.currency()); sum != nil {
			sum.whole = paidFor(grants, g.currency())
		}
	}
}

// keepBill stores the bill. If the period has more credit than that says, or some is held, covered
// or disputed, its grants remember it, so that collectExcess learns of what comes back to them. So
// they do for periodsInForce.
func (p *period) keepBill() {
	if len(p.grants) == 0 {
		return
	}
	p.grants[0].bill = p.bill
	hasExcess := p.had() > p.credit.whole
	mayComeBack := func(g *grantDraft) bool {
		isDisputed := p.u.follows(wonDisputesSettlePeriods) && p.u.chargedBack(g.wallet.owner, g.first).money > 0
		return g.held > 0 || g.returns.covered > 0 || g.returns.omitsDisputes || isDisputed
	}
	isOpen := hasExcess || p.awaitsSchedule || slices.ContainsFunc(p.grants, mayComeBack)
	for _, g := range p.grants {
		g.returns.start, g.returns.end = 0, 0
		if isOpen {
			g.returns.start, g.returns.end = p.start, p.end
		}
		g.returns.hasExcess = hasExcess
		if hasExcess {
			g.kept = true // a charge may be refunded at any time
			p.u.awaitRelease(g)
		}
	}
}
