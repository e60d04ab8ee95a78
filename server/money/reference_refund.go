package money

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/opid"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/outcome"
)

// The refund of a reference consists of ordinary reversals, and has no state beside their entries.
//
// Nothing goes back twice, because each reversal asks only for what is left of its charge. So a
// charge that somebody else has refunded meanwhile is simply passed over.
//
// Newer charges stay, because the first reversal that takes effect is that of the newest charge,
// and is sent alone. Its id shows whose it is, so a repeat finds it and refunds only older charges.
// If nothing is left, there is no such entry, and a remembered refusal takes its place.

// refundBatch is how many reversals are submitted at a time. It bounds the refusals that a refund
// can cause before it stops.
const refundBatch = 100

// refundRequest is what the requests of a refund and of its preview have in common.
type refundRequest interface {
	GetAccount() string
	GetReference() string
	GetId() string
	GetRefundReference() string
}

// referenceRefund is one call's work on the refund of a reference.
type referenceRefund struct {
	*Reports
	request refundRequest
	// isIDFree means that no operation has used the refund's own id.
	isIDFree bool
	plan     *refundPlan
	// refusal is nil unless the refund has stopped. refused is the entry that it is about, or 0.
	refusal *ballastv1.Result
	refused uint64
}

// RefundReference implements ballastv1.CustomerServiceServer.
func (s *Reports) RefundReference(ctx context.Context, r *ballastv1.RefundReferenceRequest) (*ballastv1.RefundReferenceResponse, error) {
	ctx, cancel := s.money.withTimeout(ctx, 0)
	defer cancel()
	if failure := checkRead("id", r.GetId(), format.MaxIDLen); failure != nil {
		return nil, failure
	}
	f, err := s.openRefund(ctx, r)
	if err != nil {
		return nil, err
	}
	replayed := f.isFinished()
	if f.refusal == nil && !f.plan.hasBegun {
		if _, err := f.check(ctx); err != nil {
			return nil, err
		}
	}
	if f.refusal == nil && !replayed {
		if err := f.finish(ctx); err != nil {
			return nil, interrupted(err)
		}
	}
	answer, err := f.answer(ctx, f.plan.given, replayed)
	if err != nil {
		return nil, interrupted(err)
	}
	return &ballastv1.RefundReferenceResponse{Refund: answer}, nil
}

// PreviewReferenceRefund implements ballastv1.CustomerServiceServer.
func (s *Reports) PreviewReferenceRefund(
	ctx context.Context, r *ballastv1.PreviewReferenceRefundRequest,
) (*ballastv1.PreviewReferenceRefundResponse, error) {
	ctx, cancel := s.money.withTimeout(ctx, 0)
	defer cancel()
	f, err := s.openRefund(ctx, r)
	if err != nil {
		return nil, err
	}
	var foreseen refundSums
	if f.refusal == nil {
		if foreseen, err = f.check(ctx); err != nil {
			return nil, err
		}
	}
	answer, err := f.answer(ctx, foreseen, f.isFinished())
	if err != nil {
		return nil, err
	}
	return &ballastv1.PreviewReferenceRefundResponse{Refund: answer}, nil
}

// openRefund checks a request, and reads how far its refund has come.
func (s *Reports) openRefund(ctx context.Context, r refundRequest) (*referenceRefund, error) {
	if failure := checkRefundRequest(r); failure != nil {
		return nil, failure
	}
	if failure := s.money.mayWrite(ctx); failure != nil {
		return nil, failure
	}
	f := &referenceRefund{Reports: s, request: r}
	first, isUsed, err := f.firstEntry(ctx) // before the plan, which must have seen that entry
	if err != nil {
		return nil, err
	}
	if err := f.readPlan(ctx); err != nil {
		return nil, err
	}
	f.isIDFree = !isUsed && !f.isRemembered(r.GetId())
	switch {
	case isUsed:
		return f, f.checkRepeat(ctx, &first)
	case f.plan.oldest.sequence == 0:
		f.refusal = &ballastv1.Result{Code: ballastv1.ResultCode_RESULT_CODE_UNKNOWN_ENTRY}
	}
	return f, nil
}

func checkRefundRequest(r refundRequest) *outcome.Failure {
	if failure := checkRead("reference", r.GetReference(), format.MaxIDLen); failure != nil {
		return failure
	}
	for _, field := range [][2]string{{"id", r.GetId()}, {"refund_reference", r.GetRefundReference()}} {
		if name, text := field[0], field[1]; len(text) > format.MaxIDLen || strings.ContainsFunc(text, unicode.IsControl) {
			return outcome.Invalid("%s: want at most %d bytes of UTF-8 without control characters, found %q",
				name, format.MaxIDLen, outcome.Clip(text))
		}
	}
	return nil
}

