package node

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/server/status"
	"github.com/ballastdb/ballast/snapshots"
	"github.com/ballastdb/ballast/snapshots/pull"
	"github.com/ballastdb/ballast/snapshots/repair"
)

// loader loads the latest snapshot before raft runs, and repairs it if need be.
type loader struct {
	*storage
	memory    *memoryWatch
	integrity *integrity

	// loading is the progress of loading the latest snapshot. repairs is set while another one is
	// fetched, because the latest cannot be used.
	loading install
	repairs atomic.Bool
	steps   atomic.Uint64 // rises while either makes progress
}

// loadSnapshot reads and verifies the latest snapshot, so that raft finds it in memory. If it is
// damaged, or the state was found wrong in the last run, the member does not use an older one. It
// first fetches a newer one from another member, and raft starts only then. Meanwhile, the member
// only answers how far it is.
func (ld *loader) loadSnapshot(ctx context.Context) error {
	damage, err := ld.tryLoading(ctx)
	if err != nil || damage == nil {
		return err
	}
	ld.Logger.Error("the newest snapshot is not to be used: this member first fetches another one from the other members",
		"damage", damage, "to_give_the_member_up_instead", ld.dir.Replace())
	ld.repairs.Store(true)
	defer ld.repairs.Store(false)
	if err := ld.repairSnapshot(ctx); errors.Is(err, repair.ErrNoSource) {
		return ld.dir.RefuseDamaged(damage)
	} else if err != nil {
		return fmt.Errorf("repair the newest snapshot (%w): %w", damage, err)
	}
	return ld.integrity.repaired()
}

// tryLoading loads the latest snapshot. damage is why it cannot be used.
func (ld *loader) tryLoading(ctx context.Context) (damage, err error) {
	store, err := snapshots.Open(ld.Host.FS, ld.dir.Snapshots())
	var damaged *snapshots.DamagedError
	if errors.As(err, &damaged) {
		return err, nil
	}
	if err != nil {
		return nil, fmt.Errorf("open the snapshots: %w", err)
	}
	of := ld.raftStore(store)
	defer func() { err = errors.Join(err, of.Close(), store.Close()) }()
	if damage, err := ld.integrity.checkCorruptionNote(of.NewestIndex()); damage != nil || err != nil {
		return damage, err
	}
	if damage, err := ld.lostBefore(of.NewestIndex()); damage != nil || err != nil {
		return damage, err
	}
	if d, ok := of.Describe(); ok {
		if err := ld.memory.fits(uint64(d.Pages)); err != nil {
			ld.Logger.Error("this member starts, but the kernel may kill it", "because", err)
		}
	}
	began := time.Now()
	said := began
	defer ld.loading.begin(of.NewestIndex())()
	err = of.Load(func(done, total int) error {
		ld.steps.Add(1)
		ld.loading.note(pull.Progress{Phase: "loading", PagesTotal: uint64(total), PagesDone: uint64(done)})
		if time.Since(said) > sayLoading {
			said = time.Now()
			ld.Logger.Info("loading the newest snapshot", "pages", done, "of", total, "after", time.Since(began).String())
		}
		return ctx.Err()
	})
	if errors.As(err, &damaged) || errors.Is(err, fsm.ErrCorruptSnapshot) {
		return err, nil
	}
	if err == nil && of.NewestIndex() > 0 {
		ld.Logger.Info("the newest snapshot is loaded", "index", of.NewestIndex(), "took", time.Since(began).String())
	}
	return nil, err
}

// lostBefore returns why a snapshot of this index is useless: the log begins after it, so the
// entries between them are lost. A newer snapshot, which reaches the log, solves this.
func (ld *loader) lostBefore(index uint64) (damage, err error) {
	first, err := ld.log.FirstIndex()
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
func (ld *loader) raftStore(store *snapshots.Store) *snapshots.RaftStore {
	return snapshots.NewRaftStore(snapshots.RaftConfig{
		Store: store, Owner: raisingOwner{ld.storage}, Logger: ld.Logger.Named("snapshots"), Fatal: ld.Fatal,
	})
}

// repairSnapshot fetches a snapshot from another member, reusing the undamaged pages of the local
// one. It tries until it succeeds or ctx ends.
func (ld *loader) repairSnapshot(ctx context.Context) (err error) {
	store, err := snapshots.OpenDamaged(ld.Host.FS, ld.dir.Snapshots())
	if err != nil {
		return err
	}
	to := ld.raftStore(store)
	defer func() { err = errors.Join(err, to.Close(), store.Close()) }()
	members, err := ld.callers()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, members.Close()) }()
	defer members.StopCalls()
	first, err := ld.log.FirstIndex()
	if err != nil {
		return fmt.Errorf("read the raft log: %w", err)
	}
	peers := ld.knownPeers(store.Configuration())
	endSearch := run(func(ctx context.Context) { // the others may have moved
		for wait.For(ctx, addressesEvery) == nil {
			found, _ := ld.search(ctx, peers)
			members.Redirect(peers, found)
		}
	})
	defer func() { err = errors.Join(err, endSearch()) }()
	offer, err := repair.Snapshot(ctx, repair.SnapshotConfig{
		Peers: peers, Members: members, Least: max(store.Least(), max(first, 1)-1),
		Logger: ld.Logger.Named("repair"),
		Install: func(ctx context.Context, manifest []byte, from pull.Puller, progress func(pull.Progress)) error {
			offer, err := snapshots.ReadOffer(manifest)
			if err != nil {
				return err
			}
			defer ld.loading.begin(offer.Index)()
			return to.Repair(ctx, manifest, from, func(p pull.Progress) {
				ld.steps.Add(1)
				ld.loading.note(p)
				progress(p)
			})
		},
		Alive: func() { ld.steps.Add(1) },
	})
	if err != nil {
		return err
	}
	ld.Logger.Info("the newest snapshot is repaired", "index", offer.Index, "term", offer.Term, "digest", offer.Digest.String())
	return nil
}

// startingFacts returns the status of a member that is starting.
func (ld *loader) startingFacts() status.Facts {
	return status.StartingFacts(ld.repairs.Load(), ld.loading.facts())
}
