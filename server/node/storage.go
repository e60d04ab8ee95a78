package node

import (
	"context"
	"fmt"
	"time"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/guard"
	"github.com/ballastdb/ballast/internal/resources"
	"github.com/ballastdb/ballast/internal/vfs"
	"github.com/ballastdb/ballast/server/access"
	"github.com/ballastdb/ballast/server/audit"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/server/diskpolicy"
	"github.com/ballastdb/ballast/server/logstore"
	"github.com/ballastdb/ballast/snapshots"
)

// stores is a member's data directory and what is kept in it.
type stores struct {
	*process
	room *diskpolicy.Room

	dir       *datadir.Dir
	audit     *audit.Log
	log       *logstore.Store
	logDamage *logstore.DamagedError // why log is not open yet
	cache     *logstore.Cache
	asyncLog  *logstore.AsyncLogStore // the log that raft writes to, in front of cache
	machine   *fsm.FSM
	snapshots *snapshots.RaftStore
}

// lockTimeout is how long a start waits for another process to release the data directory.
const lockTimeout = 10 * time.Second

func (st *stores) openDataDir(ctx context.Context) (err error) {
	st.dir, err = datadir.InspectWhenFree(ctx, st.Config.DataDir, lockTimeout, func(holder string) {
		st.Logger.Warn("the data directory is locked by another process; waiting for that process to end", "by", holder, "timeout", lockTimeout)
	})
	if err != nil {
		return err
	}
	st.undo.pushClose("release the data directory", st.dir.Close)
	st.identify(st.dir.Identity())
	return checkConfigured(st.Config, st.dir.Identity())
}

func (st *stores) openRoom() error {
	st.room.Open(st.dir.Layout, resources.DiskConfig{
		FS: vfs.OS{}, Low: st.Config.DiskLow, Reserve: st.Config.DiskReserve, Logger: st.Logger.Named("disk"),
	})
	st.spawn("end the watch over the disk space", st.room.Run)
	return nil
}

func (st *stores) openAudit() (err error) {
	st.audit, err = audit.Open(vfs.OS{}, st.dir.Audit())
	if err != nil {
		return err
	}
	st.undo.pushClose("close the audit log", st.audit.Close)
	st.security.Guard.Audit = st.recorder().Denied
	return nil
}

// recorder returns the recorder of operators' actions.
func (st *stores) recorder() *audit.Recorder {
	return audit.NewRecorder(audit.Config{Log: st.audit, By: access.Caller, Clock: st.timeOfDay, Logger: st.Logger.Named("audit")})
}

func (st *stores) openStateMachine(awaited func() bool, others fsm.SearchFunc) (err error) {
	st.machine, err = fsm.Open(fsm.Config{
		Dir: st.dir.Root(), FS: vfs.WatchReads(st.Host.FS, &st.diskReads), Logger: st.Logger.Named("fsm"),
		Fatal: st.fatalInMachine, Room: st.room.FindRoom(st.dir.Journal()), RoomFor: st.room.RoomFor, Awaited: awaited, Others: others,
		Panics: st.Panics,
	})
	if err != nil {
		return err
	}
	st.undo.pushClose("close the state machine", st.machine.Close)
	st.spawn("stop waiting for the entry of an earlier crash", st.forgetCrash)
	return nil
}

// logTime returns the latest log time of the state.
func (st *stores) logTime() (t int64) {
	st.machine.Read(func(s *ledger.State) { t = s.LogTime() })
	return t
}

// inRoster reports whether this member's state has reached the entry that records the member.
func (st *stores) inRoster() bool {
	_, ok := st.machine.Member(string(st.id))
	return ok
}

// openSnapshots opens the snapshots, and makes sure that the log continues where the latest one
// ends. It needs the state machine, which receives the snapshots of other members.
func (st *stores) openSnapshots(pace func(bytes int), mustReload func(pages uint64) (bool, error)) error {
	store, err := snapshots.Open(st.Host.FS, st.dir.Snapshots())
	if err != nil {
		return fmt.Errorf("open the snapshots: %w", err)
	}
	st.undo.pushClose("close the snapshots", store.Close)
	st.snapshots = snapshots.NewRaftStore(snapshots.RaftConfig{
		Store: store, Owner: st.owner(), Admit: st.admitInstall, MustReload: mustReload, Damaged: st.foundDamaged,
		Pace: pace, Room: st.room.RoomForSnapshot, Logger: st.Logger.Named("snapshots"), Fatal: st.Fatal,
	})
	st.undo.pushClose("drop the staged snapshot", st.snapshots.Close)
	st.attachLog()
	return st.refuseDamagedLog(logstore.Reconcile(st.log, st.snapshots, st.Logger.Named("log")))
}

// guardOwnSnapshot: an own snapshot that ends after a newer install sets raft's last index back.
const guardOwnSnapshot guard.Name = "own-snapshot-first"

// admitInstall refuses a snapshot from the leader that would remove acknowledged data. It runs in
// raft's own goroutine, so the log does not change meanwhile. This member's own snapshot counts as
// in progress until raft has recorded its index. If raft recorded it after a newer one was
// installed, its last index would go backwards.
func (st *stores) admitInstall(index, term uint64) error {
	if err := st.beyondLog(index, term); err != nil {
		return err
	}
	if st.machine.Snapshotting() && guard.On(guardOwnSnapshot) {
		return fmt.Errorf("the snapshot of index %d, term %d is not installed while this member takes its own snapshot", index, term)
	}
	return nil
}

// beyondLog refuses a snapshot that ends before the log does.
func (st *stores) beyondLog(index, term uint64) error {
	last, err := st.cache.LastIndex()
	if err != nil {
		return fmt.Errorf("read the raft log: %w", err)
	}
	if last >= index && guard.On("install-log") {
		return fmt.Errorf("the snapshot of index %d, term %d is not installed, because the log reaches index %d "+
			"and may contain acknowledged entries",
			index, term, last)
	}
	return nil
}

// foundDamaged records that the latest snapshot is damaged on disk. The next snapshot repairs this.
func (st *stores) foundDamaged(*snapshots.DamagedError) {
	st.snapshots.Store.NoteDamage()
}

// covered returns index and term of the latest snapshot if the log is empty, or begins after an
// entry. That is so after the member received a snapshot, or lost old entries of its log.
func (st *stores) covered(previous uint64) (index, term uint64) {
	if first, err := st.log.FirstIndex(); err != nil || first > 0 && first <= max(previous, 1) {
		return 0, 0
	}
	return st.snapshots.NewestSnapshot()
}

// configurationIndex returns the log index of the latest configuration that was applied here or
// came with a snapshot. After a snapshot from another member, the entries before it were never
// applied here.
func (st *stores) configurationIndex() uint64 {
	index := st.machine.SnapshotStats().Configuration
	list, err := st.snapshots.List()
	if err == nil && len(list) > 0 {
		index = max(index, list[0].ConfigurationIndex)
	}
	return index
}

// owner returns what receives snapshots into the state machine.
func (st *stores) owner() diskpolicy.RaisingOwner {
	return diskpolicy.RaisingOwner{Machine: st.machine, Dir: st.dir, Logger: st.Logger}
}
