package snapshots

import "github.com/ballastdb/ballast/fsm/page"

// FormatVersion is the newest format version of manifests and packs.
const FormatVersion = 2

// fileFormat is the format version of a manifest, of all its packs, and of the wants and the
// staging area with which it is received.
type fileFormat uint32

const (
	plain      fileFormat = 1 // a page is stored without its trailing zeros
	compressed fileFormat = 2 // a page is stored as a block, and perhaps a patch
)

// compressedFrom is format.Version5, whose package this one must not import.
const compressedFrom = 5

// Compresses reports whether snapshots of a state at this cluster version are compressed.
func Compresses(clusterVersion uint32) bool { return clusterVersion >= compressedFrom }

// formatAt returns the newest format that all members of a cluster at this version can read.
func formatAt(clusterVersion uint32) fileFormat {
	if Compresses(clusterVersion) {
		return compressed
	}
	return plain
}

func (f fileFormat) known() bool { return f == plain || f == compressed }

// allows reports whether a page can be stored with these lengths.
func (f fileFormat) allows(ref pageRef) bool {
	if f == plain {
		return ref.length <= page.Size && !ref.patched()
	}
	return ref.length > blockHeader && ref.length <= maxBlock && ref.patch.length <= maxBlock
}

// padded returns how much of a pack this many bytes take.
func (f fileFormat) padded(length uint32) uint64 {
	if f == plain {
		return (uint64(length) + 7) &^ 7
	}
	return uint64(length)
}

// refBytes returns how much of a manifest one page takes.
func (f fileFormat) refBytes() int {
	if f == plain {
		return pageRefBytes
	}
	return pageRefBytes + extentBytes
}
