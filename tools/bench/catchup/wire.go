package catchup

import (
	"cmp"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// Calls of the members' service that bring a member up to date.
const (
	methodInstall  = "InstallSnapshot"
	methodPages    = "FetchPages"
	methodManifest = "FetchManifest"
	methodJournal  = "FetchJournal"
	methodAppend   = "AppendEntries"
)

// carried is the traffic, in bytes, that brought one member up to date.
type carried struct {
	// pagesLeader and pagesOthers are pages from the leader and from other members, including
	// requests.
	pagesLeader, pagesOthers int64
	// manifests come from any member.
	manifests int64
	// install is what leaders have sent in calls of InstallSnapshot, including the manifest.
	install int64
	// journal comes from any member.
	journal int64
	// appended is what it received in appends.
	appended int64
}

func (c carried) minus(d carried) carried {
	return carried{
		c.pagesLeader - d.pagesLeader, c.pagesOthers - d.pagesOthers, c.manifests - d.manifests,
		c.install - d.install, c.journal - d.journal, c.appended - d.appended,
	}
}

// pages returns the pages from all members.
func (c carried) pages() int64 { return c.pagesLeader + c.pagesOthers }

func (c carried) String() string {
	return fmt.Sprintf("pages %d from the leader and %d from others, manifests %d, install %d, journal %d, appends %d bytes",
		c.pagesLeader, c.pagesOthers, c.manifests, c.install, c.journal, c.appended)
}

// carriedTo adds up what a member requested from others and what others sent it.
func (r *rig) carriedTo(m, leader *testcluster.Member) (c carried, err error) {
	own, err := m.Traffic()
	if err != nil {
		return c, err
	}
	for address, methods := range own {
		pages := methods[methodPages].Sent + methods[methodPages].Received
		if address == leader.MemberAddress {
			c.pagesLeader += pages
		} else {
			c.pagesOthers += pages
		}
		c.manifests += methods[methodManifest].Sent + methods[methodManifest].Received
		c.journal += methods[methodJournal].Sent + methods[methodJournal].Received
	}
	for _, other := range r.others(m) {
		traffic, err := other.Traffic()
		if err != nil {
			return c, err
		}
		to := traffic[m.MemberAddress]
		c.install += to[methodInstall].Sent + to[methodInstall].Received
		for method, amount := range to {
			if strings.HasPrefix(method, methodAppend) {
				c.appended += amount.Sent
			}
		}
	}
	return c, nil
}

// newestSnapshot returns the index of the newest snapshot in a member's data directory, from its
// manifest's name; 0 if there is none.
func newestSnapshot(m *testcluster.Member) (index uint64, manifest string, err error) {
	found, err := filepath.Glob(filepath.Join(m.DataDir(), "snapshots", "*.manifest"))
	if err != nil {
		return 0, "", err
	}
	for _, path := range found {
		text, _, _ := strings.Cut(filepath.Base(path), "-")
		i, err := strconv.ParseUint(text, 16, 64)
		if err != nil {
			return 0, "", fmt.Errorf("manifest %s: its name does not begin with an index", path)
		}
		if i >= index {
			index, manifest = i, path
		}
	}
	return index, manifest, nil
}

// filesOf returns the regular files in a folder of a member's data directory, including subfolders,
// the largest first.
func filesOf(m *testcluster.Member, folder, suffix string) (paths []string, sizes []int64) {
	type file struct {
		path string
		size int64
	}
	var files []file
	_ = filepath.WalkDir(filepath.Join(m.DataDir(), folder), func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() || !strings.HasSuffix(path, suffix) {
			return nil // files that were deleted in the meantime do not count
		}
		if info, err := entry.Info(); err == nil {
			files = append(files, file{path, info.Size()})
		}
		return nil
	})
	slices.SortStableFunc(files, func(a, b file) int { return cmp.Compare(b.size, a.size) })
	for _, f := range files {
		paths, sizes = append(paths, f.path), append(sizes, f.size)
	}
	return paths, sizes
}

// sizeOf returns the total size of those files.
func sizeOf(m *testcluster.Member, folder, suffix string) (sum int64) {
	_, sizes := filesOf(m, folder, suffix)
	for _, size := range sizes {
		sum += size
	}
	return sum
}
