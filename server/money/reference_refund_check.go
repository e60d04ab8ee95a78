package money

import (
	"context"
	"crypto/rand"
	"slices"

	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/access"
)

// check previews the reversals of all open entries, and returns their sums. If one would be
// refused, it sets the refund's refusal.
func (f *referenceRefund) check(ctx context.Context) (foreseen refundSums, _ error) {
	f.checkDailyLimit(ctx)
	var merged mergedReversals
	for entries := range slices.Chunk(f.plan.open, maxPreviewed) {
		if f.refusal != nil {
			break
		}
		if err := f.checkGroup(ctx, entries, &foreseen, &merged); err != nil {
			return refundSums{}, err
		}
	}
	if f.refusal == nil && len(f.plan.open) > maxPreviewed {
		if err := f.checkMerged(ctx, &merged, &foreseen); err != nil {
			return refundSums{}, err
		}
	}
	if f.refusal != nil {
		return refundSums{}, nil
	}
	return foreseen, nil
}

// checkDailyLimit compares the whole sum with a person's limit, because one preview may see only a
// part of the refund.
func (f *referenceRefund) checkDailyLimit(ctx context.Context) {
	asked := sumsOf(f.plan.open).amount
	f.money.cfg.Store.ReadIndexed(func(s *ledger.State, _ uint64) {
		left, limited := s.LeftToday(f.plan.head.Ledger.Name, []byte(access.CallerName(ctx)))
		if limited && asked > left {
			f.refusal = &ballastv1.Result{
				Code: ballastv1.ResultCode_RESULT_CODE_DAILY_LIMIT_EXCEEDED, Account: f.request.GetAccount(), Asked: asked, Available: left,
			}
		}
	})
}

// checkGroup previews reversals as a group, so that each sees those before it, and adds them to
// merged. It passes over the entries that somebody else refunds meanwhile.
func (f *referenceRefund) checkGroup(ctx context.Context, entries []chargeEntry, foreseen *refundSums, merged *mergedReversals) error {
	for entries = f.withoutRefunded(entries); len(entries) > 0; entries = f.withoutRefunded(entries) {
		group, err := f.money.openPreview(ctx, f.reversalsToPreview(entries))
		if err != nil {
			return err
		}
		preview, err := f.money.decidePreview(ctx, group)
		if err != nil {
			return err
		}
		results := preview.GetResults()
		if opinfo.Applied(results[0]) {
			for i, result := range results {
				foreseen.add(entries[i], result.GetAmount())
				foreseen.addEffect(result.GetEffect())
				merged.add(entries[i], group.operations[i], &group.ops[i])
			}
			return nil
		}
		failed := int(results[0].GetFailedMember())
		if f.refuseUnlessRefunded(results[failed], entries[failed]) {
			return nil
		}
		entries = slices.Delete(entries, failed, failed+1)
	}
	return nil
}

// checkMerged replaces the effect of several groups, none of which has seen the others, by that of
// the whole refund. If it cannot, the effect is an estimate.
func (f *referenceRefund) checkMerged(ctx context.Context, merged *mergedReversals, foreseen *refundSums) error {
	if foreseen.isEstimate = merged.isIncomplete; merged.isIncomplete || len(merged.ops) == 0 {
		return nil
	}
	preview, err := f.money.decidePreview(ctx, merged.group())
	if err != nil {
		return err
	}
	results := preview.GetResults()
	if !opinfo.Applied(results[0]) {
		failed := results[0].GetFailedMember()
		foreseen.isEstimate = !f.refuseUnlessRefunded(results[failed], merged.entries[failed])
		return nil
	}
	foreseen.effect = nil
	for _, result := range results {
		foreseen.addEffect(result.GetEffect())
	}
	return nil
}

// refuseUnlessRefunded makes a refused reversal the refund's refusal, and reports whether it did.
// It is no refusal that somebody else has refunded the entry.
func (f *referenceRefund) refuseUnlessRefunded(result *ballastv1.Result, c chargeEntry) bool {
	if result.GetCode() == ballastv1.ResultCode_RESULT_CODE_ALREADY_REVERSED {
		return false
	}
	f.refusal, f.refused = result, c.sequence
	return true
}

func (f *referenceRefund) reversalsToPreview(entries []chargeEntry) []*ballastv1.Operation {
	ops := make([]*ballastv1.Operation, len(entries))
	for i, c := range entries {
		ops[i] = f.reversal(c, rand.Text()) // the real ids may have remembered refusals
		ops[i].Linked = i < len(entries)-1
	}
	return ops
}
