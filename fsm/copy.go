package fsm

import (
	"errors"
	"fmt"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/internal/vfs"
)

// Copy is a state and its journal, copied out of a member. It loads the state into memory, follows
// the journal by its hash only, and verifies both. It is not attached to a raft log. For one
// goroutine.
type Copy struct {
	header snapshotHeader
	state  *state
	at     journal.Position
	later  laterNames
	// Memory that Apply reuses.
	decoder proposal.Decoder
	out     ledger.Output
}

// NewCopy starts a copy from the meta of the copied snapshot.
func NewCopy(meta []byte) (*Copy, error) {
	header, err := decodeSnapshotHeader(meta)
	if err != nil {
		return nil, err
	}
	return &Copy{header: header, state: newState(), at: header.beginning.Position}, nil
}

// Journal returns the position where the snapshot's journal ends.
func (c *Copy) Journal() journal.Position { return c.header.journal }

// Begin returns the position where the snapshot's journal begins. Everything before it has expired.
func (c *Copy) Begin() journal.Position { return c.header.beginning.Position }

// LogTime returns the state's log time in Unix nanoseconds.
func (c *Copy) LogTime() int64 { return c.header.logTime }

// At returns the end of the entries received so far.
func (c *Copy) At() journal.Position { return c.at }

// Page takes the next page. Pages come in order, and their checksums have been verified.
func (c *Copy) Page(p page.Page) error { return c.state.space().Load(p) }

// Entries takes whole journal entries, starting at the oldest, and follows their chain.
func (c *Copy) Entries(entries []byte) error {
	at, err := journal.Follow(entryFormat{}, c.at, entries)
	if err != nil {
		return err
	}
	c.at = at
	return nil
}

// Verify returns nil if the copy is complete and correct: the journal leads to the hash that the
// state names, the digest computed from all pages matches the meta, no part of the state
// contradicts another, and every ledger's books sum to zero.
func (c *Copy) Verify() error {
	if c.at != c.header.journal {
		return fmt.Errorf("%w: the journal goes up to entry %d (%d bytes, hash %016x), but the state expects entry %d (%d bytes, hash %016x)",
			ErrCorruptSnapshot,
			c.at.Sequence, c.at.Bytes, c.at.Hash, c.header.journal.Sequence, c.header.journal.Bytes, c.header.journal.Hash)
	}
	if err := c.state.complete(&c.header, nil); err != nil {
		return err
	}
	return c.CheckBooks()
}

// Counts returns the number of ledgers and accounts. Call it after Verify.
func (c *Copy) Counts() (ledgers, accounts uint64) {
	return uint64(len(c.state.books.Ledgers())), c.state.books.AccountCount()
}

// NewJournal creates the journal of a member that starts from a copy, in an empty directory.
func NewJournal(fsys vfs.FS, dir string, of *Copy, logger hclog.Logger) (*journal.Journal, error) {
	j, err := journal.Open(journal.Config{
		Dir: dir, FS: fsys, Format: entryFormat{}, Logger: logger, MayCompress: func() bool { return compressesJournal(of.ClusterVersion()) },
	})
	if err != nil {
		return nil, err
	}
	if end := j.End(); end != (journal.Position{}) {
		_ = j.Close() // nothing was written
		return nil, fmt.Errorf("%s already contains a journal, which ends at entry %d", dir, end.Sequence)
	}
	if begin := of.Begin(); begin != (journal.Position{}) {
		if err := j.Place(begin); err != nil {
			return nil, errors.Join(err, j.Close())
		}
	}
	return j, nil
}
