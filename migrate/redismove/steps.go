package redismove

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/ballastdb/ballast/internal/render"
)

const (
	// quietTime is for how long no balance may change before a switch without the fence.
	quietTime = time.Second
	// replicaWait is how long going back waits for replicas. One that takes longer keeps the fence.
	replicaWait = 500 * time.Millisecond
)

// refusalError says why a step was not taken. The session goes on.
type refusalError struct{ error }

func refusef(format string, args ...any) error { return refusalError{fmt.Errorf(format, args...)} }

// errAskAgain hands a request on to the next session.
var errAskAgain = errors.New("the step has not begun")

// takeRequest does an operator's step, if one comes before the next pass is due.
func (m *mover) takeRequest(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(passEvery):
		return nil
	case r := <-m.requests:
		m.changed.add(m.board.differing()...) // the cause of a refusal may have gone
		if err := inOrder(ctx, m.guard, m.awaitAcknowledged, m.catchUp, m.listUnmoved); err != nil {
			r.done <- errAskAgain
			return err
		}
		m.current = r
		err := m.step(ctx, r)
		m.listRefused(ctx)
		m.current = nil
		r.done <- err
		if errors.As(err, new(refusalError)) {
			return nil
		}
		if errors.As(err, new(fatalError)) {
			<-r.gone // the answer must be sent before the mover ends
		}
		return err
	}
}

// awaitAcknowledged waits until the feed has everything that an operator may have done before.
func (m *mover) awaitAcknowledged(ctx context.Context) error {
	return m.retry(ctx, func() error {
		index, err := m.client.CommittedIndex(ctx)
		if err != nil {
			return err
		}
		return m.feed.awaitIndex(ctx, index)
	})
}

func (m *mover) step(ctx context.Context, r *request) error {
	switch {
	case r.Step == Wait, m.board.status().hasDone(&r.Request):
		return nil
	case r.Step == Back && m.phase == Settling:
		return m.decide(ctx, r)
	case m.phase == Settling:
		return refusef("the mover has not settled yet, so Redis may lack money. To see what is left: ballast redis move back")
	case r.decides():
		return refusef("no entries are listed, so there is nothing to book or drop")
	case r.Step == Accept:
		return m.accept(ctx, r)
	case r.Step == Finish:
		return m.finish(ctx, r)
	case r.Step == Back && m.phase.ballastServes():
		return m.goBack(ctx, r)
	case !m.phase.copiesFromRedis():
		return refusef("a rehearsal is possible only while Redis serves the balances")
	case r.Step == Switch:
		return m.switchOver(ctx, r)
	case r.DryRun:
		return nil
	case r.Step == Rehearse:
		return m.record(ctx, Rehearsing)
	case r.Step == EndRehearsal, r.Step == Back:
		return m.record(ctx, Following)
	}
	return refusef("this mover does not know the step %q", r.Step)
}

// accept lets the side that serves overwrite the differences that were shown with a code.
func (m *mover) accept(ctx context.Context, r *request) error {
	if err := m.checkMoved(r); err != nil {
		return err
	}
	seen := m.board.takeShown(r.Code)
	if len(seen) == 0 {
		return refusef("the code %q does not match a recent list of differences. Check the differences again: ballast "+
			"redis move status", r.Code)
	}
	if err := m.takeBack(ctx, seen); err != nil {
		return err
	}
	for _, d := range seen {
		m.accepted[d.Account] = d
		m.changed.add(d.Account)
		delete(m.servers.notes.Lost, d.Account)
		if d.Kind == Written || d.Kind == Lost { // the other side lacks that amount
			m.board.note("Overwriting account %q: %s.", d.Account, d.Detail)
		}
	}
	if err := errors.Join(m.feed.forget(seen), m.servers.save(), m.giveUpUnmoved(r)); err != nil {
		return err
	}
	m.board.note("An operator has accepted %s.", render.Count(len(seen), "difference", "differences"))
	return inOrder(ctx, m.catchUp, m.listUnmoved)
}

func (m *mover) checkAgreed(context.Context) error {
	if n := m.board.status().Differ; n > 0 {
		return refusef("%s", render.Count(n, "account differs", "accounts differ"))
	}
	return nil
}

