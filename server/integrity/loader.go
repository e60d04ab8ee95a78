package integrity

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/vfs"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/server/diskpolicy"
	"github.com/ballastdb/ballast/server/integrity/repair"
	"github.com/ballastdb/ballast/server/logstore"
	"github.com/ballastdb/ballast/server/status"
	"github.com/ballastdb/ballast/snapshots"
	"github.com/ballastdb/ballast/snapshots/pull"
	"github.com/ballastdb/ballast/transport"
)

// Log is what a Loader needs of the raft log. *logstore.Store implements it.
type Log interface {
	FirstIndex() (uint64, error)
	Contains(index, term uint64) (held, conflict bool, err error)
	Verify(from uint64) error
}

// LoaderConfig configures a Loader.
type LoaderConfig struct {
	ID       raft.ServerID
	Identity transport.Identity
	FS       vfs.FS
	Dir      *datadir.Dir
	Log      Log
	Owner    snapshots.Owner
	// LogKind is the kind of log to write if all files of the old one are lost.
	LogKind logstore.Kind
	// Fits returns an error if a state with this many pages does not fit in memory.
	Fits func(pages uint64) error
	// Connect finds the other members, given the configuration of the damaged snapshot, and serves
	// them pages unless that is nil. end closes the connections.
	Connect func(_ raft.Configuration, pages transport.Pages) (members *transport.Transport, peers []raft.Server, end func() error, err error)
	Room    *diskpolicy.Room
	// Fatal must end the process.
	Fatal  func(error)
	Logger hclog.Logger
}

// Loader loads the latest snapshot before raft runs, and repairs it if need be. The zero value is
// ready for use.
type Loader struct {
	// Loading is the progress of loading the latest snapshot, or of fetching another one.
	Loading diskpolicy.Progress
	// Steps rises while either makes progress.
	Steps atomic.Uint64

	cfg     LoaderConfig
	repairs atomic.Bool                          // another snapshot is being fetched, because the latest cannot be used
	stuck   atomic.Pointer[conditions.Condition] // why the repair cannot go on, or nil
	note    *datadir.Corruption
}

// Note returns the record that the state was wrong in the last run, or nil. Call it after Load.
func (ld *Loader) Note() *datadir.Corruption { return ld.note }

// Load reads and verifies the latest snapshot, so that raft finds it in memory. If it is damaged,
// or the state was found wrong in the last run, the member first repairs it with the other members'
// help, and raft starts only then. Meanwhile, the member only answers how far it is, and serves its
// good pages.
func (ld *Loader) Load(ctx context.Context, cfg LoaderConfig) (err error) {
	ld.cfg = cfg
	if ld.note, err = cfg.Dir.Corruption(); err != nil {
		return err
	}
	damage, err := ld.tryLoading(ctx)
	if errors.Is(err, snapshots.ErrNewerFormat) {
		return &datadir.RefusedError{
			Problem: datadir.Newer, Dir: cfg.Dir.Root(), Expected: "a snapshot in a format that this program reads", Found: err.Error(),
			Remedy: "start the release of ballastd that wrote it",
		}
	}
	if err != nil || damage == nil {
		return err
	}
	ld.cfg.Logger.Error("the newest snapshot is not to be used, so this member first fetches another one from the other members",
		"damage", damage, "to_give_the_member_up_instead", ld.cfg.Dir.Replace())
	ld.repairs.Store(true)
	defer ld.repairs.Store(false)
	if err := ld.repairSnapshot(ctx, ld.note == nil && !errors.Is(damage, fsm.ErrCorruptSnapshot)); errors.Is(err, repair.ErrNoSource) {
		return ld.cfg.Dir.RefuseDamaged(damage)
	} else if err != nil {
		return fmt.Errorf("repair the newest snapshot (%w): %w", damage, err)
	}
	return ld.repaired()
}

