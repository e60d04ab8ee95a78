package money

import (
	"context"
	"fmt"

	"github.com/ballastdb/ballast/fsm/sums"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/outcome"
)

// spendersToken is the form of a page token: a sums.Page.
const spendersToken = "%x-%x"

// ListSpenders implements ballastv1.SpenderServiceServer.
func (s *Reports) ListSpenders(ctx context.Context, r *ballastv1.ListSpendersRequest) (*ballastv1.ListSpendersResponse, error) {
	limit, failure := pageSize(r.GetPageSize())
	if failure != nil {
		return nil, failure
	}
	var page, next sums.Page
	if token := r.GetPageToken(); token != "" {
		if _, err := fmt.Sscanf(token, spendersToken, &page.Newest, &page.Skip); err != nil || page.Newest == 0 || page.Skip <= 0 {
			return nil, outcome.Invalid("page_token: want the next_page_token of the previous page, found %q", outcome.Clip(token))
		}
	}
	var head sums.Head
	var spenders []sums.Spender
	_, seen, err := s.walk(ctx, r, func(ctx context.Context, period sums.Period) (_ sums.Head, err error) {
		head, spenders, next, err = s.store.Spenders(ctx, r.GetAccount(), period, page, limit)
		return head, err
	})
	if err != nil {
		return nil, err
	}
	response := &ballastv1.ListSpendersResponse{State: seen}
	if next != (sums.Page{}) {
		response.NextPageToken = fmt.Sprintf(spendersToken, next.Newest, next.Skip)
	}
	for _, one := range spenders {
		response.Spenders = append(response.Spenders, &ballastv1.Spender{
			Account: one.Account, Parent: one.Parent, Ledger: head.Ledger.Name, Scale: uint32(head.Ledger.Scale), Spent: one.Spent,
		})
	}
	return response, nil
}
