package redismove

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/ballastdb/ballast/doors/redis/carried"
	"github.com/ballastdb/ballast/migrate/redisbook"
)

// Leave lets Redis serve again without a word from Ballast or the mover. Of the options it needs
// only the server, the ledger and the folder. It reads a mover's notes if there are any, and
// changes none. It is safe to repeat.
//
// One write to Redis decides: it stops a mover's writes, and tells every later mover to settle
// (settle.go). A replica keeps its fence until it has that write.
func Leave(ctx context.Context, o Options, r Request) (*Answer, error) {
	m, err := newVisitor(ctx, o, r)
	if err != nil {
		return nil, err
	}
	s := m.servers
	defer s.close()
	defer m.disconnect()
	state := s.primary.move
	if state.isAtRest() && !s.isFenced(s.primary) && !s.missesSwitch(state) && !slices.Contains(r.Accept, riskCopy) {
		m.board.setPhase(Following)
		return m.board.show(false), nil
	}
	if err := m.leave(ctx, r); err != nil {
		return nil, err
	}
	a := m.board.show(false)
	a.Phase, a.RedisEntry, a.Cautions, a.LagSeconds = Settling, m.state.Entry, m.current.cautions, 0
	if m.state.Time != 0 {
		a.RedisTime = time.Unix(0, m.state.Time).UTC()
	}
	if r.DryRun && !m.state.Left && m.state.Serving != servedByRedis {
		a.Phase = Switched
	}
	if m.neverSwitched() {
		a.Phase = Following
	}
	return a, nil
}

// newVisitor returns a mover that has found the servers, for a command that runs without the real
// mover. The caller must close the servers.
func newVisitor(ctx context.Context, o Options, r Request) (*mover, error) {
	if _, err := openFeed(o, nil); err != nil { // the notes may be those of another ledger
		return nil, err
	}
	s, err := knownServers(o)
	if err != nil {
		return nil, err
	}
	s.survey(ctx, s.all)
	if err := s.choosePrimary(""); err != nil {
		s.close()
		return nil, err
	}
	o.Note = func(string, ...any) {} // the answer has the warnings
	m := &mover{Options: o, board: newBoard(o), servers: s, current: &request{Request: r}}
	m.board.setServers(s)
	return m, nil
}

// missesSwitch reports whether the mover's notes have a switch that a state does not know of.
func (s *servers) missesSwitch(state moveState) bool {
	if state.Serving == servedByNeither {
		state.Turn = state.Turn.Ballast()
	}
	return s.notes.Turn.IsBallast() && state.Turn < s.notes.Turn
}

// neverSwitched reports whether the fence belongs to a switch that did not get as far as "go".
func (m *mover) neverSwitched() bool {
	return m.state.Fencing != "" && m.state.Fencing == m.servers.primary.info["master_replid"]
}

func (m *mover) leave(ctx context.Context, r Request) error {
	s := m.servers
	hadFence := s.isFenced(s.primary)
	err := errStateChanged
	for errors.Is(err, errStateChanged) { // a mover may still write
		err = m.recordLeaving(ctx, r)
	}
	if err != nil {
		return err
	}
	switch {
	case m.neverSwitched():
		m.caution("a switch was interrupted before Ballast served, so Redis lacks nothing")
	case m.hasFinished():
		m.caution("Redis lacks what Ballast has booked after that entry. The move is finished, so no mover will settle those entries, " +
			"or put the ledger on standby. Keep Ballast's callers and top-up workers stopped, and book the entries in Redis yourself")
	default:
		m.caution("Redis lacks what Ballast has booked after that entry. Until the mover has settled, that money can be spent twice, " +
			"so a balance can fall below 0. Keep Ballast's callers and top-up workers stopped, and run the mover when Ballast is back")
	}
	if r.DryRun {
		return nil
	}
	if _, err := m.awaitReplicas(ctx); err != nil {
		return err
	}
	s.survey(ctx, s.all)
	if err := s.choosePrimary(""); err != nil {
		return fmt.Errorf("%w. Run this command again", err)
	}
	if !s.primary.move.Left && s.isFenced(s.primary) {
		return errors.New("a failover of Redis has lost the record of going back. Run this command again")
	}
	const again = "If it is promoted, run this command again"
	for _, n := range where(s.ours, s.isFenced) {
		if !n.move.Left {
			m.caution("the replica %s is behind, so it keeps the fence. %s", n.server.Address(), again)
		} else if err := m.removeFence(ctx, n); err != nil {
			return fmt.Errorf("%w. Run this command again", err)
		}
	}
	for _, n := range s.silent() {
		m.caution("%s does not answer, so it may still have the fence. %s", n.server.Address(), again)
	}
	if !hadFence {
		m.caution("Redis had no fence. If ACLs keep your programs from the balances, restore the ACLs")
	}
	m.board.setServers(s)
	return nil
}

