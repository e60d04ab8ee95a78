package operator

import (
	"time"

	"github.com/ballastdb/ballast/fsm/sinks"
	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/workerkind"
)

// rivalMemory is how long a rival is reported. A supervisor starts it again within that time:
// Kubernetes waits up to 5 minutes.
const rivalMemory = 10 * time.Minute

// rival is a process that has asked for a sink whose holder has another target or filter. The
// process exits, so only the leader can report it.
type rival struct {
	process, holder string
	at              time.Time
}

// noteRival remembers a process whose save has failed, if it is a rival of the sink's holder.
func (s *Sinks) noteRival(stored *sinks.Sink, process string) {
	if workerkind.HolderName(stored.Holder) != "" && workerkind.RoutesDiffer(stored.Holder, process) {
		recent := s.recentOf(stored.Name)
		recent.rival = rival{process, stored.Holder, time.Now()}
		s.recent.Store(stored.Name, recent)
	}
}

// rivalOf returns the process that has lately been a rival of a sink's present holder.
func (s *Sinks) rivalOf(stored *sinks.Sink) (_ rival, found bool) {
	r := s.recentOf(stored.Name).rival
	return r, r.holder == stored.Holder && time.Since(r.at) < rivalMemory
}

// keepRoute leaves the route in a sink whose holder gives up the lease while it has a rival. The
// rival could otherwise take the sink, and the receiver's events, whenever the holder restarts.
func (s *Sinks) keepRoute(stored, wanted *sinks.Sink) {
	if _, found := s.rivalOf(stored); found && wanted.Holder == "" {
		wanted.Holder = workerkind.OnlyRoute(stored.Holder)
	}
}

// Rivals returns a condition for each sink whose present holder has lately had a rival. A rolling
// change ends the condition, because it replaces the holder.
func (w *Workers) Rivals() (found []conditions.Condition) {
	for _, stored := range w.sinks.store.Sinks() {
		if r, has := w.sinks.rivalOf(&stored); has {
			found = append(found, conditions.SinkNameTaken.New("the process %s sends no events, because %s holds the sink %s "+
				"with another target or filter", workerkind.HolderName(r.process), workerkind.HolderName(r.holder), stored.Name))
		}
	}
	return found
}
