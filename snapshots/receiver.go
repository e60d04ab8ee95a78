package snapshots

import "github.com/ballastdb/ballast/fsm/page"

// Owner is the state machine that the pages belong to.
type Owner interface {
	// Receive starts receiving another member's snapshot with this meta and digest.
	Receive(meta []byte, digest page.Digest) (Receiver, error)
}

// Receiver builds the state of another member's snapshot next to the current one. Nothing that is
// served changes. Use it from one goroutine, except that several may call Page at once.
type Receiver interface {
	// Reserve makes room for the pages of a table, which then come in any order. It may refuse
	// them. recordSize is 0 if it is unknown.
	Reserve(table uint8, recordSize int, first, count uint64) error
	// Held copies the current version of a page into buf, which has page.Size bytes, and returns
	// the page's index, or 0 if there is none.
	Held(id page.ID, buf []byte) (index uint64)
	// Share reuses the page of the current state if it has this index and checksum, and copies it
	// into buf. damaged means that the index matches but the bytes differ.
	Share(id page.ID, index, checksum uint64, buf []byte) (shared, damaged bool, err error)
	// Page adds a page whose checksum has been verified. The data is valid until Page returns.
	Page(page.Page) error
	// Commit verifies that the pages are the state that the meta names, and makes the owner's own
	// files durable. The manifest is written only after that. Commit calls alive from time to time,
	// whose error ends it.
	Commit(alive func() error) error
	// Abort drops what was received. It may follow Commit only if the manifest is certainly not on
	// disk.
	Abort() error
}
