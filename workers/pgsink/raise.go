package pgsink

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"
)

// Until the cluster version is raised, an operator can go back to the previous release, whose sink
// refuses newer tables. So a migration adds the column of the newest version, but the tables keep
// the number before it. A session that has written them since before the raise has left nothing
// out, and sets the new number without a pass. After any other session, the pass follows. An
// upgrade restarts the sink right after the raise, so sessions note in the new column up to which
// entry the cluster was not raised, and the pass begins there.

// How often a session asks whether the cluster version was raised, and how long it waits.
const (
	raiseInterval = 2 * time.Second
	raiseTimeout  = time.Second
)

// firstVersion returns the number for new tables. The lower one is safe if the cluster does not
// answer, because empty tables need no pass.
func firstVersion(ctx context.Context, c *Config) int {
	if c.ClusterVersion != nil {
		if version, _ := c.ClusterVersion(ctx); int(version) < detailPass.since {
			return SchemaVersion - 1
		}
	}
	return SchemaVersion
}

// hasColumn reports whether an earlier session has run the statements of a pass.
func (d *database) hasColumn(ctx context.Context, tx pgx.Tx, p pass) (has bool, err error) {
	const query = "SELECT EXISTS (SELECT FROM pg_attribute WHERE attrelid = to_regclass($1) AND attname = $2)"
	err = tx.QueryRow(ctx, query, d.in("%s.position"), p.column).Scan(&has)
	return has, err
}

// noticeRaise gives the tables the newest version, once the cluster version is in force. Until
// then, it notes that no entry so far needs the pass.
func (d *database) noticeRaise(ctx context.Context, c *Config) error {
	if !d.awaitsRaise || time.Since(d.askedForRaise) < raiseInterval {
		return nil
	}
	asking, cancel := context.WithTimeout(ctx, raiseTimeout)
	defer cancel()
	version, _ := c.ClusterVersion(asking) // 0 after an error, and the next call asks again
	d.askedForRaise = time.Now()
	if version == 0 {
		return nil
	}
	ctx, cancel = context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	if int(version) < detailPass.since {
		const note = "UPDATE %s.position SET details_after = $1 WHERE sequence = $1 AND details_after IS DISTINCT FROM $1"
		_, err := d.conn.Exec(ctx, d.in(note), pgx.QueryExecModeExec, bigint(d.at.Sequence))
		return err
	}
	tag, err := d.conn.Exec(ctx, d.in("UPDATE %s.position SET schema_version = $1, details_after = NULL WHERE sequence = $2"),
		pgx.QueryExecModeExec, SchemaVersion, bigint(d.at.Sequence))
	if err == nil && tag.RowsAffected() != 1 {
		return errMoved
	}
	d.awaitsRaise = false
	return err
}
