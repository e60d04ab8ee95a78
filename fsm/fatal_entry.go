package fsm

import (
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/internal/panics"
)

// FatalEntryError means that applying a log entry has panicked. The state may be half changed, so
// it must be discarded. Every member that runs this program fails at the same entry.
type FatalEntryError struct {
	Index uint64
	// Work names the operation, or the account that was due. It has no value of a label.
	Work  string
	Panic *panics.Error
}

// Error implements error.
func (e *FatalEntryError) Error() string {
	return fmt.Sprintf("log entry %d cannot be applied: %s: %v", e.Index, e.Work, e.Panic)
}

// Unwrap returns the panic.
func (e *FatalEntryError) Unwrap() error { return e.Panic }

// fatalEntry describes what recover has returned while a proposal of some kind was applied.
func (s *state) fatalEntry(index uint64, kind proposal.Kind, recovered any) *FatalEntryError {
	return &FatalEntryError{Index: index, Work: s.books.Interrupted("a command of the kind " + kind.String()), Panic: panics.Of(recovered)}
}

// decode returns the proposal of a log entry, or the zero value if the entry is no command. A panic
// becomes a *FatalEntryError.
func decode(decoder *proposal.Decoder, log *raft.Log) (p proposal.Proposal, err error) {
	defer func() {
		if recovered := recover(); recovered != nil {
			err = &FatalEntryError{Index: log.Index, Work: "decoding its command", Panic: panics.Of(recovered)}
		}
	}()
	if log.Type != raft.LogCommand {
		return p, nil
	}
	return decoder.Decode(log.Data)
}
