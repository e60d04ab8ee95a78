// Package captext puts the cap that refused an operation into words, which are the same at every
// door.
package captext

import (
	"fmt"
	"time"

	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/quantity"
	"github.com/ballastdb/ballast/internal/timetext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Name returns a cap as the command line takes it, with its time zone. limit is the cap's limit as
// the caller writes amounts.
func Name(c *ballastv1.RefusingCap, limit string) string {
	name := limit + "/" + c.GetPeriod()
	if c.GetPeriod() == "" {
		name += quantity.Duration(time.Duration(c.GetWindow()))
	}
	if c.GetTimezone() != "" {
		name += " (" + c.GetTimezone() + ")"
	}
	return name
}

// Refusal names a cap and says when it has room again, if it ever has.
func Refusal(c *ballastv1.RefusingCap, limit string) string { return RefusalFor(c, limit, "this code") }

// RefusalFor is like Refusal, with other words for the code if the cap is for certain codes.
func RefusalFor(c *ballastv1.RefusingCap, limit, code string) string {
	name := Name(c, limit)
	if c.GetCode() != 0 {
		name += " for " + code
	}
	if c.GetPeriod() == limits.Total {
		return fmt.Sprintf("the cap of %s never resets", name)
	}
	if c.GetRoomAt() == 0 {
		return fmt.Sprintf("the amount is above the cap of %s, so waiting does not help", name)
	}
	// The text has whole seconds. Rounding down would name a time without room.
	at := time.Unix(0, c.GetRoomAt()).Add(time.Second - 1).Truncate(time.Second)
	return fmt.Sprintf("the cap of %s has room again at %s", name, timetext.Words(at.UnixNano()))
}
