package snapshots

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"path"
	"slices"
	"testing"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/internal/testing/long"
	"github.com/ballastdb/ballast/internal/testing/slow"
)

// conditions say which snapshots the tests' members take.
type conditions struct {
	version uint32
	raised  uint64 // before this index, the cluster version is 4
	period  int    // each index changes one of this many records
}

var under = conditions{version: format.Version4, period: 8}

func (c conditions) versionAt(index uint64) uint32 {
	if index < c.raised {
		return format.Version4
	}
	return c.version
}

// compressFrom raises the cluster version at an index, for one test. Few records change, so there
// are patches.
func compressFrom(t *testing.T, index uint64) {
	t.Helper()
	before := under
	t.Cleanup(func() { under = before })
	under = conditions{version: format.Version5, raised: index, period: 128}
}

// TestCompressedInBulk repeats the tests of models, power cuts and damage with blocks and patches.
func TestCompressedInBulk(t *testing.T) {
	long.Sweep(t)
	compressFrom(t, 0)
	for name, test := range map[string]func(*testing.T){
		"model": TestStoreAgainstModel, "damage": TestDamage, "load": TestLoad, "scrub": TestScrubReadsAllAndNamesWhatIsDamaged,
		"staging model": TestStagingAgainstModel, "staging faults": TestStagingFaults, "lies": TestLyingSource,
		"damaged source": TestDamagedSource, "repair faults": TestRepairFaults, "repair": TestRepairUsesWhatIsGood,
		"probe": TestProbe,
	} {
		t.Run(name, test)
	}
	t.Run("faults", func(t *testing.T) { // one page stays, one is patched, and their pack is rewritten
		faultsBetween(t, state{index: 5, tables: [2][]uint64{{1, 2, 3, 4, 5, 5, 5}}},
			state{index: 99, tables: [2][]uint64{{1, 6, 99, 99, 99, 99, 99}}})
	})
}

// TestVersionIsRaised repeats them with a plain snapshot or staging area before a compressed one.
func TestVersionIsRaised(t *testing.T) {
	slow.Test(t)
	compressFrom(t, 9)
	t.Run("faults", TestFaults)
	t.Run("staging faults", TestStagingFaults)
}

func TestFilesFollowTheClusterVersion(t *testing.T) {
	compressFrom(t, 9)
	a, b := newMember(t), newMember(t)
	for i, index := range []uint64{8, 9} {
		check(t, a.persist(small(index, 6)))
		token, err := b.stage(index, bytes.NewReader(a.stream(t)), of(a))
		check(t, err)
		if got := b.disk.Bytes(b.area.listPath())[8]; int(got) != i+1 {
			t.Errorf("at index %d, the staging area has version %d", index, got)
		}
		check(t, b.hand(index, token))
		for _, m := range []*member{a, b} {
			disk := memberOn(t, m.disk.Clone()).disk
			names, err := disk.ReadDir(dir)
			check(t, err)
			for _, name := range names {
				if got := disk.Bytes(path.Join(dir, name))[8]; int(got) != i+1 {
					t.Errorf("at index %d, %s has version %d", index, name, got)
				}
			}
		}
	}
}

// patchedMember has the snapshot small(7, 6), whose first page has a patch.
func patchedMember(t *testing.T) *member {
	t.Helper()
	compressFrom(t, 0)
	m := newMember(t)
	check(t, m.persist(small(5, 6)))
	check(t, m.persist(small(7, 6)))
	if ref := m.Store.newest.pages[0]; !ref.patched() || ref.patch.pack == ref.pack {
		t.Fatalf("no patch in a pack of its own: %+v", ref)
	}
	return m
}

// part returns the file that has a part of a page, and the part's bytes in it.
func (m *member) part(e extent) (string, []byte) {
	file := path.Join(dir, packName(m.Store.newest.packs[e.pack].number))
	return file, m.disk.Bytes(file)[e.offset:][:e.length]
}

