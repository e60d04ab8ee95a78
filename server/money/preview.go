package money

import (
	"context"
	"slices"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/fsm/proposal"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/access"
	"github.com/ballastdb/ballast/server/commit"
	"github.com/ballastdb/ballast/server/outcome"
)

// maxPreviewed is how many operations one call previews. Writes wait for that as long as for the
// largest group.
const maxPreviewed = format.MaxGroup

// Preview implements ballastv1.PreviewServiceServer. It checks and encodes operations as submit
// does, and then reads their results instead of proposing them.
func (m *Service) Preview(ctx context.Context, r *ballastv1.PreviewRequest) (*ballastv1.PreviewResponse, error) {
	ctx, cancel := m.withTimeout(ctx, 0)
	defer cancel()
	p, err := m.openPreview(ctx, r.GetOperations())
	if err != nil {
		return nil, err
	}
	return m.decidePreview(ctx, p)
}

// previewed has checked operations, as their caller sent them and as the state gets them.
type previewed struct {
	operations []*ballastv1.Operation
	ops        []format.Operation
	// search means that the history must be searched for some of their ids.
	search bool
}

func (m *Service) openPreview(ctx context.Context, operations []*ballastv1.Operation) (*previewed, error) {
	if len(operations) > maxPreviewed {
		return nil, outcome.Invalid("operations: want 1 to %d in a preview, found %d", maxPreviewed, len(operations))
	}
	if failure := m.mayWrite(ctx); failure != nil {
		return nil, failure
	}
	a := m.admission(ctx)
	encoded, failure := encodeRequest(operations, a)
	if failure != nil {
		return nil, failure
	}
	m.warnOfOutlived(commit.Part{Encoded: encoded, Count: len(operations)})
	ops, err := new(proposal.Decoder).Reopen(encoded, len(operations))
	if err != nil {
		return nil, notEncoded(err)
	}
	caller := []byte(access.CallerName(ctx))
	for i := range ops {
		ops[i].Caller = caller
	}
	return &previewed{operations, ops, a.search}, nil
}

func (m *Service) decidePreview(ctx context.Context, p *previewed) (*ballastv1.PreviewResponse, error) {
	for search := p.search; ; search = true {
		if search {
			if err := m.cfg.Store.Recall(ctx, p.ops); err != nil {
				return nil, notSearched(ctx, err)
			}
		}
		response, results, err := m.previewWhenWritten(ctx, p.operations, p.ops)
		if err != nil || !slices.ContainsFunc(results, isUndecided) {
			return answerRead(response, err)
		}
	}
}

// previewWhenWritten previews operations once nothing is due that they could meet.
func (m *Service) previewWhenWritten(
	ctx context.Context, operations []*ballastv1.Operation, ops []format.Operation,
) (response *ballastv1.PreviewResponse, results []format.Result, _ error) {
	var preview *ledger.Preview
	for {
		seen, err := m.read(ctx, ballastv1.Consistency_CONSISTENCY_LINEARIZABLE, func(s *ledger.State) {
			if p, ok := s.Preview(ops); ok {
				preview = p
				response, results = previewProto(p, operations, s.LogTime()), p.Results
			}
		})
		if err != nil {
			return nil, nil, err
		}
		if response != nil {
			break
		}
		if m.cfg.Store.WaitApplied(ctx, seen.GetIndex()+1) != nil {
			return nil, nil, outcome.Retryable("many grants or holds have just ended, and their entries are still being written: " +
				"try again in a few seconds")
		}
	}
	for i := range results {
		response.Outcomes = append(response.Outcomes, m.outcomeProto(ctx, &preview.Outcomes[i], &preview.Entries[i]))
	}
	for i, result := range results {
		if !result.Replayed {
			continue
		}
		if failure := m.completeResult(ctx, response.GetResults()[i], operations[i], result); failure != nil {
			return nil, nil, failure
		}
	}
	return response, results, nil
}

// previewProto converts a preview, apart from the effects of operations that took effect earlier.
func previewProto(p *ledger.Preview, operations []*ballastv1.Operation, now int64) *ballastv1.PreviewResponse {
	results := submitResponse(commit.Applied{Results: p.Results, LogTime: now}, operations, p.RefuserOf).GetResults()
	for i, result := range p.Results {
		if result.Code != format.CodeApplied || result.Replayed {
			continue
		}
		results[i].Sequence = 0 // another operation may get that number
		if tellsEffect(operations[i], result) {
			addEffect(results[i], &p.Entries[i])
		}
	}
	response := &ballastv1.PreviewResponse{Results: results, LogTime: now}
	for _, t := range p.TopUps {
		response.TopUps = append(response.TopUps, &ballastv1.PreviewedTopUp{
			Operation: uint32(t.Operation), Account: t.Account, Ledger: t.Ledger, Scale: uint32(t.Scale), Amount: t.Amount,
			Price: unlessZero(t.Price), Currency: unlessZero(t.Currency),
		})
	}
	return response
}

// outcomeProto names codes, so the caller must not hold the state's lock.
func (m *Service) outcomeProto(ctx context.Context, o *ledger.Outcome, e *format.Entry) *ballastv1.PreviewedOutcome {
	p := &ballastv1.PreviewedOutcome{
		Unchanged: o.Unchanged, Before: m.previewedAccountProto(ctx, o.Before), After: m.previewedAccountProto(ctx, o.After),
		HoldExpiresAt: unlessZero(o.HoldExpires), Chargeback: chargebackProto(e.More().Chargeback),
	}
	if o.Grant != nil {
		p.Grant = grantProto(o.Grant)
		m.nameCodes(o.Grant.Ledger, p.GetGrant().GetOnly())
	}
	return p
}

func (m *Service) previewedAccountProto(ctx context.Context, a *ledger.PreviewedAccount) *ballastv1.PreviewedAccount {
	if a == nil {
		return nil
	}
	p := &ballastv1.PreviewedAccount{Account: accountProto(&a.Account)}
	nameCodesOf(m.cfg.Store, []*ballastv1.Account{p.GetAccount()})
	for i := range a.Allowances {
		p.Allowances = append(p.Allowances, m.allowanceResponse(&a.Account, &a.Allowances[i]))
	}
	if a.Policy != nil && access.ScopeOf(ctx) != access.Charges {
		p.Policy = policyResponse(a.Policy)
	}
	return p
}
