package fsm

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/ballastdb/ballast/fsm/codenames"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/fsm/roster"
	"github.com/ballastdb/ballast/fsm/settingchanges"
	"github.com/ballastdb/ballast/fsm/sinks"
	"github.com/ballastdb/ballast/fsm/tokens"
	"github.com/ballastdb/ballast/fsm/upkeep"
)

// FirstVersion is the oldest cluster version, with which every log begins. The first leader of a
// new cluster raises it at once. This program supports everything up to SupportedVersion. From
// proposal.HistoryLookupVersion on, ids are looked up in history.
const FirstVersion = 1

// Tables in addition to the ledger's, whose ids are below 192. The ids are part of every stored
// page, so never change or reuse them.
const (
	tableCluster        = 192
	tableCheckpoints    = 193
	tableMembers        = 194
	tableUpkeep         = 195
	tableSettingChanges = 196
	tableTokens         = 197
	tableSinks          = 198
	tableCodeNames      = 199
)

// Layout of the tableCluster record: index 8 | cluster version 4 | zero 4 | marker term 8 | zero 8.
const (
	clusterBytes   = 32
	offVersion     = 8
	offMarkerTerm  = 16
	clusterRecords = 1
)

// ErrVersion: the requested cluster version is below the current one.
var ErrVersion = errors.New("cluster version can only be raised")

// ErrEntriesDue: the cluster version was not raised, because entries about ended grants or renewed
// allowances are still to be written. Reads have shown them by the old rules, which must therefore
// write them.
var ErrEntriesDue = errors.New("grants have just ended or allowances renewed, and their entries are still being written: try again")

// state is everything that is replicated. It is stored in the pages of one space.
type state struct {
	books          *ledger.State
	codeNames      *codenames.Table
	members        *roster.Roster
	cluster        *page.Table
	checkpoints    checkpoints
	upkeep         *upkeep.Table
	settingChanges *settingchanges.Table
	tokens         *tokens.Table
	sinks          *sinks.Table
}

func newState() *state {
	s := &state{books: ledger.New()}
	space := s.books.Space()
	s.cluster = space.Table(tableCluster, clusterBytes)
	s.checkpoints.table = space.Table(tableCheckpoints, checkpointBytes)
	s.members = roster.New(space, tableMembers)
	s.upkeep = upkeep.New(space, tableUpkeep)
	s.settingChanges = settingchanges.New(space, tableSettingChanges)
	s.tokens = tokens.New(space, tableTokens)
	s.sinks = sinks.New(space, tableSinks)
	s.codeNames = codenames.New(space, tableCodeNames)
	return s
}

func (s *state) space() *page.Space { return s.books.Space() }

// rebuild derives what is not stored in pages, after they were loaded, and checks that they are a
// valid state.
func (s *state) rebuild(crew page.Crew) error {
	if n := s.cluster.Len(); n > clusterRecords {
		return fmt.Errorf("the state has %d cluster records, want at most %d", n, clusterRecords)
	}
	if n := s.checkpoints.table.Len(); n > maxCheckpoints {
		return fmt.Errorf("%d checkpoints, want at most %d", n, maxCheckpoints)
	}
	if v := s.version(); v < FirstVersion || v > SupportedVersion {
		return fmt.Errorf("%w: the state has cluster version %d, but this program knows %d to %d",
			proposal.ErrNewerVersion, v, FirstVersion, SupportedVersion)
	}
	if err := s.members.Check(); err != nil {
		return err
	}
	if err := s.upkeep.Check(); err != nil {
		return err
	}
	if err := errors.Join(s.settingChanges.Check(), s.tokens.Rebuild(), s.sinks.Check()); err != nil {
		return err
	}
	if err := s.codeNames.Rebuild(); err != nil {
		return err
	}
	if err := s.books.Rebuild(crew); err != nil {
		return err
	}
	if v := s.books.Version(); v != s.version() {
		return fmt.Errorf("%w: the cluster has version %d, but its books follow the rules of version %d", ledger.ErrState, s.version(), v)
	}
	return nil
}

// version returns the current cluster version.
func (s *state) version() uint32 {
	if s.cluster.Len() == 0 {
		return FirstVersion
	}
	return binary.LittleEndian.Uint32(s.cluster.Get(0)[offVersion:])
}

