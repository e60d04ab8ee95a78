package diskpolicy

import (
	"errors"
	"fmt"

	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/fsm/proposal"
)

// OutdatedError says that this program is too old for its cluster or its data directory. It met a
// command, a snapshot or a journal of a later version, and stopped before using it. Restarting does
// not help.
type OutdatedError struct{ err error }

func (e *OutdatedError) Error() string {
	return fmt.Sprintf("this program is too old for its cluster: %v; nothing was changed or lost: "+
		"install the version that the other members run, then start it again", e.err)
}

// Unwrap returns the underlying error.
func (e *OutdatedError) Unwrap() error { return e.err }

// Outdated wraps err in an OutdatedError if this program's age is the cause.
func Outdated(err error) error {
	var known *OutdatedError
	switch {
	case err == nil, errors.As(err, &known):
		return err
	case errors.Is(err, proposal.ErrNewerVersion), errors.Is(err, proposal.ErrUnknownKind), errors.Is(err, journal.ErrNewerVersion):
		return &OutdatedError{err}
	}
	return err
}
