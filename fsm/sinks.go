package fsm

import "github.com/ballastdb/ballast/fsm/sinks"

// Sinks returns all sinks whose position the cluster keeps.
func (f *FSM) Sinks() []sinks.Sink {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.state.sinks.All()
}

// SinkNamed returns the sink with this name.
func (f *FSM) SinkNamed(name string) (sinks.Sink, bool) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.state.sinks.ByName(name)
}
