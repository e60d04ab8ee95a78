package redismove

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"strconv"
	"strings"
	"time"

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
		m.board.note("warning: %s did not refuse writes, perhaps after a restart. The fence is up again, and balances that have changed "+
			"are reported as written.", n.server.Address())
	}
	return nil
}

// checkRewrite returns why the fence cannot go into a server's configuration file. CONFIG REWRITE
// writes every module and user there. If the command line or an included file has them too, Redis
// refuses to start, and a client cannot see where they come from.
func (n *node) checkRewrite(ctx context.Context) error {
	setting := func(name string) string {
		values, _ := redis.StringMap(redis.DoContext(n.conn, ctx, "CONFIG", "GET", name)) // an error proves nothing
		return values[name]
	}
	switch {
	case n.info["config_file"] == "":
		return errors.New("the server has no configuration file")
	case n.info["module"] != "":
		return errors.New("the server reports that it has modules, and CONFIG REWRITE could make the server load them twice")
	case setting("aclfile") != "":
		return nil
	}
	users, err := redis.Strings(redis.DoContext(n.conn, ctx, "ACL", "LIST"))
	if err != nil {
		return fmt.Errorf("the server does not list its users, which CONFIG REWRITE could declare twice: %w", err)
	}
	if len(users) != 1 || !strings.HasSuffix(users[0], " +@all") || !strings.Contains(users[0], " nopass ") && setting("requirepass") == "" {
		return errors.New("the server has users without an aclfile, and CONFIG REWRITE could declare those users twice")
	}
	return nil
}

// setMinReplicas changes the setting, and the server's configuration file if that is safe. Both
// commands go in one write, so that a mover that is killed sends both or none.
func (m *mover) setMinReplicas(ctx context.Context, n *node, value int) error {
	unsaved := n.checkRewrite(ctx)
	err := n.conn.Send("CONFIG", "SET", fenceSetting, value)
	if err == nil && unsaved == nil {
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
	switch err := firstError(replies); {
	case err != nil:
		m.caution("%s cannot write its configuration file. Put \"%s %d\" there before it restarts: %v",
			n.server.Address(), fenceSetting, value, err)
	case unsaved != nil && value < fenceUnit && n.info["config_file"] != "":
		m.caution("the mover leaves the configuration file of %s alone. If you or a Sentinel have written the fence there, "+
			"change it to \"%s %d\"", n.server.Address(), fenceSetting, value)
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

// write is a balance for a string or a field of a hash, or the marker of an id.
type write struct {
	key, field, text string
	markerType       string        // empty for a balance
	lifetime         time.Duration // of a marker; 0: for ever
}

// writeScript keeps the expiry of balances. HSET would erase that of a field, which exists from
// Redis 7.4. A marker overwrites nothing, and shortens no lifetime.
const writeScript = `for i, key in ipairs(KEYS) do
  local field, text, marker, lifetime = unpack(ARGV, 4*i-3, 4*i)
  if marker ~= '' then
    local has = redis.call('TYPE', key).ok
    if has == 'none' or has == marker then
      if marker == 'set' then redis.call('SADD', key, field)
      elseif marker == 'hash' then redis.call('HSETNX', key, field, text)
      else redis.call('SET', key, text, 'NX') end
      local left = has == 'none' and 0 or redis.call('PTTL', key)
      if left >= 0 and left < tonumber(lifetime) then redis.call('PEXPIRE', key, lifetime) end
    end
  elseif field == '' then
    redis.call('SET', key, text, 'KEEPTTL')
  else
    local expiry = redis.pcall('HPEXPIRETIME', key, 'FIELDS', 1, field)
    redis.call('HSET', key, field, text)
    if type(expiry) == 'table' and (expiry[1] or 0) > 0 then redis.call('HPEXPIREAT', key, expiry[1], 'FIELDS', 1, field) end
  end
end`

// writeBehindFence lifts the fence, writes and raises it again in one transaction, so that no other
// client gets in between. A script writes, because Redis would refuse to queue a plain write.
//
// The marker jumps, so that a replica without these writes counts as old. A marker that another
// mover has raised stops the writes.
func (m *mover) writeBehindFence(ctx context.Context, writes []write) error {
	s := m.servers
	if err := m.connect(ctx); err != nil {
		return err
	}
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
		names, values = names.Add(w.key), values.Add(w.field, w.text, w.markerType, w.lifetime.Milliseconds())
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
		return fmt.Errorf("write to Redis: %w", err)
	}
	s.trusted = false
	return nil
}
