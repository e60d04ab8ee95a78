package offline

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/vfs"
	"github.com/ballastdb/ballast/server/census"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/server/logstore"
	"github.com/ballastdb/ballast/snapshots"
	"github.com/ballastdb/ballast/transport"
)

// JoinMember is a stopped member whose log is joined with others.
type JoinMember struct {
	logstore.Source
	Dir *datadir.Dir
	// SnapshotIncomplete means that its snapshot needs pages from other members.
	SnapshotIncomplete bool
	// RolledBack means that another member remembers more of it than its directory has.
	RolledBack bool

	configuration raft.Configuration // of its snapshot
	heard         []datadir.Heard
	found         census.Findings
}

// ID returns its server id.
func (m *JoinMember) ID() raft.ServerID {
	return transport.ServerID(m.Dir.Identity().Name, m.Dir.Identity().Incarnation)
}

// Join is the plan to make new data directories from those of stopped members, all with one log
// that has the intact entries of theirs. It locks the old directories until Close, and never
// changes them.
type Join struct {
	*logstore.Joined
	Members []*JoinMember
	// Listed has the members that the joined log lists. They get new directories. Absent has those
	// that it lists and whose directories were not given.
	Listed []*JoinMember
	Absent []raft.Server
	// At is when the last entry was written, by the leader's clock. Zero: not known.
	At time.Time
	// Doubt says why acknowledged writes may be missing, and is empty if none can be. With a doubt,
	// the new directories begin a new recovery epoch, without the absent members.
	Doubt string

	configuration raft.Configuration
	logger        hclog.Logger
}

// PlanJoin reads the data directories of stopped members of one cluster.
func PlanJoin(dirs []string, logger hclog.Logger) (_ *Join, err error) {
	j := &Join{logger: logger}
	defer func() {
		if err != nil {
			err = errors.Join(err, j.Close())
		}
	}()
	var sources []logstore.Source
	for _, path := range dirs {
		m, err := j.read(path)
		if err != nil {
			return nil, err
		}
		sources = append(sources, m.Source)
	}
	if j.Joined, err = logstore.Join(sources); err != nil {
		return nil, err
	}
	if err := j.findMembers(); err != nil {
		return nil, err
	}
	for entry, err := range j.Entries(j.Last) {
		if err != nil {
			return nil, err
		}
		j.At = entry.AppendedAt
	}
	j.Doubt = j.doubt()
	return j, nil
}

// Close releases the old directories.
func (j *Join) Close() (err error) {
	for _, m := range j.Members {
		if m.Log != nil {
			err = errors.Join(err, m.Log.Close())
		}
		err = errors.Join(err, m.Dir.Close())
	}
	return err
}

// read adds the member in a data directory.
func (j *Join) read(path string) (*JoinMember, error) {
	d, err := j.inspect(path)
	if err != nil {
		return nil, err
	}
	m := &JoinMember{Dir: d}
	j.Members = append(j.Members, m)
	for _, other := range j.Members[:len(j.Members)-1] {
		switch a, b := other.Dir.Identity(), d.Identity(); {
		case a.ClusterID != b.ClusterID || a.RecoveryEpoch != b.RecoveryEpoch:
			return nil, fmt.Errorf("%s belongs to cluster %s in recovery epoch %d, but %s to cluster %s in epoch %d: leave one of them out",
				other.Dir.Root(), a.ClusterID, a.RecoveryEpoch, d.Root(), b.ClusterID, b.RecoveryEpoch)
		case other.ID() == m.ID():
			return nil, fmt.Errorf("%s and %s both belong to the member %s: give only the newer one", other.Dir.Root(), d.Root(), b.Name)
		}
	}
	if m.Log, err = logstore.Salvage(d.Raft()); err != nil {
		return nil, err
	}
	if m.heard, err = d.Heard(); err != nil {
		j.logger.Warn("the stored reports of the other members cannot be read", "error", err)
	}
	found, err := d.Findings()
	if err != nil {
		return nil, err
	}
	m.found = census.Findings(found)
	if err := m.readState(); err != nil {
		return nil, fmt.Errorf("read %s: %w", d.Root(), err)
	}
	m.Applied = d.Applied()
	m.Log.NoteApplied(m.Applied, m.SnapshotIndex)
	return m, nil
}

// inspect locks a data directory. It replaces the remedies that are meant for a member that starts,
// because they give up data that the join may need.
func (j *Join) inspect(path string) (*datadir.Dir, error) {
	d, err := datadir.InspectForRepair(path)
	refused, ok := errors.AsType[*datadir.RefusedError](err)
	if !ok {
		return d, err
	}
	switch refused.Problem {
	case datadir.WrongOwner, datadir.WrongMode, datadir.Newer: // their remedies are harmless
	case datadir.Locked:
		for _, m := range j.Members {
			if sameFile(m.Dir.Root(), path) {
				return nil, fmt.Errorf("%s and %s are the same directory: give each data directory once", m.Dir.Root(), path)
			}
		}
		refused.Remedy = "stop that process first"
	default:
		refused.Remedy = "give each member's data directory itself (data_dir in its configuration), and check that its disk is mounted; " +
			"if this path is right, keep the directory as it is, and leave it out of the command"
	}
	return nil, err
}