// firstEntry returns the entry that took effect under the refund's own id.
func (f *referenceRefund) firstEntry(ctx context.Context) (format.Entry, bool, error) {
	if f.request.GetId() == "" {
		return format.Entry{}, false, nil
	}
	e, found, err := f.money.cfg.Store.Requested(ctx, []byte(f.request.GetId()))
	if err != nil {
		return format.Entry{}, false, notSearched(ctx, err)
	}
	return e, found, nil
}

// isRemembered reports whether the state has an answer to an id.
func (f *referenceRefund) isRemembered(id string) (known bool) {
	if id != "" {
		f.money.cfg.Store.ReadIndexed(func(s *ledger.State, _ uint64) { known = s.BindsID([]byte(id)) })
	}
	return known
}

// checkRepeat refuses the refund unless the entry under its id is its own first reversal.
func (f *referenceRefund) checkRepeat(ctx context.Context, first *format.Entry) error {
	conflict := &ballastv1.Result{Code: ballastv1.ResultCode_RESULT_CODE_CONFLICT, Sequence: first.Sequence}
	if f.plan.first.sequence == 0 {
		f.refuseAsConflict(conflict)
		return nil
	}
	// A single refund of one of the charges has a similar entry, but other content.
	again := []*ballastv1.Operation{f.reversal(f.plan.first, f.request.GetId())}
	preview, err := f.money.Preview(ctx, &ballastv1.PreviewRequest{Operations: again})
	if err == nil && !opinfo.Applied(preview.GetResults()[0]) {
		f.refuseAsConflict(conflict)
	}
	return err
}

// refuseAsConflict also forgets the plan's sums, which are those of another operation.
func (f *referenceRefund) refuseAsConflict(conflict *ballastv1.Result) {
	f.refusal = conflict
	f.plan = &refundPlan{head: f.plan.head}
}

func (f *referenceRefund) isFinished() bool {
	return f.refusal == nil && f.plan.hasBegun && len(f.plan.open) == 0
}

// reversal returns the operation that gives back what is left of an entry.
func (f *referenceRefund) reversal(c chargeEntry, id string) *ballastv1.Operation {
	reverse := &ballastv1.Reverse{Sequence: c.sequence, InParts: true, MadeBy: c.madeBy}
	return &ballastv1.Operation{Id: id, Reference: f.request.GetRefundReference(), Kind: &ballastv1.Operation_Reverse{Reverse: reverse}}
}

// finish gives back what is left, and then reads from the entries what the refund has done.
func (f *referenceRefund) finish(ctx context.Context) error {
	if len(f.plan.open) > 0 {
		if err := f.giveBack(ctx); err != nil {
			return err
		}
		if err := f.readPlan(ctx); err != nil {
			return err
		}
	}
	if len(f.plan.open) == 0 { // somebody else may have refunded what was refused here
		f.refusal, f.refused = nil, 0
	}
	if f.refusal != nil || f.plan.hasBegun {
		return nil
	}
	return f.recordNothingLeft(ctx)
}

// giveBack reverses the open entries, the newest first, until one is refused.
func (f *referenceRefund) giveBack(ctx context.Context) error {
	open, hasBegun := f.plan.open, f.plan.hasBegun
	for len(open) > 0 && f.refusal == nil {
		size := 1
		if hasBegun {
			size = min(refundBatch, len(open))
		}
		applied, err := f.submitBatch(ctx, f.withoutRefunded(open[:size]))
		if err != nil {
			return withLeft(err, open)
		}
		open, hasBegun = open[size:], hasBegun || applied
	}
	return nil
}

// withoutRefunded returns the entries that nobody has refunded in full since they were read.
func (f *referenceRefund) withoutRefunded(entries []chargeEntry) (open []chargeEntry) {
	f.money.cfg.Store.ReadIndexed(func(s *ledger.State, _ uint64) {
		open = slices.DeleteFunc(slices.Clone(entries), func(c chargeEntry) bool {
			_, refunded := s.Reversal(c.sequence)
			return refunded >= c.amount
		})
	})
	return open
}

