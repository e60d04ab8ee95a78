package money

import (
	"context"

	"github.com/ballastdb/ballast/fsm/sums"
	"github.com/ballastdb/ballast/internal/limits"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// GetReferenceTotal implements ballastv1.ReferenceServiceServer.
func (s *Reports) GetReferenceTotal(
	ctx context.Context, r *ballastv1.GetReferenceTotalRequest,
) (*ballastv1.GetReferenceTotalResponse, error) {
	if failure := checkRead("reference", r.GetReference(), limits.Reference); failure != nil {
		return nil, failure
	}
	var head sums.Head
	var total sums.ReferenceTotal
	shown, seen, err := s.walk(ctx, r, func(ctx context.Context, period sums.Period) (_ sums.Head, err error) {
		head, total, err = s.store.ReferenceTotal(ctx, r.GetAccount(), r.GetReference(), period)
		return head, err
	})
	if err != nil {
		return nil, err
	}
	return &ballastv1.GetReferenceTotalResponse{Head: s.headProto(&head, shown), Total: referenceTotalProto(&total), State: seen}, nil
}

// ListReferenceTotals implements ballastv1.ReferenceServiceServer.
func (s *Reports) ListReferenceTotals(
	ctx context.Context, r *ballastv1.ListReferenceTotalsRequest,
) (*ballastv1.ListReferenceTotalsResponse, error) {
	page, limit, failure := rankingPage(r.GetPageToken(), r.GetPageSize())
	if failure != nil {
		return nil, failure
	}
	var head sums.Head
	var totals []*sums.ReferenceTotal
	var next sums.Page
	shown, seen, err := s.walk(ctx, r, func(ctx context.Context, period sums.Period) (_ sums.Head, err error) {
		head, totals, next, err = s.store.ReferenceTotals(ctx, r.GetAccount(), period, page, limit)
		return head, err
	})
	if err != nil {
		return nil, err
	}
	response := &ballastv1.ListReferenceTotalsResponse{Head: s.headProto(&head, shown), NextPageToken: rankingToken(next), State: seen}
	for _, total := range totals {
		response.Totals = append(response.Totals, referenceTotalProto(total))
	}
	return response, nil
}

func referenceTotalProto(t *sums.ReferenceTotal) *ballastv1.ReferenceTotal {
	return &ballastv1.ReferenceTotal{
		Reference: t.Reference, Charges: t.Charges, Used: t.Used, Refunded: t.Refunded, Uncharged: unlessZero(t.Uncharged),
		FirstTime: t.First, LastTime: t.Last,
	}
}
