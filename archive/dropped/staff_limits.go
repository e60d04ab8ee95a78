package dropped

import (
	"context"
	"errors"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/archive/oldhistory"
	"github.com/ballastdb/ballast/client"
)

// StaffLimits returns the limits for staff at the old history's end that the cluster lacks, or has
// with another amount. Changes of these limits have no entries. It needs the role operator.
func (l *Loss) StaffLimits(ctx context.Context) (lost []oldhistory.StaffLimit, _ error) {
	for _, old := range l.Old.StaffLimits {
		limit, err := l.client.Operator().DailyLimit(ctx, old.Ledger)
		said, _ := errors.AsType[*client.StatusError](err)
		ledgerIsLost := said != nil && said.Code == codes.NotFound
		if err != nil && !ledgerIsLost {
			return nil, err
		}
		live := int64(oldhistory.NoLimit)
		if limit != nil {
			live = *limit
		}
		if live != old.Amount {
			lost = append(lost, old)
		}
	}
	return lost, nil
}