// submitBatch reverses entries one by one, and reports whether any reversal took effect.
func (f *referenceRefund) submitBatch(ctx context.Context, entries []chargeEntry) (applied bool, _ error) {
	if len(entries) == 0 {
		return false, nil
	}
	var ops []*ballastv1.Operation
	for _, c := range entries {
		op := f.reversal(c, opid.OfRefund(f.request.GetId(), c.sequence))
		op.RetryRefused = true
		ops = append(ops, op)
	}
	usesOwnID := f.isIDFree && !f.plan.hasBegun
	if usesOwnID {
		ops[0].Id, ops[0].RetryRefused = f.request.GetId(), false
		f.isIDFree = false // even a refusal ties the id to this entry
	}
	response, err := f.money.Submit(ctx, &ballastv1.SubmitRequest{Operations: ops})
	if err != nil {
		return false, err
	}
	for i, result := range response.GetResults() {
		switch code := result.GetCode(); {
		case opinfo.Applied(result):
			applied = true
		case code == ballastv1.ResultCode_RESULT_CODE_ALREADY_REVERSED:
		case code == ballastv1.ResultCode_RESULT_CODE_CONFLICT && usesOwnID:
			return false, outcome.Retryable("another call has just used this id")
		case f.refusal == nil:
			f.refusal, f.refused = result, entries[i].sequence
		}
	}
	return applied, nil
}

// recordNothingLeft makes the state remember that the refund has found nothing to give back. The
// reversal that it submits can only be refused.
func (f *referenceRefund) recordNothingLeft(ctx context.Context) error {
	op := f.reversal(f.plan.oldest, opid.OfEmptyRefund(f.request.GetId(), f.plan.oldest.sequence))
	if _, err := f.money.Submit(ctx, &ballastv1.SubmitRequest{Operations: []*ballastv1.Operation{op}}); err != nil {
		return err
	}
	f.plan.begin(0)
	return nil
}

// withLeft adds to a failure how many charges were still to refund.
func withLeft(err error, open []chargeEntry) error {
	failure := *outcome.Of(err)
	failure.Message += fmt.Sprintf(" (charges left: at most %d; a preview with this id has their sum)", sumsOf(open).charges)
	return &failure
}

// interrupted returns the failure of a call that may have given something back.
func interrupted(err error) error {
	failure := *outcome.Of(err)
	failure.Outcome = ballastv1.Outcome_OUTCOME_UNKNOWN
	failure.Message = "the refund was interrupted, and a repeat with the same id finishes it: " + failure.Message
	return &failure
}

// answer describes the refund with the sums that it has given back, or would.
func (f *referenceRefund) answer(ctx context.Context, given refundSums, replayed bool) (*ballastv1.ReferenceRefund, error) {
	r, head := f.request, &f.plan.head
	answer := &ballastv1.ReferenceRefund{
		Operation: r.GetId(), Account: r.GetAccount(), Reference: r.GetReference(), Ledger: head.Ledger.Name, Scale: uint32(head.Ledger.Scale),
		Replayed: replayed, Charges: given.charges, Amount: given.amount, Expired: given.effect.GetExpired(), Changes: given.effect.GetChanges(),
		WriteOffCancelled: unlessZero(given.effect.GetWriteOffCancelled()),
		NewerCharges:      sumsOf(f.plan.newer).charges, Sequence: f.plan.sequence, Refusal: f.refusal, RefusedEntry: f.refused,
		Estimated: given.isEstimate,
	}
	if expired := head.Beginning.Sequence; expired != 0 {
		answer.OldestSequence = new(expired + 1)
	}
	if f.refusal != nil {
		left := sumsOf(f.plan.open)
		answer.LeftCharges, answer.Left = left.charges, left.amount
	}
	f.money.cfg.Store.ReadIndexed(func(s *ledger.State, _ uint64) {
		account, _ := s.Account([]byte(r.GetAccount()))
		answer.Available = account.Available
	})
	return answer, f.addOpenHolds(ctx, answer)
}

// addOpenHolds counts the account's open holds with the reference, which only their entries have.
func (f *referenceRefund) addOpenHolds(ctx context.Context, answer *ballastv1.ReferenceRefund) error {
	const holdsAtOnce = 1000
	var cursor ledger.HoldCursor
	for ctx.Err() == nil {
		var holds []ledger.Hold
		f.money.cfg.Store.ReadIndexed(func(s *ledger.State, _ uint64) {
			holds, cursor, _ = s.Holds([]byte(answer.GetAccount()), cursor, holdsAtOnce)
		})
		for _, h := range holds {
			if h.FirstSequence < answer.GetOldestSequence() {
				continue
			}
			made, err := f.money.cfg.Store.Entry(h.FirstSequence)
			if err != nil {
				return journalFailure(ctx, err)
			}
			if string(made.Reference) == answer.GetReference() {
				answer.OpenHolds++
				answer.Held += h.Remaining
			}
		}
		if cursor == (ledger.HoldCursor{}) {
			return nil
		}
	}
	return outcome.OfContext(ctx.Err(), ballastv1.Outcome_OUTCOME_NOT_DONE)
}
