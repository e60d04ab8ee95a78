package pgsink

import (
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// This file has the columns about prices and chargebacks.

// moneyOrNull converts money in a currency, or in the ledger's asset if that is empty.
func moneyOrNull(is bool, units int64, currency string, ledgerScale uint32) decimal {
	return orNone(is, units, activity.ScaleOf(currency, ledgerScale))
}

func priceOf(g *ballastv1.GrantChange, scale uint32) decimal {
	v := g.GetValue()
	return moneyOrNull(v != nil && v.Price != nil, v.GetPrice(), v.GetCurrency(), scale)
}

func deferredOf(v *ballastv1.GrantValue, scale uint32) decimal {
	return moneyOrNull(v != nil, v.GetDeferred(), v.GetCurrency(), scale)
}

func deferredChange(part *ballastv1.GrantPart, scale uint32) decimal {
	v := part.GetValue()
	return moneyOrNull(v != nil, v.GetChange(), v.GetCurrency(), scale)
}

func (c *grantChange) setValue(v *ballastv1.GrantValue) {
	if v != nil {
		c.deferred = deferredOf(v, c.scale)
	}
}

// chargedBack returns what a part adds to its grant's revoked.
func chargedBack(effect string, part *ballastv1.GrantPart) int64 {
	switch effect {
	case activity.PartChargedBack:
		return part.GetAmount()
	case activity.PartRestored:
		return -part.GetAmount()
	}
	return 0
}

// completePrices adds what an old sink left out of an entry about prices and chargebacks. That sink
// took a chargeback for usage. The pass for version 3 may have written the same already.
func (b *batch) completePrices(e *ballastv1.Entry) {
	sequence, scale := bigint(e.GetSequence()), e.GetScale()
	for i, part := range e.GetParts() {
		if part.GetValue() != nil || part.GetChargedBack() {
			effect := activity.PartEffect(e, part)
			b.queue(completePart, sequence, i+1, effect, deferredChange(part, scale), numeric(chargedBack(effect, part), scale),
				deferredOf(part.GetValue(), scale))
		}
	}
	if g := e.GetGrant(); g.GetValue() != nil {
		b.queue("UPDATE %s.grants SET price = coalesce(price, $2), currency = $3, deferred = $4 WHERE created_sequence = $1",
			bigint(g.GetFirstSequence()), priceOf(g, scale), orNull(g.GetValue().GetCurrency()), deferredOf(g.GetValue(), scale))
	}
}

// completePart changes the grant's revoked only if the part had another effect.
const completePart = `
	WITH was AS (SELECT grant_sequence, effect FROM %s.grant_parts WHERE sequence = $1 AND part = $2),
		corrected AS (UPDATE %s.grant_parts SET effect = $3, deferred_change = $4 WHERE sequence = $1 AND part = $2)
	UPDATE %s.grants SET revoked = revoked + CASE WHEN was.effect = $3 THEN 0 ELSE $5::numeric END, deferred = coalesce($6, deferred)
	FROM was WHERE created_sequence = was.grant_sequence`
