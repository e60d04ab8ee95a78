package client

import (
	"context"
	"fmt"

	"google.golang.org/grpc/codes"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Refusals returns the latest refused operations of an account, newest first, at most 20. If there
// is no such account, the error is ErrUnknownAccount.
func (c *Client) Refusals(ctx context.Context, account string, options ...ReadOption) ([]*ballastv1.Refusal, error) {
	r := newRead(options)
	request := &ballastv1.GetRefusalsRequest{Account: account, Consistency: r.consistency}
	answer := &ballastv1.GetRefusalsResponse{}
	err := c.Read(ctx, ballastv1.SupportService_GetRefusals_FullMethodName, request, answer)
	if hasCode(err, codes.NotFound) {
		err = fmt.Errorf("%w: %q", ErrUnknownAccount, account)
	}
	if err != nil {
		return nil, err
	}
	r.state(answer.GetState())
	return answer.GetRefusals(), nil
}

// Found is what a search has found.
type Found struct {
	Entries  []*ballastv1.Entry   // oldest first, at most 100
	Refusals []*ballastv1.Refusal // newest first, at most 20
	// Whole is false if the member could not search all of its history.
	Whole bool
}

// Find searches entries and refusals by the id or the reference of their operation.
func (c *Client) Find(ctx context.Context, text string, options ...ReadOption) (*Found, error) {
	r := newRead(options)
	request := &ballastv1.FindEntriesRequest{Text: text, Consistency: r.consistency}
	answer := &ballastv1.FindEntriesResponse{}
	err := c.Read(ctx, ballastv1.SupportService_FindEntries_FullMethodName, request, answer)
	if err != nil {
		return nil, err
	}
	r.state(answer.GetState())
	return &Found{answer.GetEntries(), answer.GetRefusals(), !answer.GetIncomplete()}, nil
}