// markerTerm returns the highest term whose marker was applied.
func (s *state) markerTerm() uint64 {
	if s.cluster.Len() == 0 {
		return 0
	}
	return binary.LittleEndian.Uint64(s.cluster.Get(0)[offMarkerTerm:])
}

// setVersion records a cluster version, and the defaults that come with it.
func (s *state) setVersion(index uint64, version uint32) {
	if s.version() < proposal.Version5 && version >= proposal.Version5 {
		s.upkeep.LiftBackfillRate(index)
	}
	s.setCluster(index, version, s.markerTerm())
}

func (s *state) setCluster(index uint64, version uint32, markerTerm uint64) {
	var rec []byte
	if s.cluster.Len() == 0 {
		_, rec = s.cluster.Append(index)
	} else {
		rec = s.cluster.Begin(0)
	}
	binary.LittleEndian.PutUint32(rec[offVersion:], version)
	binary.LittleEndian.PutUint64(rec[offMarkerTerm:], markerTerm)
	s.cluster.End(0, index)
}

// check rejects a proposal that this program must not continue past. It runs before anything
// changes.
func (s *state) check(p *proposal.Proposal) error {
	if v := s.version(); p.ClusterVersion > v {
		return fmt.Errorf("%w: the proposal was made at cluster version %d, but the state is at version %d",
			proposal.ErrNewerVersion, p.ClusterVersion, v)
	}
	if p.Version > SupportedVersion {
		return fmt.Errorf("%w: the proposal raises the cluster version to %d, but this program knows only versions up to %d",
			proposal.ErrNewerVersion, p.Version, SupportedVersion)
	}
	return nil
}

// apply applies a checked proposal. An error is the answer to the proposer: every member has
// refused the command in the same way.
func (s *state) apply(index, term uint64, p *proposal.Proposal, out *ledger.Output) error {
	err := s.command(index, term, p, out)
	if p.Kind == proposal.KindCheckpoint || s.checkpoints.due(index, s.books.Settings().CheckpointInterval) {
		s.checkpoints.add(index, s.space().Digest())
	}
	return err
}

func (s *state) command(index, term uint64, p *proposal.Proposal, out *ledger.Output) error {
	switch p.Kind {
	case proposal.KindOperations:
		s.books.Apply(index, p.Time, p.Operations, out)
		return nil
	case proposal.KindTick:
		s.books.Apply(index, p.Time, nil, out)
		return nil
	case proposal.KindSettings:
		return s.changeSettings(index, p)
	case proposal.KindSurvey:
		s.books.Surveyed(index, p.Time, p.Early)
		return nil
	case proposal.KindExpire:
		return s.books.Expire(index, p.Time, p.Beginning)
	case proposal.KindAcceptLoss:
		return s.books.AcceptLoss(index, p.Time, p.Beginning)
	case proposal.KindStartClock:
		return s.startTestClock(index, p)
	case proposal.KindAdvanceClock:
		return s.books.AdvanceClock(index, p.Advance)
	}
	s.books.Advance(index, p.Time)
	switch p.Kind {
	case proposal.KindMarker:
		s.setCluster(index, s.version(), max(term, s.markerTerm()))
	case proposal.KindAnnounce:
		return s.members.Put(index, roster.Member(p.Member))
	case proposal.KindAddToken, proposal.KindConfirmToken, proposal.KindRemoveToken, proposal.KindRenewToken:
		return s.changeTokens(index, p)
	case proposal.KindSaveSink:
		return s.sinks.Save(index, p.Sink)
	case proposal.KindDeleteSink:
		s.sinks.Delete(index, p.Sink.Name)
	case proposal.KindForget:
		return s.members.Remove(index, p.Member.ID)
	case proposal.KindNameCode:
		return s.codeNames.Apply(index, p.CodeName)
	case proposal.KindDailyLimit:
		return s.books.SetDailyLimit(index, p.DailyLimit)
	case proposal.KindRaiseVersion:
		if v := s.version(); p.Version < v {
			return fmt.Errorf("%w: the current version is %d, and %d was requested", ErrVersion, v, p.Version)
		}
		if p.Version > s.version() && s.books.HasDue() {
			return ErrEntriesDue
		}
		s.setVersion(index, p.Version)
		s.books.RaiseVersion(index, p.Time, p.Version)
	}
	return nil
}
