package fsm

import "github.com/ballastdb/ballast/fsm/roster"

// Precautions returns what restores and recoveries have left for leaders to enforce.
func (f *FSM) Precautions() roster.Precautions {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.state.members.Precautions()
}

// Precautions is FSM.Precautions for a copy.
func (c *Copy) Precautions() roster.Precautions { return c.state.members.Precautions() }
