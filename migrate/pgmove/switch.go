package pgmove

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/postgres"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/views/report"
)

// Switched is the outcome of a switch.
type Switched struct {
	Copied
	// Already means that Ballast served before, and nothing was done.
	Already bool `json:"already,omitempty"`
	// StoppedSeconds is how long writers have waited.
	StoppedSeconds float64 `json:"stopped_seconds"`
}

var errNeitherServes = errors.New("neither side serves: this database sends programs to Ballast, but the ledger is on standby. " +
	"A restore of either side can cause that. Run ballast postgres move back, and then switch again")

// Switch lets Ballast serve. It copies while PostgreSQL serves, and then once more while the
// writers wait. If that would take longer than maxStop, PostgreSQL goes on serving.
func (m *Move) Switch(ctx context.Context, c *client.Client, maxStop time.Duration, ignoreReplicas bool) (s Switched, _ error) {
	r := &replicas{Move: m, ignore: ignoreReplicas}
	if m.serving == Ballast {
		if standby, err := m.readStandby(ctx, c); err != nil || report.IsFenced(standby) {
			return s, cmp.Or(err, errNeitherServes)
		}
		return Switched{Ledger: m.ledger, Warnings: []string{}, Already: true}, r.confirm(ctx)
	}
	k, err := m.newCopier(ctx, c)
	if err != nil {
		return s, err
	}
	k.switching = true
	// The last copy is short, so few balances change before the stop.
	steps := []func(context.Context) error{
		m.checkFences, k.checkBook, k.copyWhileServing, k.awaitSink, k.checkPayments, k.findPolicies, k.copyWhileServing,
		r.check, k.copyWhileServing,
	}
	for _, step := range steps {
		if err := step(ctx); err != nil {
			return s, err
		}
	}
	if err := m.begin(ctx, "REPEATABLE READ"); err != nil {
		return s, err
	}
	since, err := m.stopWriters(ctx)
	if err != nil {
		return s, err
	}
	if err := k.copyDuringStop(ctx, since, maxStop); err != nil {
		return s, err
	}
	if m.switchedAt, err = m.nextTime(ctx, lastSwitch{}); err != nil {
		return s, err
	}
	if err := k.handOver(ctx); err != nil {
		return s, fmt.Errorf("the switch has failed, and writes may be stopped on both sides. Run ballast postgres move back, "+
			"with --without-ballast if Ballast is down, and then switch again: %w", err)
	}
	return Switched{Copied: k.Copied, StoppedSeconds: time.Since(since).Seconds()}, r.confirm(ctx)
}

// handOver commits the fence before it opens the ledger. If a commit failed with the ledger open,
// the table would take writes that the ledger lacks.
func (k *copier) handOver(ctx context.Context) error {
	k.serving, k.leftAt = Neither, nil
	if err := k.commit(ctx); err != nil {
		return err
	}
	if _, err := k.record(ctx, k.client, k.standby, client.Thawed, switchedAt+k.switchedAt.Format(time.RFC3339Nano)); err != nil {
		return err
	}
	if err := k.begin(ctx, "READ COMMITTED"); err != nil {
		return err
	}
	k.serving = Ballast
	return k.commit(ctx)
}

func (k *copier) copyDuringStop(ctx context.Context, since time.Time, maxStop time.Duration) error {
	limited, cancel := context.WithDeadline(ctx, since.Add(maxStop))
	defer cancel()
	// These limits free the writers even if this program hangs, or loses its network.
	err := k.exec(limited, fmt.Sprintf("SET LOCAL statement_timeout = %d; SET LOCAL idle_in_transaction_session_timeout = %d",
		(maxStop+time.Second).Milliseconds(), (maxStop+k.timeout).Milliseconds()))
	var s snapshot
	if err == nil {
		s, err = k.read(limited)
	}
	if err == nil {
		err = k.send(limited, s)
	}
	if err == nil {
		err = k.setFences(limited, true)
	}
	if err != nil && time.Since(since) >= maxStop {
		return fmt.Errorf("PostgreSQL still serves, because writes would have stopped for more than %s. Try again, or raise --max-stop", maxStop)
	}
	return err
}

