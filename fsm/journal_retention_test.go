package fsm

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/fsm/roster"
	"github.com/ballastdb/ballast/internal/vfs"
)

// expire proposes that history begins behind an entry of f, which has it.
func (s *script) expire(t testing.TB, f *FSM, sequence uint64) {
	t.Helper()
	at, err := f.journal.At(sequence)
	must(t, err)
	oldest, err := f.Entry(sequence + 1)
	must(t, err)
	s.command(proposal.EncodeExpire(s.now, 1, format.Beginning{
		Sequence: at.Sequence, Bytes: at.Bytes, Hash: page.Digest(at.Hash), Time: oldest.Time,
	}))
}

// logThatExpires lets some weeks pass, in which history expires five times at random places.
func logThatExpires(t *testing.T, seed uint64) *script {
	t.Helper()
	s, f, rng := newScript(seed).grow(50), openOn(t, vfs.NewMem()), rand.New(rand.NewPCG(seed, 4))
	for range 5 {
		s.now += int64(8 * 24 * time.Hour)
		s.command(proposal.EncodeTick(s.now, 1))
		index, _ := f.Applied()
		for _, l := range s.logs {
			if l.Index > index {
				f.Apply(l)
			}
		}
		from, newest := f.Beginning().Sequence, f.Head().Sequence
		s.expire(t, f, from+1+rng.Uint64N(newest-from-1))
		s.grow(25)
	}
	return s
}

// TestMembersExpireAlike: at the same index members have the same beginning and the same bytes
// behind it, whatever they were restored from, whether or not the files were gone, and however
// often the log was applied.
func TestMembersExpireAlike(t *testing.T) {
	for seed := range seeds(4) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			log, rng, disk := logThatExpires(t, seed).logs, rand.New(rand.NewPCG(seed, 5)), vfs.NewMem()
			a := openOn(t, disk)
			var kept []*taken
			for at := 0; at < len(log); {
				n := min(len(log), at+1+rng.IntN(60))
				deliver(a, log[at:n], rng)
				if index, _ := a.Applied(); index > 3 {
					kept = append(kept, persist(t, a))
				}
				at = n
			}
			want := portraitOf(t, a)
			if want.beginning.Sequence == 0 {
				t.Fatal("nothing has expired")
			}
			for i, snapshot := range kept {
				f := openOn(t, vfs.NewMem())
				must(t, install(f, snapshot))
				requireSame(t, feed(t, f, snapshot, log, rng), want, "installed on an empty disk")
				f = openOn(t, vfs.NewMem())
				deliver(f, log[:rng.IntN(8)], rng)
				must(t, install(f, snapshot))
				requireSame(t, feed(t, f, snapshot, log, rng), want, "installed over an older state")
				f = openOn(t, disk.Crash(uint64(i)))
				must(t, restore(f, snapshot))
				if holes := f.JournalHoles(); len(holes) > 0 {
					t.Fatalf("restored after a crash, entries are missing: %+v", holes)
				}
				for more := true; more; { // the files of what has expired by the snapshot go
					var err error
					more, err = f.journal.RemoveSpare()
					must(t, err)
				}
				requireSame(t, feed(t, f, snapshot, log, rng), want, "restored after a crash")
			}
		})
	}
}

// TestFilesGoWithTheSnapshot: a beginning alone removes nothing; once a snapshot that has it is
// published, the files go, and a start from it misses nothing.
func TestFilesGoWithTheSnapshot(t *testing.T) {
	s, disk := newScript(1).grow(300), newDurableDisk(t)
	d, err := openDurable(t, disk)
	must(t, err)
	s.now += int64(8 * 24 * time.Hour)
	s.command(proposal.EncodeTick(s.now, 1))
	d.ApplyBatch(s.logs)
	must(t, d.take())
	applied, newest := len(s.logs), d.Head().Sequence
	s.expire(t, d.FSM, newest/2)
	d.ApplyBatch(s.logs[applied:])
	if _, err := d.Entry(newest / 2); !errors.Is(err, ErrExpired) {
		t.Errorf("an expired entry: %v", err)
	}
	files := func() int {
		names, err := disk.ReadDir("/journal")
		must(t, err)
		return len(names)
	}
	before := files()
	if more, err := d.journal.RemoveSpare(); more || err != nil || files() != before {
		t.Errorf("files go before a snapshot has the beginning: %v, %v", more, err)
	}
	must(t, d.take())
	for more := true; more; {
		more, err = d.journal.RemoveSpare()
		must(t, err)
	}
	if after := files(); after >= before-2 {
		t.Errorf("%d files are left of %d", after, before)
	}
	again, err := openDurable(t, disk.Crash(3))
	must(t, err)
	if holes := again.JournalHoles(); len(holes) > 0 || again.Beginning() != d.Beginning() {
		t.Errorf("after a start from %+v entries are missing: %+v", again.Beginning(), holes)
	}
	if e, err := again.Entry(newest/2 + 1); err != nil || e.Sequence != newest/2+1 {
		t.Errorf("the oldest entry: %+v, %v", e, err)
	}
}

