package status

import (
	"strings"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/resources"
)

// atLimits names what is running out, other than disk space and memory.
func atLimits(f *Facts) (found []conditions.Condition) {
	for _, c := range f.Counts {
		kind := map[string]*conditions.Kind{
			resources.Inodes: conditions.InodesLow, resources.OpenFiles: conditions.OpenFilesLow, resources.Threads: conditions.ThreadsLow,
		}[c.Resource]
		if c.Level > resources.Ample {
			low := kind.New("it is running out of %s: %d of %d are in use, and the limit comes from %s",
				strings.ReplaceAll(c.Resource, "_", " "), c.Used, c.Limit, c.From)
			found = append(found, low.CriticalIf(c.Level > resources.Low))
		}
	}
	if f.QuotaExceeded {
		found = append(found, conditions.QuotaExceeded.New("its disk quota is used up, so its writes wait"))
	}
	if f.isBusy() && f.Callers.Overload == nil {
		found = append(found, conditions.Busy.New("it has had no time for some calls or new connections in the last seconds"))
	}
	for _, port := range f.Connections {
		if port.Full && f.Callers.Overload == nil { // more connections would not help an overloaded member
			found = append(found, conditions.ConnectionsFull.New(
				"its %s port has reached the limit of %d connections, and has closed %d idle and %d new ones since the start",
				port.Name, port.Limit, port.ClosedIdle, port.Refused,
			))
		}
	}
	return found
}
