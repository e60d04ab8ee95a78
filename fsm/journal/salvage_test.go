package journal

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/ballastdb/ballast/internal/vfs"
)

func TestSalvageAddsUpDirectories(t *testing.T) {
	h := new(history).grow(300)
	for _, compressed := range []bool{false, true} {
		var sources []Config
		for _, sequences := range [][]uint64{{10, 33, 290}, {33, 70, 200}} {
			disk := storedDisk(t, h, compressed)
			wholes := []*vfs.Mem{disk.Clone(), disk.Clone()}
			for _, sequence := range sequences {
				damageBlock(t, disk, wholes, h, sequence)
			}
			sources = append(sources, compressing(disk))
		}
		must(t, sources[1].FS.Rename(oldestPath, strings.Replace(oldestPath, suffix, damagedSuffix, 1)))
		var at Position
		var gaps []Hole
		must(t, Salvage(append(sources, compressing(vfs.NewMem())), nil, func(from Position, entries []byte) (err error) {
			if from != at {
				gaps = append(gaps, Hole{at, from})
			}
			if from != h.at(from.Sequence) || !bytes.HasPrefix(h.bytes[from.Bytes:], entries) {
				return fmt.Errorf("wrong entries after %+v", from)
			}
			at, err = Follow(testFormat{}, from, entries)
			return err
		}))
		if at != h.end() || !slices.Equal(gaps, []Hole{{h.at(32), h.at(64)}}) {
			t.Errorf("compressed: %v: it ends at entry %d, with the gaps %+v", compressed, at.Sequence, gaps)
		}
	}
}

func TestSalvageContinuesAtStartsWithoutIndexPoints(t *testing.T) {
	h := new(history).grow(300)
	disk := storedDisk(t, h, false)
	damageEntry(t, disk, h, 10)
	source := compressing(disk)
	source.Marks = ""
	foreign := h.at(15)
	foreign.Hash[1]++
	var got []byte
	must(t, Salvage([]Config{source}, []Position{h.at(5), foreign, h.at(20), h.at(20)}, func(_ Position, entries []byte) error {
		got = append(got, entries...)
		return nil
	}))
	if want := slices.Concat(h.bytes[:h.at(9).Bytes], h.bytes[h.at(20).Bytes:]); !bytes.Equal(got, want) {
		t.Errorf("%d bytes are salvaged, want %d", len(got), len(want))
	}
}

func TestSalvageSkipsAFileThatCannotBeOpened(t *testing.T) {
	h := new(history).grow(300)
	disk := storedDisk(t, h, true)
	var got []byte
	sources := []Config{compressing(refusing{disk, oldestPath, syscall.EIO}), compressing(disk)}
	must(t, Salvage(sources, nil, func(_ Position, entries []byte) error {
		got = append(got, entries...)
		return nil
	}))
	if !bytes.Equal(got, h.bytes) {
		t.Errorf("%d of %d bytes are salvaged", len(got), len(h.bytes))
	}
}

// FuzzRemains takes any bytes as a damaged file. What is read from it must chain.
func FuzzRemains(f *testing.F) {
	h := new(history).grow(100)
	f.Add(storedDisk(f, h, false).Bytes(oldestPath))
	f.Add(storedDisk(f, h, true).Bytes(oldestPath))
	f.Fuzz(func(t *testing.T, file []byte) {
		disk := vfs.NewMem()
		must(t, disk.Mkdir("/journal", 0o700))
		writeFile(t, disk, oldestPath, file)
		must(t, Salvage([]Config{compressing(disk)}, nil, func(from Position, entries []byte) error {
			_, err := Follow(testFormat{}, from, entries)
			return err
		}))
	})
}
