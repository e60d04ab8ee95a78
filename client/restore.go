package client

import (
	"context"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// WithMadeBy names the operation that made the entry of a reversal, or of a chargeback by number.
// If another one made it, the error is ErrUnknownEntry. After a restore, the cluster requires this
// for the numbers that the lost history may have had too.
func WithMadeBy(operationID string) OpOption { return withField("WithMadeBy", "made_by", operationID) }

// Precautions reads what restores and recoveries have left for an operator.
func (o *Operator) Precautions(ctx context.Context) (answer *ballastv1.GetPrecautionsResponse, err error) {
	err = o.c.repeat(ctx, func(ctx context.Context, l *link) (err error) {
		answer, err = ballastv1.NewRestoreServiceClient(l.conn).GetPrecautions(ctx, &ballastv1.GetPrecautionsRequest{})
		return err
	})
	return answer, err
}

// AllowWorkers lets a restored or recovered cluster charge cards and send events.
func (o *Operator) AllowWorkers(ctx context.Context) error {
	return o.c.repeat(ctx, func(ctx context.Context, l *link) error {
		_, err := ballastv1.NewRestoreServiceClient(l.conn).AllowWorkers(ctx, &ballastv1.AllowWorkersRequest{})
		return err
	})
}

// SetLostNumbers says how far the sequence numbers of a lost history went. Entries with higher
// numbers can then be reversed without WithMadeBy.
func (o *Operator) SetLostNumbers(ctx context.Context, request *ballastv1.SetLostNumbersRequest) error {
	return o.c.repeat(ctx, func(ctx context.Context, l *link) error {
		_, err := ballastv1.NewRestoreServiceClient(l.conn).SetLostNumbers(ctx, request)
		return err
	})
}
