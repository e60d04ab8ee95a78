package money

import (
	"cmp"
	"context"
	"errors"
	"math"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/commit"
	"github.com/ballastdb/ballast/server/outcome"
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

// needsEntry reports whether an answer to a kind without hasEffect needs a read of its entry.
func needsEntry(r format.Result) bool { return mayHaveEffect(r) || r.AtIsLate }

// respond returns the results of operations with their effects.
func (m *Service) respond(
	ctx context.Context, applied commit.Applied, operations []*ballastv1.Operation,
) (*ballastv1.SubmitResponse, *outcome.Failure) {
	response := submitResponse(applied, operations, m.refuserOf)
	for i, result := range response.GetResults() {
		if failure := m.completeResult(ctx, result, operations[i], applied.Results[i]); failure != nil {
			failure.Outcome = ballastv1.Outcome_OUTCOME_UNKNOWN // the operations have been applied
			return nil, failure
		}
	}
	return response, nil
}

func tellsEffect(op *ballastv1.Operation, r format.Result) bool {
	return r.Code == format.CodeApplied && (hasEffect(op) || mayHaveEffect(r))
}

// completeResult adds to an answer what only the operation's entry has, unless that has expired.
func (m *Service) completeResult(ctx context.Context, answer *ballastv1.Result, op *ballastv1.Operation, r format.Result) *outcome.Failure {
	if !r.AtIsLate && !tellsEffect(op, r) {
		return nil
	}
	e, err := m.cfg.Store.Entry(r.Sequence)
	if err != nil && !errors.Is(err, fsm.ErrExpired) {
		e, _, err = m.cfg.Store.Requested(ctx, []byte(op.GetId())) // another member may have the entry
		if err != nil {
			return notSearched(ctx, err)
		}
	}
	if e.Sequence != r.Sequence {
		return nil
	}
	if r.Replayed {
		answer.AnsweredAt = e.Time
	}
	if tellsEffect(op, r) {
		addEffect(answer, &e)
	}
	return nil
}

// addEffect gives an answer the effect of its entry, with its warnings.
func addEffect(answer *ballastv1.Result, e *format.Entry) {
	answer.Effect = effectOf(e)
	if warning := policyWarning(e.Policy); warning != "" {
		answer.Effect = cmp.Or(answer.Effect, &ballastv1.Effect{})
		answer.Effect.Warnings = []string{warning}
	}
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

func obstacleNames(set ledger.ObstacleSet) (names []string) {
	for _, o := range set.List() {
		names = append(names, opinfo.ObstacleName(ballastv1.TopUpObstacle(o)))
	}
	return names
}

func effectProto(v *format.Effect) *ballastv1.Effect {
	p := &ballastv1.Effect{
		Unchanged: v.Unchanged, OwedAgain: unlessZero(v.OwedAgain), NextGrantAt: unlessZero(v.NextGrant), Expired: unlessZero(v.Expired),
		Removed: v.Removed, Paused: unlessZero(v.Policy.Paused), RestsUntil: unlessZero(v.Policy.RestsUntil),
		HeldBack:          unlessZero(opinfo.ObstacleName(ballastv1.TopUpObstacle(v.Policy.HeldBack))),
		Obstacles:         obstacleNames(ledger.ObstacleSet(v.Policy.Obstacles)),
		WriteOffCancelled: unlessZero(v.WriteOffCancelled),
	}
	if ballastv1.TopUpObstacle(v.Policy.HeldBack) == ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_FINAL_DECLINE { // no try follows the wait
		p.RestsUntil = nil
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