// tryLoading loads the latest snapshot. damage is why it cannot be used.
func (ld *Loader) tryLoading(ctx context.Context) (damage, err error) {
	store, err := snapshots.Open(ld.cfg.FS, ld.cfg.Dir.Snapshots())
	var damaged *snapshots.DamagedError
	if errors.As(err, &damaged) {
		return err, nil
	}
	if err != nil {
		return nil, fmt.Errorf("open the snapshots: %w", err)
	}
	of := ld.raftStore(store)
	defer func() { err = errors.Join(err, of.Close(), store.Close()) }()
	if damage := ld.checkCorruptionNote(of.NewestIndex()); damage != nil {
		return damage, nil
	}
	if damage, err := ld.lostBefore(of.NewestIndex()); damage != nil || err != nil {
		return damage, err
	}
	if d, ok := of.Describe(); ok {
		if err := ld.cfg.Fits(uint64(d.Pages)); err != nil {
			ld.cfg.Logger.Error("this member starts, but the kernel may kill it", "because", err)
		}
	}
	began := time.Now()
	said := began
	defer ld.Loading.Begin(of.NewestIndex())()
	err = of.Load(func(done, total int) error {
		ld.Steps.Add(1)
		ld.Loading.Note(pull.Progress{Phase: "loading", PagesTotal: uint64(total), PagesDone: uint64(done)})
		if time.Since(said) > sayLoading {
			said = time.Now()
			ld.cfg.Logger.Info("loading the newest snapshot", "pages", done, "of", total, "after", time.Since(began).String())
		}
		return ctx.Err()
	})
	if errors.As(err, &damaged) || errors.Is(err, fsm.ErrCorruptSnapshot) {
		return err, nil
	}
	if err == nil && of.NewestIndex() > 0 {
		ld.cfg.Logger.Info("the newest snapshot is loaded", "index", of.NewestIndex(), "took", time.Since(began).String())
	}
	return nil, err
}

// lostBefore returns why a snapshot of this index is useless: the log begins after it, so the
// entries between them are lost. A newer snapshot, which reaches the log, solves this.
func (ld *Loader) lostBefore(index uint64) (damage, err error) {
	first, err := ld.cfg.Log.FirstIndex()
	if err != nil {
		return nil, fmt.Errorf("read the raft log: %w", err)
	}
	if first <= index+1 {
		return nil, nil
	}
	return fmt.Errorf("the raft log begins at %d, but the latest snapshot ends at %d: the entries between them are missing", first, index), nil
}

// sayLoading is how often the progress of loading is logged.
const sayLoading = 2 * time.Second

// raftStore returns the snapshots of a store, for loading or repairing them before raft runs.
func (ld *Loader) raftStore(store *snapshots.Store) *snapshots.RaftStore {
	return snapshots.NewRaftStore(snapshots.RaftConfig{
		Store: store, Owner: ld.cfg.Owner, Logger: ld.cfg.Logger.Named("snapshots"), Fatal: ld.cfg.Fatal,
	})
}

