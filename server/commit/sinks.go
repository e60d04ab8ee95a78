package commit

import (
	"context"

	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/fsm/sinks"
)

// SaveSink creates or replaces a sink, if the stored one still has s.Revision.
func (p *Proposer) SaveSink(ctx context.Context, s *sinks.Sink) error {
	_, err := p.propose(ctx, func(now int64, version uint32) ([]byte, error) {
		return proposal.EncodeSaveSink(now, version, s)
	})
	return err
}

// DeleteSink removes a sink.
func (p *Proposer) DeleteSink(ctx context.Context, name string) error {
	_, err := p.propose(ctx, func(now int64, version uint32) ([]byte, error) {
		return proposal.EncodeDeleteSink(now, version, name)
	})
	return err
}
