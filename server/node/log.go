package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/ballastdb/ballast/internal/runas"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/server/logstore"
	"github.com/ballastdb/ballast/server/status"
	"github.com/ballastdb/ballast/snapshots"
)

// openIntactLog opens the log, or leaves it closed and notes its damage for loadSnapshot.
func (st *stores) openIntactLog() error {
	err := st.openLog()
	if damaged, ok := errors.AsType[*logstore.DamagedError](err); ok {
		st.logDamage, err = damaged, nil
	}
	return err
}

// openLog opens the log, and reads what this start needs of it.
func (st *stores) openLog() error {
	snapshot, err := snapshots.NewestNamed(st.Host.FS, st.dir.Snapshots())
	if err != nil {
		return fmt.Errorf("open the snapshots: %w", err)
	}
	if found, err := logstore.Find(st.dir.Raft()); err != nil || len(found) == 0 { // Open would make an empty one
		return cmp.Or[error](err, &logstore.DamagedError{Reason: errors.New("its files are missing")})
	}
	log, err := logstore.Open(logstore.Options{
		Dir: st.dir.Raft(), Kind: logstore.Kind(st.Config.LogStore),
		Logger: st.Logger.Named("log"), Fatal: st.room.Fatal,
		Room: st.room.FindRoom(st.dir.WAL()), Fits: st.room.RoomFor(st.dir.WAL()),
		WriteLimit: st.Config.LogWriteLimit, BeforeWrite: st.Host.BeforeLogWrite,
	})
	if err != nil {
		return refuseKind(st.dir.Root(), err)
	}
	if err := log.VerifyStart(snapshot, st.dir.Applied()); err != nil {
		return errors.Join(err, log.Close())
	}
	st.log = log
	st.undo.pushClose("close the raft log", st.log.Close)
	st.cache = logstore.NewCache(st.log, logstore.CacheBytes)
	st.asyncLog = logstore.NewAsyncLogStore(st.cache, st.log.StoreLogs)
	st.undo.pushClose("write the rest of the raft log", st.asyncLog.Close)
	return nil
}

// attachLog tells the log what is applied and what snapshots contain. Otherwise it would keep
// nothing for other members.
func (st *stores) attachLog() {
	st.log.Attach(logstore.Hooks{
		Applied: func() uint64 {
			index, _ := st.machine.Applied()
			return index
		},
		Snapshot: st.snapshots.NewestSnapshot, Damaged: st.snapshots.Store.NoteDamage,
	})
}

func (co *consensus) startTrimmingLog() error {
	co.spawn("end waiting for the retention settings", func(ctx context.Context) {
		co.room.TrimLog(ctx, co.log, co.machine, co.raft.CurrentTerm)
	})
	return nil
}

// snapshotWanted asks for a snapshot if another member needs one of at least an index, and the next
// one would reach it.
func (st *stores) snapshotWanted(index uint64) {
	if applied, _ := st.machine.Applied(); applied >= index && st.snapshots.NewestIndex() < index {
		st.snapshots.Store.NoteDamage()
	}
}

// refuseDamagedLog turns damage in the log into a refusal of the data directory.
func (st *stores) refuseDamagedLog(err error) error {
	if damaged, ok := errors.AsType[*logstore.DamagedError](err); ok {
		return st.dir.RefuseDamagedLog(damaged)
	}
	return err
}

// refuseKind turns an error about a log of the wrong kind into a refusal of the data directory.
func refuseKind(dir string, err error) error {
	var kind *logstore.KindError
	if !errors.As(err, &kind) {
		return err
	}
	var found []string
	for _, k := range kind.Found {
		found = append(found, string(k))
	}
	convert := runas.Member(fmt.Sprintf("ballastd convert-log --data-dir %s --log-store %s", dir, kind.Wanted))
	remedy := fmt.Sprintf("start it with log_store = %q, as it was; or convert the log, while this member is stopped: %s", found[0], convert)
	if len(found) > 1 {
		remedy = "a conversion was cut short, run it again: " + convert
	}
	return &datadir.RefusedError{
		Problem: datadir.OtherLog, Dir: dir, Expected: "a raft log of the kind " + string(kind.Wanted) + ", as log_store says",
		Found: "one of the kind " + strings.Join(found, " and one of the kind "), Remedy: remedy,
	}
}

// logWrites returns the number of writes to the log so far and their total time.
func (st *stores) logWrites() (count uint64, total time.Duration) {
	w := st.log.Status().Writes
	return w.Count, w.Total
}

// pinnedFor bounds how long the log is kept for a member that is brought up to date, in case the
// pin is never released.
const pinnedFor = 12 * time.Hour

// pinLog keeps the log from a snapshot's index on until release is called.
func (st *stores) pinLog(index uint64) (release func()) {
	return st.log.Pin(index, time.Now().Add(pinnedFor)).Release
}

func (st *stores) logFacts() *status.LogFacts {
	now := st.log.Status()
	f := &status.LogFacts{Kind: string(now.Kind), First: now.First, Last: now.Last, Bytes: now.Bytes, Pins: len(now.Pins)}
	if !now.Oldest.IsZero() {
		f.Age = max(time.Since(now.Oldest), 0)
	}
	f.Writes = status.Distribution{Count: now.Writes.Count, Sum: now.Writes.Total, Below: map[time.Duration]uint64{}}
	sum := uint64(0)
	for i, count := range now.Writes.Buckets[:len(now.Writes.Buckets)-1] { // the last one has no bound
		sum += count
		f.Writes.Below[logstore.LatencyBound(i)] = sum
	}
	return f
}
