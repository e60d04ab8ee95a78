package client

import (
	"context"
	"iter"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// NewCreateChildAccount makes an operation that opens an account without money of its own. It
// spends that of its root, under the caps and freezes of every level. It needs cluster version 3.
func NewCreateChildAccount(account, parent string, options ...OpOption) *ballastv1.Operation {
	return build(&ballastv1.Operation{Kind: &ballastv1.Operation_CreateAccount{
		CreateAccount: &ballastv1.CreateAccount{Account: account, Parent: parent},
	}}, options)
}

// DefaultFrom lets the windows of a cap begin at midnight, on Monday, on the 1st, or on 1 January.
const DefaultFrom = "2001-01-01"

// CalendarCap limits what an account and those below it spend in a day, a week, a month or a year.
type CalendarCap struct {
	Period Period
	// Limit is in minor units, at least 0.
	Limit int64
	// Timezone is a name such as "Asia/Tokyo" or "UTC". Empty: that of the account's cap for this
	// period, or else UTC.
	Timezone string
	// From is when one of the windows begins, by the clocks of the time zone: "2027-01-17" or
	// "2027-01-17T06:00". Empty: that of the account's cap for this period, or else DefaultFrom.
	From string
	// AlertPercent is 1 to 100: an entry is written when this share of the limit is used, once in
	// each window. 0: no alert.
	AlertPercent uint32
}

// Caps are all caps of an account: at most 4, of which at most 2 are rolling.
type Caps struct {
	Rolling []Cap
	// Calendar has at most one cap for each period. It needs cluster version 3.
	Calendar []CalendarCap
}

// NewSetCaps makes an operation that replaces all caps of an account. A cap whose windows stay the
// same keeps its count.
func NewSetCaps(account string, caps Caps, options ...OpOption) *ballastv1.Operation {
	op := NewSetVelocity(account, caps.Rolling)
	k := op.GetSetVelocity()
	for _, c := range caps.Calendar {
		k.CalendarCaps = append(k.CalendarCaps, &ballastv1.CalendarCap{
			Period: string(c.Period), Limit: c.Limit, Timezone: c.Timezone, From: c.From, AlertPercent: c.AlertPercent,
		})
	}
	return build(op, options)
}

// CreateChildAccount opens an account that spends the money of its parent's root.
func (c *Client) CreateChildAccount(ctx context.Context, account, parent string, options ...OpOption) (*ballastv1.Result, error) {
	return c.do(ctx, NewCreateChildAccount(account, parent, options...))
}

// SetCaps replaces all caps of an account.
func (c *Client) SetCaps(ctx context.Context, account string, caps Caps, options ...OpOption) (*ballastv1.Result, error) {
	return c.do(ctx, NewSetCaps(account, caps, options...))
}

// GetBudget reads what an account can spend now, and the caps of every level up to its root. If
// there is no such account, the error is ErrUnknownAccount.
func (c *Client) GetBudget(ctx context.Context, account string, options ...ReadOption) (*ballastv1.GetBudgetResponse, error) {
	r, answer := newRead(options), &ballastv1.GetBudgetResponse{}
	request := &ballastv1.GetBudgetRequest{Account: account, Consistency: r.consistency}
	if err := c.readNamed(ctx, r, ballastv1.CreditService_GetBudget_FullMethodName, request, answer, ErrUnknownAccount, account); err != nil {
		return nil, err
	}
	return answer, nil
}

// ListChildren lists the accounts directly below an account, closed ones too, oldest first.
// Iteration stops after the first error, which is ErrUnknownAccount if there is no such account.
func (c *Client) ListChildren(ctx context.Context, account string, options ...ReadOption) iter.Seq2[*ballastv1.Account, error] {
	r := newRead(options)
	return listed(func() nextPage[*ballastv1.Account] {
		request := &ballastv1.ListChildrenRequest{Account: account, PageSize: r.pageSize, Consistency: r.consistency}
		return func() ([]*ballastv1.Account, bool, error) {
			page := &ballastv1.ListChildrenResponse{}
			err := c.readNamed(ctx, r, ballastv1.CreditService_ListChildren_FullMethodName, request, page, ErrUnknownAccount, account)
			request.PageToken = page.GetNextPageToken()
			return page.GetAccounts(), request.PageToken != "", err
		}
	})
}
