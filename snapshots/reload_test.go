package snapshots

import (
	"bytes"
	"errors"
	"fmt"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/long"
	"github.com/ballastdb/ballast/internal/vfs"
	"github.com/ballastdb/ballast/snapshots/pull"
)

// stageOnly stages a snapshot without memory for two states, and returns what the next run loads.
func (m *member) stageOnly(index uint64, manifest []byte, from pull.Puller) ([]byte, error) {
	m.MustReload = func(uint64) (bool, error) { return true, nil }
	_, err := m.stage(index, bytes.NewReader(manifest), from)
	if staged, ok := errors.AsType[*pull.ReloadError](err); ok {
		return staged.Manifest, nil
	}
	return nil, errors.Join(err, errIncomplete)
}

// startAgain closes the store and opens it again, with an owner that has no state.
func (m *member) startAgain() error {
	if err := errors.Join(m.Close(), m.Store.Close()); err != nil {
		return err
	}
	store, err := Open(m.disk, dir)
	if err != nil {
		return err
	}
	m.owner = &fakeOwner{}
	m.RaftStore = NewRaftStore(RaftConfig{Store: store, Owner: m.owner, Fatal: m.Fatal})
	return nil
}

// reload takes in a snapshot without memory for two states.
func (m *member) reload(t *testing.T, index uint64, manifest []byte, from pull.Puller) error {
	t.Helper()
	staged, err := m.stageOnly(index, manifest, from)
	if err != nil {
		return err
	}
	if err := m.startAgain(); err != nil {
		return err
	}
	return m.LoadStaged(t.Context(), staged, func(pull.Progress) {})
}

// Staging on disk builds no state and publishes nothing. It still fetches only what has changed,
// and its pages survive a power cut.
func TestStagingOnDiskBuildsNoState(t *testing.T) {
	a, b := newMember(t), newMember(t)
	check(t, a.persist(large(9)))
	check(t, b.persist(large(7)))
	from := of(a)
	staged, err := b.stageOnly(9, a.stream(t), from)
	check(t, err)
	if len(b.owner.next) > 0 || len(b.owner.room) > 0 || b.owner.aborted != 1 || from.asked["a"] != 90 {
		t.Errorf("the owner got %d pages and reserved %d; %d pages were fetched", len(b.owner.next), len(b.owner.room), from.asked["a"])
	}
	b = memberOn(t, b.disk.Crash(1))
	b.holds(t, large(7))
	check(t, b.startAgain())
	check(t, b.LoadStaged(t.Context(), staged, func(pull.Progress) {}))
	b.holds(t, large(9))
	if len(b.owner.next) != 1000 || b.owner.committed != 1 {
		t.Errorf("the owner got %d pages, and verified them %d times", len(b.owner.next), b.owner.committed)
	}
}

// A page that is intact only in memory is saved before the memory is freed.
func TestStagingOnDiskSavesPagesThatAreDamagedOnDisk(t *testing.T) {
	a, b := newMember(t), newMember(t)
	check(t, a.persist(large(9)))
	check(t, b.persist(large(7)))
	b.disk.Bytes(packs(t, b)[0])[b.Store.newest.pages[50].offset] ^= 1
	check(t, b.reload(t, 9, a.stream(t), of(a)))
	b.holds(t, large(9))
}

func TestStagedSnapshotIsPublishedOnlyIfItIsValid(t *testing.T) {
	a, b := newMember(t), newMember(t)
	check(t, a.persist(large(9)))
	check(t, b.persist(large(7)))
	staged, err := b.stageOnly(9, a.stream(t), of(a))
	check(t, err)
	check(t, b.startAgain())
	b.owner.refuse = errBroken
	if err := b.LoadStaged(t.Context(), staged, func(pull.Progress) {}); !errors.Is(err, errBroken) || b.owner.aborted != 1 {
		t.Errorf("a state that its owner refuses: %v, dropped %d times", err, b.owner.aborted)
	}
	memberOn(t, b.disk.Clone()).holds(t, large(7))
}

// TestReloadFaults lets every call fail that changes the disk, while a snapshot is staged on disk,
// the store is opened again, and the snapshot is loaded. A start then finds the old snapshot or the
// new one, whole, and takes the new one in.
func TestReloadFaults(t *testing.T) {
	long.Sweep(t)
	a := newMember(t)
	old, newest := small(6, 12), small(9, 14)
	check(t, a.persist(newest))
	manifest := a.stream(t)
	for name, memory := range map[string]state{"memory as on the disk": old, "memory ahead of the disk": small(8, 14)} {
		for _, fault := range []vfs.Fault{vfs.Fail, vfs.FailPersisted, vfs.PowerCut} {
			for at := 0; ; at++ {
				b := newMember(t)
				check(t, b.persist(old))
				b.set(memory)
				calls := 0
				b.disk.Inject(func(vfs.Op) vfs.Fault {
					if calls++; calls-1 == at {
						return fault
					}
					return vfs.None
				})
				err := b.reload(t, 9, manifest, of(a))
				b.disk.Inject(nil)
				if calls <= at {
					check(t, err)
					if calls < 15 {
						t.Errorf("%s: only %d calls", name, calls)
					}
					break
				}
				var disks []*vfs.Mem
				for seed := range vfs.Seeds(3) {
					disks = append(disks, b.disk.Crash(seed+uint64(at)<<16))
				}
				if fault != vfs.PowerCut {
					disks = append(disks, b.disk.Clone())
				}
				for i, disk := range disks {
					t.Run(fmt.Sprintf("%s, fault %d at call %d, disk %d", name, fault, at, i), func(t *testing.T) {
						c := memberOn(t, disk)
						if err != nil && c.NewestIndex() < newest.index {
							c.holds(t, old)
							check(t, c.reload(t, 9, manifest, of(a)))
						}
						memberOn(t, c.disk.Crash(4)).holds(t, newest)
					})
				}
			}
		}
	}
}
