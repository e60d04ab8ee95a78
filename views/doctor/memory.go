package doctor

import (
	"cmp"
	"fmt"

	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// checkMemory checks whether the state still fits into memory.
func checkMemory(c *diagnosis) {
	for _, m := range c.answering() {
		memory := m.Status.GetMemory()
		f := Finding{
			Check: "memory-low", Severity: Critical, Member: m.Name, Page: pageMemory,
			What: "the state hardly fits into its memory",
			Do:   moreMemory(memory.GetLimitFrom()), DoNot: "do not restart the other members in the meantime, " +
				"and do not delete anything in the data directory",
		}
		switch memory.GetRoom() {
		case ballastv1.MemoryRoom_MEMORY_ROOM_LOW:
			f.Severity, f.What = Warning, "its memory is low: little or no room is left to receive a snapshot, which is a second copy of the state"
		case ballastv1.MemoryRoom_MEMORY_ROOM_TIGHT, ballastv1.MemoryRoom_MEMORY_ROOM_FULL:
		default:
			continue
		}
		f.What += fmt.Sprintf("; its limit is %s, a restart needs %s, receiving a snapshot %s",
			render.Bytes(memory.GetLimitBytes()), render.Bytes(memory.GetStartBytes()), render.Bytes(memory.GetInstallBytes()))
		c.add(f)
	}
}

// moreMemory says how to raise a limit. from is its source, as resources.MemoryLimit names it.
func moreMemory(from string) string {
	switch from {
	case "GOMEMLIMIT":
		return "the limit comes from GOMEMLIMIT in its environment: raise or remove that, then restart this member"
	case "the machine":
		return "the limit is the machine's memory: add memory, or replace the member with one on a larger machine"
	}
	return "the limit comes from " + cmp.Or(from, "its control group") +
		": raise MemoryMax and MemoryHigh of its unit, or the container's limit; it then recovers by itself"
}
