package redismove

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/gomodule/redigo/redis"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/limits"
)

// errFinished ends a mover whose work is done.
var errFinished = fatalf("the move is finished")

const flawFinished = "the move is finished, and Redis has not been kept current since"

// finish ends the move. The record comes first, so that no later mover changes the fence.
func (m *mover) finish(ctx context.Context, r *request) error {
	if m.phase == Rehearsing {
		return refusef("a rehearsal is open. Stop the programs that take part in it, then run: ballast redis move rehearse --end")
	}
	if err := cmp.Or(m.checkAgreed(ctx), m.checkMoved(r)); err != nil {
		return err
	}
	silent := where(m.servers.silent(), func(n *node) bool { return n.proven })
	if len(silent) > 0 && !m.NoFence && !slices.Contains(r.Accept, riskReplicas) {
		return refusef("a server does not answer, so its fence cannot be left in the right state (%v). If it is gone for good, "+
			"finish with --accept %s", silent[0].err, riskReplicas)
	}
	last := Finished
	switch {
	case !m.phase.ballastServes():
		last = abandoned
		m.caution("ledger %s keeps the balances of this moment, and refuses money. To use it anyway: ballast account unfreeze %s",
			m.Ledger, limits.StandbyAccount(m.Ledger))
	case m.NoFence:
		m.caution("Redis has no fence, and nothing reports changes to the old keys after the move. Keep the ACLs that protect those " +
			"keys, or shut Redis down")
	}
	if err := r.checkWanted(ctx); err != nil || r.DryRun {
		return err
	}
	if last == Finished { // programs may go on reading the state, but no one may go back by it
		next := m.state
		next.Flaw = flawFinished
		if err := m.setState(ctx, next); err != nil {
			return err
		}
	}
	return inOrder(ctx, func(ctx context.Context) error { return m.record(ctx, last) }, m.cleanUp)
}

// cleanUp saves the fence if Ballast serves, and otherwise lifts it. It deletes the marker last, so
// a mover that is started again knows whether anything is left to do. Its error is always fatal.
func (m *mover) cleanUp(ctx context.Context) error {
	s := m.servers
	s.survey(ctx, s.all)
	marked := where(s.ours, func(n *node) bool { return n.info.Primary() == "" && n.marker > 0 })
	switch {
	case m.phase != Finished:
		if err := m.removeAllFences(ctx); err != nil {
			return fatalError{fmt.Errorf("the fence is still up. To lift it, run ballast redis move unfence: %w", err)}
		}
	case m.current != nil || len(marked) > 0:
		if err := m.saveAllFences(ctx); err != nil {
			return fatalError{err}
		}
	}
	m.board.setServers(s)
	for _, n := range marked {
		if err := s.deleteMarker(ctx, n); err != nil {
			m.caution("the key %s is left on %s: %v", s.markerKey, n.server.Address(), err)
		}
	}
	m.board.note("The move of ledger %s is finished.", m.Ledger)
	return errFinished
}

func (s *servers) deleteMarker(ctx context.Context, n *node) (err error) {
	if s.isFenced(n) {
		_, err = evalPastFence(ctx, n.conn, n.minReplicas(), redis.Args{"return redis.call('DEL', KEYS[1])", 1, s.markerKey})
	} else {
		_, err = redis.DoContext(n.conn, ctx, "DEL", s.markerKey)
	}
	return err
}

func (m *mover) saveAllFences(ctx context.Context) error {
	s := m.servers
	for _, n := range where(s.silent(), func(n *node) bool { return n.proven && !m.NoFence }) {
		m.caution("%s does not answer, so its fence is not saved, and a restart lifts it", n.server.Address())
	}
	for _, n := range where(s.ours, s.isFenced) {
		m.saveFence(ctx, n)
		m.warnOfRewrite(n)
	}
	return s.save()
}

func (m *mover) removeAllFences(ctx context.Context) (failed error) {
	s := m.servers
	for _, n := range where(s.all, func(n *node) bool { return n.proven }) {
		if n.err != nil && !m.NoFence {
			m.caution("%s does not answer. If it comes back with a %s above a million, change that setting to its last three digits",
				n.server.Address(), fenceSetting)
		}
		if n.err == nil && s.isFenced(n) {
			failed = errors.Join(failed, m.removeFence(ctx, n))
		}
		m.warnOfRewrite(n)
	}
	return failed
}

// Unfence lets Redis take writes after a move has ended. Like Leave, it needs no mover, and is safe
// to repeat. It asks Ballast whether the move has ended, because Redis may have old data.
func Unfence(ctx context.Context, c *client.Client, o Options) (*Answer, error) {
	for newest, err := range c.Statement(ctx, limits.StandbyAccount(o.Ledger), 0) {
		switch {
		case errors.Is(err, client.ErrUnknownAccount):
			return nil, fmt.Errorf("nothing was changed, because this cluster knows no move of ledger %s. Check the endpoints", o.Ledger)
		case err != nil && !errors.Is(err, client.ErrExpired):
			return nil, err
		case IsUnderWay(newest):
			return nil, fmt.Errorf("nothing was changed, because the move of ledger %s is under way. First run ballast redis move finish, "+
				"or ballast redis move back", o.Ledger)
		}
		break
	}
	m, err := newVisitor(ctx, o, Request{})
	if err != nil {
		return nil, err
	}
	defer m.servers.close()
	if err := m.removeAllFences(ctx); err != nil {
		return nil, err
	}
	m.board.setServers(m.servers)
	a := m.board.show(false)
	a.Phase, a.Cautions, a.LagSeconds = Finished, m.current.cautions, 0
	return a, nil
}
