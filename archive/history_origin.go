package archive

import (
	"fmt"
	"slices"
	"time"
)

// ChooseOrigin returns the history among others that a cluster's own history has replaced. origin
// is what the cluster has recorded: a history's name, a cluster id, or nothing. It fails unless
// exactly one fits, because any other may be that of a drill.
func ChooseOrigin(others []History, own History, origin string) (History, error) {
	if origin == "" {
		origin = own.Cluster.String()
	}
	fitting := slices.DeleteFunc(slices.Clone(others), func(h History) bool {
		later := h.Cluster == own.Cluster && h.Epoch > own.Epoch
		return h.String() != origin && (h.Cluster.String() != origin || later)
	})
	if len(fitting) != 1 {
		return History{}, fmt.Errorf("cannot tell which of the histories %v this cluster has replaced, "+
			"and one may be a drill's history (from a test restore): %s",
			others, chooseHistory)
	}
	return fitting[0], nil
}

// Began returns when a history was restored or recovered, as far as its epoch says: see
// offline.nextEpoch. Epochs that only count up have small upper halves.
func (h History) Began() (_ time.Time, known bool) {
	const randomBits, highestCount = 10, 1000
	hours, milliseconds := time.Duration(h.Epoch>>32), time.Duration(uint32(h.Epoch)>>randomBits)
	return time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC).Add((hours-1)*time.Hour + milliseconds*time.Millisecond), hours > highestCount
}

// outlasts reports whether a history still ran when another one began. An end in the future is that
// of a test clock, and proves nothing.
func outlasts(end Moment, next *Catalog) bool {
	began, known := next.History.Began()
	return known && end.Time > began.UnixNano() && !end.inFuture() && !next.beginsWith(end)
}
