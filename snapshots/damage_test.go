package snapshots

import (
	"encoding/binary"
	"errors"
	"io/fs"
	"os"
	"path"
	"slices"
	"syscall"
	"testing"

	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/internal/vfs"
	"github.com/ballastdb/ballast/snapshots/pull"
)

func (m *member) packPath(place int) string {
	return path.Join(dir, packName(m.Store.newest.packs[place].number))
}

// flipPage damages the page at a place in the newest snapshot.
func (m *member) flipPage(place int) {
	ref := m.Store.newest.pages[place]
	m.disk.Bytes(m.packPath(int(ref.pack)))[ref.offset+8] ^= 1
}

// inRepair stops a member and opens its disk as a start does that has found damage.
func (m *member) inRepair(t *testing.T) *member {
	t.Helper()
	check(t, errors.Join(m.Close(), m.Store.Close()))
	store, err := OpenDamaged(m.disk, dir)
	check(t, err)
	again := &member{disk: m.disk, owner: &fakeOwner{}}
	again.RaftStore = NewRaftStore(RaftConfig{Store: store, Owner: again.owner, Fatal: func(err error) { t.Error(err) }})
	t.Cleanup(func() { _ = again.Close() })
	return again
}

// complete repairs a member's own snapshot.
func (m *member) complete(t *testing.T, from pull.Puller) error {
	t.Helper()
	own, err := m.Manifest()
	check(t, err)
	return m.Repair(t.Context(), own, 0, from, func(pull.Progress) {})
}

// membersWith returns members that have taken the same snapshot.
func membersWith(t *testing.T, count int, st state) (all []*member) {
	for range count {
		m := newMember(t)
		check(t, m.persist(st))
		all = append(all, m)
	}
	return all
}

// Each page is good on one member only, so every source lacks most of what it is asked for.
func TestMembersInRepairCompleteEachOther(t *testing.T) {
	st := small(9, 4*judgeAfter)
	all := membersWith(t, 4, st)
	for i, m := range all {
		for place := range m.Store.newest.pages {
			if place%len(all) != i {
				m.flipPage(place)
			}
		}
		m.disk.Bytes(m.packPath(0))[i] ^= 1
		m.disk.Bytes(path.Join(dir, m.Store.name))[70] ^= 1
		all[i] = m.inRepair(t)
	}
	check(t, all[0].complete(t, of(all[1:]...)))
	memberOn(t, all[0].disk.Crash(1)).holds(t, st)
}

func TestPageThatIsDamagedEverywhereIsNamed(t *testing.T) {
	all := membersWith(t, 3, small(9, 40))
	for i, m := range all {
		m.flipPage(7)
		m.flipPage(10 + i)
		all[i] = m.inRepair(t)
	}
	before := slices.Clone(all[0].disk.Bytes(all[0].packPath(0)))
	missing, ok := errors.AsType[*MissingError](all[0].complete(t, of(all[1:]...)))
	if want := []page.ID{all[0].Store.newest.id(7)}; !ok || !slices.Equal(missing.Pages, want) || len(missing.Silent) > 0 {
		t.Fatalf("missing: %+v, want only %v", missing, want)
	}
	if !slices.Equal(before, all[0].disk.Bytes(all[0].packPath(0))) {
		t.Error("the failed repair changed the pack")
	}
}

func TestFilesWithoutLostPagesNeedNoOtherMember(t *testing.T) {
	for name, damage := range map[string]func(m *member, manifest string){
		"a pack's header":  func(m *member, _ string) { m.disk.Bytes(m.packPath(0))[9] ^= 1 },
		"a pack is longer": func(m *member, _ string) { overwrite(t, m.disk, m.packPath(0), append(m.disk.Bytes(m.packPath(0)), 1)) },
		"no manifest":      func(m *member, manifest string) { check(t, m.disk.Remove(manifest)) },
		"its version":      func(m *member, manifest string) { m.disk.Bytes(manifest)[8] ^= 4 },
		"both copies": func(m *member, manifest string) {
			clear(m.disk.Bytes(manifest)[600:900])
			m.disk.Bytes(spareName(manifest))[100] ^= 1
		},
	} {
		t.Run(name, func(t *testing.T) {
			m := membersWith(t, 1, small(9, 40))[0]
			damage(m, path.Join(dir, m.Store.name))
			report, err := Check(m.disk, dir, true)
			if _, opened := Open(m.disk, dir); err != nil || len(report.Damage) == 0 || report.Incomplete || opened == nil {
				t.Fatalf("checked: %+v, %v; opened: %v", report, err, opened)
			}
			check(t, m.inRepair(t).complete(t, of()))
			memberOn(t, m.disk.Crash(1)).holds(t, small(9, 40))
		})
	}
}

// overwrite replaces a file. A descriptor that is open still reads the old one.
func overwrite(t *testing.T, disk *vfs.Mem, name string, data []byte) {
	t.Helper()
	check(t, vfs.WriteFile(disk, name, slices.Clone(data), 0o600))
}

