package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/ballastdb/ballast/internal/limits"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// This file has prices, and money that goes back to a customer.

// CurrencyScale returns the number of decimals of a currency of ISO 4217, such as 2 for "USD". A
// price or a chargeback in that currency is in minor units of this scale. It returns false if the
// code names no currency.
func CurrencyScale(currency string) (scale uint32, ok bool) {
	decimals, _ := limits.CurrencyDecimals(currency)
	return uint32(decimals), limits.IsCurrency(currency)
}

// WithPrice says what the customer paid for a grant, or pays for each period of an allowance. The
// price is in minor units of the currency, such as cents of "USD", or of the ledger if currency is
// empty. If the ledger's asset is no currency, an empty one is ErrCurrencyMismatch. An allowance
// keeps its price if this option is missing, and a price of 0 removes it.
//
// For a top-up policy, it is what the card is charged for the policy's amount. The policy keeps its
// price until WithRemove("price") removes it.
func WithPrice(price int64, currency string) OpOption {
	return func(op *ballastv1.Operation) {
		withField("WithPrice", "price", price)(op)
		if currency != "" {
			withField("WithPrice", "currency", currency)(op)
		}
	}
}

// WithRefund says how much money goes back when a grant is revoked, from 0 to what is left of its
// price. Money and currency are as in WithPrice. The grant may be spent or have ended, and no debt
// arises. A refund ends the whole grant, so less than the value of its credit needs WithForfeit.
func WithRefund(money int64, currency string) OpOption {
	return func(op *ballastv1.Operation) {
		withField("WithRefund", "refund", money)(op)
		if currency != "" {
			withField("WithRefund", "currency", currency)(op)
		}
	}
}

// WithForfeit ends a grant even if WithRefund returns less than its credit is worth. Without it,
// such a revocation fails with ErrForfeitsCredit.
func WithForfeit() OpOption { return withField("WithForfeit", "forfeit", true) }

// WithNoGrants makes a hold leave the account's grants alone, so that it can be captured to another
// account.
func WithNoGrants() OpOption { return withField("WithNoGrants", "no_grants", true) }

// NewRevokePart makes an operation that takes amount minor units back from what is left of a grant.
// The grant goes on.
func NewRevokePart(grant string, amount int64, options ...OpOption) *ballastv1.Operation {
	return build(&ballastv1.Operation{Kind: &ballastv1.Operation_RevokeGrant{
		RevokeGrant: &ballastv1.RevokeGrant{Grant: grant, Amount: &amount},
	}}, options)
}

// RevokePart takes amount minor units back from what is left of a grant. The grant goes on. If less
// is left, the error is ErrExceedsGrant.
func (c *Client) RevokePart(ctx context.Context, grant string, amount int64, options ...OpOption) (*ballastv1.Result, error) {
	return c.do(ctx, NewRevokePart(grant, amount, options...))
}

// NewPayout makes an operation that returns amount minor units of cash to a customer. It takes only
// plain balance that is not held.
func NewPayout(account string, amount int64, options ...OpOption) *ballastv1.Operation {
	return build(&ballastv1.Operation{Kind: &ballastv1.Operation_Payout{Payout: &ballastv1.Payout{Account: account, Amount: amount}}}, options)
}

// NewPayoutAll makes an operation that pays out all plain balance that is not held.
func NewPayoutAll(account string, options ...OpOption) *ballastv1.Operation {
	return build(&ballastv1.Operation{Kind: &ballastv1.Operation_Payout{Payout: &ballastv1.Payout{Account: account, All: true}}}, options)
}

// Payout returns amount minor units of cash to a customer. Grants, held money and the overdraft
// cannot be paid out: the error is then ErrInsufficientFunds.
func (c *Client) Payout(ctx context.Context, account string, amount int64, options ...OpOption) (*ballastv1.Result, error) {
	return c.do(ctx, NewPayout(account, amount, options...))
}

// PayoutAll pays out all that can be paid out. Result.Amount says how much that was. If it is
// nothing, the error is ErrInsufficientFunds.
func (c *Client) PayoutAll(ctx context.Context, account string, options ...OpOption) (*ballastv1.Result, error) {
	return c.do(ctx, NewPayoutAll(account, options...))
}

// Dispute says which payment went back to the customer. Set either Payment or Sequence. If only a
// part went back, add [WithDisputed].
type Dispute struct {
	// Payment is the id of a paid grant, of a top-up while that is remembered, or of the operation
	// that made a credit, settled a top-up, or set an allowance that granted credit at once.
	// Sequence is the number of the payment's entry.
	Payment  string
	Sequence uint64
	// Currency is that of the disputed amount, and must be that of the payment. Empty: the ledger's
	// asset.
	Currency string
}

// NewChargeback makes an operation that takes back the credit that a disputed payment bought.
func NewChargeback(d Dispute, options ...OpOption) *ballastv1.Operation {
	k := &ballastv1.Chargeback{Currency: d.Currency}
	switch {
	case d.Sequence == 0:
		k.Of = &ballastv1.Chargeback_Payment{Payment: d.Payment}
	case d.Payment == "":
		k.Of = &ballastv1.Chargeback_Sequence{Sequence: d.Sequence}
	}
	return build(&ballastv1.Operation{Kind: &ballastv1.Operation_Chargeback{Chargeback: k}}, options)
}

// Chargeback takes back the credit that a disputed payment bought. What is spent of it becomes
// debt. Result.Amount says by how much the balance fell. If you win the dispute, pass
// Result.Sequence to ReverseAll.
func (c *Client) Chargeback(ctx context.Context, d Dispute, options ...OpOption) (*ballastv1.Result, error) {
	return c.do(ctx, NewChargeback(d, options...))
}

// PaymentInfo says in which units a payment and its credit are counted.
type PaymentInfo struct {
	Ledger string
	Scale  uint32
	// Currency is that of its price. Empty: the ledger's asset.
	Currency string
}

// FindPayment looks up what Dispute.Payment would name. If there is nothing with that id, the error
// is ErrUnknownEntry. It does not check that this can be charged back.
func (c *Client) FindPayment(ctx context.Context, id string) (PaymentInfo, error) {
	if g, err := c.GetGrant(ctx, id); !errors.Is(err, ErrUnknownGrant) {
		return PaymentInfo{g.GetLedger(), g.GetScale(), g.GetCurrency()}, err
	}
	known, err := c.Operation(ctx, id)
	if e := known.GetEntry(); e != nil || err != nil {
		currency := cmp.Or(e.GetGrant().GetValue().GetCurrency(), e.GetAllowance().GetCurrency())
		return PaymentInfo{e.GetLedger(), e.GetScale(), currency}, err
	}
	if len(id) <= limits.Holder {
		if t, err := c.GetTopUp(ctx, id); !errors.Is(err, ErrUnknownTopUp) {
			return PaymentInfo{Ledger: t.GetLedger(), Scale: t.GetScale()}, err
		}
	}
	return PaymentInfo{}, fmt.Errorf("%w: no credit, grant or top-up has the id %q", ErrUnknownEntry, id)
}