func sameFile(a, b string) bool {
	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(infoA, infoB)
}

// readState reads the member's snapshot.
func (m *JoinMember) readState() error {
	store, err := snapshots.OpenDamaged(vfs.ReadOnly(vfs.OS{}), m.Dir.Snapshots())
	if err != nil {
		return err
	}
	m.SnapshotIndex, m.SnapshotTerm = store.Named()
	m.configuration = store.Configuration()
	if err := store.Close(); err != nil {
		return err
	}
	report, err := snapshots.Check(vfs.OS{}, m.Dir.Snapshots(), true)
	if err != nil {
		return err
	}
	m.SnapshotIncomplete = report.Incomplete
	return nil
}

// newestSnapshot returns the member with the best copy of the newest snapshot.
func (j *Join) newestSnapshot() *JoinMember {
	quality := func(m *JoinMember) int {
		if !m.SnapshotIncomplete {
			return len(m.configuration.Servers) + 1
		}
		return min(len(m.configuration.Servers), 1)
	}
	return slices.MaxFunc(j.Members, func(a, b *JoinMember) int {
		return cmp.Or(cmp.Compare(a.SnapshotIndex, b.SnapshotIndex), cmp.Compare(quality(a), quality(b)))
	})
}

// findMembers finds the configuration at the end of the joined log, and compares the members with
// it.
func (j *Join) findMembers() (err error) {
	var base raft.Configuration
	from := uint64(1)
	for _, m := range j.Members {
		if m.SnapshotIndex >= max(from, j.First)-1 && len(m.configuration.Servers) > 0 {
			base, from = m.configuration, m.SnapshotIndex+1
		}
	}
	if j.configuration, err = logstore.NewestConfiguration(j.Entries(from), base); err != nil {
		return err
	}
	for _, s := range j.configuration.Servers {
		if i := slices.IndexFunc(j.Members, func(m *JoinMember) bool { return m.ID() == s.ID }); i >= 0 {
			j.Listed = append(j.Listed, j.Members[i])
		} else {
			j.Absent = append(j.Absent, s)
		}
	}
	if len(j.Listed) == 0 {
		return fmt.Errorf("these directories can be joined only up to index %d, and none of them was a member by then: "+
			"add the directories of other members, or restore the archive or a backup (docs/runbooks/damaged.md)", j.Last)
	}
	for _, m := range j.Members {
		m.RolledBack = slices.ContainsFunc(j.reports(), func(h datadir.Heard) bool { return h.ID == string(m.ID()) && h.Boots > m.Dir.Boots() })
	}
	return nil
}

// reports returns all that the members have stored of each other's progress.
func (j *Join) reports() (all []datadir.Heard) {
	for _, m := range j.Members {
		all = append(all, m.heard...)
	}
	return all
}

// doubt says why the joined log may lack a committed entry. It lacks none if it would win the votes
// of enough members that every majority has one of them.
func (j *Join) doubt() string {
	for _, m := range j.Members {
		if m.found.KeepsLog() {
			return m.Dir.Identity().Name + " has found that a leader lost committed entries (docs/runbooks/two-histories.md)"
		}
	}
	for _, h := range j.reports() {
		if h.Applied > j.Last {
			return fmt.Sprintf("the cluster had committed its log up to index %d at least", h.Applied)
		}
	}
	voters := 0
	covered := 0
	absent := 0
	forgetful := false
	for _, s := range j.configuration.Servers {
		if s.Suffrage != raft.Voter {
			continue
		}
		voters++
		i := slices.IndexFunc(j.Listed, func(m *JoinMember) bool { return m.ID() == s.ID })
		if i < 0 {
			absent++
			continue
		}
		m := j.Listed[i]
		whole := j.Covers(m.Source) && !m.RolledBack
		if whole {
			covered++
		}
		forgetful = forgetful || !whole || m.Log.TermLost != nil || m.Log.VoteLost != nil
	}
	switch needed := voters - voters/2; {
	case covered < needed && j.Beyond > j.Last:
		return fmt.Sprintf("the logs go on up to index %d", j.Beyond)
	case covered < needed:
		return fmt.Sprintf("it takes the ends of %d voters' logs to be certain, and %d are known", needed, covered)
	case absent > 0 && forgetful:
		return "a member may have forgotten what it has promised to one whose directory is missing"
	}
	return ""
}

// Phrase returns the text that confirms a join with a doubt. It says what is given up.
func (j *Join) Phrase() string { return fmt.Sprintf("give up every change after index %d", j.Last) }
