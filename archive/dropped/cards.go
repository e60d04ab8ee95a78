package dropped

import (
	"maps"
	"slices"

	"github.com/ballastdb/ballast/archive/oldhistory"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// followTopUps brings Old.Cards from the end of their state to the end of the entries, which may
// come from tables. A top-up that has ended there needs no look-up, and an open one has its amount.
func (l *Loss) followTopUps() {
	if l.State == nil {
		return
	}
	places, unsearched := map[string]int{}, map[string]bool{}
	for i, card := range l.Old.Cards {
		places[card.Account] = i
	}
	payments := map[string]string{}
	for i := l.stateEnd - l.Shared; i < uint64(len(l.Old.Steps)); i++ {
		step := &l.Old.Steps[i]
		e, account := step.Entry, step.Entry.GetCreditAccount()
		if step.Partial || e.GetTopUp() == nil && e.GetTopUpPolicy() == nil {
			continue
		}
		if _, known := places[account]; !known {
			places[account] = len(l.Old.Cards)
			l.Old.Cards = append(l.Old.Cards, oldhistory.Card{Account: account, Ledger: e.GetLedger(), Scale: e.GetScale()})
		}
		card := &l.Old.Cards[places[account]]
		if _, known := payments[account]; !known && len(card.Charges) > 0 {
			payments[account] = card.Charges[len(card.Charges)-1].Payment
		}
		if policy := e.GetTopUpPolicy(); policy != nil {
			payments[account] = policy.GetPaymentReference()
			setTerms(card, policy)
			unsearched[account] = !policy.GetOff() // it may have begun another series of ids
			continue
		}
		step.Payment = follow(card, e.GetTopUp(), payments[account])
		if !slices.ContainsFunc(card.Charges, func(c oldhistory.Charge) bool { return !c.Open }) {
			unsearched[account] = true
		}
	}
	maps.DeleteFunc(unsearched, func(_ string, is bool) bool { return !is })
	l.Unsearched = slices.Sorted(maps.Keys(unsearched))
}

// setTerms gives a card's future charges the terms of a policy.
func setTerms(card *oldhistory.Card, policy *ballastv1.SetTopUpPolicy) {
	for i := range card.Charges {
		if c := &card.Charges[i]; !c.Open && !policy.GetOff() {
			*c = oldhistory.Charge{
				ID: c.ID, Payment: policy.GetPaymentReference(), Amount: max(policy.GetAmount(), policy.GetTarget()),
				Guessed: policy.GetAmount() == 0, Price: policy.GetPrice(), Currency: policy.GetCurrency(),
			}
		}
	}
}

// follow applies an entry of a top-up to a card's charges, and returns that top-up's payment
// reference. An id that was not foreseen belongs to another series, whose next ids are not known.
func follow(card *oldhistory.Card, change *ballastv1.TopUpChange, payment string) string {
	var later []oldhistory.Charge
	if i := slices.IndexFunc(card.Charges, func(c oldhistory.Charge) bool { return c.ID == change.GetId() }); i >= 0 {
		payment, later = card.Charges[i].Payment, card.Charges[i+1:]
	}
	card.Charges = later
	if !change.GetEnded() {
		open := oldhistory.Charge{
			ID: change.GetId(), Payment: payment, Amount: change.GetAmount(), Open: true, Price: change.GetPrice(), Currency: change.GetCurrency(),
		}
		card.Charges = append([]oldhistory.Charge{open}, later...)
	}
	return payment
}
