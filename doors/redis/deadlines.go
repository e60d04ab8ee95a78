package redis

import (
	"context"
	"sync"
	"time"
)

// deadlineStep is how much earlier than its own deadline a command may have to end.
const deadlineStep = 10 * time.Millisecond

// deadlines lets commands with nearly the same deadline share a context. A context and a timer for
// each command would take a twentieth of the door's processor time.
type deadlines struct {
	mu     sync.Mutex
	newest context.Context
	at     time.Time
}

// by returns a context that ends with parent, and at most deadlineStep before a deadline. parent
// must always be the same.
func (d *deadlines) by(parent context.Context, deadline time.Time) context.Context {
	d.mu.Lock()
	defer d.mu.Unlock()
	if early := deadline.Sub(d.at); early >= 0 && early <= deadlineStep {
		return d.newest
	}
	ctx, cancel := context.WithDeadline(parent, deadline)
	_ = cancel // its deadline releases it
	if deadline.After(d.at) {
		d.newest, d.at = ctx, deadline
	}
	return ctx
}