// The block under a patch may have an erased value, so the receiver must not store that block.
func TestBlocksTravelAsTheyAreStored(t *testing.T) {
	a, b := patchedMember(t), newMember(t)
	from := of(a)
	_, err := b.stage(7, bytes.NewReader(a.stream(t)), from)
	check(t, err)
	b = memberOn(t, b.disk.Crash(1)) // nothing is pulled twice
	check(t, b.install(7, a.stream(t), from))
	b.holds(t, small(7, 6))
	for i, theirs := range a.Store.newest.pages {
		ours := b.Store.newest.pages[i]
		_, sent := a.part(theirs.extent)
		if _, kept := b.part(ours.extent); ours.patched() || bytes.Equal(sent, kept) == theirs.patched() {
			t.Errorf("page %d is %+v at the source, and %+v at the receiver", i, theirs, ours)
		}
	}
	if m := a.Store.newest; from.sent["a"] > int(m.LiveBytes())+6*m.Pages() {
		t.Errorf("%d bytes were sent for %d on disk", from.sent["a"], m.LiveBytes())
	}
}

// wrongBlockMember has the snapshot small(5, 6), whose first block is wrong but fits its CRC.
func wrongBlockMember(t *testing.T) *member {
	t.Helper()
	compressFrom(t, 0)
	m := newMember(t)
	check(t, m.persist(small(5, 6)))
	_, block := m.part(m.Store.newest.pages[0].extent)
	block[4] ^= 8 // its width
	binary.LittleEndian.PutUint32(block, crc32.Checksum(block[4:], castagnoli))
	return m
}

// A source checks only the CRC of a block that it sends as it is stored. If the block was wrong
// before it got its CRC, the receiver notices, and the source must learn of the damage too.
func TestASourceLearnsOfAWrongBlock(t *testing.T) {
	leader := wrongBlockMember(t)
	var told []error
	leader.Damaged = func(err *DamagedError) { told = append(told, err) }

	err := newMember(t).install(5, leader.stream(t), of(leader))
	if missing, ok := errors.AsType[*MissingError](err); !ok || len(missing.Pages) != 1 || len(told) == 0 {
		t.Fatalf("want one missing page and a report of damage; got %v and %v", err, told)
	}
	next := state{index: 6, tables: small(5, 6).tables}
	check(t, leader.persist(next))
	joiner := newMember(t)
	check(t, joiner.install(6, leader.stream(t), of(leader)))
	joiner.holds(t, next)
}

func TestARepairGetsThePagesBehindAWrongBlock(t *testing.T) {
	source, m := wrongBlockMember(t), newMember(t)
	check(t, m.persist(small(5, 6)))
	file, _ := m.part(m.Store.newest.pages[0].extent)
	check(t, errors.Join(m.Close(), m.Store.Close(), m.disk.Remove(file)))
	_, _, err := mend(t, m.disk, source.stream(t), of(source))
	if missing, ok := errors.AsType[*MissingError](err); !ok || len(missing.Pages) != 1 || len(missing.Silent) != 0 {
		t.Errorf("want one missing page, and no silent source; got %#v", err)
	}
}

// A receiver of 0.5.0 never asks for plain pages instead.
func TestAWrongBlockIsNotServedOnceItIsKnown(t *testing.T) {
	m := wrongBlockMember(t)
	pass(t, m.Store.Scrub(), nil)
	var missing chunk
	missing.begin(0)
	missing.missing()
	wants := encodeWants(compressed, []want{{id: page.ID{Table: 1}, index: m.Store.newest.pages[0].index}})
	var got []byte
	check(t, m.ServePages(t.Context(), 5, 1, wants, func(items []byte) error {
		got = append(got, items...)
		return nil
	}))
	if !bytes.Equal(got, missing.b) {
		t.Errorf("the answer has %d bytes, so it has the page", len(got))
	}
}

