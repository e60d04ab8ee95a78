package commit

import (
	"context"

	"github.com/ballastdb/ballast/fsm/codenames"
	"github.com/ballastdb/ballast/fsm/proposal"
)

// NameCode gives a code a name. If the state refuses, the error wraps that of
// codenames.Table.Apply.
func (p *Proposer) NameCode(ctx context.Context, c codenames.Change) error {
	_, err := p.propose(ctx, func(now int64, version uint32) ([]byte, error) {
		return proposal.EncodeNameCode(now, version, c)
	})
	return err
}
