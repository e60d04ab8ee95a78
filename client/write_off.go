package client

import (
	"context"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// NewWriteOff makes an operation that writes off amount minor units of an account's debt.
func NewWriteOff(account string, amount int64, options ...OpOption) *ballastv1.Operation {
	return newWriteOff(&ballastv1.WriteOff{Account: account, Amount: amount}, options)
}

// NewWriteOffAll makes an operation that writes off all that an account owes.
func NewWriteOffAll(account string, options ...OpOption) *ballastv1.Operation {
	return newWriteOff(&ballastv1.WriteOff{Account: account, All: true}, options)
}

func newWriteOff(w *ballastv1.WriteOff, options []OpOption) *ballastv1.Operation {
	return build(&ballastv1.Operation{Kind: &ballastv1.Operation_WriteOff{WriteOff: w}}, options)
}

// WriteOff gives up amount minor units of an account's debt. If the account owes less, the error is
// ErrExceedsDebt. If the customer pays after all, reverse the write-off's entry.
func (c *Client) WriteOff(ctx context.Context, account string, amount int64, options ...OpOption) (*ballastv1.Result, error) {
	return c.do(ctx, NewWriteOff(account, amount, options...))
}

// WriteOffAll gives up all that an account owes. Result.Amount says how much that was. If it is
// nothing, the error is ErrExceedsDebt.
func (c *Client) WriteOffAll(ctx context.Context, account string, options ...OpOption) (*ballastv1.Result, error) {
	return c.do(ctx, NewWriteOffAll(account, options...))
}
