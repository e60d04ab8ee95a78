package resources

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/ballastdb/ballast/internal/testing/netns"
)

func TestRealMountsAndLinksAreFound(t *testing.T) {
	if !netns.EnterWithMounts(t) {
		return
	}
	dir, outside := t.TempDir(), t.TempDir()
	in := func(name string) string { return filepath.Join(dir, name) }
	mount := func(source, at string, flags uintptr, options string) {
		must(t, os.MkdirAll(at, 0o700))
		must(t, unix.Mount(source, at, "tmpfs", flags, options))
		t.Cleanup(func() { must(t, unix.Unmount(at, unix.MNT_DETACH)) })
	}
	mount("none", in("journal"), 0, "size=1m")
	mount(in("journal"), in("snapshots"), unix.MS_BIND, "")
	mount("none", in("derived/index"), 0, "size=1m,nr_inodes=8")
	mount("none", in("read-only"), unix.MS_RDONLY, "size=1m")
	mount("none", outside, 0, "size=1m")
	must(t, os.Symlink(outside, in("raft")))
	volumes, err := FindVolumes(dir)
	must(t, err)
	if want := []string{dir, in("derived/index"), in("journal"), in("raft")}; !slices.Equal(volumes.names(), want) {
		t.Errorf("found %v, want %v", volumes.names(), want)
	}
	for path, want := range map[string]string{"snapshots/pack": in("journal"), "derived/sums": dir, "raft/wal": in("raft")} {
		if got := volumes.Of(in(path)); got != want {
			t.Errorf("%s is on %s, want %s", path, got, want)
		}
	}
	for _, name := range []string{"1", "2", "3", "4", "5", "6", "7"} {
		must(t, os.WriteFile(in("derived/index/"+name), nil, 0o600))
	}
	if c := CountInodes(dir); c.Free() != 0 || c.From != "the file system of "+in("derived/index") {
		t.Errorf("inodes: %+v", c)
	}
}
