package pgsink

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/ballastdb/ballast/internal/wait"
)

// errStale means that the server has not noticed yet that this sink has lost a connection.
var errStale = errors.New("an earlier session of this sink still holds the lock")

// keepAlives make the server end the session of a dead sink within half a minute, also if an answer
// is on its way.
const keepAlives = "SET tcp_keepalives_idle = 15; SET tcp_keepalives_interval = 5; SET tcp_keepalives_count = 3; " +
	"SET tcp_user_timeout = '30s'"

// findHolder selects the process that has the lock $1, and whether it has the sink id $2.
const findHolder = `
	WITH held AS (
		SELECT pid, (classid::bigint << 32) | objid::bigint AS key FROM pg_locks
		WHERE locktype = 'advisory' AND objsubid = 1 AND granted
			AND database = (SELECT oid FROM pg_database WHERE datname = current_database()))
	SELECT pid, pid IN (SELECT pid FROM held WHERE key = $2) FROM held WHERE key = $1`

// holder is the session that has the lock.
type holder struct {
	pid int32 // of the server's process; 0 if unknown
	own bool  // it is an earlier session of this sink
}

// lock prevents other sinks from writing to the schema until the session ends. It waits for the
// lock until ctx ends.
//
// Behind a proxy that answers keepalives, the server may never notice a lost connection. So each
// session first takes a shared lock on the sink's id, by which a later one can tell it from the
// session of another sink, and end it.
func (d *database) lock(ctx context.Context, c *Config, sinkID int64) error {
	if _, err := d.conn.Exec(ctx, fmt.Sprintf("%s; SELECT pg_advisory_lock_shared(%d)", keepAlives, sinkID)); err != nil {
		return err
	}
	key := lockKey(d.schema)
	var known *holder
	for {
		var got bool
		err := d.conn.QueryRow(ctx, "SELECT pg_try_advisory_lock($1)", key).Scan(&got)
		if err == nil && got {
			return nil
		}
		var h *holder
		if err == nil {
			h, err = d.holder(ctx, key, sinkID)
		}
		if h != nil && (known == nil || h.pid != known.pid) {
			known, err = h, d.meet(ctx, c, h)
		}
		if err == nil {
			err = wait.For(ctx, 250*time.Millisecond)
		}
		if known != nil && ctx.Err() != nil {
			return known.inTheWay(d.schema)
		}
		if err != nil {
			return err
		}
	}
}

// lockKey returns the key of a schema's advisory lock. Sinks of all versions must agree on it.
func lockKey(schema string) int64 {
	h := fnv.New64a()
	_, _ = h.Write([]byte("ballast sink " + schema)) // it never fails
	return int64(h.Sum64())
}

// holder returns nil if the lock has become free.
func (d *database) holder(ctx context.Context, key, sinkID int64) (*holder, error) {
	var h holder
	switch err := d.conn.QueryRow(ctx, findHolder, key, sinkID).Scan(&h.pid, &h.own); {
	case errors.Is(err, pgx.ErrNoRows):
		return nil, nil
	case err != nil && !isCode(err, notPermitted):
		return nil, err
	}
	return &h, nil
}

// meet logs which session has the lock. It ends one of this sink, if the role is allowed to.
func (d *database) meet(ctx context.Context, c *Config, h *holder) error {
	if !h.own {
		c.Logger.Info("another sink writes these tables, or a disconnected sink's session is still open; waiting for the lock",
			"schema", d.schema, "server_pid", h.pid)
		c.Standby(true)
		return nil
	}
	c.Logger.Info("an earlier session of this sink still holds the lock; asking the server to end it", "schema", d.schema, "server_pid", h.pid)
	if _, err := d.conn.Exec(ctx, "SELECT pg_terminate_backend($1)", h.pid); !isCode(err, notPermitted) {
		return err
	}
	return nil
}

// inTheWay returns the error for a session that has kept the lock.
func (h *holder) inTheWay(schema string) error {
	if h.own {
		return fmt.Errorf("%w: wait, or end that session with SELECT pg_terminate_backend(%d)", errStale, h.pid)
	}
	return fmt.Errorf("%w: schema %s; one sink is enough. Without --once, this sink would wait as a standby", ErrOtherSink, schema)
}
