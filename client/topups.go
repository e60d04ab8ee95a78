package client

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// TopUpPolicy says when and how an account is topped up. SetTopUpPolicy in the API describes each
// field in detail.
type TopUpPolicy struct {
	// Threshold is in minor units, at least 1. A top-up is made when less than this is available.
	Threshold int64
	// Set either Amount or Target, in minor units. Amount is charged each time. With Target, the
	// charge brings the available balance up to it. WithPrice charges a price for Amount instead.
	Amount, Target int64
	// Source is the account to debit. Empty: the ledger's system account for credits.
	Source string
	// CountWindow and MaxCount limit the number of top-ups in any period of this length. Without
	// them and SumCap, a new policy opens at most 10 top-ups in 24 hours.
	CountWindow time.Duration
	MaxCount    int64
	// SumCap limits the sum of charges in any period. The zero value: no limit.
	SumCap Cap
	// BackOff is the pause after a declined charge. 0: an hour.
	BackOff time.Duration
	// KeyLifetime is how long the payment processor recognises an idempotency key. Set it some
	// minutes lower than the processor promises. 0: 23 hours.
	KeyLifetime time.Duration
	// RoundTo makes every charge a multiple of this many minor units. 0: the currency's usual unit,
	// such as a cent.
	RoundTo int64
	// Payment is the processor's reference to the customer's card. Never use a card number.
	Payment string
}

// NewSetTopUpPolicy makes an operation that sets or replaces an account's top-up policy. To leave
// out a term that the policy has, add WithMerge, which keeps it, or WithReplace, which removes it.
func NewSetTopUpPolicy(account string, p TopUpPolicy, options ...OpOption) *ballastv1.Operation {
	k := &ballastv1.SetTopUpPolicy{
		Account: account, Threshold: p.Threshold, Amount: p.Amount, Target: p.Target, SourceAccount: p.Source,
		BackOff: int64(p.BackOff), KeyLifetime: int64(p.KeyLifetime), RoundTo: p.RoundTo, PaymentReference: p.Payment,
	}
	if p.CountWindow != 0 || p.MaxCount != 0 {
		k.CountCap = &ballastv1.TopUpCount{Window: int64(p.CountWindow), Limit: p.MaxCount}
	}
	if p.SumCap != (Cap{}) {
		k.SumCap = &ballastv1.VelocityCap{Window: int64(p.SumCap.Window), Limit: p.SumCap.Limit}
	}
	op := buildPolicy(k, options)
	if !k.GetMerge() {
		k.BackOff = cmp.Or(k.GetBackOff(), int64(opinfo.DefaultBackOff))
		k.KeyLifetime = cmp.Or(k.GetKeyLifetime(), int64(opinfo.DefaultKeyLifetime))
	}
	return op
}

// NewRemoveTopUpPolicy makes an operation that removes an account's top-up policy.
func NewRemoveTopUpPolicy(account string, options ...OpOption) *ballastv1.Operation {
	return buildPolicy(&ballastv1.SetTopUpPolicy{Account: account, Off: true}, options)
}

// NewResumeTopUpPolicy makes an operation that ends the pause and the back-off of an account's
// top-up policy, and keeps its terms.
func NewResumeTopUpPolicy(account string, options ...OpOption) *ballastv1.Operation {
	return buildPolicy(&ballastv1.SetTopUpPolicy{Account: account, Resume: true}, options)
}

// NewRetryTopUpCard makes an operation that ends the final decline of the card in an account's
// top-up policy, and keeps its terms.
func NewRetryTopUpCard(account string, options ...OpOption) *ballastv1.Operation {
	return buildPolicy(&ballastv1.SetTopUpPolicy{Account: account, RetryCard: new(true)}, options)
}

// NewCollectDebt makes an operation that lets an account's top-ups pay its present debt.
func NewCollectDebt(account string, options ...OpOption) *ballastv1.Operation {
	return buildPolicy(&ballastv1.SetTopUpPolicy{Account: account, CollectDebt: new(true)}, options)
}

func buildPolicy(k *ballastv1.SetTopUpPolicy, options []OpOption) *ballastv1.Operation {
	return build(&ballastv1.Operation{Kind: &ballastv1.Operation_SetTopUpPolicy{SetTopUpPolicy: k}}, options)
}

