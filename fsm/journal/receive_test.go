package journal

import (
	"bytes"
	"errors"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/klauspost/compress/s2"

	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/vfs"
)

// inParts passes files on to a filler in small parts.
func inParts(f *Filler) func(Piece) error {
	return func(p Piece) error {
		if p.FileSize == 0 {
			return f.Receive(p)
		}
		for part := range slices.Chunk(p.Data, 300) {
			if err := f.Receive(Piece{part, p.Offset, p.FileSize}); err != nil {
				return err
			}
			p.Offset += uint64(len(part))
		}
		return nil
	}
}

func TestCompressedSegmentsTravelAsTheyAre(t *testing.T) {
	h := new(history).grow(400)
	source := started(t, compressedDisk(t, h), h)
	j := openCompressing(t, vfs.NewMem())
	must(t, errors.Join(h.append(j, 0, 10), j.Place(h.at(350)), h.append(j, 350, 400)))
	f, err := j.Fill(j.Holes()[0])
	must(t, err)
	received := map[string]string{}
	for f.At() != h.at(350) {
		name := segmentName(f.At().Sequence+1, suffix)
		must(t, source.Send(f.Wants(MaxPiece), func(p Piece) error {
			if p.FileSize > 0 {
				received[name] += string(p.Data)
			}
			return inParts(f)(p)
		}))
	}
	must(t, errors.Join(f.Commit(), f.Close()))
	check(t, j, h)
	theirs, ours := files(t, source), files(t, j)
	for _, s := range source.segments {
		name := segmentName(s.first, suffix)
		within := s.first > 10 && s.until().Sequence <= 350
		if within != (received[name] == theirs[name]) || within && ours[name] != theirs[name] {
			t.Errorf("%s lies within the hole: %v; as files came %q", name, within, slices.Sorted(maps.Keys(received)))
		}
	}
}

func TestAReceivedFileCountsOnlyIfItIsIntact(t *testing.T) {
	h := new(history).grow(100)
	file := compressedDisk(t, h).Bytes(oldestPath)
	for at := 0; at < len(file); at += 3 {
		disk := vfs.NewMem()
		j := started(t, disk, h)
		f, err := j.Fill(j.Holes()[0])
		must(t, err)
		wrong := bytes.Clone(file)
		wrong[at] ^= 1 << (at % 8)
		err = inParts(f)(Piece{Data: wrong, FileSize: uint64(len(wrong))})
		if err != nil && (!errors.Is(err, ErrCorrupt) || f.At() != Position{} || len(damaged(t, disk)) > 0) {
			t.Fatalf("byte %d: %v, at %+v, with %q", at, err, f.At(), damaged(t, disk))
		}
		must(t, errors.Join(f.Write(h.bytes[f.At().Bytes:]), f.Commit(), f.Close()))
		if all, err := j.ReadEntries(0, MaxRead); err != nil || !bytes.Equal(all, h.bytes) {
			t.Fatalf("byte %d: the entries differ: %v", at, err)
		}
	}
}

func TestCrashWhileFilesAreReceived(t *testing.T) {
	slow.Test(t)
	h, empty := new(history).grow(160), vfs.NewMem()
	source := started(t, compressedDisk(t, h), h)
	must(t, started(t, empty, h).Sync())
	crossed(t, 20, empty.Clone, func(disk *vfs.Mem) func(string, *vfs.Mem) {
		s := &story{h: h, at: h.end()}
		j, err := Open(compressing(disk))
		must(t, err)
		defer j.Close()
		if heal(j, source) == nil && len(j.Holes()) == 0 {
			s.synced = 160
		}
		return func(what string, disk *vfs.Mem) { s.restart(t, what, disk) }
	})
}

func TestTheEndOfAHoleCanBeFilledFirst(t *testing.T) {
	j, h := holed(t, vfs.NewMem())
	f, err := j.Fill(Hole{h.at(100), h.at(200)})
	must(t, err)
	must(t, errors.Join(f.Write(h.bytes[h.at(100).Bytes:h.at(200).Bytes]), f.Commit(), f.Close()))
	if holes := j.Holes(); !slices.Equal(holes, []Hole{{h.at(60), h.at(100)}}) {
		t.Errorf("the holes are %+v, want entries 61 to 100", holes)
	}
	checkHeld(t, j, h)
}

// Literals and repeats of all lengths make S2 use each of its elements.
func TestStoredLenFindsTheEndOfABlock(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		var plain []byte
		for range 1 + rng.IntN(6) {
			n := 1 + rng.IntN(1<<rng.IntN(18))
			back := rng.IntN(len(plain)+1) * rng.IntN(2)
			for range n {
				if back == 0 {
					plain = append(plain, byte(rng.Uint32()))
				} else {
					plain = append(plain, plain[len(plain)-back])
				}
			}
		}
		stored := s2.Encode(nil, plain) //nolint:staticcheck // S2 is the stored format
		if n, short := storedLen(append(stored, "more"...)), storedLen(stored[:len(stored)-1]); n != len(stored) || short != 0 {
			t.Fatalf("a block of %d bytes has %d, and without its last byte %d", len(stored), n, short)
		}
	}
}
