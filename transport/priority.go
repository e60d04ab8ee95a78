package transport

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// urgency is how soon a member must be brought up to date.
type urgency int

const (
	// ordinary: a non-voter.
	ordinary urgency = iota
	// voting: a voter.
	voting
	// needed: a voter without which no majority is up to date, so nothing is committed. Callers
	// wait for it, so its transfer runs at full speed.
	needed
)

// urgencyOf returns how urgent it is that a member gets the log up to an index. Voters whose log
// reaches that index count as up to date, because the log brings them the rest.
func (t *Transport) urgencyOf(id raft.ServerID, term, index uint64, now time.Time) urgency {
	voters := t.config.Voters()
	if !slices.Contains(voters, id) {
		return ordinary
	}
	upToDate := 0
	for _, v := range voters {
		if v != id && (v == t.config.LocalID || t.followers.get(v).Follows(term, index, now)) {
			upToDate++
		}
	}
	if upToDate < len(voters)/2+1 {
		return needed
	}
	return voting
}

// priority tells the page requests of one offer whether they are urgent.
type priority struct {
	mu   sync.Mutex
	slow context.Context // ends when the requests become urgent
	end  context.CancelFunc
}

func newPriority() *priority {
	h := &priority{}
	h.slow, h.end = context.WithCancel(context.Background())
	return h
}

// set records what the leader says.
func (h *priority) set(urgent bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case urgent:
		h.end()
	case h.slow.Err() != nil:
		h.slow, h.end = context.WithCancel(context.Background())
	}
}

// get reports whether requests are urgent. If not, until ends when they become urgent.
func (h *priority) get() (until context.Context, urgent bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.slow, h.slow.Err() != nil
}
