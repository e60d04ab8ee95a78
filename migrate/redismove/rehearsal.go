package redismove

import (
	"context"
	"slices"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// takeBack reverses what rehearsals have moved on accounts that an operator has accepted, so that
// it is no revenue. A copy would only restore the balance. Doing it twice changes nothing.
func (m *mover) takeBack(ctx context.Context, seen []Difference) error {
	var sequences []uint64
	for _, d := range seen {
		if moved, _ := m.feed.moved(d.Account); d.shows(moved) {
			sequences = append(sequences, moved.Rehearsed...)
		}
	}
	slices.Sort(sequences)
	sequences = slices.Compact(sequences) // a transfer has two accounts
	slices.Reverse(sequences)             // a later charge may have spent an earlier credit
	var refused []*ballastv1.Result
	for some := range slices.Chunk(sequences, perCall) {
		var ops []*ballastv1.Operation
		for _, sequence := range some {
			ops = append(ops, client.NewReverseAll(sequence, client.WithInParts(), asCopy))
		}
		results, err := m.submit(ctx, ops...)
		if err != nil {
			return err
		}
		refused = append(refused, slices.DeleteFunc(results, func(r *ballastv1.Result) bool {
			return opinfo.Applied(r) || r.GetCode() == ballastv1.ResultCode_RESULT_CODE_ALREADY_REVERSED
		})...)
	}
	if len(refused) > 0 {
		m.caution("%s of the rehearsal could not be reversed (%s). The balances are corrected, but reports keep these entries",
			render.Count(len(refused), "entry", "entries"), opinfo.CodeName(refused[0].GetCode()))
	}
	return nil
}

// isRehearsed reports whether an entry of a rehearsal is one to take back. A top-up that succeeds
// then was opened before, and has charged a real card.
func isRehearsed(e *ballastv1.Entry) bool {
	switch e.GetKind() {
	case ballastv1.EntryKind_ENTRY_KIND_CREDIT, ballastv1.EntryKind_ENTRY_KIND_DEBIT, ballastv1.EntryKind_ENTRY_KIND_TRANSFER,
		ballastv1.EntryKind_ENTRY_KIND_HOLD_CAPTURED, ballastv1.EntryKind_ENTRY_KIND_UP_TO, ballastv1.EntryKind_ENTRY_KIND_PAYOUT:
		return true
	default:
		return false
	}
}