func TestOldWantsGetPlainPages(t *testing.T) {
	id := page.ID{Table: 1}
	var plainPage chunk
	m := patchedMember(t)
	plainPage.begin(0)
	plainPage.page(content(id, 7), stored{}, 0, 0)
	var got []byte
	check(t, m.ServePages(t.Context(), 7, 1, encodeWants(plain, []want{{id: id, index: 7}}), func(items []byte) error {
		got = append(got, items...)
		return nil
	}))
	if !bytes.Equal(got, plainPage.b) {
		t.Errorf("the answer has %d bytes, the plain page %d", len(got), len(plainPage.b))
	}
}

func TestDamageOfAPatchedPage(t *testing.T) {
	ref := patchedMember(t).Store.newest.pages[0]
	for _, at := range []extent{ref.extent, ref.patch} {
		damaged := func() (*member, string) {
			m := patchedMember(t)
			file, part := m.part(at)
			part[len(part)/2] ^= 1
			return m, file
		}
		m, file := damaged()
		report, err := Check(m.disk, dir, true)
		check(t, err)
		if len(report.Damage) != 1 || report.Damage[0].File != file {
			t.Errorf("%s is damaged; found %v", file, report.Damage)
		}
		// The member has not noticed, and the page changes.
		check(t, m.persist(small(8, 6)))
		m.holds(t, small(8, 6))

		// The member has noticed, and the page does not change.
		m, _ = damaged()
		pass(t, m.Store.Scrub(), nil)
		next := state{index: 8, tables: small(7, 6).tables}
		check(t, m.persist(next))
		m.holds(t, next)

		m, file = damaged()
		check(t, errors.Join(m.Close(), m.Store.Close(), m.disk.Remove(file)))
		other := patchedMember(t)
		_, _, err = mend(t, m.disk, other.stream(t), of(other))
		check(t, err)
		memberOn(t, m.disk).holds(t, small(7, 6))
	}
}

func TestPatchesAreReadByAnotherManifest(t *testing.T) {
	a, b := patchedMember(t), patchedMember(t)
	b.disk.Bytes(path.Join(dir, b.Store.name))[70] ^= 1
	check(t, errors.Join(b.Close(), b.Store.Close()))
	pulled, _, err := mend(t, b.disk, a.stream(t), of(a))
	if err != nil || pulled != 0 {
		t.Errorf("%d pages were pulled: %v", pulled, err)
	}
	memberOn(t, b.disk).holds(t, small(7, 6))
}

func TestPatchedPagesAreExported(t *testing.T) {
	export, err := patchedMember(t).Export()
	check(t, err)
	defer export.Close()
	imported, err := NewImport(export.Manifest())
	check(t, err)
	check(t, export.Pages(t.Context(), func(items []byte) error {
		return imported.Items(items, func(p page.Page) error {
			single, err := export.Page(p.ID)
			if want := content(p.ID, p.Index); !bytes.Equal(p.Data, want) || !bytes.Equal(single, want) {
				t.Errorf("page %v differs", p.ID)
			}
			return err
		})
	}))
	check(t, imported.Complete())
}

// Each snapshot leaves a patch that is never replaced.
func TestPacksAreBounded(t *testing.T) {
	compressFrom(t, 0)
	s, err := Open(newDisk(t), dir)
	check(t, err)
	st := state{index: 2, tables: [2][]uint64{slices.Repeat([]uint64{1}, maxPacks+20)}}
	for i := range st.tables[0] {
		st.index++
		st.tables[0][i] = 2
		check(t, take(s, st))
	}
	if n := len(s.newest.packs); n != maxPacks {
		t.Errorf("%d packs, want %d", n, maxPacks)
	}
	newestHolds(t, s, st)
}

func TestLoadOfManyPages(t *testing.T) {
	compressFrom(t, 0)
	m := newMember(t)
	check(t, m.persist(large(7)))
	check(t, m.persist(large(9)))
	var reports []int
	check(t, m.Load(func(done, _ int) error {
		reports = append(reports, done)
		return nil
	}))
	if !slices.IsSorted(reports) || slices.Max(reports) != 1000 {
		t.Errorf("reported %v", reports)
	}
	for id, p := range m.owner.present {
		if !bytes.Equal(m.owner.next[id].Data, p.Data) {
			t.Fatalf("page %v differs", id)
		}
	}
}
