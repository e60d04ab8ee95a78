package snapshots

import (
	"testing"

	"github.com/ballastdb/ballast/internal/vfs"
)

// A follower asks At for each heartbeat, and all members commit a snapshot at the same moment. If
// At waited for the disk, slow syncs would cost the leader its quorum.
func TestReadersDoNotWaitForTheDisk(t *testing.T) {
	disk := newDisk(t)
	s, err := Open(disk, dir)
	check(t, err)
	disk.Inject(func(op vfs.Op) vfs.Fault {
		if s.mu.TryLock() {
			s.mu.Unlock()
		} else {
			t.Errorf("readers wait for %s of %s", op.Kind, op.Path)
		}
		return vfs.None
	})
	check(t, take(s, state{index: 5, tables: [2][]uint64{{1, 2}, {5}}}))
	check(t, take(s, state{index: 9, tables: [2][]uint64{{9, 9}, {9}}}))
	check(t, s.Close())
}