// TestExpirable: by time and by bytes, whole segments, and nothing of the id window.
func TestExpirable(t *testing.T) {
	s, f := newScript(2).grow(300), openOn(t, vfs.NewMem())
	f.ApplyBatch(s.logs)
	set := func(bytes uint64, retention time.Duration) {
		f.mu.Lock()
		defer f.mu.Unlock()
		care := f.state.upkeep.Settings()
		care.JournalRetentionBytes, care.JournalRetentionTime = bytes, retention
		f.state.upkeep.Put(f.index, care)
	}
	expirable := func() (format.Beginning, bool) {
		to, ok, err := f.Expirable(s.now)
		must(t, err)
		return to, ok
	}
	if to, ok := expirable(); ok {
		t.Errorf("without a setting: %+v", to)
	}
	set(0, time.Second)
	if to, ok := expirable(); ok {
		t.Errorf("within the id window: %+v", to)
	}
	s.now += int64(8 * 24 * time.Hour) // nothing is written meanwhile
	begins := f.journal.Begins()
	newest := begins[len(begins)-1]
	if to, ok := expirable(); !ok || to.Sequence != newest.Sequence || journal.Hash(to.Hash) != newest.Hash || to.Bytes != newest.Bytes {
		t.Errorf("by time: %+v, %v, want %+v", to, ok, newest)
	}
	set(0, 9*24*time.Hour)
	if to, ok := expirable(); ok {
		t.Errorf("younger than that: %+v", to)
	}
	must(t, f.state.members.Put(f.index, roster.CopyRecord(true)))
	set(0, time.Second)
	if to, ok := expirable(); ok {
		t.Errorf("by time in a copy: %+v", to)
	}
	end := f.journal.End()
	set(end.Bytes-begins[1].Bytes, time.Second)
	if to, ok := expirable(); !ok || to.Sequence != begins[1].Sequence {
		t.Errorf("by bytes: %+v, %v, want %+v", to, ok, begins[1])
	}
	f.Apply(s.after(t, f, begins[1].Sequence))
	if to, ok := expirable(); ok {
		t.Errorf("once it has expired: %+v", to)
	}
}

// after is the log entry by which history begins behind an entry.
func (s *script) after(t testing.TB, f *FSM, sequence uint64) *raft.Log {
	t.Helper()
	s.expire(t, f, sequence)
	return s.logs[len(s.logs)-1]
}

func TestFilesGoEarlyWithoutHarmToAStart(t *testing.T) {
	s, disk := newScript(1).grow(200), newDurableDisk(t)
	d, err := openDurable(t, disk)
	must(t, err)
	d.ApplyBatch(s.logs)
	must(t, d.take())
	taken := len(s.logs)
	d.ApplyBatch(s.grow(200).logs[taken:])
	s.now += int64(8 * 24 * time.Hour)
	d.Apply(s.after(t, d.FSM, d.Head().Sequence-1))
	if got := d.SnapshotStats().ExpiredBytes; got == 0 || got != d.Beginning().Bytes {
		t.Errorf("%d bytes count as expired, want %d", got, d.Beginning().Bytes)
	}
	d.ReclaimEarly()
	for more := true; more; {
		more, err = d.journal.RemoveSpare()
		must(t, err)
	}
	must(t, disk.SyncDir("/journal"))
	again, err := openDurable(t, disk.Crash(3))
	must(t, err)
	if len(again.JournalHoles()) == 0 {
		t.Error("no file was removed")
	}
	again.ApplyBatch(s.logs[taken:])
	if len(again.JournalHoles()) > 0 || again.JournalEnd() != d.JournalEnd() {
		t.Errorf("after the log, the journal ends at %+v with the holes %+v", again.JournalEnd(), again.JournalHoles())
	}
}

// The log arrives after the files have gone, and has an earlier expiry too.
func TestHistoryExpiresAheadOfTheLog(t *testing.T) {
	s, leader := newScript(1).grow(300), openOn(t, vfs.NewMem())
	d, err := openDurable(t, newDurableDisk(t))
	must(t, err)
	d.ApplyBatch(s.logs)
	must(t, d.take())
	taken := len(s.logs)
	leader.ApplyBatch(s.logs)
	s.now += int64(8 * 24 * time.Hour)
	expired := leader.Head().Sequence / 2
	leader.Apply(s.after(t, leader, 1))
	leader.Apply(s.after(t, leader, expired))

	must(t, d.ExpireAhead(expired))
	d.ReclaimEarly()
	removed, err := d.journal.RemoveSpare()
	if !removed || err != nil {
		t.Fatalf("no file was removed: %v", err)
	}
	for _, l := range s.logs[taken:] {
		d.Apply(l)
		_, err = d.Entry(expired + 1)
		if err != nil || len(d.JournalHoles()) > 0 {
			t.Errorf("at index %d: %v, holes %+v", l.Index, err, d.JournalHoles())
		}
	}
	requireSame(t, portraitOf(t, d.FSM), portraitOf(t, leader), "after the log")
}
