// Package residue searches a member's files for values that should have been erased.
package residue

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/s2"
)

// FilesWith names the files below dir that have one of the values, compressed or not.
func FilesWith(t *testing.T, dir string, values ...string) (files string) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, file fs.DirEntry, err error) error {
		var data []byte
		if err == nil && file.Type().IsRegular() && !strings.HasPrefix(file.Name(), "reserve") {
			data, err = os.ReadFile(path)
		}
		if errors.Is(err, fs.ErrNotExist) {
			files += " " + path + " (it has just been replaced)"
			return nil
		}
		if filepath.Ext(path) == ".pack" {
			data = append(data, unpacked(data)...)
		}
		if slices.ContainsFunc(values, func(value string) bool { return bytes.Contains(data, []byte(value)) }) {
			files += " " + path
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// unpacked returns all blocks of a pack, also those that no manifest names. It follows
// snapshots/README.md, and finds the end of each block by its checksum.
func unpacked(pack []byte) (pages []byte) {
	table := crc32.MakeTable(crc32.Castagnoli)
	var sum uint32
	for start, end := 24, 28; end < len(pack); {
		sum = crc32.Update(sum, table, pack[end:end+1])
		end++
		if end < start+7 || sum != binary.LittleEndian.Uint32(pack[start:]) {
			continue
		}
		page, err := s2.Decode(nil, pack[start+6:end])
		if err != nil {
			continue
		}
		width := max(1, int(binary.LittleEndian.Uint16(pack[start+4:])))
		for rows, i := len(page)/width, 0; i < rows*width; i++ {
			pages = append(pages, page[i%width*rows+i/width])
		}
		start = end
		end = end + 4
		sum = 0
	}
	return pages
}
