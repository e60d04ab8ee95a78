package integrity

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/integrity/repair"
	"github.com/ballastdb/ballast/server/status"
	"github.com/ballastdb/ballast/transport"
)

// BackfillConfig configures a Backfill.
type BackfillConfig struct {
	ID      raft.ServerID
	Machine *fsm.FSM
	// Servers returns the members of raft's latest configuration, and Leader the one that leads.
	Servers func() []raft.Server
	Leader  func() raft.ServerID
	Members interface {
		FetchJournal(ctx context.Context, from raft.Server, r transport.JournalRequest, got func(transport.JournalPiece) error) error
		SearchHistory(ctx context.Context, at raft.Server, ids [][]byte, through uint64, holdEnds bool) ([][]byte, error)
	}
	// Room returns nil if data from other members may be written.
	Room   func() error
	Logger hclog.Logger
}

// Backfill gets from other members the history that this one lacks.
type Backfill struct {
	*repair.Backfill
	cfg BackfillConfig

	// searchesFirst is the place in the configuration of the member that last searched its history
	// for this one.
	searchesFirst atomic.Int32
}

// NewBackfill returns a Backfill. Its Run fetches missing journal entries, at the lowest priority.
func NewBackfill(cfg BackfillConfig) *Backfill {
	bf := &Backfill{cfg: cfg}
	bf.Backfill = repair.NewBackfill(repair.BackfillConfig{
		Journal: cfg.Machine, Room: cfg.Room, Sources: bf.journalSources, Rate: func() uint64 { return cfg.Machine.Upkeep().BackfillRate },
		Logger: cfg.Logger,
	})
	return bf
}

// journalSources returns the other members, the leader last.
func (bf *Backfill) journalSources() []repair.Source {
	leader := bf.cfg.Leader()
	var sources, last []repair.Source
	for _, m := range bf.cfg.Servers() {
		switch m.ID {
		case bf.cfg.ID:
		case leader:
			last = append(last, bf.journalSource(m))
		default:
			sources = append(sources, bf.journalSource(m))
		}
	}
	return append(sources, last...)
}

func (bf *Backfill) journalSource(m raft.Server) repair.Source {
	return repair.Source{Name: string(m.ID), Fetch: func(ctx context.Context, r journal.Request, got func(journal.Piece) error) error {
		request := transport.JournalRequest{
			Sequence: r.After.Sequence, Bytes: r.After.Bytes, Hash: r.After.Hash, MaxBytes: r.MaxBytes, FilesThrough: r.FilesThrough,
		}
		return bf.cfg.Members.FetchJournal(ctx, m, request, func(p transport.JournalPiece) error { return got(journal.Piece(p)) })
	}}
}

// JournalServer serves the journal to other members.
type JournalServer struct{ Machine *fsm.FSM }

// SendJournal implements transport.Journal.
func (s JournalServer) SendJournal(r transport.JournalRequest, send func(transport.JournalPiece) error) error {
	request := journal.Request{
		After: journal.Position{Sequence: r.Sequence, Bytes: r.Bytes, Hash: r.Hash}, MaxBytes: r.MaxBytes, FilesThrough: r.FilesThrough,
	}
	err := s.Machine.SendJournal(request, func(p journal.Piece) error { return send(transport.JournalPiece(p)) })
	if errors.Is(err, fsm.ErrMissing) || errors.Is(err, fsm.ErrExpired) || errors.Is(err, fsm.ErrUnknownEntry) {
		err = fmt.Errorf("%w: %w", transport.ErrNotHere, err)
	}
	return err
}

// SearchElsewhere is an fsm.SearchFunc that asks the other members, one after the other, because
// this member cannot search all of its history. It begins with the member that answered last, so
// that a silent one does not delay every write.
func (bf *Backfill) SearchElsewhere(ctx context.Context, ids [][]byte, through uint64, holdEnds bool) ([][]byte, error) {
	failed := errors.New("none of the other members could search their own history")
	servers, first := bf.cfg.Servers(), int(bf.searchesFirst.Load())
	for i := range servers {
		place := (first + i) % len(servers)
		s := servers[place]
		if s.ID == bf.cfg.ID {
			continue
		}
		entries, err := bf.cfg.Members.SearchHistory(ctx, s, ids, through, holdEnds)
		if err == nil {
			bf.searchesFirst.Store(int32(place))
			return entries, nil
		}
		failed = errors.Join(failed, fmt.Errorf("%s: %w", cluster.Name(s.ID), err))
	}
	return nil, failed
}

// JournalFacts describes the journal for the status.
func (bf *Backfill) JournalFacts() *status.JournalFacts {
	f := &status.JournalFacts{}
	bf.cfg.Machine.Read(func(s *ledger.State) {
		f.Entries, f.Bytes = s.Sequence()-s.Beginning().Sequence, s.JournalBytes()-s.Beginning().Bytes
	})
	p := bf.Progress()
	f.Holes = p.Holes
	f.MissingEntries = p.Entries
	f.MissingBytes = p.Bytes
	f.Filled = p.Fetched
	f.Source, _, _ = strings.Cut(p.From, "/")
	f.Unindexed = bf.cfg.Machine.Unindexed()
	cache := bf.cfg.Machine.IndexCacheUse()
	f.FilterBytes, f.Rereads = cache.FilterBytes, cache.Rereads
	if err := bf.cfg.Machine.IndexErr(); err != nil {
		f.IndexProblem = err.Error()
	}
	return f
}
