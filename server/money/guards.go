package money

import (
	"context"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/opid"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/outcome"
)

// This file gives the state the facts by which it refuses an operation that looks like a mistake. A
// refusal by the leader could not give a repeat its first answer.

// guard adds these facts to op, which was read from operation i of a request.
func (a *admission) guard(request []*ballastv1.Operation, i int, op *format.Operation) (failure *outcome.Failure) {
	p := request[i]
	if p.GetRestored() {
		return nil
	}
	switch t, terms := op.GetTerms(), opinfo.ReplaceableOf(p); {
	case terms != nil:
		facts := op.OwnFacts()
		facts.Guarded, facts.Merges, facts.Confirmed = true, terms.GetMerge(), terms.GetReplace()
	case op.Kind == format.KindGrant && t.HasPrice, t.HasRefund:
		facts := op.OwnFacts()
		facts.Guarded, facts.Confirmed = true, p.GetRevokeGrant().GetForfeit()
	case op.Kind == format.KindRefund && op.Amount == 0 && op.Original.Kind.IsCharge():
		facts := op.OwnFacts()
		facts.Guarded = true
		facts.LeavesCharges, failure = a.leavesCharges(request, string(t.Payment), op.PaymentEntry())
	}
	return failure
}

// leavesCharges reports whether the id of a charge is that of its group, and the group has another
// charge that is not refunded, and that the request does not refund.
func (a *admission) leavesCharges(request []*ballastv1.Operation, id string, sequence uint64) (bool, *outcome.Failure) {
	others, failure := a.groupCharges(id, sequence)
	others = slices.DeleteFunc(others, func(e *format.Entry) bool {
		return slices.ContainsFunc(request, func(p *ballastv1.Operation) bool { return refunds(p, e) })
	})
	if len(others) == 0 {
		return false, failure
	}
	leaves := false
	a.store.ReadIndexed(func(s *ledger.State, _ uint64) {
		leaves = slices.ContainsFunc(others, func(e *format.Entry) bool {
			_, refunded := s.Reversal(e.Sequence)
			return refunded < e.Amount
		})
	})
	return leaves, nil
}

// refunds reports whether an operation gives back a charge, or a part of it.
func refunds(p *ballastv1.Operation, charge *format.Entry) bool {
	id := p.GetRefund().GetCharge()
	if id == "" {
		return p.GetReverse().GetSequence() == charge.Sequence
	}
	return slices.Contains([]string{id, opid.ChargeOf(id)}, string(charge.OperationID)) || id == string(charge.Hold)
}

// groupCharges returns the other charges of the group that begins with an entry, if id is the
// group's. It leaves out those with ids of their own, because their caller refunds each by its id.
func (m *Service) groupCharges(ctx context.Context, id string, sequence uint64) (others []*format.Entry, _ *outcome.Failure) {
	first, err := m.cfg.Store.Entry(sequence)
	isGroup := first.Fingerprint.Place == format.PlaceFirst && strings.EqualFold(string(first.OperationID), id)
	for e := &first; err == nil && isGroup && e.Fingerprint.Place != format.PlaceLast; {
		sequence++
		e = new(format.Entry)
		*e, err = m.cfg.Store.Entry(sequence)
		key, _, _ := opid.CutPlace(string(e.OperationID))
		if e.Fingerprint.Place != 0 && e.Kind.IsCharge() && (strings.EqualFold(key, id) || e.ChargesHold()) {
			others = append(others, e)
		}
	}
	if err != nil {
		return nil, journalFailure(ctx, err)
	}
	return others, nil
}
