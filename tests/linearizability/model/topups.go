package model

import (
	"fmt"
	"math"
	"slices"

	"google.golang.org/protobuf/proto"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

type topUp struct {
	account string
	// grantLasts is 0 unless the top-up buys a grant.
	amount, grantLasts int64
	lease              uint32
	leasedUntil        int64
	// price is 0 unless the card is charged a price.
	price int64
	// outdated means that new terms have cancelled it.
	outdated bool
	// card is the one that it charges, and chargeBy is the end of its key's lifetime.
	card     string
	chargeBy int64
	// stopped means that its newest lease began during a stop. No key ends within the load's time.
	stopped bool
	// untried means that a settlement has cancelled it, because its last look-up found no charge.
	untried bool
}

// declined is what follows from a card's declines in a row.
type declined struct {
	count int
	// restsUntil is when the wait after the last decline ends; 0: a top-up has opened since.
	restsUntil int64
}

func (d *declined) add(now, backOff int64) {
	const week = 7 * day
	d.restsUntil = now + min(backOff<<min(d.count, 20), week) // the load's back-off is a second
	d.count++
}

// cardHistory is what has become of an account's top-ups, whatever its terms were. Copies of the
// books share the lists, so they are only replaced.
type cardHistory struct {
	// dead has the cards with a final decline. The load has fewer cards than a policy remembers.
	dead []string
	// paid has the amounts that have succeeded, and declinedAt the times of the declines.
	paid, declinedAt []int64
	// approvedDebt is the debt that staff have last let top-ups pay. The store allows less once
	// that debt shrinks, so the model knows only an upper bound.
	approvedDebt int64
}

func (a *account) hasDeadCard() bool {
	return slices.Contains(a.cards.dead, a.terms.GetPaymentReference())
}

// waitForCardTests makes new terms wait after five declines in a day.
func (a *account) waitForCardTests() {
	if at := a.cards.declinedAt; len(at) >= 5 {
		a.declined.restsUntil = max(a.declined.restsUntil, at[len(at)-5]+day)
	}
}

// exceedsSum reports whether another top-up and all earlier ones are more than the policy's
// sum. No window ends within the load's time.
func (a *account) exceedsSum() bool {
	sum := a.policy.GetAmount()
	for _, amount := range a.cards.paid {
		sum += amount
	}
	return a.policy.GetSumCap() != nil && sum > a.policy.GetSumCap().GetLimit()
}

// asksTheSameAgain reports whether new terms keep a declined card's wait.
func asksTheSameAgain(terms, earlier *ballastv1.SetTopUpPolicy) bool {
	moved := proto.CloneOf(terms)
	moved.Threshold, moved.CountCap, moved.SumCap = earlier.GetThreshold(), earlier.GetCountCap(), earlier.GetSumCap()
	return proto.Equal(moved, earlier)
}

func (b *Books) setTopUpPolicy(op *ballastv1.SetTopUpPolicy) Answer {
	a, code := b.toChange(op.GetAccount(), true)
	if a == nil {
		return refuse(code)
	}
	terms := proto.CloneOf(op)
	terms.Resume, terms.RetryCard, terms.CollectDebt, terms.Remove, terms.Replace = false, nil, nil, nil, nil
	keepsPrice := op.Price == nil && len(op.GetRemove()) == 0 && a.policy.GetPrice() != 0
	if keepsPrice {
		terms.Price, terms.Currency = a.policy.Price, a.policy.Currency
	}
	debtLimit, _ := b.debtLimit(a)
	card := a.terms.GetPaymentReference()
	if op.GetThreshold() != 0 {
		card = op.GetPaymentReference()
	}
	resumesInVain := op.GetResume() && !op.GetRetryCard() && !a.paused && slices.Contains(a.cards.dead, card)
	switch room := a.ceiling - a.floor + debtLimit; {
	case op.GetOff():
		a.policy, a.paused, a.removedAt, a.cards.approvedDebt = nil, a.disputed, b.now, 0
	case op.GetThreshold() == 0 && a.policy == nil && !a.paused && !a.hasDeadCard():
		return refuse(ballastv1.ResultCode_RESULT_CODE_UNKNOWN_TOP_UP)
	case op.GetThreshold() == 0, proto.Equal(terms, a.policy):
	case keepsPrice && op.GetAmount() != a.policy.GetAmount():
		return refuse(ballastv1.ResultCode_RESULT_CODE_CONFLICTING_TERMS)
	case a.ceiling != math.MaxInt64 && op.GetAmount() > room:
		return Answer{Code: ballastv1.ResultCode_RESULT_CODE_CEILING_EXCEEDED, Available: room}
	case resumesInVain:
	case dropsFromPolicy(op, a.policy):
		return refuse(dropsTerms)
	default:
		if !asksTheSameAgain(terms, a.terms) {
			a.declined = declined{}
		}
		mayRenew := a.policy == nil && a.removedAt == b.now // one group may have removed the policy and set it
		if a.waitForCardTests(); mayRenew {
			a.declined.restsUntil = min(a.declined.restsUntil, b.now)
		}
		a.policy, a.terms = terms, terms
		if t, open := b.topUps[a.openTopUp]; open && t.lease == 0 {
			t.outdated = true
			b.topUps[a.openTopUp] = t
		}
	}
	if resumesInVain {
		return refuse(ballastv1.ResultCode_RESULT_CODE_FINAL_DECLINE)
	}
	b.endObstacles(a, op)
	return b.changed(a, ballastv1.EntryKind_ENTRY_KIND_TOP_UP_POLICY_SET)
}

func (b *Books) endObstacles(a *account, op *ballastv1.SetTopUpPolicy) {
	if op.GetResume() {
		a.paused, a.disputed, a.declined = false, false, declined{}
	}
	if op.GetRetryCard() {
		isRetried := func(card string) bool { return card == a.terms.GetPaymentReference() }
		a.cards.dead, a.declined = slices.DeleteFunc(slices.Clone(a.cards.dead), isRetried), declined{}
	}
	if op.GetCollectDebt() && a.policy != nil {
		a.cards.approvedDebt = max(0, -b.Available(a.id))
	}
}

// followTopUp takes the entry of a top-up that the store has opened or cancelled by itself.
func (b *Books) followTopUp(e *ballastv1.Entry) error {
	a, id := b.accounts[e.GetCreditAccount()], e.GetTopUp().GetId()
	if a == nil {
		return fmt.Errorf("a top-up of an account that does not exist: %v", e)
	}
	if e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_TOP_UP_CANCELLED {
		if b.topUps[id].untried {
			return nil
		}
		if a.openTopUp != id || b.topUps[id].lease != 0 {
			return fmt.Errorf("a top-up is cancelled that was leased or is not open: %v", e)
		}
		a.openTopUp = ""
		return nil
	}
	if a.frozen || a.suspended || a.paused || a.declined.restsUntil > b.now || a.hasDeadCard() || a.exceedsSum() {
		return fmt.Errorf("a top-up is opened while the card must rest: %v", e)
	}
	if b.owesTooMuch(a, a.cards.approvedDebt) {
		return fmt.Errorf("a top-up is opened for a debt above three top-ups: %v", e)
	}
	hasTerms := e.GetTopUp().GetAmount() == a.policy.GetAmount() && e.GetTopUp().GetPrice() == a.policy.GetPrice()
	if _, again := b.topUps[id]; again || a.openTopUp != "" || !hasTerms {
		return fmt.Errorf("with the open top-up %q and the policy %v, a top-up is opened: %v", a.openTopUp, a.policy, e)
	}
	opened := topUpOf(a)
	opened.card, opened.chargeBy = a.policy.GetPaymentReference(), b.now+a.policy.GetKeyLifetime()
	a.openTopUp, b.topUps[id] = id, opened
	a.declined.restsUntil = 0
	return nil
}

// topUpOf returns the top-up that an account's policy would open.
func topUpOf(a *account) topUp {
	return topUp{account: a.id, amount: a.policy.GetAmount(), price: a.policy.GetPrice(), grantLasts: a.policy.GetExpiresIn()}
}

// followHeldBack checks that the obstacle which an entry names is there. The load's policies never
// reach their count.
func (b *Books) followHeldBack(e *ballastv1.Entry) error {
	a := b.accounts[e.GetCreditAccount()]
	var isThere bool
	switch e.GetHeldBack().GetObstacle() {
	case ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_GRANTS:
		isThere = a.policy.GetPrice() != 0
	case ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_DEBT:
		isThere = b.owesTooMuch(a, 0)
	case ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_SUM_CAP:
		isThere = a.exceedsSum()
	default:
		isThere = a.policy.GetAmount() > b.ceilingRoom(a.id)
	}
	if a.openTopUp != "" || !isThere {
		return fmt.Errorf("with the open top-up %q and the policy %v, a top-up is held back: %v", a.openTopUp, a.policy, e)
	}
	return nil
}

// AwaitsRetry reports whether time alone may open an account's next top-up, because its last one
// was declined.
func (b *Books) AwaitsRetry(id string) bool { return b.accounts[id].declined.restsUntil != 0 }

// PaymentCures reports whether a group is refused at an attempt to spend that would pass if the
// account's top-ups had brought enough credit.
func (b *Books) PaymentCures(id string, group []*ballastv1.Operation) bool {
	unpaid := b.clone()
	for _, op := range group {
		paid := unpaid.clone()
		if unpaid.Apply(op, 0).Code == applied {
			continue
		}
		largest := topUpOf(b.accounts[id])
		largest.amount = max(0, min(1<<40, paid.ceilingRoom(id)))
		paid.creditTopUp(largest, 0)
		paid.settle()
		spends := op.GetPayout() == nil && op.GetReverse() == nil && op.GetRefund() == nil
		return spends && paid.Apply(op, 0).Code == applied
	}
	return false
}

// openTopUp returns a top-up and APPLIED, or why it cannot be used.
func (b *Books) openTopUp(id string) (topUp, ballastv1.ResultCode) {
	switch t, known := b.topUps[id]; {
	case !known:
		return t, ballastv1.ResultCode_RESULT_CODE_UNKNOWN_TOP_UP
	case b.accounts[t.account].openTopUp != id, t.outdated:
		return t, ballastv1.ResultCode_RESULT_CODE_TOP_UP_ENDED
	default:
		return t, applied
	}
}

func (b *Books) leaseTopUp(op *ballastv1.LeaseTopUp) Answer {
	t, code := b.openTopUp(op.GetTopUp())
	switch {
	case code != applied:
		return refuse(code)
	case t.price != 0 && !op.GetPriced():
		return refuse(ballastv1.ResultCode_RESULT_CODE_PRICE_NEEDED)
	case t.leasedUntil > b.now:
		return refuse(ballastv1.ResultCode_RESULT_CODE_TOP_UP_LEASED)
	}
	t.lease, t.leasedUntil = t.lease+1, b.now+op.GetTimeout()
	a := b.accounts[t.account]
	t.stopped = a.policy == nil || a.paused || a.frozen || a.suspended
	b.topUps[op.GetTopUp()] = t
	answer := b.changed(a, ballastv1.EntryKind_ENTRY_KIND_TOP_UP_LEASED)
	answer.Amount = t.amount
	return answer
}

// checkLease checks that the entry of a lease forbids a charge exactly if it began during a stop.
func (b *Books) checkLease(e *ballastv1.Entry) error {
	if e.GetKind() != ballastv1.EntryKind_ENTRY_KIND_TOP_UP_LEASED {
		return nil
	}
	t := b.topUps[e.GetTopUp().GetId()]
	if want := t.stopped || t.leasedUntil > t.chargeBy; e.GetTopUp().GetLookupOnly() != want {
		return fmt.Errorf("a lease should have lookup_only %t: %v", want, e)
	}
	return nil
}

func (b *Books) settleTopUp(op *ballastv1.SettleTopUp, reference string, sequence uint64) Answer {
	t, code := b.openTopUp(op.GetTopUp())
	a, isDeclined := b.accounts[t.account], op.GetOutcome() == ballastv1.TopUpOutcome_TOP_UP_OUTCOME_DECLINED
	foundNothing := isDeclined && t.stopped && reference == "" && !op.GetFinal()
	switch {
	case code != applied:
		return refuse(code)
	case op.GetLease() != 0 && op.GetLease() != t.lease, isDeclined && op.GetLease() == 0 && t.leasedUntil > b.now:
		return refuse(ballastv1.ResultCode_RESULT_CODE_TOP_UP_LEASED)
	case op.GetOutcome() == ballastv1.TopUpOutcome_TOP_UP_OUTCOME_UNKNOWN, foundNothing && op.GetLease() != 0 && b.now < t.chargeBy:
		return b.changed(a, ballastv1.EntryKind_ENTRY_KIND_TOP_UP_UNKNOWN)
	}
	if a.openTopUp = ""; isDeclined {
		if t.untried = foundNothing && op.GetReason() == ""; t.untried {
			b.topUps[op.GetTopUp()] = t
			return b.changed(a, ballastv1.EntryKind_ENTRY_KIND_TOP_UP_UNKNOWN)
		}
		if !foundNothing {
			a.decline(t.card, op.GetFinal(), b.now)
		}
		return b.changed(a, ballastv1.EntryKind_ENTRY_KIND_TOP_UP_DECLINED)
	}
	if code := b.blocked("", a.id); code != applied && t.price == 0 {
		return refuse(code)
	}
	a.declined = declined{}
	a.cards.paid = append(slices.Clip(a.cards.paid), t.amount)
	return b.creditTopUp(t, sequence)
}

// decline follows the decline of a card, which may be an earlier one than the policy's.
func (a *account) decline(card string, final bool, now int64) {
	a.cards.declinedAt = append(slices.Clip(a.cards.declinedAt), now)
	if final {
		a.cards.dead = append(slices.Clip(a.cards.dead), card)
	}
	if card == a.terms.GetPaymentReference() {
		a.declined.add(now, a.terms.GetBackOff())
	} else {
		a.waitForCardTests()
	}
}

// creditTopUp books a payment.
func (b *Books) creditTopUp(t topUp, sequence uint64) Answer {
	m := movement{kind: ballastv1.EntryKind_ENTRY_KIND_TOP_UP_SUCCEEDED, to: t.account, amount: t.amount}
	if t.grantLasts == 0 && t.price == 0 {
		return b.move(m, sequence)
	}
	book := b.move
	if t.price != 0 { // no limit refuses a price that was paid
		book = b.post
	}
	answer := book(m, 0) // a grant cannot be reversed
	b.addGrant(b.accounts[t.account], t.amount, grant{expires: endOf(t.grantLasts, 0, b.now), priority: defaultPriority})
	return answer
}
