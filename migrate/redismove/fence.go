package redismove

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"strconv"

	"github.com/gomodule/redigo/redis"
)

// The fence makes a primary answer every write with NOREPLICAS, by demanding more replicas than it
// can have. Replicas get it too, where it takes effect when they are promoted.
//
// The number has the ledger's fenceID in its thousands, and the operator's setting below. So any
// mover of that ledger can lift it, and no mover of another ledger does.
const (
	fenceSetting = "min-replicas-to-write"
	lagSetting   = "min-replicas-max-lag" // 0 switches the other off
	fenceUnit    = 1000
)

func fenceID(ledger string) int { return 1_000_000 + int(crc32.ChecksumIEEE([]byte(ledger))%1_000_000) }

func (n *node) minReplicas() int {
	value, err := strconv.Atoi(n.config[fenceSetting])
	if err != nil {
		return 0
	}
	return value
}

func (s *servers) isFenced(n *node) bool { return n.minReplicas()/fenceUnit == s.fenceID }

// checkFenceable returns why a server cannot get the fence.
func (s *servers) checkFenceable(n *node) error {
	const otherwise = "or start the mover with --no-fence and stop the writers yourself"
	switch address := n.server.Address(); {
	case len(n.config) == 0:
		return fmt.Errorf("%s refuses CONFIG, so the mover cannot block writes to it. Allow the CONFIG command, %s", address, otherwise)
	case n.config[lagSetting] == "0":
		return fmt.Errorf("%s has %s set to 0, so the mover cannot block writes to it. "+
			"Change that setting to 10, %s", address, lagSetting, otherwise)
	case n.minReplicas() >= fenceUnit && !s.isFenced(n):
		return fmt.Errorf("%s refuses writes because of the move of another ledger. Reverse that move first, %s", address, otherwise)
	}
	return nil
}

// raiseFence makes servers refuse writes.
func (m *mover) raiseFence(ctx context.Context, nodes ...*node) (failed error) {
	for _, n := range nodes {
		err := m.servers.checkFenceable(n)
		if err == nil {
			m.servers.noteFence(n)
			err = m.servers.save()
		}
		if err == nil {
			_, err = m.servers.setMinReplicas(ctx, n, m.servers.fenceID*fenceUnit+n.minReplicas()%fenceUnit, false)
		}
		failed = errors.Join(failed, err)
	}
	return failed
}

// liftFence lets servers take writes. One with old balances keeps the fence until it has caught up.
func (m *mover) liftFence(ctx context.Context) (failed error) {
	for _, n := range m.liftable() {
		failed = errors.Join(failed, m.removeFence(ctx, n))
	}
	m.board.setServers(m.servers)
	return failed
}

func (m *mover) liftable() []*node {
	s := m.servers
	return where(s.ours, func(n *node) bool {
		return s.isFenced(n) && s.checkMarker(n.marker) == nil && (m.phase != Settling || n.move.Left)
	})
}

// mendFence raises or lifts the fence wherever it contradicts the phase. It spares a server on
// which an operator has gone back without Ballast.
func (m *mover) mendFence(ctx context.Context) error {
	s := m.servers
	for _, n := range where(s.ours, s.isFenced) {
		s.noteFence(n)
	}
	unfenced := func() []*node {
		return where(s.ours, func(n *node) bool { return !m.NoFence && !s.isFenced(n) && !m.hasLeft(n.move) })
	}
	wrong := unfenced()
	if m.phase.redisServes() {
		wrong = m.liftable()
	}
	if len(wrong) == 0 || m.phase == notBegun {
		return nil
	}
	if err := m.checkInCharge(ctx); err != nil {
		return err
	}
	if m.phase.redisServes() {
		return m.liftFence(ctx)
	}
	s.survey(ctx, s.all) // Ballast may have been down meanwhile
	wrong = unfenced()
	if err := m.raiseFence(ctx, wrong...); err != nil {
		return err
	}
	for _, n := range wrong {
		m.board.note("warning: %s did not refuse writes, perhaps after a restart. The fence is up again, and balances that have changed "+
			"are reported as written.", n.server.Address())
	}
	return nil
}

// setMinReplicas changes the setting, and may have the server rewrite its configuration file. Both
// commands go in one write, so that a mover that is killed sends both or none. unwritten says why
// the server could not write the file.
func (s *servers) setMinReplicas(ctx context.Context, n *node, value int, rewrite bool) (unwritten, err error) {
	err = n.conn.Send("CONFIG", "SET", fenceSetting, value)
	if err == nil && rewrite {
		err = n.conn.Send("CONFIG", "REWRITE")
	}
	var replies []any
	if err == nil {
		replies, err = redis.Values(redis.DoContext(n.conn, ctx, ""))
	}
	if err == nil {
		err = firstError(replies[:1])
	}
	if err != nil {
		return nil, fmt.Errorf("set %s on %s: %w", fenceSetting, n.server.Address(), err)
	}
	for _, same := range s.all { // a server may have several addresses
		if same.err == nil && same.info["run_id"] == n.info["run_id"] && len(same.config) > 0 {
			same.config[fenceSetting] = strconv.Itoa(value)
		}
	}
	return firstError(replies), nil
}

// evalPastFence lifts the fence, runs a script and raises the fence again in one transaction, so
// that no other client gets in between. If fence is 0, it leaves the setting alone.
func evalPastFence(ctx context.Context, conn redis.Conn, fence int, args redis.Args) (any, error) {
	setFence, at := func(int) error { return nil }, 0
	if fence != 0 {
		setFence, at = func(value int) error { return conn.Send("CONFIG", "SET", fenceSetting, value) }, 1
	}
	if err := errors.Join(conn.Send("MULTI"), setFence(0), conn.Send("EVAL", args...), setFence(fence)); err != nil {
		return nil, err
	}
	replies, err := redis.Values(redis.DoContext(conn, ctx, "EXEC"))
	if errors.Is(err, redis.ErrNil) {
		return nil, errStateChanged
	}
	if err := errors.Join(err, firstError(replies)); err != nil {
		return nil, err
	}
	return replies[at], nil
}

func firstError(replies []any) error {
	for _, reply := range replies {
		if err, failed := reply.(redis.Error); failed {
			return err
		}
	}
	return nil
}
