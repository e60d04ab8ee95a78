package transport

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/ballastdb/ballast/internal/guard"
)

var (
	// errInstallTurn ends a transfer that waited too long for others.
	errInstallTurn = errors.New("snapshot transfer not begun: timed out waiting for other transfers")
	// errInstallStale ends a transfer before it begins. Raft then opens the latest snapshot.
	errInstallStale = errors.New("snapshot transfer not begun: there is a newer snapshot")
	// errInstallTerm ends a transfer when this member has lost the leadership.
	errInstallTerm = errors.New("snapshot transfer ended: the term is over")
	// errInstallYield ends a transfer in favour of a voter that the quorum needs.
	errInstallYield = errors.New("snapshot transfer interrupted: a voter that is needed for the quorum gets its snapshot first; " +
		"this transfer continues afterwards")
)

// installTurns bounds how many snapshots are sent at once. More urgent transfers go first, equally
// urgent ones in order of arrival. A waiting transfer costs one goroutine of raft: nothing is read
// or sent, and heartbeats continue. If a needed voter would have to wait, a less urgent transfer
// gives up its turn.
type installTurns struct {
	mu      sync.Mutex
	most    int
	taken   []*installTurn
	waiting []*installTurn // in order of arrival
}

// installTurn is one transfer's turn. The mutex of installTurns guards it, except for come.
type installTurn struct {
	urgency urgency
	// come is closed when the turn has come. It is then one of those taken.
	come chan struct{}
	// yield ends the transfer, so that another one can take the turn. It does not wait.
	yield    func()
	yielding bool
}

// set changes the number of turns. Transfers that have one keep it.
func (t *installTurns) set(most int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.most = most
	t.next()
}

// next gives free turns to waiting transfers. If a needed voter still waits, it ends a less urgent
// transfer. The caller holds mu.
func (t *installTurns) next() {
	for len(t.waiting) > 0 && len(t.taken) < t.most {
		first := t.first()
		t.waiting = slices.DeleteFunc(t.waiting, func(w *installTurn) bool { return w == first })
		t.taken = append(t.taken, first)
		close(first.come)
	}
	if len(t.waiting) == 0 || t.first().urgency < needed {
		return
	}
	least := slices.MinFunc(t.taken, func(a, b *installTurn) int { return int(a.urgency - b.urgency) })
	if least.urgency < needed && !least.yielding {
		least.yielding = true
		least.yield()
	}
}

// first returns the waiting transfer that is next. There must be one. The caller holds mu.
func (t *installTurns) first() *installTurn {
	return slices.MaxFunc(t.waiting, func(a, b *installTurn) int { return int(a.urgency - b.urgency) })
}

func (t *installTurns) enter(u urgency, yield func()) *installTurn {
	t.mu.Lock()
	defer t.mu.Unlock()
	turn := &installTurn{urgency: u, come: make(chan struct{}), yield: yield}
	t.waiting = append(t.waiting, turn)
	t.next()
	return turn
}

// setUrgency changes how urgent a transfer is, whether it waits or has its turn.
func (t *installTurns) setUrgency(turn *installTurn, u urgency) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if turn.urgency != u {
		turn.urgency = u
		t.next()
	}
}

// leave gives up a turn or the wait for it.
func (t *installTurns) leave(turn *installTurn) {
	t.mu.Lock()
	defer t.mu.Unlock()
	is := func(w *installTurn) bool { return w == turn }
	t.waiting, t.taken = slices.DeleteFunc(t.waiting, is), slices.DeleteFunc(t.taken, is)
	t.next()
}

// take waits for a turn, at most for limit, and keeps checking how urgent the transfer is. If the
// turn must be given up later, yield is called once, without waiting for it.
func (t *installTurns) take(ctx context.Context, limit time.Duration, urgent func() urgency, yield func()) (*installTurn, error) {
	turn := t.enter(urgent(), yield)
	timer, tick := time.NewTimer(limit), time.NewTicker(termCheck)
	defer timer.Stop()
	defer tick.Stop()
	for {
		var err error
		select {
		case <-turn.come:
			return turn, nil
		case <-tick.C:
			t.setUrgency(turn, urgent())
			continue
		case <-ctx.Done():
			err = context.Cause(ctx)
		case <-timer.C:
			err = errInstallTurn
		}
		t.leave(turn)
		return nil, err
	}
}

// takeTurn waits until the snapshot may be sent. It fails if the snapshot is outdated by then. done
// ends the turn.
func (s *sending) takeTurn() (done func(), err error) {
	t := s.peer.transport
	s.turn, err = t.turns.take(s.ctx, t.config.Timeouts.InstallTurn, s.urgency, func() { s.end(errInstallYield) })
	if err != nil {
		return nil, err
	}
	done = sync.OnceFunc(func() { t.turns.leave(s.turn) })
	if err = s.awaitOthers(); err == nil {
		err = t.leads(s.args.Term)
	}
	if err == nil {
		err = t.isNewest(s.args.LastLogIndex)
	}
	if err != nil {
		done()
		return nil, err
	}
	return done, nil
}

func (s *sending) urgency() urgency {
	return s.peer.transport.urgencyOf(s.peer.id, s.args.Term, s.args.LastLogIndex, time.Now())
}

// leads returns an error if this member no longer leads in the term.
func (t *Transport) leads(term uint64) error {
	if !guard.On(guardInstallTerm) {
		return nil
	}
	if now := t.config.CurrentTerm(); now > term {
		return fmt.Errorf("%w: term %d has ended, and the current one is %d", errInstallTerm, term, now)
	}
	if !t.config.Leading(term) {
		return fmt.Errorf("%w: this member stepped down in term %d", errInstallTerm, term)
	}
	return nil
}

func (t *Transport) isNewest(index uint64) error {
	if newest := t.config.NewestSnapshot(); newest > index {
		return fmt.Errorf("%w: the offered snapshot has index %d, the latest has index %d", errInstallStale, index, newest)
	}
	return nil
}
