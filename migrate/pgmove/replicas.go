package pgmove

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/ballastdb/ballast/internal/wait"
)

// A failover to a replica that lacks the switch would lift the fence, and lose the table's last
// changes. So a switch has succeeded only when the replicas have it.

// replicasSQL selects the servers that a failover could promote. A slot without a connection
// belongs to a replica that is down. A sender that replays nothing feeds a backup. state is null
// for a role that may not see the senders.
const replicasSQL = `SELECT coalesce(s.slot_name::text, r.application_name) AS name, r.flush_lsn,
		r.pid IS NOT NULL AND r.state IS NULL AS hidden
	FROM pg_stat_replication r FULL JOIN pg_replication_slots s ON s.active_pid = r.pid
	WHERE s.slot_type IS DISTINCT FROM 'logical' AND (r.state IS NULL OR r.replay_lsn IS NOT NULL)`

// replicas waits for the replicas of a switch.
type replicas struct {
	*Move
	ignore bool
	// most is how many were seen at once. A replica without a slot vanishes when it disconnects.
	most int
}

// await waits until each replica has stored all that is committed.
func (r *replicas) await(ctx context.Context) error {
	if r.ignore {
		return nil
	}
	var committed *string // not every service that speaks PostgreSQL's protocol can tell, so it is read only if needed
	for deadline := time.Now().Add(r.timeout); ; {
		var count int
		var hidden bool
		var behind []string
		err := r.conn.QueryRow(ctx, `SELECT count(*), coalesce(bool_or(hidden), false),
			array_agg(name) FILTER (WHERE (flush_lsn >= $1::text::pg_lsn) IS NOT TRUE) FROM (`+replicasSQL+`) replicas`,
			committed).Scan(&count, &hidden, &behind)
		if r.most = max(r.most, count); count < r.most {
			behind = append(behind, "a replica that has disconnected")
		}
		switch {
		case err != nil, len(behind) == 0:
			return err
		case hidden:
			return errors.New("this role cannot see how far the replicas are. Run GRANT pg_read_all_stats for it, or add --ignore-replicas")
		case committed == nil:
			err = r.conn.QueryRow(ctx, "SELECT pg_current_wal_flush_lsn()::text").Scan(&committed)
		case time.Now().After(deadline):
			return fmt.Errorf("these replicas or replication slots lag behind: %s. Run the command again when they have caught up. "+
				"If no failover can promote them, add --ignore-replicas", strings.Join(behind, ", "))
		default:
			err = wait.For(ctx, 20*time.Millisecond)
		}
		if err != nil {
			return err
		}
	}
}

// check keeps a switch from beginning while a replica lags.
func (r *replicas) check(ctx context.Context) error {
	if err := r.await(ctx); err != nil {
		return fmt.Errorf("PostgreSQL still serves, because a failover could undo the switch: %w", err)
	}
	return nil
}

// confirm waits until the replicas have the switch.
func (r *replicas) confirm(ctx context.Context) error {
	if err := r.await(ctx); err != nil {
		return fmt.Errorf("a failover could undo the switch, although Ballast serves. If PostgreSQL fails over now, "+
			"run ballast postgres move back, and switch again: %w", err)
	}
	return nil
}
