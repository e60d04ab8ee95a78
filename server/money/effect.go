package money

import (
	"cmp"
	"math"

	"github.com/ballastdb/ballast/fsm/format"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/commit"
)

// The memory of ids has no room for what an operation did. So an answer takes that from the
// operation's entry, the first time and on each repeat.

// hasEffect reports whether every answer to a kind of operation is worth a read of its entry.
func hasEffect(op *ballastv1.Operation) bool {
	return op.GetSetAllowance() != nil || op.GetRevokeGrant() != nil || op.GetChargeback() != nil || op.GetAddExtra() != nil ||
		op.GetReverse() != nil || op.GetSetVelocity() != nil || op.GetSetTopUpPolicy() != nil || op.GetSetLabels() != nil
}

// mayHaveEffect reports whether an answer to any other kind may have one. That is rare, so first
// answers save the read of the entry. Of repeated ones, only those with an amount can have it.
func mayHaveEffect(r format.Result) bool { return r.HasEffect || r.Replayed && r.Amount != 0 }

// respond returns the results of operations with their effects.
func (m *Service) respond(applied commit.Applied, operations []*ballastv1.Operation) *ballastv1.SubmitResponse {
	response := submitResponse(applied, operations, m.refuserOf)
	for i, result := range response.GetResults() {
		if tellsEffect(operations[i], applied.Results[i]) {
			result.Effect = m.writtenEffect(result.GetSequence())
		}
	}
	return response
}

func tellsEffect(op *ballastv1.Operation, r format.Result) bool {
	return r.Code == format.CodeApplied && (hasEffect(op) || mayHaveEffect(r))
}

// writtenEffect returns the effect in an entry, or nil. The entry may have expired, and its
// operation has taken effect all the same.
func (m *Service) writtenEffect(sequence uint64) *ballastv1.Effect {
	e, err := m.cfg.Store.NamedEntry(sequence)
	if err != nil {
		return nil
	}
	return effectOf(&e.Entry)
}

// effectOf returns what the operation of an entry did, or nil if the entry does not tell.
func effectOf(e *format.Entry) *ballastv1.Effect {
	switch x := e.More(); {
	case e.Kind == format.EntryReversal && x.Chargeback != nil:
		effect := effectProto(cmp.Or(x.Effect, &format.Effect{}))
		changeIn(effect, x.Chargeback.Currency).Reinstated = new(x.Chargeback.Amount)
		return effect
	case x.Effect != nil:
		effect := effectProto(x.Effect)
		if g := x.Grant; g != nil && g.Forfeited > 0 {
			changeIn(effect, g.Value.Currency).Forfeited = new(g.Forfeited)
		}
		return effect
	case e.Kind == format.EntryGrantRevoked:
		var effect format.Effect
		effect.Add(e.Kind, e.Amount, x.Grant)
		return effectProto(&effect)
	case e.Kind == format.EntryChargeback:
		back := format.Money{Amount: -x.Chargeback.Amount, Currency: x.Chargeback.Currency}
		return effectProto(&format.Effect{Credit: -e.Amount, Charges: []format.Money{back}})
	case e.Kind == format.EntryCapExtraAdded:
		limit := x.Alert.Limit + min(x.Alert.Extra, math.MaxInt64-x.Alert.Limit)
		return &ballastv1.Effect{Room: new(max(0, limit-x.Alert.Used))}
	}
	return nil
}

func effectProto(v *format.Effect) *ballastv1.Effect {
	p := &ballastv1.Effect{
		Unchanged: v.Unchanged, OwedAgain: unlessZero(v.OwedAgain), NextGrantAt: unlessZero(v.NextGrant), Expired: unlessZero(v.Expired),
		Removed: v.Removed,
	}
	for _, m := range v.Charges {
		p.Changes = append(p.Changes, &ballastv1.CreditChange{
			Charge: unlessZero(max(0, m.Amount)), Refund: unlessZero(max(0, -m.Amount)), Currency: unlessZero(m.Currency),
		})
	}
	credit := v.Credit - v.Unstarted
	if credit == 0 {
		return p
	}
	if len(p.Changes) == 0 {
		p.Changes = []*ballastv1.CreditChange{{}}
	}
	p.Changes[0].Granted = unlessZero(max(0, credit))
	p.Changes[0].Revoked = unlessZero(max(0, -credit))
	return p
}

// changeIn returns an effect's change for a currency, and adds one if there is none.
func changeIn(effect *ballastv1.Effect, currency string) *ballastv1.CreditChange {
	for _, c := range effect.GetChanges() {
		if hasMoney := c.Charge != nil || c.Refund != nil; !hasMoney || c.GetCurrency() == currency {
			c.Currency = unlessZero(currency)
			return c
		}
	}
	c := &ballastv1.CreditChange{Currency: unlessZero(currency)}
	effect.Changes = append(effect.Changes, c)
	return c
}
