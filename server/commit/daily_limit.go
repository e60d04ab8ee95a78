package commit

import (
	"context"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/proposal"
)

// SetDailyLimit sets a ledger's daily limit for staff.
func (p *Proposer) SetDailyLimit(ctx context.Context, limit format.DailyLimit) error {
	_, err := p.propose(ctx, func(now int64, version uint32) ([]byte, error) {
		return proposal.EncodeDailyLimit(now, version, limit), nil
	})
	return err
}
