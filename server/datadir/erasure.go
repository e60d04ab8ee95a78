package datadir

import (
	"path/filepath"
	"time"

	"github.com/ballastdb/ballast/internal/durable"
)

// erasureName is the file that says how far this member has removed erased values from its files.
const erasureName = "erasure"

const erasureVersion = 1

// Erasure says how far a member has removed the erased values of labels from its files.
type Erasure struct {
	// Done is the log index up to which the values of all erasures are gone.
	Done uint64 `json:"done"`
	// Next is the index up to which the member cleans its files next. The log ended there at the
	// time Since. If Next is not above Done, no erasure waits.
	Next  uint64    `json:"next"`
	Since time.Time `json:"since"`
}

// Erasure returns what WriteErasure has written. If that is missing or damaged, it returns the zero
// value, and the work is done again.
func (d *Dir) Erasure() Erasure {
	data, err := readRecord(filepath.Join(d.root, erasureName))
	if err != nil {
		return Erasure{}
	}
	e, err := decodeJSON[Erasure](erasureName, erasureVersion, data)
	if err != nil {
		return Erasure{}
	}
	return e
}

// WriteErasure replaces the note durably.
func (d *Dir) WriteErasure(e Erasure) error {
	data, err := encodeJSON(erasureName, erasureVersion, e)
	if err != nil {
		return err
	}
	return durable.WriteFile(filepath.Join(d.root, erasureName), data, fileMode)
}