// trialSQL makes a payment with a partial refund and a partial dispute. The table may refuse that
// for a closed wallet, so it prefers a wallet with money, and a repeat tries another wallet.
const trialSQL = `INSERT INTO ballast_move.incoming (entry, id, account, amount, kind, reference, at, automatic, undoes, pauses)
	SELECT entry, CASE kind WHEN 'payment' THEN payment ELSE gen_random_uuid() END, account, amount, kind, '', now(), false,
		CASE WHEN kind <> 'payment' THEN payment END, kind = 'chargeback'
	FROM (SELECT account::text, gen_random_uuid() AS payment FROM ballast_move.balances
		ORDER BY balance::numeric > 0 DESC NULLS LAST, random() LIMIT 1) wallet,
		(VALUES (1, 7, 'payment'), (2, -1, 'reversal'), (3, -2, 'chargeback')) trial (entry, amount, kind)`

// checkBook tries the function that only a way back needs, while a mistake in it is harmless.
// Writers go on meanwhile, so it cannot check the balance.
func (k *copier) checkBook(ctx context.Context) error {
	err := k.begin(ctx, "READ COMMITTED")
	if err == nil {
		err = k.exec(ctx, fmt.Sprintf("SET LOCAL lock_timeout = %d; %s", k.timeout.Milliseconds(), trialSQL))
	}
	if err == nil {
		err = k.runBook(ctx, &Booked{}, refundsCheck)
	}
	if postgres.Code(err) == lockNotAvailable {
		return errStaysOpen("the tables of ballast_move.book")
	}
	if err != nil {
		return fmt.Errorf("nothing was changed, because there would be no way back. A trial with a payment of 7, "+
			"a refund of 1 and a dispute of 2 has failed for a random wallet: %w", err)
	}
	return k.exec(ctx, "ROLLBACK")
}

// awaitSink proves that the way back works: it records the standby again, and waits until the
// sink's tables have that very entry.
func (k *copier) awaitSink(ctx context.Context) error {
	id := k.client.NewID()
	result, err := k.record(ctx, k.client, k.standby, client.FullyFrozen, recordPrefix+"about to switch", client.ID(id))
	if err != nil {
		return err
	}
	k.standby.Version++
	query := k.inSink("SELECT sequence, (SELECT operation_id FROM %[1]s.entries WHERE sequence = $1) FROM %[1]s.position")
	for reached, advanced := int64(-1), time.Now(); ; {
		var position int64
		var found *string
		err := k.conn.QueryRow(ctx, query, int64(result.GetSequence())).Scan(&position, &found)
		switch {
		case postgres.Code(err) == undefinedTable:
			err = errors.New("they do not exist. Start the sink with --create-if-missing")
		case err != nil:
		case found != nil && *found == id:
			return nil
		case position >= int64(result.GetSequence()):
			err = errors.New("they belong to another cluster")
		case position > reached:
			reached, advanced = position, time.Now()
		case time.Since(advanced) > sinkPatience*k.timeout:
			err = fmt.Errorf("they stay at entry %d, and the ledger is at %d", position, result.GetSequence())
		}
		if err != nil {
			return fmt.Errorf("PostgreSQL still serves, because the way back needs the sink's tables in the schema %s. "+
				"Keep ballast sink postgres running on this database: %w", k.sink, err)
		}
		if err := wait.For(ctx, 20*time.Millisecond); err != nil {
			return err
		}
	}
}

const undefinedTable = "42P01"

// sinkPatience is how many timeouts the sink's position may stand still. A sink that is catching up
// commits only every few seconds.
const sinkPatience = 4

// inSink puts the sink's schema into a query.
func (m *Move) inSink(query string) string {
	return fmt.Sprintf(query, pgx.Identifier{m.sink}.Sanitize())
}
