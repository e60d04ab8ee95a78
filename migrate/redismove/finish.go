package redismove

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/gomodule/redigo/redis"

	"github.com/ballastdb/ballast/internal/limits"
)

// errFinished ends a mover whose work is done.
var errFinished = fatalf("the move is finished")

const flawFinished = "the move is finished, and Redis has not been kept current since"

// finish ends the move. The record comes first, so that no mover raises the fence again.
func (m *mover) finish(ctx context.Context, r *request) error {
	if m.phase == Rehearsing {
		return refusef("a rehearsal is open. Stop the programs that take part in it, then run: ballast redis move rehearse --end")
	}
	if err := m.checkAgreed(ctx); err != nil {
		return err
	}
	silent := where(m.servers.silent(), func(n *node) bool { return n.proven })
	if len(silent) > 0 && !m.NoFence && !slices.Contains(r.Accept, riskReplicas) {
		return refusef("a server does not answer, and may go on refusing writes when it comes back (%v). If it is gone for good, "+
			"finish with --accept %s",
			silent[0].err, riskReplicas)
	}
	last := Finished
	if m.phase.ballastServes() {
		m.caution("after the move, the old keys in Redis are writable, and nothing reports changes to them. " +
			"Money that a forgotten program books there never reaches Ballast")
	} else {
		last = abandoned
		m.caution("ledger %s keeps the balances of this moment, and refuses money. To use it anyway: ballast account unfreeze %s",
			m.Ledger, limits.StandbyAccount(m.Ledger))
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

// cleanUp takes the fence and the marker from all servers. Its error is always fatal.
func (m *mover) cleanUp(ctx context.Context) error {
	s := m.servers
	s.survey(ctx, s.all)
	var failed error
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
	m.board.setServers(s)
	if failed != nil {
		return fatalError{fmt.Errorf("the fence is still up, so Redis still refuses writes. Start the mover again to lift the fence: %w", failed)}
	}
	for _, n := range where(s.ours, func(n *node) bool { return n.info.Primary() == "" && n.marker > 0 }) {
		if _, err := redis.DoContext(n.conn, ctx, "DEL", s.markerKey); err != nil {
			m.caution("the key %s is left on %s. Delete it yourself: %v", s.markerKey, n.server.Address(), err)
		}
	}
	m.board.note("The move of ledger %s is finished.", m.Ledger)
	return errFinished
}
