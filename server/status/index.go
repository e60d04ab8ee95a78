package status

import (
	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/render"
)

// ofIndex returns the condition that the index of ids has outgrown the page cache. j may be nil.
func ofIndex(j *JournalFacts) []conditions.Condition {
	if j == nil || j.Rereads == 0 {
		return nil
	}
	return []conditions.Condition{conditions.IndexUncached.New(
		"its look-ups of operation ids keep waiting for the disk (%.0f reads a second), because %s of their index do not stay in memory",
		j.Rereads, render.Bytes(j.FilterBytes))}
}
