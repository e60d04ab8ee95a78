package copies

import (
	"fmt"
	"time"

	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Progress says how much history a member has still to copy, and how fast it arrives. The text
// follows the member's name.
func Progress(j *ballastv1.JournalStatus) string {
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
