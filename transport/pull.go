package transport

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
	"github.com/ballastdb/ballast/snapshots/pull"
)

// puller pulls the pages of one offered snapshot.
type puller struct {
	transport *Transport
	sources   []pull.Source
	priority  *priority

	mu sync.Mutex
	// silent has the members that are not asked before the given time. It never has the leader,
	// which is asked last.
	silent map[raft.ServerID]time.Time
}

var _ pull.Puller = (*puller)(nil)

// newPuller takes the members from the configuration in an offer.
func newPuller(t *Transport, r *raft.InstallSnapshotRequest, h *priority) (*puller, error) {
	configuration, err := decodeConfiguration(r)
	if err != nil {
		return nil, err
	}
	leader := pull.Source{ID: raft.ServerID(r.ID), Address: raft.ServerAddress(r.Addr), Leader: true}
	return &puller{
		transport: t, sources: sourcesOf(configuration, t.config.LocalID, leader), priority: h,
		silent: map[raft.ServerID]time.Time{},
	}, nil
}

// decodeConfiguration decodes a configuration from another member. Raft's own decoder panics on
// invalid bytes.
func decodeConfiguration(r *raft.InstallSnapshotRequest) (configuration raft.Configuration, err error) {
	if len(r.Configuration) == 0 {
		return configuration, nil
	}
	defer func() {
		if recovered := recover(); recovered != nil {
			err = invalid(fmt.Errorf("snapshot: invalid raft configuration of %d bytes: %v", len(r.Configuration), recovered))
		}
	}()
	return raft.DecodeConfiguration(r.Configuration), nil
}

// sourcesOf returns the members from which pages can be pulled, the leader last. A snapshot's
// configuration is no guide to the leader, which may have joined or moved after it was taken.
func sourcesOf(c raft.Configuration, local raft.ServerID, leader pull.Source) []pull.Source {
	var others []pull.Source
	for _, server := range c.Servers {
		if server.ID != local && server.ID != leader.ID {
			others = append(others, pull.Source{ID: server.ID, Address: server.Address})
		}
	}
	return append(others, leader)
}

// Sources implements pull.Puller.
func (p *puller) Sources() []pull.Source { return append([]pull.Source(nil), p.sources...) }

// Pull implements pull.Puller.
func (p *puller) Pull(ctx context.Context, s pull.Source, index, term uint64, wants []byte, got func([]byte) error) error {
	if err := p.wasSilent(s); err != nil {
		return err
	}
	some := false
	for {
		err := p.pull(ctx, s, &raftv1.FetchPagesRequest{Index: index, Term: term, Wants: wants}, func(items []byte) error {
			some = true
			return got(items)
		})
		switch {
		case ctx.Err() != nil:
			return err
		case errors.Is(err, errUrgentNow) && !some:
			continue
		case errors.Is(err, ErrUnreachable):
			p.noteSilent(s)
		}
		return err
	}
}

// errUrgentNow ends a call that has become urgent. The serving member limits its rate as long as
// the call says that it is not.
var errUrgentNow = errors.New("the request has become urgent, so it is sent again with priority")

// pull makes one call, marked urgent if it is at that time.
func (p *puller) pull(ctx context.Context, s pull.Source, r *raftv1.FetchPagesRequest, got func([]byte) error) error {
	until, urgent := p.priority.get()
	if r.Urgent = urgent; !urgent {
		var end context.CancelCauseFunc
		ctx, end = context.WithCancelCause(ctx)
		defer end(nil)
		defer context.AfterFunc(until, func() { end(errUrgentNow) })()
	}
	return p.transport.fetchPages(ctx, raft.Server{ID: s.ID, Address: s.Address}, r, got)
}

func (p *puller) wasSilent(s pull.Source) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if time.Now().Before(p.silent[s.ID]) {
		return fmt.Errorf("pages from %s at %s: %w a moment ago", s.ID, s.Address, ErrUnreachable)
	}
	return nil
}

func (p *puller) noteSilent(s pull.Source) {
	if s.Leader {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.silent[s.ID] = time.Now().Add(p.transport.config.Timeouts.Unreached)
}
