package client

import (
	"context"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// History returns the service that `ballast history fill` uses, on the member at endpoint. Its
// calls are plain gRPC: they have no retries and no timeout of their own.
func (o *Operator) History(endpoint string) (ballastv1.HistoryServiceClient, error) {
	l, err := o.c.links.atMember(endpoint)
	if err != nil {
		return nil, failureHere(endpoint, err).asError()
	}
	return ballastv1.NewHistoryServiceClient(l.conn), nil
}

// HistoryLoss returns the entries that no member has. It fails if a member that may have them does
// not answer.
func (o *Operator) HistoryLoss(ctx context.Context) (loss *ballastv1.GetHistoryLossResponse, err error) {
	err = o.c.repeatInHook(ctx, "GetHistoryLoss", func(ctx context.Context, l *link) (err error) {
		loss, err = ballastv1.NewHistoryServiceClient(l.conn).GetHistoryLoss(ctx, &ballastv1.GetHistoryLossRequest{})
		return err
	})
	return loss, err
}

// AcceptHistoryLoss lets all entries up to the last lost one expire. It cannot be undone, and a
// retry of an expired operation can move its money again. The call may be repeated.
func (o *Operator) AcceptHistoryLoss(ctx context.Context, request *ballastv1.AcceptHistoryLossRequest) error {
	return o.c.await(ctx, func(ctx context.Context, l *link) error {
		_, err := ballastv1.NewHistoryServiceClient(l.conn).AcceptHistoryLoss(ctx, request)
		return err
	})
}
