package offline

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/archive"
	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/roster"
	"github.com/ballastdb/ballast/internal/durable"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/server/logstore"
)

// joinSuffix ends the name of the folder of new directories until all of them are complete.
const joinSuffix = ".incomplete"

// Write makes the folder into, with a data directory for each listed member under its name. The
// folder appears only when it is complete, so an interrupted join can be repeated.
func (j *Join) Write(into, phrase string) (err error) {
	if j.Doubt != "" && phrase != j.Phrase() {
		return ErrPhrase
	}
	if into, err = j.checkTarget(into); err != nil {
		return err
	}
	epoch, term := j.Members[0].Dir.Identity().RecoveryEpoch, j.highestTerm()
	var more []*raft.Log
	if j.Doubt != "" {
		epoch, term = nextEpoch(epoch, time.Now()), term+1
		if more, err = j.newHistory(term); err != nil {
			return err
		}
	}
	temp := into + joinSuffix
	if err := durable.RemoveAll(temp); err != nil {
		return err
	}
	if err := durable.Mkdir(temp, 0o700); err != nil {
		return err
	}
	for _, m := range j.Listed {
		if err := j.writeMember(m, filepath.Join(temp, m.Dir.Identity().Name), epoch, term, more); err != nil {
			return errors.Join(fmt.Errorf("write the new directory of %s: %w", m.Dir.Identity().Name, err), os.RemoveAll(temp))
		}
	}
	return durable.Rename(temp, into)
}

// checkTarget returns the absolute path of a folder that does not exist yet, and whose making
// touches no old directory.
func (j *Join) checkTarget(into string) (string, error) {
	into, err := filepath.Abs(into)
	if err != nil {
		return "", err
	}
	if _, err := os.Lstat(into); err == nil {
		return "", fmt.Errorf("%s exists already: name a new folder, which this command creates", into)
	}
	parent, err := filepath.EvalSymlinks(filepath.Dir(into))
	if err != nil {
		return "", fmt.Errorf("the parent of %s must exist: %w", into, err)
	}
	within := func(dir, path string) bool {
		rel, err := filepath.Rel(dir, path)
		return err == nil && filepath.IsLocal(rel)
	}
	for _, m := range j.Members {
		old, err := filepath.Abs(m.Dir.Root())
		if err == nil {
			old, err = filepath.EvalSymlinks(old)
		}
		if err != nil {
			return "", err
		}
		if within(old, parent) || within(filepath.Join(parent, filepath.Base(into)+joinSuffix), old) {
			return "", fmt.Errorf("making %s would change the data directory %s: name a folder elsewhere", into, m.Dir.Root())
		}
	}
	return into, nil
}

func (j *Join) highestTerm() uint64 {
	term := j.LastTerm
	for _, m := range j.Members {
		term = max(term, m.Log.Term)
	}
	for _, h := range j.reports() {
		term = max(term, h.Term)
	}
	return term
}

// newHistory returns the first entries of a new recovery epoch, as a recovery writes them: the
// precautions, and a configuration without the absent members.
func (j *Join) newHistory(term uint64) (entries []*raft.Log, err error) {
	var present raft.Configuration
	for _, s := range j.configuration.Servers {
		if !slices.Contains(j.Absent, s) {
			present.Servers = append(present.Servers, s)
		}
	}
	if !slices.ContainsFunc(present.Servers, func(s raft.Server) bool { return s.Suffrage == raft.Voter }) {
		present.Servers[0].Suffrage = raft.Voter
	}
	sequence, err := j.lastSequence()
	if err != nil {
		return nil, err
	}
	id := j.Members[0].Dir.Identity()
	origin := archive.History{Cluster: id.ClusterID, Epoch: id.RecoveryEpoch}
	commands, err := takePrecautions(roster.LostAfter(sequence), roster.Precautions{Origin: origin.String()})
	if err != nil {
		return nil, err
	}
	for i, data := range append(commands, raft.EncodeConfiguration(present)) {
		entries = append(entries, &raft.Log{
			Index: j.Last + 1 + uint64(i), Term: term, Type: raft.LogCommand, Data: data, AppendedAt: time.Now(),
		})
	}
	entries[len(commands)].Type = raft.LogConfiguration
	return entries, nil
}

// lastSequence returns the newest entry of the history that the joined log leads to. The members'
// journals cannot tell, because they may go on beyond it. If no snapshot is whole, the entry is
// that of the newest snapshot, which every later history has too.
func (j *Join) lastSequence() (uint64, error) {
	m := j.newestSnapshot()
	state, err := readSnapshot(m.Dir.Snapshots())
	switch {
	case state == nil:
		return 0, fmt.Errorf("no member can read the manifest of snapshot %d: %w", m.SnapshotIndex, err)
	case m.SnapshotIncomplete:
		return state.Point().Journal.Sequence, nil
	case err != nil:
		return 0, err
	}
	for entry, err := range j.Entries(m.SnapshotIndex + 1) {
		if err == nil {
			_, err = state.Apply(entry, fsm.AllOperations)
		}
		if err != nil {
			return 0, err
		}
	}
	return state.Point().Journal.Sequence, nil
}

// joinRecord is what the audit log says about a join.
type joinRecord struct {
	Index uint64 `json:"index"`
	Doubt string `json:"doubt,omitempty"`
}

// writeMember makes a member's new directory. If the log begins after the member's own snapshot,
// its start fetches a newer one. An empty log would not tell it that, so it gets the newest one
// here.
func (j *Join) writeMember(m *JoinMember, to string, epoch, term uint64, more []*raft.Log) error {
	options := datadir.CloneOptions{Snapshots: m.Dir, Epoch: epoch}
	if m.SnapshotIndex < j.SnapshotIndex && (j.First > j.Last || !slices.Contains(j.Listed, j.newestSnapshot())) {
		options.Snapshots = j.newestSnapshot().Dir
	}
	clone, err := m.Dir.CloneWithoutLog(to, options)
	if err != nil {
		return err
	}
	kind := m.Log.Kind
	for _, other := range j.Members { // if it has lost all files of its log
		kind = cmp.Or(kind, other.Log.Kind)
	}
	if err := j.Joined.Write(clone.Raft(), cmp.Or(kind, logstore.WAL), term, more, j.logger); err != nil {
		return err
	}
	return record(clone, "JoinLogs", joinRecord{Index: j.Last, Doubt: j.Doubt})
}
