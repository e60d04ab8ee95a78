package fsm

import (
	"fmt"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/fsm/roster"
	"github.com/ballastdb/ballast/fsm/tokens"
)

// EmptyCopy returns the state before the first log entry. It needs no Verify.
func EmptyCopy() *Copy {
	s := newState()
	return &Copy{header: s.header(0, 0), state: s}
}

// Point describes the state.
func (c *Copy) Point() Point { return c.header.point() }

// Reserve makes room for the pages of a table, which Put then takes in any order. Use them instead
// of Page. It fails if this program does not know the state's cluster version.
func (c *Copy) Reserve(table uint8, first, count uint64) error {
	if err := c.header.applicable(); err != nil {
		return err
	}
	return c.state.space().Reserve(table, 0, first, count)
}

// Put takes a reserved page, whose checksum has been verified.
func (c *Copy) Put(p page.Page) error { return c.state.space().Put(p) }

// SkipJournal lets Verify pass without the journal's entries.
func (c *Copy) SkipJournal() { c.at = c.header.journal }

// Applied is what a log entry did to a Copy. It is valid until the next Apply.
type Applied struct {
	// Operations are those that were applied. Output has their results, and the new entries.
	Operations []format.Operation
	*ledger.Output
}

// AllOperations lets Copy.Apply apply a whole log entry.
const AllOperations = format.MaxBatch

// Apply applies the next log entry to a verified copy, as a member does, but only its first so many
// operations. The caller must not cut an atomic group. After a *FatalEntryError, the copy has no
// state, and only Point may be called.
func (c *Copy) Apply(log *raft.Log, operations int) (_ Applied, err error) {
	if log.Index != c.header.index+1 {
		return Applied{}, fmt.Errorf("%w: index %d follows %d", ErrOrder, log.Index, c.header.index)
	}
	c.out.Results, c.out.Entries, c.out.Hashes = c.out.Results[:0], c.out.Entries[:0], c.out.Hashes[:0]
	applied := Applied{Output: &c.out}
	if log.Type == raft.LogCommand {
		var p proposal.Proposal
		defer func() {
			if recovered := recover(); recovered != nil {
				err, c.state = c.state.fatalEntry(log.Index, p.Kind, recovered), nil
			}
		}()
		p, err = decode(&c.decoder, log)
		if err == nil {
			err = c.state.check(&p)
		}
		if err != nil {
			return Applied{}, fmt.Errorf("log entry %d: %w", log.Index, err)
		}
		p.Operations = p.Operations[:min(len(p.Operations), operations)]
		applied.Operations = p.Operations
		_ = c.state.apply(log.Index, log.Term, &p, &c.out) // the members refused such a command too
	}
	c.header = c.state.header(log.Index, log.Term)
	c.at = c.header.journal
	return applied, nil
}

// CheckBooks returns an error unless the books of every ledger sum to zero.
func (c *Copy) CheckBooks() error { return c.state.books.CheckRestoredBooks() }

// Write passes every page to yield, in order, and returns the meta of their snapshot.
func (c *Copy) Write(yield func(page.Page) error) (meta []byte, err error) {
	view := c.state.space().View(&sync.Mutex{})
	defer view.Close()
	return c.header.encode(), view.Pages(yield)
}

// ClusterVersion returns the cluster version of the state.
func (c *Copy) ClusterVersion() uint32 { return c.header.version }

// Members returns the members in the state's roster.
func (c *Copy) Members() []roster.Member { return c.state.members.Members() }

// Tokens returns the state's tokens.
func (c *Copy) Tokens() []tokens.Token { return c.state.tokens.All() }

// TokenSecrets is Tokens with the secrets that they have replaced.
func (c *Copy) TokenSecrets() []tokens.Token { return c.state.tokens.Secrets() }

// HoldsDueBefore returns the open holds that expire before a log time.
func (c *Copy) HoldsDueBefore(at int64) []ledger.Hold { return c.state.books.HoldsDueBefore(at) }