// repairSnapshot fetches a snapshot from another member, reusing the undamaged pages of the local
// one. It tries until it succeeds or ctx ends. trusted means that only the local files are at
// fault, and not the state in them. Only then is the local snapshot served, or completed.
func (ld *Loader) repairSnapshot(ctx context.Context, trusted bool) (err error) {
	store, err := snapshots.OpenDamaged(ld.cfg.FS, ld.cfg.Dir.Snapshots())
	if err != nil {
		return err
	}
	to := ld.raftStore(store)
	defer func() { err = errors.Join(err, to.Close(), store.Close()) }()
	damaged, term := store.Named()
	least, err := ld.least(damaged, term, trusted)
	if err != nil {
		return fmt.Errorf("read the raft log: %w", err)
	}
	var pages transport.Pages
	var own []byte
	if trusted {
		pages = to
		if own, err = to.Manifest(); err != nil {
			return err
		}
	}
	members, peers, end, err := ld.cfg.Connect(store.Configuration(), pages)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, end()) }()
	offer, err := repair.Snapshot(ctx, repair.SnapshotConfig{
		Peers: peers, Members: members, Least: least, Own: own, Damaged: damaged, Stuck: ld.noteStuck, Logger: ld.cfg.Logger.Named("repair"),
		Install: func(ctx context.Context, manifest []byte, from pull.Puller, progress func(pull.Progress)) error {
			offer, err := snapshots.ReadOffer(manifest)
			if err == nil && offer.Index < damaged { // the log must make up for the difference
				err = ld.cfg.Log.Verify(offer.Index)
			}
			if err != nil {
				return err
			}
			defer ld.Loading.Begin(offer.Index)()
			return to.Repair(ctx, manifest, least, from, func(p pull.Progress) {
				if p.PagesDone > p.PagesReused {
					ld.stuck.Store(nil)
				}
				ld.Steps.Add(1)
				ld.Loading.Note(p)
				progress(p)
			})
		},
		Alive: func() { ld.Steps.Add(1) },
	})
	if err != nil {
		return err
	}
	ld.cfg.Logger.Info("the newest snapshot is repaired", "index", offer.Index, "term", offer.Term, "digest", offer.Digest.String())
	return nil
}

// least returns the lowest index of a snapshot that may replace the damaged one. An older snapshot
// will do only if the log leads from it to the damaged one, so that nothing committed is lost.
func (ld *Loader) least(damaged, term uint64, trusted bool) (uint64, error) {
	first, err := ld.cfg.Log.FirstIndex()
	if err != nil {
		return 0, err
	}
	least := max(first, 1) - 1
	if held, _, err := ld.cfg.Log.Contains(damaged, term); trusted && held && err == nil {
		return least, nil
	}
	return max(least, damaged), nil
}

// noteStuck records what no member could send, and logs it if that is news.
func (ld *Loader) noteStuck(lack *snapshots.MissingError) {
	if lack == nil {
		ld.stuck.Store(nil)
		return
	}
	ld.noteCondition("the snapshot cannot be repaired", describeLack(lack))
}

// noteCondition records why the start cannot go on, and logs it if that is news.
func (ld *Loader) noteCondition(message string, now conditions.Condition) {
	if before := ld.stuck.Swap(&now); before == nil || *before != now {
		ld.cfg.Logger.Error(message, "because", now.String())
	}
}

// StartingFacts returns the status of a member that is starting.
func (ld *Loader) StartingFacts() status.Facts {
	f := status.StartingFacts(ld.repairs.Load(), ld.Loading.Facts())
	if stuck := ld.stuck.Load(); stuck != nil && ld.repairs.Load() {
		f.Conditions = append(f.Conditions, *stuck)
	}
	return f
}

// repaired removes the note, because the state has come from another member.
func (ld *Loader) repaired() error {
	ld.note = nil
	return ld.cfg.Dir.ClearCorruption()
}

// checkCorruptionNote checks whether the state was found wrong in the last run. If the latest
// snapshot is from before that time, it is trusted once: the member computes and compares
// everything after it again. Otherwise the data on disk may be wrong too, and damage says so.
func (ld *Loader) checkCorruptionNote(newest uint64) (damage error) {
	if ld.note == nil {
		return nil
	}
	ld.cfg.Logger.Warn("the state of this member was wrong in its last run", "reason", ld.note.Reason, "index", ld.note.Index,
		"right_until", ld.note.Agreed, "times", ld.note.Times, "newest_snapshot", newest)
	if newest == 0 || newest <= ld.note.Agreed && ld.note.Times < 2 {
		ld.cfg.Logger.Info("the latest snapshot is older than the fault: the state is computed again from there")
		return nil
	}
	return fmt.Errorf("the snapshot of index %d may contain the wrong state found at index %d: %s", newest, ld.note.Index, ld.note.Reason)
}
