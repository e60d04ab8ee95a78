package transport

import (
	"errors"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/guard"
)

// Guards against faults of the raft library.
const (
	// guardOldInstall: raft installs any offered snapshot, even an old one.
	guardOldInstall guard.Name = "old-install"
	guardConflict   guard.Name = "conflicting-log"
	// guardInstallTerm and guardInstallPin are for a leader that brings a member up to date.
	guardInstallTerm guard.Name = "install-term"
	guardInstallPin  guard.Name = "install-pin"
)

// Verdict is how this member's log and state relate to an offered snapshot.
type Verdict uint8

const (
	// Wanted: neither log nor state reaches the snapshot's index. It is staged and installed.
	Wanted Verdict = iota
	// InLog: the log has the entry at the snapshot's index, with the same term. Nothing is staged.
	// The leader gets "success" and continues with the next entry.
	InLog
	// Outgrown: the state has reached the snapshot's index, and the log no longer has that entry.
	// Installing it would roll the state back, so the leader must offer a newer one.
	Outgrown
	// Conflicting: the log has an entry of another term at the snapshot's index. That entry and all
	// after it were never committed. Raft would install the snapshot but still take them for the
	// end of its log, and reject every append after that.
	Conflicting
)

var (
	errOutgrown = errors.New("snapshot refused: this member's state has already reached the snapshot's index; " +
		"the leader must offer a newer snapshot")
	errConflict = errors.New("snapshot postponed: this member's log differs at the snapshot's index; " +
		"the member stops, removes the entries that were never committed, and restarts")
)

// judge decides about an offer. If the snapshot is InLog, it returns the answer for the leader,
// otherwise nil.
func (t *Transport) judge(r *raft.InstallSnapshotRequest) (*raft.InstallSnapshotResponse, error) {
	if now := t.config.CurrentTerm(); r.Term < now {
		return &raft.InstallSnapshotResponse{Term: now}, nil // as raft would
	}
	verdict, err := t.config.Judge(r.LastLogIndex, r.LastLogTerm)
	if err != nil {
		return nil, err
	}
	switch {
	case verdict == Conflicting && guard.On(guardConflict):
		t.config.Conflict(r.LastLogIndex, r.LastLogTerm)
		return nil, errConflict
	case verdict == InLog && guard.On(guardOldInstall):
		return &raft.InstallSnapshotResponse{Term: r.Term, Success: true}, nil
	case verdict == Outgrown && guard.On(guardOldInstall):
		return nil, errOutgrown
	}
	return nil, nil
}
