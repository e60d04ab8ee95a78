package workercmd

import (
	"fmt"
	"time"

	"github.com/ballastdb/ballast/client/topup"
	"github.com/ballastdb/ballast/workers"
	"github.com/ballastdb/ballast/workers/pgsink"
)

// sinkState returns what a sink of either kind reports to the leader.
func sinkState(s pgsink.Status) workers.State {
	state := workers.State{Standby: s.Standby, Position: &s.Position}
	switch w := s.Webhook; {
	case s.Waiting:
		state.Problem = s.LastError
	case w != nil && w.Failed > 0 && !s.Standby:
		state.Problem = fmt.Sprintf("events were given up: see ballast sink failed %s", w.Name)
	}
	return state
}

// errorLasts is how long an error of a top-up worker counts as its problem. A top-up that has
// failed is not tried again at once.
const errorLasts = 2 * time.Minute

// topUpState returns what a top-up worker reports to the leader.
func topUpState(s topup.Stats) (state workers.State) {
	if !s.Heard.IsZero() {
		state.Lag = time.Since(s.Heard)
	}
	if time.Since(s.LastErrorAt) < errorLasts {
		state.Problem = s.LastError
	}
	return state
}