// NewLeaseTopUp makes an operation that leases one top-up. LeaseTopUps finds due ones.
func NewLeaseTopUp(id string, lease time.Duration, options ...OpOption) *ballastv1.Operation {
	return build(&ballastv1.Operation{Kind: &ballastv1.Operation_LeaseTopUp{
		LeaseTopUp: &ballastv1.LeaseTopUp{TopUp: id, Timeout: int64(lease)},
	}}, options)
}

// WithPriced lets NewLeaseTopUp lease a top-up with a price, as LeasePricedTopUps does.
func WithPriced() OpOption { return withField("WithPriced", "priced", true) }

// Settlement is the result of charging for a top-up.
type Settlement struct {
	Outcome ballastv1.TopUpOutcome
	// Lease is the number of the lease under which the result was found. 0: a person looked it up
	// at the processor.
	Lease uint32
	// Final says that a declined card must not be tried again. Reason says why it was declined, in
	// up to 64 bytes. Before cluster version 13, the decline is booked without both.
	Final  bool
	Reason string
}

// NewSettleTopUp makes an operation that settles a top-up, or records that the result of its charge
// is unknown. WithReference takes the processor's own id of the charge.
func NewSettleTopUp(id string, s Settlement, options ...OpOption) *ballastv1.Operation {
	k := &ballastv1.SettleTopUp{TopUp: id, Outcome: s.Outcome, Lease: s.Lease}
	if s.Final {
		k.Final = &s.Final
	}
	if s.Reason != "" {
		k.Reason = &s.Reason
	}
	return build(&ballastv1.Operation{Kind: &ballastv1.Operation_SettleTopUp{SettleTopUp: k}}, options)
}

// SetTopUpPolicy sets or replaces an account's top-up policy. The result's Effect says if the
// policy is paused or waits. Its warnings are also logged.
func (c *Client) SetTopUpPolicy(ctx context.Context, account string, p TopUpPolicy, options ...OpOption) (*ballastv1.Result, error) {
	result, err := c.do(ctx, NewSetTopUpPolicy(account, p, options...))
	for _, warning := range result.GetEffect().GetWarnings() {
		c.config.logger.Warn("a top-up policy was accepted with a warning", "account", account, "warning", warning)
	}
	return result, err
}

// RemoveTopUpPolicy removes an account's top-up policy. A leased top-up stays open, and its further
// leases only look the charge up. A chargeback's pause and a declined card's wait stay.
func (c *Client) RemoveTopUpPolicy(ctx context.Context, account string, options ...OpOption) (*ballastv1.Result, error) {
	return c.do(ctx, NewRemoveTopUpPolicy(account, options...))
}

// ResumeTopUpPolicy lets an account be topped up again after a refund or a chargeback. It also ends
// a back-off. A policy that is off stays off. If there is nothing to resume, the error is
// ErrUnknownTopUp, or ErrFinalDecline if only a final decline remains. The result's Effect names
// the obstacles that are left.
func (c *Client) ResumeTopUpPolicy(ctx context.Context, account string, options ...OpOption) (*ballastv1.Result, error) {
	return c.do(ctx, NewResumeTopUpPolicy(account, options...))
}

// RetryTopUpCard lets a card be tried again after a final decline. It also ends a back-off, but no
// pause.
func (c *Client) RetryTopUpCard(ctx context.Context, account string, options ...OpOption) (*ballastv1.Result, error) {
	return c.do(ctx, NewRetryTopUpCard(account, options...))
}

// CollectDebt lets top-ups pay what an account owes now, even if that takes more than three of
// them. It allows no later debt, and ends no pause or wait.
func (c *Client) CollectDebt(ctx context.Context, account string, options ...OpOption) (*ballastv1.Result, error) {
	return c.do(ctx, NewCollectDebt(account, options...))
}

// SettleTopUp records the result of the charge for a top-up. After a successful charge, the same
// step credits the account.
func (c *Client) SettleTopUp(ctx context.Context, id string, s Settlement, options ...OpOption) (*ballastv1.Result, error) {
	return c.do(ctx, NewSettleTopUp(id, s, options...))
}

// LeaseTopUps leases up to limit due top-ups, 1 to 100, for 1 second to 1 hour. worker is a name
// for people. If the answer is lost, the leased top-ups are due again when the lease has ended.
// Package topup has a worker that does all of this. Top-ups with a price are skipped: see
// LeasePricedTopUps.
func (c *Client) LeaseTopUps(ctx context.Context, worker string, limit uint32, lease time.Duration) ([]*ballastv1.TopUpRecord, error) {
	return c.leaseTopUps(ctx, &ballastv1.LeaseTopUpsRequest{Worker: worker, Limit: limit, Timeout: int64(lease)})
}

