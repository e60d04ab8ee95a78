package offline

import (
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/copies"
	"github.com/ballastdb/ballast/internal/runas"
	"github.com/ballastdb/ballast/internal/vfs"
	"github.com/ballastdb/ballast/server/census"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/server/logstore"
	"github.com/ballastdb/ballast/snapshots"
	"github.com/ballastdb/ballast/transport"
)

// Survivor describes the data of a member, for a recovery without the others.
type Survivor struct {
	// Dir is its data directory, or empty if it is on another host. Identity is the member in it.
	Dir      string
	Identity datadir.Identity
	// Running means that it was asked, so its snapshot and journal were not checked. Untold means
	// that its release does not say where its log ends.
	Running, HasLeader, Untold bool
	// Index and Term are the end of its log or, if that is empty, its latest snapshot. Of two
	// members with the same history, the one with the higher term, or at equal terms the higher
	// index, has every acknowledged entry that the other has.
	Index, Term uint64
	// At is when the latest change was written, by the leader's clock. Zero: not known.
	At time.Time
	// Snapshot is the index of its latest snapshot. 0: there is none.
	Snapshot uint64
	// Members lists the members in its latest configuration.
	Members []raft.Server
	// CurrentTerm is the latest term that it has seen.
	CurrentTerm uint64
	// Damage is the damage in the latest snapshot, which makes the state unusable.
	// Missing is the damage in the journal.
	Damage, Missing []Finding
	// Log is the damage in the raft log, or nil.
	Log *logstore.DamagedError
	// History says which entries of the journal it has. It is zero if its release does not say.
	History copies.Holding
	// Condemned is not nil if its state was found wrong.
	Condemned *datadir.Corruption
	// LaterEpoch is a later recovery epoch that it has met on LaterMember. 0: none.
	LaterEpoch  uint64
	LaterMember string
	// RolledBack has the server ids of the members that it knows to have lost entries.
	RolledBack []string

	// applied is the newest entry of its journal or snapshot. Any later history has that one too.
	applied uint64
	// heard has the newest index that each member told it to have applied, by server id.
	heard map[string]uint64
}

// Beyond reports whether s has, or may have, an acknowledged entry that o lacks.
func (s *Survivor) Beyond(o *Survivor) bool {
	return s.Term > o.Term || s.Term == o.Term && s.Index > o.Index
}

func (s *Survivor) id() raft.ServerID {
	return transport.ServerID(s.Identity.Name, s.Identity.Incarnation)
}

// Survey examines the data directory of a stopped member without changing it. It reads the whole
// latest snapshot.
func Survey(dir string, logger hclog.Logger) (s *Survivor, err error) {
	look, err := LookAt(dir, true)
	if err != nil {
		return nil, err
	}
	d, err := datadir.InspectForRepair(dir)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	s = &Survivor{Dir: d.Root(), Identity: d.Identity(), History: look.holding(), Log: look.Log}
	if s.Log != nil {
		return s, nil
	}
	for i, f := range look.Findings() { // those of the snapshot come first
		if i < len(look.Snapshots.Damage) {
			s.Damage = append(s.Damage, f)
		} else if !f.Harmless {
			s.Missing = append(s.Missing, f)
		}
	}
	if s.Condemned, err = d.Corruption(); err != nil || len(s.Damage) > 0 {
		return s, err
	}
	if err := s.readCensus(d, logger); err != nil {
		return nil, err
	}
	log, err := openStopped(d, logger)
	if errors.As(err, &s.Log) {
		return s, nil
	}
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, log.Close()) }()
	store, err := snapshots.Open(vfs.OS{}, d.Snapshots())
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, store.Close()) }()
	s.At = look.At
	s.applied = max(look.Journal.End.Sequence, look.Needed.Sequence)
	return s, s.read(log, snapshots.NewRaftStore(snapshots.RaftConfig{Store: store}))
}

// readCensus reads what the member knows about the others.
func (s *Survivor) readCensus(d *datadir.Dir, logger hclog.Logger) error {
	found, err := d.Findings()
	if err != nil {
		return err
	}
	s.LaterEpoch = found.Epoch
	s.LaterMember = found.By
	s.RolledBack = census.Findings(found).Losers()
	heard, err := d.Heard()
	if err != nil {
		logger.Warn("the stored reports of the other members cannot be read", "error", err)
	}
	s.heard = map[string]uint64{}
	for _, h := range heard {
		s.heard[h.ID] = h.Applied
	}
	return nil
}

// openStopped opens the log of a stopped member.
func openStopped(d *datadir.Dir, logger hclog.Logger) (*logstore.Store, error) {
	kinds, err := logstore.Find(d.Raft())
	if err != nil {
		return nil, err
	}
	if len(kinds) != 1 {
		return nil, fmt.Errorf("raft log in %s: expected one kind of log, found %v: a conversion was cut short, "+
			"run it again (%s)", d.Raft(), kinds, runas.Member("ballastd convert-log"))
	}
	var failed error
	log, err := logstore.Open(logstore.Options{Dir: d.Raft(), Kind: kinds[0], Logger: logger, Fatal: func(err error) { failed = err }})
	return log, errors.Join(err, failed)
}

// read reads raft's data.
func (s *Survivor) read(log *logstore.Store, of *snapshots.RaftStore) error {
	list, err := of.List()
	if err != nil {
		return err
	}
	_, configuration, err := logstore.ConfigurationsOnDisk(log, list)
	if err != nil {
		return err
	}
	s.Members = configuration.Servers
	if s.CurrentTerm, err = logstore.CurrentTerm(log); err != nil {
		return err
	}
	if len(list) > 0 {
		s.Snapshot, s.Index, s.Term = list[0].Index, list[0].Index, list[0].Term
	}
	last, err := log.LastIndex()
	if err != nil || last <= s.Index {
		return err
	}
	var entry raft.Log
	if err := log.GetLog(last, &entry); err != nil {
		return fmt.Errorf("cannot read entry %d of the raft log: %w", last, err)
	}
	s.Index, s.Term = entry.Index, entry.Term
	if !entry.AppendedAt.IsZero() {
		s.At = entry.AppendedAt
	}
	return nil
}
