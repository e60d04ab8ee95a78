// Package pull has the types that receiving a snapshot shares with the transport: the members that
// can send pages, how to ask them, and the progress.
package pull

import (
	"context"
	"errors"

	"github.com/hashicorp/raft"
)

// ErrNotHere means that a member does not have what was requested.
var ErrNotHere = errors.New("member does not have the requested data")

// ReloadError means that all pages of a snapshot are on disk, but its state does not fit in memory
// beside the current one. The member must start again, and load the snapshot before raft runs.
type ReloadError struct {
	// Manifest is the manifest as it was offered.
	Manifest []byte
}

// Error implements error.
func (*ReloadError) Error() string {
	return "the snapshot is staged on disk, and the member must start again to load it"
}

// Source is a member that can send pages.
type Source struct {
	ID      raft.ServerID
	Address raft.ServerAddress
	Leader  bool // it offers the snapshot
}

// Puller pulls pages of an offered snapshot from other members.
type Puller interface {
	// Sources returns the other members that may have pages of the snapshot. The one that offers it
	// comes last.
	Sources() []Source
	// Pull asks s for pages of the snapshot with this index and term. s may also send pages of its
	// newest snapshot if they are the same. Pull calls got with whole items as they arrive. got may
	// keep them, and its error ends the pull. After transport.ErrUnreachable or transport.ErrBusy
	// nothing has arrived, so ask another member. Any other error may come after some items.
	Pull(ctx context.Context, s Source, index, term uint64, wants []byte, got func(items []byte) error) error
}

// Phases of a Progress.
const (
	PhaseComparing = "comparing"
	PhasePulling   = "pulling"
	PhaseBuilding  = "building"
)

// Progress describes a snapshot that is being staged. All counts start when Stage begins.
type Progress struct {
	// Phase is one of the constants.
	Phase string
	// PagesTotal is the number of pages in the snapshot. PagesDone of them are here so far,
	// including PagesReused that were here before.
	PagesTotal, PagesDone, PagesReused uint64
	// Size in bytes of items from the leader, of items from other members, and of the manifest.
	BytesFromLeader, BytesFromOthers, BytesManifest uint64
	// ByTable has the size of items by table, in bytes.
	ByTable map[uint8]uint64
	// Source is the member that pages are being pulled from, if any.
	Source raft.ServerID
}
