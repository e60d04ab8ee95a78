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
	for entries := range slices.Chunk(f.plan.open, maxPreviewed) {
		if f.refusal != nil {
			break
		}
		if err := f.checkGroup(ctx, entries, &foreseen); err != nil {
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

// checkGroup previews reversals as a group, so that each sees those before it. It passes over the
// entries that somebody else refunds meanwhile.
func (f *referenceRefund) checkGroup(ctx context.Context, entries []chargeEntry, foreseen *refundSums) error {
	for entries = f.withoutRefunded(entries); len(entries) > 0; entries = f.withoutRefunded(entries) {
		results, err := f.previewGroup(ctx, entries)
		if err != nil {
			return err
		}
		if opinfo.Applied(results[0]) {
			for i, result := range results {
				foreseen.add(entries[i], result.GetAmount())
				foreseen.addEffect(result.GetEffect())
			}
			return nil
		}
		failed := int(results[0].GetFailedMember())
		if results[failed].GetCode() != ballastv1.ResultCode_RESULT_CODE_ALREADY_REVERSED {
			f.refusal, f.refused = results[failed], entries[failed].sequence
			return nil
		}
		entries = slices.Delete(entries, failed, failed+1)
	}
	return nil
}

func (f *referenceRefund) previewGroup(ctx context.Context, entries []chargeEntry) ([]*ballastv1.Result, error) {
	ops := make([]*ballastv1.Operation, len(entries))
	for i, c := range entries {
		ops[i] = f.reversal(c, rand.Text()) // the real ids may have remembered refusals
		ops[i].Linked = i < len(entries)-1
	}
	preview, err := f.money.Preview(ctx, &ballastv1.PreviewRequest{Operations: ops})
	return preview.GetResults(), err
}
