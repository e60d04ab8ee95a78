package redismove

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/gomodule/redigo/redis"
)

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
	if err := s.noteLostData(marker); err != nil {
		return err
	}
	s.notes.Marker += markerSlack + 1
	mark := write{key: s.markerKey, text: strconv.FormatInt(s.notes.Marker, 10)}
	writes = append(writes, mark, mark) // twice, for the same reason as in markerScript
	err = m.writeAtOnce(ctx, writes)
	if isCrossSlot(err) {
		err = m.writeKeyByKey(ctx, writes)
	}
	if err != nil {
		return fmt.Errorf("write to Redis: %w", err)
	}
	s.trusted = false
	return nil
}

func scriptFor(writes ...write) redis.Args {
	var names, values redis.Args
	for _, w := range writes {
		names, values = names.Add(w.key), values.Add(w.field, w.text, w.markerType, w.lifetime.Milliseconds())
	}
	return redis.Args{writeScript, len(names)}.Add(names...).Add(values...)
}

func (m *mover) writeAtOnce(ctx context.Context, writes []write) error {
	fence := m.servers.primary.minReplicas()
	setFence := func(value int) error {
		if fence < fenceUnit {
			return nil
		}
		return m.conn.Send("CONFIG", "SET", fenceSetting, value)
	}
	if err := errors.Join(m.conn.Send("MULTI"), setFence(0), m.conn.Send("EVAL", scriptFor(writes...)...), setFence(fence)); err != nil {
		return err
	}
	replies, err := redis.Values(redis.DoContext(m.conn, ctx, "EXEC"))
	return errors.Join(err, firstError(replies))
}

// isCrossSlot reports whether a sharded database has refused keys of several shards in one call.
func isCrossSlot(err error) bool { return err != nil && strings.Contains(err.Error(), "CROSSSLOT") }

// writeKeyByKey is for a sharded database, which has no fence. No transaction spans its shards, so
// another mover's marker stops only the next call.
func (m *mover) writeKeyByKey(ctx context.Context, writes []write) error {
	for _, w := range writes {
		if err := m.conn.Send("EVAL", scriptFor(w)...); err != nil {
			return err
		}
	}
	replies, err := redis.Values(redis.DoContext(m.conn, ctx, ""))
	return errors.Join(err, firstError(replies))
}

// tryWayBack sends the commands of writeBehindFence with a script that writes nothing.
func (m *mover) tryWayBack(ctx context.Context) error {
	if err := m.connect(ctx); err != nil {
		return err
	}
	defer m.disconnect() // a refusal may leave a transaction open
	key := m.servers.markerKey
	script := redis.Args{"return 1", 2, key, m.anyKey()}
	err := errors.Join(m.conn.Send("WATCH", key), m.conn.Send("MULTI"), m.conn.Send("EVAL", script...))
	if err != nil {
		return err
	}
	reply, err := redis.DoContext(m.conn, ctx, "EXEC")
	replies, _ := reply.([]any)
	return errors.Join(err, firstError(replies))
}

// anyKey returns the key that some account would have.
func (m *mover) anyKey() string {
	if at := m.Book.Rules.Locations(sampleAccount); len(at) > 0 {
		return at[0].Key
	}
	return m.servers.markerKey
}
