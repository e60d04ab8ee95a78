package ledger

import "github.com/ballastdb/ballast/fsm/format"

// This file has top-ups with a price. The card is charged the price, and the amount is the credit
// that the price buys. Only a grant can keep a price in the books, so such a top-up always buys
// one. As with a scheduled grant, all that could refuse that grant is checked beforehand: the
// top-up opens only if there is room, and keeps its place among the account's grants until it ends.

// isPrice reports whether a policy or a top-up has a price.
func (m money) isPrice() bool { return m.amount != 0 }

// takeTopUpPrice gives a policy the operation's price, before the other terms. An operation that
// names none leaves the price, as a program that knows no prices must. It must then leave what the
// price buys too.
func (u *unit) takeTopUpPrice(r *request, p *policyDraft) bool {
	terms, present := r.op.GetTerms(), p.price
	if !p.on {
		present = money{}
	}
	if !terms.HasPrice {
		buysTheSame := r.op.Amount == p.amount && r.op.FitsPrice()
		if present.isPrice() && !buysTheSame {
			r.refuse(format.CodeConflictingTerms, format.SideCredit)
			return false
		}
		p.price = present
		return true
	}
	asked, ok := u.moneyOf(r, p.owner, terms.Price)
	if !ok {
		return false
	}
	isAmbiguous := terms.Currency == "" && present.currency != "" // its minor units may be those of either
	if asked.isPrice() && (isAmbiguous || !u.isChargeable(p.owner, asked)) {
		r.refuse(format.CodeCurrencyMismatch, format.SideCredit)
		return false
	}
	p.price = asked
	return true
}

// isChargeable reports whether money is whole coins of a currency.
func (u *unit) isChargeable(t *accountDraft, m money) bool {
	inCurrency := m.currency != "" || u.ledgerAt(t.ledger).countsCurrency()
	return inCurrency && u.wholeCoins(t, m) == m.amount
}

// hasRoomForGrant reports whether a top-up could buy the account another grant.
func (u *unit) hasRoomForGrant(t *accountDraft) bool {
	d := u.walletOf(t)
	if d == nil {
		return true
	}
	active, _ := d.activeGrants(0)
	return active < format.MaxActiveGrants
}

// payPricedTopUp moves the credit of a top-up with a price. The card is charged already, so neither
// a freeze nor the ceiling refuses it.
func (u *unit) payPricedTopUp(r *request, mv movement, amount int64) *entryDraft {
	if !r.checkRange(mv, mv.from.payer().posted, amount) || !u.prepareForGrants(r, mv.to) {
		return nil
	}
	if amount > mv.to.ceilingRoom() {
		u.mayPassCeiling(u.openWallet(mv.to))
	}
	return u.post(r, format.EntryTopUpSucceeded, mv, amount)
}

// addTo puts a price into the terms of an entry.
func (m money) addTo(t *format.Terms) {
	t.HasPrice, t.Price, t.Currency = m.isPrice(), m.amount, m.currency
}

// topUpPriceKey names the price of a policy by its account's slot, or that of a top-up by its own.
type topUpPriceKey struct {
	of   priceOwner
	slot uint32
}

// topUpPrice returns the price of a policy or a top-up, or the zero value.
func (t *priceTable) topUpPrice(of priceOwner, slot uint32) money {
	if at, ok := t.ofTopUps[topUpPriceKey{of, slot}]; ok {
		return t.at(at).money
	}
	return money{}
}

// addTopUpPrice stores the price of a policy or a top-up that has none, unless it is the zero
// value.
func (t *priceTable) addTopUpPrice(p *price, index uint64) {
	if p.isPrice() {
		t.add(p, index)
	}
}

// forgetTopUpPrice frees the price of a policy or a top-up, if it has one.
func (t *priceTable) forgetTopUpPrice(of priceOwner, slot uint32, index uint64) {
	key := topUpPriceKey{of, slot}
	if at, ok := t.ofTopUps[key]; ok {
		t.release(at, index)
		delete(t.ofTopUps, key)
	}
}