// checkLag returns a step that refuses a stop which would be given up anyway. The stop takes about
// as long as the last pass. A lag below a second says too little.
func (m *mover) checkLag(r *request) func(context.Context) error {
	return func(context.Context) error {
		if lag := m.board.status().LagSeconds; lag > max(r.MaxStop.Seconds(), 1) {
			return refusef("the mover lags by %.1f s, which is more than --max-stop. Try again when fewer balances change", lag)
		}
		return nil
	}
}

// checkPrimary checks that no replica was promoted meanwhile. Writes are stopped, so it does not
// wait for servers that were silent before.
func (m *mover) checkPrimary(ctx context.Context) error {
	m.servers.survey(ctx, m.servers.ours)
	return m.servers.choosePrimary(m.run)
}

// duringStop runs the steps during which neither side serves.
func (r *request) duringStop(ctx context.Context, steps ...func(context.Context) error) error {
	limited, cancel := context.WithTimeout(ctx, r.MaxStop)
	defer cancel()
	started := time.Now()
	err := inOrder(limited, steps...)
	if err != nil && time.Since(started) >= r.MaxStop && !errors.As(err, new(fatalError)) {
		return fmt.Errorf("writes would have stopped for more than %s (--max-stop)", r.MaxStop)
	}
	return err
}

// switchOver hands the balances to Ballast. If it fails before it sends "go", Redis serves again.
func (m *mover) switchOver(ctx context.Context, r *request) error {
	if r.ClaimTime < 0 {
		return refusef("--claim-time must not be negative")
	}
	if err := m.checkAll(ctx, r); err != nil || r.DryRun {
		return err
	}
	if err := m.awaitClaims(ctx, r); err != nil {
		return err
	}
	// The record proves that Ballast takes writes from this mover.
	if err := m.record(ctx, Following); err != nil {
		return err
	}
	if err := inOrder(ctx, m.catchUp, m.checkAgreed, m.checkLag(r), r.checkWanted); err != nil {
		return err
	}
	since := m.client.Now().Add(-r.ClaimTime)
	openDoubts := func(context.Context) error { return m.openDoubts(r, since) }
	steps := []func(context.Context) error{openDoubts, m.announceFence, m.fenceAll, m.drain, m.checkPrimary, m.checkFenced}
	if m.NoFence {
		awaitQuiet, checkQuiet := m.quietness()
		steps = []func(context.Context) error{awaitQuiet, openDoubts, m.drain, m.checkPrimary, checkQuiet}
	}
	started := time.Now()
	err := r.duringStop(ctx, append(steps, m.checkAgreed, m.announceSwitch(r))...)
	if err != nil {
		return cmp.Or(m.serveFromRedis(context.WithoutCancel(ctx)), err)
	}
	if err := m.record(ctx, Switched); err != nil {
		return err
	}
	next := m.state
	next.Serving, next.Turn = servedByBallast, next.Turn.Ballast()
	m.servers.notes.Turn = m.turn()
	if err := errors.Join(m.setState(ctx, next), m.servers.save()); err != nil {
		return fmt.Errorf("the switch is recorded, but Redis has not taken note. Check which side serves with ballast redis move status: %w", err)
	}
	r.stopped = time.Since(started)
	return nil
}

// announceSwitch returns the step that gives Redis its first position. Both sides agree, and the
// ledger has had only copies since the last record.
func (m *mover) announceSwitch(r *request) func(context.Context) error {
	return func(ctx context.Context) error {
		return m.setState(ctx, moveState{
			Serving: servedByNeither, Turn: m.stateAtRest().Turn, Entry: m.recorded, Sharded: r.sharded,
			IDRules: m.IDs.Fingerprint(), IDEvidence: m.IDs.Evidence(), OnlyScripts: r.OnlyScripts,
		})
	}
}

// announceFence lets an operator lift the fence without doubt if Ballast fails before the switch.
func (m *mover) announceFence(ctx context.Context) error {
	next := m.stateAtRest()
	next.Fencing = m.servers.primary.info["master_replid"]
	return m.setState(ctx, next)
}

