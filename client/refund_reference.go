package client

import (
	"cmp"
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/internal/limits"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// RefundReference gives back what is left of every charge in a reference's total, on an account and
// on those below it. Its options are ID and WithReference. If nothing is left, the amount is 0.
//
// The refund is checked as a whole first, but it is not atomic. After an *UnknownOutcomeError or a
// *RefusedError, repeat it with the same ID. A repeat finishes the refund, gives nothing back
// twice, and leaves newer charges alone. With a *RefusedError it also returns the answer, which
// says what was given back and what is left. If no charge has the reference, the reason is
// ErrUnknownEntry.
func (c *Client) RefundReference(ctx context.Context, account, reference string, options ...OpOption) (*ballastv1.ReferenceRefund, error) {
	op, err := refundOptions(account, reference, options)
	if err != nil {
		return nil, err
	}
	request := &ballastv1.RefundReferenceRequest{
		Account: account, Reference: reference, Id: cmp.Or(op.GetId(), c.NewID()), RefundReference: op.GetReference(),
	}
	var answer *ballastv1.RefundReferenceResponse
	maybe := false
	try := func(ctx context.Context, l *link) (err error) {
		if answer, err = ballastv1.NewCustomerServiceClient(l.conn).RefundReference(ctx, request); err != nil {
			maybe = maybe || failureOf(ctx, "", err).maybe
		}
		return err
	}
	call := Call{Name: "RefundReference", ID: request.GetId(), Account: account}
	err = c.config.hook.around(ctx, call, func(ctx context.Context) error { return c.read(ctx, false, callFunc(try).inOneCluster()) })
	if err != nil && maybe {
		return nil, &UnknownOutcomeError{IDs: []string{request.GetId()}, Cause: err}
	}
	return refundOutcome(answer.GetRefund(), err)
}

// PreviewReferenceRefund says what RefundReference would give back now, and changes nothing. It
// needs the same rights, and returns the same refusals.
func (c *Client) PreviewReferenceRefund(
	ctx context.Context, account, reference string, options ...OpOption,
) (*ballastv1.ReferenceRefund, error) {
	op, err := refundOptions(account, reference, options)
	if err != nil {
		return nil, err
	}
	request := &ballastv1.PreviewReferenceRefundRequest{
		Account: account, Reference: reference, Id: op.GetId(), RefundReference: op.GetReference(),
	}
	answer := &ballastv1.PreviewReferenceRefundResponse{}
	err = c.readInHook(ctx, false, ballastv1.CustomerService_PreviewReferenceRefund_FullMethodName, request, answer)
	return refundOutcome(answer.GetRefund(), err)
}

// refundOptions checks the arguments, and returns an operation that has only the options.
func refundOptions(account, reference string, options []OpOption) (*ballastv1.Operation, error) {
	op := build(&ballastv1.Operation{}, options)
	if err := first(rejection(op), checkAccount("account", account), checkText("reference", reference, limits.Reference)); err != nil {
		return nil, err
	}
	if !proto.Equal(op, &ballastv1.Operation{Id: op.GetId(), Reference: op.GetReference()}) {
		return nil, invalidf("options", "the refund of a reference takes only ID and WithReference")
	}
	return op, nil
}

func refundOutcome(refund *ballastv1.ReferenceRefund, err error) (*ballastv1.ReferenceRefund, error) {
	switch {
	case err != nil:
		return nil, err
	case refund.GetRefusal() != nil:
		return refund, AsRefusal(&ballastv1.Operation{Id: refund.GetOperation()}, refund.GetRefusal())
	}
	return refund, nil
}
