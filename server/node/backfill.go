package node

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/resources"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/status"
	"github.com/ballastdb/ballast/snapshots/repair"
	"github.com/ballastdb/ballast/transport"
)

// backfilling gets from other members the history that this one lacks.
type backfilling struct {
	*consensus

	backfill *repair.Backfill
	growth   atomic.Pointer[resources.Growth] // nil: not measured yet
	// searchesFirst is the place in the configuration of the member that last searched its history
	// for this one.
	searchesFirst atomic.Int32
}

// startBackfill fetches missing journal entries from other members, at the lowest priority. It also
// starts writing appended entries to disk.
func (bf *backfilling) startBackfill() error {
	bf.spawn("end writing the journal back", bf.machine.WriteBackJournal)
	bf.spawn("end removing expired journal entries", bf.machine.ReclaimJournal)
	bf.spawn("end the watch over expired journal entries", bf.reclaimWhenLow)
	bf.spawn("end compressing the journal", bf.compressJournal)
	bf.backfill = repair.NewBackfill(repair.BackfillConfig{
		Journal: bf.machine, Room: bf.room.roomToTakeIn, Sources: bf.journalSources, Rate: func() uint64 {
			return bf.machine.Upkeep().BackfillRate
		},
		Logger: bf.Logger.Named("backfill"),
	})
	bf.spawn("end fetching missing journal entries", bf.backfill.Run)
	bf.spawn("end measuring the growth of history", bf.watchGrowth)
	return nil
}

// journalSources returns the other members, the leader last.
func (bf *backfilling) journalSources() []repair.Source {
	future := bf.raft.GetConfiguration()
	if future.Error() != nil {
		return nil
	}
	_, leader := bf.raft.LeaderWithID()
	var sources, last []repair.Source
	for _, m := range future.Configuration().Servers {
		switch m.ID {
		case bf.id:
		case leader:
			last = append(last, bf.journalSource(m))
		default:
			sources = append(sources, bf.journalSource(m))
		}
	}
	return append(sources, last...)
}

func (bf *backfilling) journalSource(m raft.Server) repair.Source {
	return repair.Source{Name: string(m.ID), Fetch: func(ctx context.Context, after uint64, maxBytes int, got func([]byte) error) error {
		return bf.transport.FetchJournal(ctx, m, after, maxBytes, got)
	}}
}

// journalServer serves the journal to other members.
type journalServer struct{ machine *fsm.FSM }

// SendJournal implements transport.Journal.
func (s journalServer) SendJournal(after uint64, maxBytes int, send func([]byte) error) error {
	err := s.machine.SendJournal(after, maxBytes, send)
	if errors.Is(err, fsm.ErrMissing) || errors.Is(err, fsm.ErrExpired) || errors.Is(err, fsm.ErrUnknownEntry) {
		err = fmt.Errorf("%w: %w", transport.ErrNotHere, err)
	}
	return err
}

// searchElsewhere asks the other members, one after the other, for the entries of operations with
// these ids, because this member cannot search all of its history. It begins with the member that
// answered last, so that a silent one does not delay every write.
func (bf *backfilling) searchElsewhere(ctx context.Context, ids [][]byte, through uint64) ([][]byte, error) {
	failed := errors.New("no other member could search its history")
	servers, first := bf.servers(), int(bf.searchesFirst.Load())
	for i := range servers {
		place := (first + i) % len(servers)
		s := servers[place]
		if s.ID == bf.id {
			continue
		}
		entries, err := bf.transport.SearchHistory(ctx, s.ID, s.Address, ids, through)
		if err == nil {
			bf.searchesFirst.Store(int32(place))
			return entries, nil
		}
		failed = errors.Join(failed, fmt.Errorf("%s: %w", cluster.Name(s.ID), err))
	}
	return nil, failed
}

func (bf *backfilling) journalFacts() *status.JournalFacts {
	f := &status.JournalFacts{}
	bf.machine.Read(func(s *ledger.State) {
		f.Entries, f.Bytes = s.Sequence()-s.Beginning().Sequence, s.JournalBytes()-s.Beginning().Bytes
	})
	p := bf.backfill.Progress()
	f.Holes = p.Holes
	f.MissingEntries = p.Entries
	f.MissingBytes = p.Bytes
	f.Filled = p.Fetched
	f.Source, _, _ = strings.Cut(p.From, "/")
	f.Unindexed = bf.machine.Unindexed()
	if err := bf.machine.IndexErr(); err != nil {
		f.IndexProblem = err.Error()
	}
	return f
}