// recordLeaving stores that Redis serves, unless its copy has a flaw.
func (m *mover) recordLeaving(ctx context.Context, r Request) (err error) {
	if err := m.connect(ctx); err != nil {
		return err
	}
	if m.state, err = readState(ctx, m.conn, m.servers.markerKey); err != nil {
		return err
	}
	if m.state.Sharded {
		return errors.New("the database is sharded, so its copy is current up to no single entry. Going back needs Ballast")
	}
	recorded, accepted := m.state.Left && !m.servers.missesSwitch(m.state), slices.Contains(r.Accept, riskCopy)
	if flaw := m.flawOfCopy(); flaw != "" && !recorded && !accepted {
		return fmt.Errorf("nothing was changed, because Redis is no true copy of ledger %s: %s. To let Redis serve with the balances "+
			"that it has, give --accept %s", m.Ledger, flaw, riskCopy)
	}
	hasTurn := m.state.Turn != 0 && !m.state.Turn.IsBallast() // a record of release 0.14.0 has none
	if r.DryRun || recorded && hasTurn && !accepted {
		return nil
	}
	next := m.state
	next.Serving, next.Left = servedByRedis, true
	next.Turn = max(next.Turn, m.servers.notes.Turn).Ballast().Redis()
	if accepted || m.state.Turn == 0 { // Redis may not know the turn of the last switch
		next.Turn = max(next.Turn, carried.RedisTurnAt(time.Now()))
	}
	if m.hasFinished() {
		return m.setState(ctx, next)
	}
	return m.writeWithJump(ctx, next)
}

// hasFinished reports whether Ballast has recorded the finish. The flaw is noted before that, and
// the marker is deleted afterwards.
func (m *mover) hasFinished() bool {
	return m.state.Flaw == flawFinished && m.servers.primary.marker == 0
}

func (m *mover) flawOfCopy() string {
	s := m.servers
	switch {
	case m.neverSwitched():
		return ""
	case m.state.Serving == "":
		return fmt.Sprintf("it lacks the key %s, so it has at best the balances of the switch", s.markerKey+stateSuffix)
	case m.state.Entry == 0 && s.isFenced(s.primary):
		return "it has the fence, but no record of a switch, so it has at best the balances of the switch"
	case s.missesSwitch(m.state), m.state.Flaw == "" && s.primary.marker < s.notes.Served-markerSlack:
		return "it has come back with old data"
	}
	return m.state.Flaw
}

// peekPatience limits how long a command waits to learn from a server whether Redis serves.
const peekPatience = time.Second

// noticeLeaving shows that an operator has gone back without Ballast. The main loop may be waiting
// for Ballast, and would then go on saying that Ballast serves.
func (m *mover) noticeLeaving(ctx context.Context) {
	for _, server := range m.board.serversToAsk() {
		limited, cancel := context.WithTimeout(ctx, peekPatience)
		state, err := peekState(limited, server, redisbook.MarkerPrefix+m.Ledger)
		cancel()
		if err != nil {
			continue
		}
		if m.hasLeft(state) {
			m.board.showLeft(state.Entry)
		}
		return
	}
}

func peekState(ctx context.Context, server *redisbook.Server, markerKey string) (moveState, error) {
	conn, err := server.Dial(ctx)
	if err != nil {
		return moveState{}, err
	}
	defer conn.Close()
	return readState(ctx, conn, markerKey)
}