// LeasePricedTopUps does the same as LeaseTopUps, and also leases top-ups with a price. For those,
// charge the card their Price in their Currency, and never their Amount.
func (c *Client) LeasePricedTopUps(
	ctx context.Context, worker string, limit uint32, lease time.Duration,
) ([]*ballastv1.TopUpRecord, error) {
	return c.leaseTopUps(ctx, &ballastv1.LeaseTopUpsRequest{Worker: worker, Limit: limit, Timeout: int64(lease), Priced: true})
}

func (c *Client) leaseTopUps(ctx context.Context, request *ballastv1.LeaseTopUpsRequest) ([]*ballastv1.TopUpRecord, error) {
	answer := &ballastv1.LeaseTopUpsResponse{}
	asked := time.Now()
	err := c.Read(ctx, ballastv1.MoneyService_LeaseTopUps_FullMethodName, request, answer)
	if err != nil {
		return nil, err
	}
	if leased := answer.GetTopUps(); len(leased) > 0 {
		// A worker with a wrong clock would otherwise charge the card, and be unable to settle.
		c.clock.observe(time.Since(asked), leased[0].GetLeasedAt())
	}
	return answer.GetTopUps(), nil
}

// GetTopUp reads a top-up, open or ended. If no top-up with this id is remembered, the error is
// ErrUnknownTopUp.
func (c *Client) GetTopUp(ctx context.Context, id string, options ...ReadOption) (*ballastv1.TopUpRecord, error) {
	r := newRead(options)
	request := &ballastv1.GetTopUpRequest{Id: id, Consistency: r.consistency}
	answer := &ballastv1.GetTopUpResponse{}
	err := c.Read(ctx, ballastv1.MoneyService_GetTopUp_FullMethodName, request, answer)
	if hasCode(err, codes.NotFound) {
		err = fmt.Errorf("%w: %q", ErrUnknownTopUp, id)
	}
	if err != nil {
		return nil, err
	}
	r.state(answer.GetState())
	return answer.GetTopUp(), nil
}

// ListTopUps lists open top-ups and, with ended, also those that ended since the time that OnState
// reports as EndedSince. The order has no meaning. Each page is consistent in itself, but later
// pages may show later changes. Iteration stops after the first error.
func (c *Client) ListTopUps(ctx context.Context, ended bool, options ...ReadOption) iter.Seq2[*ballastv1.TopUpRecord, error] {
	r := newRead(options)
	return listed(func() nextPage[*ballastv1.TopUpRecord] {
		request := &ballastv1.ListTopUpsRequest{IncludeEnded: ended, PageSize: r.pageSize, Consistency: r.consistency}
		return func() ([]*ballastv1.TopUpRecord, bool, error) {
			page := &ballastv1.ListTopUpsResponse{}
			err := c.Read(ctx, ballastv1.MoneyService_ListTopUps_FullMethodName, request, page)
			if err != nil {
				return nil, false, err
			}
			r.state(page.GetState())
			request.PageToken = page.GetNextPageToken()
			return page.GetTopUps(), request.PageToken != "", nil
		}
	})
}

// GetTopUpPolicy reads an account's top-up policy and the state of its top-ups. If the account does
// not exist or never had a policy, the error is ErrNoTopUpPolicy. An account that is paused before
// its first policy has a policy that is off and has no terms.
func (c *Client) GetTopUpPolicy(ctx context.Context, account string, options ...ReadOption) (*ballastv1.GetTopUpPolicyResponse, error) {
	r := newRead(options)
	request := &ballastv1.GetTopUpPolicyRequest{Account: account, Consistency: r.consistency}
	answer := &ballastv1.GetTopUpPolicyResponse{}
	err := c.Read(ctx, ballastv1.MoneyService_GetTopUpPolicy_FullMethodName, request, answer)
	if hasCode(err, codes.NotFound) {
		err = fmt.Errorf("%w: %q", ErrNoTopUpPolicy, account)
	}
	if err != nil {
		return nil, err
	}
	r.state(answer.GetState())
	return answer, nil
}
