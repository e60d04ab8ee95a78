package offline

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"
	"uuid"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/roster"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/server/logstore"
	"github.com/ballastdb/ballast/snapshots/backup"
	"github.com/ballastdb/ballast/snapshots/backup/content"
	"github.com/ballastdb/ballast/transport"
)

// RestoreOptions say where to restore, and the identity of the new member.
type RestoreOptions struct {
	// Dir is the new data directory. It must be missing, empty, or left by an interrupted restore
	// or init.
	Dir string
	// ClusterID is the cluster's lasting name. If it is the old one, certificates stay valid, and
	// the restore begins a new recovery epoch, which members of the old history cannot join.
	ClusterID uuid.UUID
	// Name is the first member's name. MemberAddress is where others will reach it.
	Name, MemberAddress string
	// LogKind is the kind of its raft log.
	LogKind string
	// HoldGrace is how long, from now, open holds last at least.
	HoldGrace time.Duration
	// KeepTokens leaves the tokens on. It has an effect only with the old ClusterID.
	KeepTokens bool
	// HasPeers says that the member is configured with peers. These may have run with its ClusterID
	// even if the source has another one, so the restore begins a new recovery epoch then too.
	HasPeers bool
	// Stopped returns an error if a member of an old history is running, and otherwise describes
	// those of which it cannot tell. It is called before and after a restore that begins a new
	// recovery epoch. With the old ClusterID, the second call has the members in the state.
	Stopped func(ctx context.Context, self datadir.Identity, old []roster.Member) (silent []string, err error)
	Logger  hclog.Logger
	// Progress gets the number of bytes read so far. May be nil.
	Progress func(read uint64)
}

// Restored describes a data directory that a restore has made.
type Restored struct {
	Identity datadir.Identity
	// KeepsName means that the cluster id is that of the source.
	KeepsName bool
	// Point is the restored state. Accounts includes system accounts. Entries is the length of the
	// journal, without what has expired.
	Point             fsm.Point
	Accounts, Entries uint64
	// ClusterVersion is that of the source.
	ClusterVersion uint32
	// Silent describes old members that did not answer, and may still have their data.
	Silent []string
	// Stopped says before which fatal entry of an archive the restore has stopped, or is empty.
	Stopped string
	Aftercare
}

// source is a backup or an archive.
type source struct {
	kind string // "backup" or "archive"
	// cluster is the lasting name of its cluster. epoch is the highest that it knows of for the
	// restored cluster's name.
	cluster uuid.UUID
	epoch   uint64
	// hasNewID means that the archive has a history with the restored cluster's id.
	hasNewID bool
	// origin is the new cluster's roster.Precautions.Origin.
	origin string
	// stopsEarly means that the operator has chosen the moment.
	stopsEarly bool
	// fill makes the snapshot and the journal durable, and returns their verified state.
	fill func(content.Place) (*fsm.Copy, error)
}

// RestoreBackup makes a data directory from a backup, for the only voter of a new history. The
// member starts as leader with the state, ids and journal of the backup. The identity is written
// last, so after any earlier failure a start refuses the directory as half-initialised. If the file
// is not a backup, nothing is created.
func RestoreBackup(ctx context.Context, from io.Reader, o RestoreOptions) (*Restored, error) {
	r, err := backup.NewReader(from)
	if err != nil {
		return nil, err
	}
	cluster, _ := uuid.Parse(r.About().ClusterID) // zero is the id of no cluster
	fill := func(place content.Place) (*fsm.Copy, error) {
		summary, err := content.Restore(r, place, o.Progress)
		if err != nil {
			return nil, err
		}
		return summary.State, nil
	}
	return o.restore(ctx, source{kind: "backup", cluster: cluster, origin: cluster.String(), fill: fill})
}

func (o RestoreOptions) restore(ctx context.Context, from source) (*Restored, error) {
	member, keepsName := NewMember{ClusterID: o.ClusterID, Name: o.Name}, o.ClusterID == from.cluster
	newEpoch := keepsName || o.HasPeers || from.hasNewID
	if newEpoch {
		member.Epoch = nextEpoch(from.epoch, time.Now())
	}
	r := &Restored{KeepsName: keepsName}
	r.Identity = newIdentity(member)
	stopped := func(old []roster.Member) (err error) {
		if !keepsName { // they are another cluster's, which may go on running
			old = nil
		}
		if newEpoch {
			r.Silent, err = o.Stopped(ctx, r.Identity, old)
		}
		return err
	}
	if err := stopped(nil); err != nil {
		return nil, err
	}
	only := raft.Server{
		Suffrage: raft.Voter, ID: transport.ServerID(o.Name, r.Identity.Incarnation), Address: raft.ServerAddress(o.MemberAddress),
	}
	create := func(layout datadir.Layout) error {
		state, err := from.fill(content.Place{Snapshots: layout.Snapshots(), Journal: layout.Journal(), Only: only, Logger: o.Logger})
		if err != nil {
			return err
		}
		if err := stopped(state.Members()); err != nil {
			return err
		}
		_, r.Accounts = state.Counts()
		r.ClusterVersion = state.ClusterVersion()
		r.Point, r.Entries = state.Point(), state.Journal().Sequence-state.Begin().Sequence
		first, err := r.Aftercare.plan(state, from, r.Identity, o, time.Now())
		if err != nil {
			return err
		}
		if err := makeLog(layout, o.LogKind, o.Logger, r.Point.Term, first...); err != nil {
			return err
		}
		return record(layout, "Restore", restoreRecord{
			Source: from.kind, SourceCluster: from.cluster, Sequence: r.Point.Journal.Sequence, LogTime: time.Unix(0, r.Point.LogTime).UTC(),
			Index: r.Point.Index, KeepTokens: o.KeepTokens && keepsName,
		})
	}
	var failed error // reads better without the steps of Init in front
	err := datadir.Init(o.Dir, r.Identity, func(layout datadir.Layout) error {
		failed = create(layout)
		return failed
	})
	if refused, ok := errors.AsType[*datadir.RefusedError](err); ok && refused.Problem == datadir.Initialised {
		refused.Remedy = fmt.Sprintf("if it has the old history, stop its member, keep the data (mv -T %s %[1]s.old), and restore again; "+
			"if it is restored already, %s", refused.Dir, refused.Remedy)
	}
	return r, cmp.Or(failed, err)
}

// VerifyBackup reads a whole backup and checks everything: see content.Verify.
func VerifyBackup(from io.Reader, progress func(read uint64)) (*content.Summary, error) {
	r, err := backup.NewReader(from)
	if err != nil {
		return nil, err
	}
	return content.Verify(r, progress)
}

// makeLog makes a member's raft log with its first entries, if any. term is the term to store in
// it, because new entries must have a later term than the snapshot before them. 0: none.
func makeLog(layout datadir.Layout, kind string, logger hclog.Logger, term uint64, first ...*raft.Log) error {
	// Write errors are returned below as well, and nothing is running yet that would have to stop.
	log, err := logstore.Open(logstore.Options{Dir: layout.Raft(), Kind: logstore.Kind(kind), Logger: logger, Fatal: func(error) {}})
	if err != nil {
		return err
	}
	if term > 0 {
		err = log.SetUint64([]byte(logstore.TermKey), term)
	}
	for _, entry := range first {
		if err == nil {
			err = log.StoreLog(entry)
		}
	}
	if closed := log.Close(); err == nil {
		err = closed
	}
	return err
}