func TestScrubFindsWhatWouldFailAStart(t *testing.T) {
	other := membersWith(t, 1, small(9, 41))[0]
	for name, damage := range map[string]func(m *member, pack string){
		"deleted":   func(m *member, pack string) { check(t, m.disk.Remove(pack)) },
		"truncated": func(m *member, pack string) { overwrite(t, m.disk, pack, m.disk.Bytes(pack)[:100]) },
		"header":    func(m *member, pack string) { m.disk.Bytes(pack)[17] ^= 1 },
		"replaced": func(m *member, pack string) {
			data := slices.Clone(m.disk.Bytes(pack))
			data[m.Store.newest.pages[3].offset+8] ^= 1
			overwrite(t, m.disk, pack, data)
		},
		"another manifest": func(m *member, _ string) { overwrite(t, m.disk, path.Join(dir, m.Store.name), other.stream(t)) },
		"the spare copy":   func(m *member, _ string) { m.disk.Bytes(path.Join(dir, spareName(m.Store.name)))[70] ^= 1 },
	} {
		for _, index := range []uint64{9, 10} { // without a newer state, and with one
			t.Run(name, func(t *testing.T) {
				st := small(9, 40)
				m := membersWith(t, 1, st)[0]
				m.stream(t) // it is being served
				damage(m, m.packPath(0))
				if damaged, _ := pass(t, m.Store.Scrub(), nil); len(damaged) != 1 {
					t.Fatalf("found %v", damaged)
				}
				m.Store.NoteDamage()
				st.index = index
				check(t, m.persist(st))
				if damaged, _ := pass(t, m.Store.Scrub(), nil); damaged != nil || m.Store.DamagedIndex() != 0 {
					t.Fatalf("still damaged: %v", damaged)
				}
				memberOn(t, m.disk.Crash(1)).holds(t, st)
				if served, _ := m.Manifest(); !slices.Equal(served, m.Store.newest.encode()) {
					t.Error("the damaged snapshot is still served")
				}
			})
		}
	}
}

// refusingFS fails to open files while err is set.
type refusingFS struct {
	vfs.FS
	err error
}

func (r *refusingFS) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	if r.err != nil {
		return nil, &fs.PathError{Op: "open", Path: name, Err: r.err}
	}
	return r.FS.OpenFile(name, flag, perm)
}

func TestTroubleOfTheHostIsNoDamage(t *testing.T) {
	disk := &refusingFS{FS: membersWith(t, 1, small(9, 40))[0].disk}
	s, err := Open(disk, dir)
	check(t, err)
	for _, errno := range []error{syscall.EMFILE, syscall.ENOMEM, syscall.EACCES} {
		begun := s.Scrub()
		disk.err = nil
		_, _, err := begun.Next(t.Context())
		check(t, err)
		disk.err = errno
		_, _, ofFiles := s.Scrub().Next(t.Context())
		_, _, ofPages := begun.Next(t.Context())
		_, opened := Open(disk, dir)
		_, repairing := OpenDamaged(disk, dir)
		_, checked := Check(disk, dir, true)
		for _, err := range []error{ofFiles, ofPages, opened, repairing, checked} {
			if _, damaged := errors.AsType[*DamagedError](err); damaged || !errors.Is(err, errno) {
				t.Errorf("%v is reported as: %v", errno, err)
			}
		}
	}
	if p := s.packs[s.newest.packs[0].number]; p.unfit.Load() || len(p.bad) > 0 {
		t.Error("something was set aside")
	}
}

func TestNewerFormatIsNoDamage(t *testing.T) {
	m := membersWith(t, 1, small(9, 4))[0]
	b := m.stream(t)
	binary.LittleEndian.PutUint32(b[8:], FormatVersion+1)
	overwrite(t, m.disk, path.Join(dir, m.Store.name), seal(b[:len(b)-hashBytes]))
	for _, open := range []func(vfs.FS, string) (*Store, error){Open, OpenDamaged} {
		_, err := open(m.disk, dir)
		if _, damaged := errors.AsType[*DamagedError](err); damaged || !errors.Is(err, ErrNewerFormat) {
			t.Errorf("opened: %v", err)
		}
	}
}

// A member goes back to an older snapshot. Wherever the power is cut, the next start finds that
// snapshot whole, or can repeat the repair.
func TestRepairGoesBackSafely(t *testing.T) {
	older := small(6, 8)
	a := membersWith(t, 1, older)[0]
	back := func(disk *vfs.Mem) error {
		store, err := OpenDamaged(disk, dir)
		if err != nil {
			return err
		}
		rs := NewRaftStore(RaftConfig{Store: store, Owner: &fakeOwner{}, Fatal: func(error) {}})
		return errors.Join(rs.Repair(t.Context(), a.stream(t), 0, of(a), func(pull.Progress) {}), rs.Close(), store.Close())
	}
	for at, cut := 0, true; cut; at++ {
		b := membersWith(t, 1, older)[0]
		check(t, b.persist(small(9, 8)))
		b.flipPage(0)
		disk, calls := b.disk.Clone(), 0
		cut = false
		disk.Inject(func(vfs.Op) vfs.Fault {
			calls++
			if calls-1 != at {
				return vfs.None
			}
			cut = true
			return vfs.PowerCut
		})
		err := back(disk)
		for seed := range uint64(4) {
			left := disk.Crash(seed)
			if _, newer := left.OpenFile(path.Join(dir, b.Store.name), os.O_RDONLY, 0); err == nil && newer == nil {
				t.Fatalf("call %d: the damaged snapshot is back", at)
			}
			if err != nil {
				check(t, back(left))
			}
			memberOn(t, left).holds(t, older)
		}
	}
}