// fenceAll begins with the replicas, so that none can be promoted past the fence.
func (m *mover) fenceAll(ctx context.Context) error {
	s := m.servers
	err := m.raiseFence(ctx, where(s.ours, func(n *node) bool { return n != s.primary })...)
	if err == nil {
		err = m.raiseFence(ctx, s.primary)
	}
	m.board.setServers(s)
	return err
}

func (m *mover) checkFenced(context.Context) error {
	for _, n := range m.servers.ours {
		if !m.servers.isFenced(n) {
			return refusef("the server %s has appeared or was reconfigured during the switch. Try again", n.server.Address())
		}
	}
	return m.servers.checkMarker(m.servers.primary.marker)
}

// quietness returns the steps that stand in for the fence: they check that no balance changes.
func (m *mover) quietness() (await, check func(context.Context) error) {
	before := m.tracker.reports.Load()
	check = func(ctx context.Context) error {
		err := m.tracker.flush(ctx)
		if err == nil && m.tracker.reports.Load() != before {
			return refusef("balances still change in Redis. Stop all writers first; CLIENT LIST shows who is connected")
		}
		return err
	}
	return func(ctx context.Context) error { return errors.Join(sleep(ctx, quietTime), check(ctx)) }, check
}

// serveFromRedis lifts the fence without asking Ballast, which may be why the switch has failed.
func (m *mover) serveFromRedis(ctx context.Context) error {
	if m.feed.recordedAfter(m.recorded) {
		return errTakenOver
	}
	m.servers.survey(ctx, m.servers.all)
	if err := m.liftFence(ctx); err != nil || m.servers.primary.move.isAtRest() {
		return err
	}
	m.state = m.servers.primary.move
	return m.setState(ctx, m.stateAtRest())
}

// goBack hands the balances to Redis. If it fails before it records that, Ballast serves again.
func (m *mover) goBack(ctx context.Context, r *request) error {
	checkTerms := func(context.Context) error {
		if m.board.status().WithTerms > 0 && !slices.Contains(r.Accept, riskTerms) {
			return refusef("these accounts have terms that Redis cannot represent: their holds and grants would become ordinary balance in "+
				"Redis. End those terms first, or give --accept %s", riskTerms)
		}
		return nil
	}
	checkIDs := func(context.Context) error { return cmp.Or(m.checkMoved(r), m.checkIDsKept(r)) }
	if err := inOrder(ctx, m.checkAgreed, checkTerms, checkIDs); err != nil {
		return err
	}
	m.caution("if your programs add ?id= or ?overrun to keys, they must not send those to Redis. Redis would book such changes " +
		"under other keys")
	if r.DryRun {
		return nil
	}
	if err := inOrder(ctx, m.catchUp, m.checkAgreed, checkTerms, m.checkLag(r), r.checkWanted); err != nil {
		return err
	}
	started := time.Now()
	if err := m.record(ctx, Stopped); err != nil {
		return err
	}
	copyRest := func(ctx context.Context) error {
		_, err := m.copyUpTo(ctx, m.recorded, noLimit)
		return err
	}
	replicate := func(ctx context.Context) error { // a replica that is behind keeps the fence
		_, err := m.replicate(ctx)
		return err
	}
	err := r.duringStop(ctx, copyRest, m.drain, replicate, m.checkPrimary, m.checkAgreed, checkTerms, checkIDs)
	if err != nil {
		return cmp.Or(m.record(ctx, Switched), err)
	}
	err = m.serveFromRedisAgain(ctx)
	r.stopped = time.Since(started)
	if err != nil {
		return err
	}
	return errors.Join(m.giveUpUnmoved(r), m.listUnmoved(ctx))
}

// serveFromRedisAgain ends the way back, once Redis has all entries.
func (m *mover) serveFromRedisAgain(ctx context.Context) error {
	if err := m.record(ctx, Following); err != nil {
		return err
	}
	if err := m.setState(ctx, m.stateAtRest()); err != nil {
		return err
	}
	return errors.Join(m.liftFence(ctx), m.closeDoubts())
}

// replicate marks the replicas that lack the mover's writes as old, and gives them time to catch
// up. It reports whether all have.
func (m *mover) replicate(ctx context.Context) (bool, error) {
	if err := m.writeWithJump(ctx, m.state); err != nil {
		return false, err
	}
	return m.awaitReplicas(ctx)
}
