package copies

import (
	"fmt"
	"time"

	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Fetched describes a member that has fetched the entries of a hole, and has not closed the hole
// yet. The text follows the member's name.
const Fetched = "has fetched the history that it lacked, and is storing it"

// Progress says how much history a member has still to copy, and how fast it arrives. The text
// follows the member's name.
func Progress(j *ballastv1.JournalStatus) string {
	if j.GetMissingEntries() == 0 {
		return Fetched
	}
	text := fmt.Sprintf("lacks %s of the history (%s)", render.Count(j.GetMissingEntries(), "entry", "entries"),
		render.Bytes(j.GetMissingBytes()))
	if j.GetSource() != "" {
		text += ", and copies from " + j.GetSource()
	}
	if j.GetLeft() != nil {
		text += fmt.Sprintf(", about %s left at %s/s", j.GetLeft().AsDuration().Round(time.Second), render.Bytes(uint64(j.GetBytesPerSecond())))
	}
	return text
}
