package logstore

import (
	"os"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/internal/vfs"
)

// TestTornIndexIsWrittenAgain: a log whose list of segments names a torn index, as earlier builds
// left it after a power cut, has all its entries.
func TestTornIndexIsWrittenAgain(t *testing.T) {
	const segment = 16 << 10
	disk := vfs.NewMem()
	must(t, disk.Mkdir("/log", 0o700))
	p := acknowledged{repeat: 3}
	run := func(what string, count int) {
		t.Helper()
		s, err := OpenInMemory(disk, "/log", segment, Options{Kind: WAL, Logger: hclog.NewNullLogger(), Fatal: func(err error) { t.Error(err) }})
		if err != nil {
			t.Fatalf("%s: %v", what, err)
		}
		if err := p.check(s); err != nil {
			t.Errorf("%s: %v", what, err)
		}
		for range count {
			must(t, p.append(s.StoreLogs, 1, s.last.Load()+1, s.last.Load()+50))
		}
		must(t, s.Close())
	}
	run("new", 20)
	names, err := disk.ReadDir("/log")
	must(t, err)
	full := "/log/" + names[0]
	size := len(disk.Bytes(full))
	if len(names) < 4 || size < segment {
		t.Fatalf("expected full segments, found %v, the first with %d bytes", names, size)
	}
	clear(disk.Bytes(full)[size-1000 : size-500])
	run("a page of the index is missing", 0)
	file, err := disk.OpenFile(full, os.O_RDWR, 0)
	must(t, err)
	must(t, file.Truncate(int64(size-1000)))
	run("the file ends within the index", 1)
	run("opened again", 0)
}
