package journal

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/vfs"
)

// beginningAt is the beginning behind an entry.
func (h *history) beginningAt(n uint64) Beginning {
	return Beginning{Position: h.at(n), Time: int64(n) * 1e9}
}

func removeSpare(t testing.TB, j *Journal) (files int) {
	t.Helper()
	for {
		more, err := j.RemoveSpare()
		must(t, err)
		if !more {
			return files
		}
		files++
	}
}

func TestExpiredEntriesSayWhatIsLeft(t *testing.T) {
	fsys := vfs.NewMem()
	h, j := new(history).grow(300), open(t, fsys, "/journal")
	catchUp(t, j, h)
	must(t, j.Sync())
	kept := j.KeepingCursor()
	j.Expire(h.beginningAt(100))
	j.Reclaim(100)
	_, err := j.Cursor().Entry(100)
	var expired *ExpiredError
	if !errors.Is(err, ErrExpired) || !errors.As(err, &expired) || expired.Beginning != h.beginningAt(100) ||
		!strings.Contains(err.Error(), "the oldest available is entry 101 of 1970-01-01T00:01:40Z") {
		t.Errorf("an expired entry: %v", err)
	}
	if at, err := j.At(100); err != nil || at != h.at(100) {
		t.Errorf("the beginning itself is at %+v, %v", at, err)
	}
	if _, err := j.At(99); !errors.Is(err, ErrExpired) {
		t.Errorf("before the beginning: %v", err)
	}
	if n := removeSpare(t, j); n != 0 {
		t.Errorf("%d files went under somebody who keeps them", n)
	}
	if b, err := kept.Entry(1); err != nil || string(b) != string(h.entry(1)) {
		t.Errorf("entry 1, which is kept: %x, %v", b, err)
	}
	must(t, kept.Close())
	select {
	case <-j.Spare():
	default:
		t.Error("nobody is told that files may go")
	}
	if n := removeSpare(t, j); n < 2 {
		t.Errorf("%d files went", n)
	}
	if _, err := j.KeepingCursor().Entry(1); !errors.Is(err, ErrExpired) {
		t.Errorf("entry 1, whose file is gone: %v", err)
	}
	check(t, j, h)
	again := open(t, fsys.Crash(1), "/journal")
	again.Expire(h.beginningAt(100))
	must(t, again.Place(h.end()))
	check(t, again, h)
}

// TestHoleThatExpiresOnTheWay: what is still to be fetched becomes less, and what was fetched
// already fits.
func TestHoleThatExpiresOnTheWay(t *testing.T) {
	for _, beginning := range []uint64{40, 100, 200, 250} {
		t.Run(fmt.Sprint(beginning), func(t *testing.T) {
			j, h := holed(t, vfs.NewMem()) // entries 61 to 200 are missing
			f, err := j.Fill(j.Holes()[0])
			must(t, err)
			must(t, f.Write(h.bytes[h.at(60).Bytes:h.at(150).Bytes]))
			j.Expire(h.beginningAt(beginning))
			j.Reclaim(beginning)
			removeSpare(t, j)
			if beginning < 200 {
				want := Hole{After: later(h.at(60), h.at(beginning)), Until: h.at(200)}
				if holes := j.Holes(); len(holes) != 1 || holes[0] != want {
					t.Fatalf("the holes are %+v, want %+v", holes, want)
				}
				must(t, f.Close())
				f, err = j.Fill(want)
				must(t, err)
				if f.At() != h.at(150) {
					t.Fatalf("taken up again it is at %+v, want %+v", f.At(), h.at(150))
				}
			}
			must(t, f.Write(h.bytes[h.at(150).Bytes:h.at(200).Bytes]))
			if err := f.Commit(); beginning > 200 { // all of the hole has expired
				if !errors.Is(err, ErrReplaced) {
					t.Errorf("a hole that has expired is filled: %v", err)
				}
				must(t, f.Discard())
			} else {
				must(t, err)
			}
			must(t, f.Close())
			check(t, j, h)
			removeSpare(t, j)
			check(t, j, h)
			if names, err := j.fs.ReadDir(j.dir); err != nil || strings.Contains(fmt.Sprint(names), fillSuffix) {
				t.Errorf("left are %v, %v", names, err)
			}
		})
	}
}

// TestCrashWhileHistoryExpires crosses the time while the beginning moves twice and files go. Then
// a start with the newest snapshot, which has a beginning, must find all that lies behind it.
func TestCrashWhileHistoryExpires(t *testing.T) {
	slow.Test(t)
	h := new(history).grow(200)
	crossed(t, 20, vfs.NewMem, func(fsys *vfs.Mem) func(string, *vfs.Mem) {
		at, beginning := expireTwice(fsys, h)
		return func(what string, disk *vfs.Mem) {
			j := open(t, disk, "/journal")
			j.Expire(beginning)
			must(t, j.Place(at))
			if holes := j.Holes(); len(holes) > 0 {
				t.Fatalf("%s: %+v are missing behind entry %d", what, holes, beginning.Sequence)
			}
			j.Reclaim(beginning.Sequence)
			must(t, j.Sync())
			removeSpare(t, j)
			catchUp(t, j, h)
			check(t, j, h)
		}
	})
}

// expireTwice appends, takes snapshots and lets go of what expires, as long as nothing fails. It
// answers what the newest snapshot names.
func expireTwice(fsys *vfs.Mem, h *history) (at Position, beginning Beginning) {
	j, err := Open(testConfig(fsys, "/journal"))
	if err != nil {
		return at, beginning
	}
	defer j.Close()
	for _, step := range []struct{ to, beginning uint64 }{{70, 0}, {110, 40}, {150, 90}, {170, 90}} {
		if h.append(j, j.End().Sequence, step.to) != nil {
			return at, beginning
		}
		j.Expire(h.beginningAt(step.beginning))
		if j.Sync() != nil {
			return at, beginning
		}
		at, beginning = h.at(step.to), h.beginningAt(step.beginning) // the snapshot is durable
		j.Reclaim(step.beginning)
		for more := true; more; {
			if more, err = j.RemoveSpare(); err != nil {
				break // the process goes on
			}
		}
	}
	return at, beginning
}
