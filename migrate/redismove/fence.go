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
		return fmt.Errorf("%s refuses CONFIG, so it cannot be made to refuse writes. Allow that, %s", address, otherwise)
	case n.config[lagSetting] == "0":
		return fmt.Errorf("%s has %s 0, so it cannot be made to refuse writes. Set it to 10, %s", address, lagSetting, otherwise)
	case n.minReplicas() >= fenceUnit && !s.isFenced(n):
		return fmt.Errorf("%s refuses writes for the move of another ledger. Go back with that, %s", address, otherwise)
	}
	return nil
}

// raiseFence makes servers refuse writes.
func (m *mover) raiseFence(ctx context.Context, nodes ...*node) (failed error) {
	for _, n := range nodes {
		err := m.servers.checkFenceable(n)
		if err == nil {
			err = m.setMinReplicas(ctx, n, m.servers.fenceID*fenceUnit+n.minReplicas()%fenceUnit)
		}
		failed = errors.Join(failed, err)
	}
	return failed
}

// liftFence lets servers take writes. One with old balances keeps the fence until it has caught up.
func (m *mover) liftFence(ctx context.Context) (failed error) {
	for _, n := range m.servers.liftable() {
		failed = errors.Join(failed, m.setMinReplicas(ctx, n, n.minReplicas()%fenceUnit))
	}
	m.board.setServers(m.servers)
	return failed
}

func (s *servers) liftable() []*node {
	return where(s.ours, func(n *node) bool { return s.isFenced(n) && s.checkMarker(n.marker) == nil })
}

// mendFence raises or lifts the fence wherever it contradicts the phase. It first asks Ballast,
// because a mover that was paused may not have seen its successor yet.
func (m *mover) mendFence(ctx context.Context) error {
	s := m.servers
	wrong := where(s.ours, func(n *node) bool { return !m.NoFence && !s.isFenced(n) })
	if m.phase.copiesFromRedis() {
		wrong = s.liftable()
	}
	if len(wrong) == 0 || m.phase == notBegun {
		return nil
	}
	standby, err := m.readStandby(ctx)
	switch {
	case err != nil:
		return err
	case standby.GetVersion() != m.version:
		return errTakenOver
	case m.phase.copiesFromRedis():
		return m.liftFence(ctx)
	}
	if err := m.raiseFence(ctx, wrong...); err != nil {
		return err
	}
	for _, n := range wrong {
		m.board.note("warning: %s did not refuse writes, perhaps after a restart. Now it does.", n.server.Address())
	}
	return nil
}

// setMinReplicas changes the setting, also in the server's configuration file. Both commands go in
// one write, so that a mover that is killed sends both or none.
func (m *mover) setMinReplicas(ctx context.Context, n *node, value int) error {
	err := n.conn.Send("CONFIG", "SET", fenceSetting, value)
	if err == nil && n.info["config_file"] != "" {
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
		return fmt.Errorf("set %s on %s: %w", fenceSetting, n.server.Address(), err)
	}
	n.config[fenceSetting] = strconv.Itoa(value)
	if err := firstError(replies); err != nil {
		m.board.note("warning: %s cannot write its configuration file. Put \"%s %d\" there before it restarts: %v",
			n.server.Address(), fenceSetting, value, err)
	}
	return nil
}

func firstError(replies []any) error {
	for _, reply := range replies {
		if err, failed := reply.(redis.Error); failed {
			return err
		}
	}
	return nil
}

// write is a text for a string, or for a field of a hash.
type write struct{ key, field, text string }

const writeScript = `for i, key in ipairs(KEYS) do
  local field, text = ARGV[2*i-1], ARGV[2*i]
  if field == '' then redis.call('SET', key, text, 'KEEPTTL') else redis.call('HSET', key, field, text) end
end`

// writeBehindFence lifts the fence, writes and raises it again in one transaction, so that no other
// client gets in between. A script writes, because Redis would refuse to queue a plain write.
//
// The marker jumps, so that a replica without these writes counts as old. A marker that another
// mover has raised stops the writes.
func (m *mover) writeBehindFence(ctx context.Context, writes []write) error {
	s := m.servers
	if err := m.conn.Send("WATCH", s.markerKey); err != nil {
		return err
	}
	marker, err := readMarker(ctx, m.conn, s.markerKey)
	if err != nil {
		return err
	}
	if marker > s.notes.Marker {
		return errTakenOver
	}
	s.notes.Marker += markerSlack + 1
	var names, values redis.Args
	for _, w := range append(writes, write{key: s.markerKey, text: strconv.FormatInt(s.notes.Marker, 10)}) {
		names, values = names.Add(w.key), values.Add(w.field, w.text)
	}
	setFence := func(value int) error {
		if s.primary.minReplicas() < fenceUnit {
			return nil
		}
		return m.conn.Send("CONFIG", "SET", fenceSetting, value)
	}
	script := redis.Args{writeScript, len(names)}.Add(names...).Add(values...)
	err = errors.Join(m.conn.Send("MULTI"), setFence(0), m.conn.Send("EVAL", script...), setFence(s.primary.minReplicas()))
	if err != nil {
		return err
	}
	replies, err := redis.Values(redis.DoContext(m.conn, ctx, "EXEC"))
	if err := errors.Join(err, firstError(replies)); err != nil {
		return fmt.Errorf("write balances to Redis: %w", err)
	}
	s.trusted = false
	return nil
}
