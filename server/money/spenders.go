package money

import (
	"context"
	"fmt"

	"github.com/ballastdb/ballast/fsm/sums"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/outcome"
)

// rankingTokenForm is the form of a page token: a sums.Page.
const rankingTokenForm = "%x-%x"

// rankingPage reads which page of a ranking a request asks for.
func rankingPage(token string, size uint32) (page sums.Page, limit int, failure *outcome.Failure) {
	if limit, failure = pageSize(size); failure != nil || token == "" {
		return page, limit, failure
	}
	if _, err := fmt.Sscanf(token, rankingTokenForm, &page.Newest, &page.Skip); err != nil || page.Newest == 0 || page.Skip <= 0 {
		failure = outcome.Invalid("page_token: want the next_page_token of the previous page, found %q", outcome.Clip(token))
	}
	return page, limit, failure
}

// rankingToken returns the token of a ranking's next page. It is empty after the last page.
func rankingToken(next sums.Page) string {
	if next == (sums.Page{}) {
		return ""
	}
	return fmt.Sprintf(rankingTokenForm, next.Newest, next.Skip)
}

// ListSpenders implements ballastv1.SpenderServiceServer.
func (s *Reports) ListSpenders(ctx context.Context, r *ballastv1.ListSpendersRequest) (*ballastv1.ListSpendersResponse, error) {
	page, limit, failure := rankingPage(r.GetPageToken(), r.GetPageSize())
	if failure != nil {
		return nil, failure
	}
	var next sums.Page
	var head sums.Head
	var spenders []sums.Spender
	_, seen, err := s.walk(ctx, r, func(ctx context.Context, period sums.Period) (_ sums.Head, err error) {
		head, spenders, next, err = s.store.Spenders(ctx, r.GetAccount(), period, page, limit)
		return head, err
	})
	if err != nil {
		return nil, err
	}
	response := &ballastv1.ListSpendersResponse{State: seen, NextPageToken: rankingToken(next)}
	for _, one := range spenders {
		response.Spenders = append(response.Spenders, &ballastv1.Spender{
			Account: one.Account, Parent: one.Parent, Ledger: head.Ledger.Name, Scale: uint32(head.Ledger.Scale), Spent: one.Spent,
		})
	}
	return response, nil
}
