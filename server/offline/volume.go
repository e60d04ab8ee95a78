package offline

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/vfs"
	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/server/logstore"
)

// Volume is the data directory of a member that may still be blank. It implements forming.Volume.
// It locks the directory only during a call, so that an operator can restore a backup into it.
type Volume struct {
	dir, logKind string
	logger       hclog.Logger
	identity     datadir.Identity
}

// OpenVolume returns the volume at dir for this member. If raft has never run there but an identity
// exists, the member keeps that incarnation. Otherwise it gets a new one, which is only in memory
// until Prepare.
func OpenVolume(dir string, m NewMember, logKind string, logger hclog.Logger) (*Volume, error) {
	identity := newIdentity(m)
	if found, err := datadir.ReadIdentity(dir); err == nil && found.ClusterID == m.ClusterID && found.Name == m.Name {
		identity = found
	}
	return &Volume{dir: dir, logKind: logKind, logger: logger, identity: identity}, nil
}

// Identity returns the identity that Prepare writes.
func (v *Volume) Identity() datadir.Identity { return v.identity }

// Stage returns what the directory holds. Everything that is neither vacant nor this member's
// unused directory counts as started: a normal start runs on it, or refuses it and says why.
func (v *Volume) Stage() (raftv1.Stage, error) {
	if datadir.Vacant(v.dir) {
		return raftv1.Stage_STAGE_BLANK, nil
	}
	err := v.whileUnused(func(*datadir.Dir, *logstore.Store) error { return nil })
	var refused *datadir.RefusedError
	switch {
	case err == nil:
		return raftv1.Stage_STAGE_PREPARED, nil
	case errors.Is(err, errUsed), errors.As(err, &refused) && refused.Problem != datadir.Locked:
		return raftv1.Stage_STAGE_STARTED, nil
	}
	return raftv1.Stage_STAGE_UNSPECIFIED, err
}

// Prepare makes the data directory for a cluster of this recovery epoch. If the directory is
// prepared already, Prepare only sets its epoch.
func (v *Volume) Prepare(epoch uint64) error {
	if datadir.Vacant(v.dir) {
		v.identity.RecoveryEpoch, v.identity.CreatedAt = epoch, time.Now().UTC().Truncate(time.Second)
		return datadir.Init(v.dir, v.identity, func(layout datadir.Layout) error { return makeLog(layout, v.logKind, v.logger, 0) })
	}
	return v.whileUnused(func(dir *datadir.Dir, _ *logstore.Store) error {
		if dir.Identity().RecoveryEpoch == epoch {
			return nil
		}
		return dir.SetEpoch(epoch)
	})
}

// Found writes the first log entry of a new cluster into the prepared directory, as
// raft.BootstrapCluster does. Unlike that, it can be repeated after a crash between its two writes.
func (v *Volume) Found(voters []raft.Server) error {
	return v.whileUnused(func(_ *datadir.Dir, log *logstore.Store) error {
		if err := log.SetUint64([]byte(logstore.TermKey), 1); err != nil {
			return err
		}
		data := raft.EncodeConfiguration(raft.Configuration{Servers: voters})
		return log.StoreLog(&raft.Log{Index: 1, Term: 1, Type: raft.LogConfiguration, Data: data})
	})
}

// errUsed says that a data directory is not this member's unused one.
var errUsed = errors.New("the data directory is in use by a cluster")

// whileUnused calls do with the locked directory, if it has this member's incarnation, was never
// started, and has neither a snapshot nor a log entry.
func (v *Volume) whileUnused(do func(*datadir.Dir, *logstore.Store) error) (err error) {
	dir, err := datadir.Inspect(v.dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, dir.Close()) }()
	if dir.Boots() > 0 || dir.Identity().Incarnation != v.identity.Incarnation {
		return errUsed
	}
	snapshots, err := os.ReadDir(dir.Snapshots())
	if err != nil {
		return err
	}
	if slices.ContainsFunc(snapshots, func(e os.DirEntry) bool { return e.Name() != vfs.LostFound }) {
		return errUsed
	}
	// Write errors are returned as well, and nothing is running yet that would have to stop.
	log, err := logstore.Open(logstore.Options{Dir: dir.Raft(), Kind: logstore.Kind(v.logKind), Logger: v.logger, Fatal: func(error) {}})
	if err != nil {
		return fmt.Errorf("cannot open the raft log in %s: %w", v.dir, err)
	}
	defer func() { err = errors.Join(err, log.Close()) }()
	last, err := log.LastIndex()
	if err != nil {
		return err
	}
	if last > 0 {
		return errUsed
	}
	return do(dir, log)
}
