package client

import (
	"context"
	"fmt"
	"iter"
	"time"

	"google.golang.org/grpc/codes"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Stretch selects a part of an account's history. The zero Stretch is all of it, newest entry
// first.
type Stretch struct {
	// After and Before select the sequence numbers between them, both excluded. 0: no bound.
	After, Before uint64
	// From and Until select the entries that count from From or later, and from before Until. An
	// entry counts from its due time if it has one, and otherwise from its log time. Zero means no
	// bound.
	From, Until time.Time
	// Forward lists the oldest first.
	Forward bool
	// Code selects the entries with a code, given by its name or its decimal number. "0" selects
	// those without one. A capture or a refund without a code counts under that of its hold or
	// charge. If the ledger has no such name, the error is ErrUnknownCode.
	Code string
	// Reference selects the entries with exactly this reference.
	Reference string
	// InheritedReference adds the entries that count under Reference in its total: the later
	// entries of its holds, and the refunds of its charges.
	InheritedReference bool
	// Kinds selects the entries of some kinds. It is a pointer so that stretches can be compared.
	Kinds *Kinds
	// Incoming selects the entries that bring money into the account.
	Incoming bool
}

// Kinds are kinds of entries.
type Kinds []ballastv1.EntryKind

// Statement lists an account's entries below sequence number before (0: all), newest first.
// Iteration stops after the first error, which is ErrUnknownAccount if there is no such account.
func (c *Client) Statement(ctx context.Context, account string, before uint64, options ...ReadOption) iter.Seq2[*ballastv1.Entry, error] {
	return c.History(ctx, account, Stretch{Before: before}, options...)
}

// History lists the entries of an account in a Stretch, each with the balance after it. Iteration
// stops after the first error, which is one of StatementPage.
func (c *Client) History(ctx context.Context, account string, of Stretch, options ...ReadOption) iter.Seq2[*ballastv1.Entry, error] {
	return listed(func() nextPage[*ballastv1.Entry] {
		rest := of
		return func() ([]*ballastv1.Entry, bool, error) {
			page, err := c.StatementPage(ctx, account, rest, options...)
			if of.Forward {
				rest.After = page.GetNextAfterSequence()
				return page.GetEntries(), rest.After != 0, err
			}
			rest.Before = page.GetNextBeforeSequence()
			return page.GetEntries(), rest.Before != 0, err
		}
	})
}

// StatementPage reads the first page of a Stretch. With a filter, the member reads 10,000 entries
// at most. So a page may be empty, and is the last only if it names no next one.
//
// If there is no such account, the error is ErrUnknownAccount.
func (c *Client) StatementPage(
	ctx context.Context, account string, of Stretch, options ...ReadOption,
) (*ballastv1.GetStatementResponse, error) {
	r := newRead(options)
	request := &ballastv1.GetStatementRequest{
		Account: account, AfterSequence: of.After, BeforeSequence: of.Before, FromTime: nanoseconds(of.From), UntilTime: nanoseconds(of.Until),
		Forward: of.Forward, PageSize: r.pageSize, Consistency: r.consistency,
	}
	page := &ballastv1.GetStatementResponse{}
	var err error
	if of.Code == "" && of.Reference == "" && of.Kinds == nil && !of.Incoming {
		err = c.Read(ctx, ballastv1.MoneyService_GetStatement_FullMethodName, request, page)
	} else {
		filter := &ballastv1.FilterStatementRequest{Statement: request, Code: of.Code, Reference: of.Reference}
		if of.Kinds != nil {
			filter.Kinds = *of.Kinds
		}
		if of.Incoming {
			filter.Incoming = new(true)
		}
		if of.InheritedReference {
			filter.InheritedReference = new(true)
		}
		if err := c.checkVersionOfRead(ctx, filter); err != nil {
			return nil, err
		}
		answer := &ballastv1.FilterStatementResponse{}
		err = c.readInHook(ctx, r.stale(), ballastv1.StatementService_FilterStatement_FullMethodName, filter, answer)
		page = answer.GetPage()
	}
	switch {
	case hasCode(err, codes.NotFound):
		return nil, fmt.Errorf("%w: %q", ErrUnknownAccount, account)
	case err != nil:
		return nil, err
	}
	r.state(page.GetState())
	return page, nil
}
