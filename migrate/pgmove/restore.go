package pgmove

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/postgres"
)

// A restore or a failover can make PostgreSQL forget a switch. So both sides record each switch,
// with a time from PostgreSQL's clock. Programs stay with Ballast if its switch is newer than all
// that PostgreSQL records. A way back without Ballast records its own time, so it needs no word
// from Ballast.

// switchedAt begins the reference of a switch's entry. The guide's Python reads it.
const switchedAt = recordPrefix + "switched at "

var errLacksSwitch = errors.New("nothing was changed, because Ballast serves, and this database lacks the switch. A restore, a failover " +
	"or a failed commit can cause that. If your programs use this database, run ballast postgres move back, and then switch again")

// lastSwitch is the newest switch that the ledger's history has.
type lastSwitch struct {
	at time.Time
	// open is true unless the ledger's standby has changed since.
	open bool
}

func (m *Move) readSwitch(ctx context.Context, c *client.Client) (lastSwitch, error) {
	open := true
	for e, err := range c.Statement(ctx, limits.StandbyAccount(m.ledger), 0) {
		if errors.Is(err, client.ErrExpired) || errors.Is(err, client.ErrUnknownAccount) {
			break
		}
		if err != nil {
			return lastSwitch{}, err
		}
		if s, found := parseSwitch(e.GetReference(), open); found {
			return s, nil
		}
		open = false
	}
	return lastSwitch{}, nil
}

func (m *Move) switchInSink(ctx context.Context) (lastSwitch, error) {
	var reference string
	err := m.conn.QueryRow(ctx, m.inSink("SELECT reference FROM %s.entries WHERE credit_account = $1 ORDER BY sequence DESC LIMIT 1"),
		limits.StandbyAccount(m.ledger)).Scan(&reference)
	if errors.Is(err, pgx.ErrNoRows) || postgres.Code(err) == undefinedTable {
		err = nil
	}
	s, _ := parseSwitch(reference, true)
	return s, err
}

func parseSwitch(reference string, open bool) (_ lastSwitch, found bool) {
	text, found := strings.CutPrefix(reference, switchedAt)
	at, err := time.Parse(time.RFC3339Nano, text)
	if !found || err != nil {
		return lastSwitch{}, false
	}
	return lastSwitch{at, open}, true
}

// nextTime returns PostgreSQL's time. It is after all recorded times, even if the clock was set
// back.
func (m *Move) nextTime(ctx context.Context) (now time.Time, _ error) {
	err := m.conn.QueryRow(ctx, `SELECT greatest(clock_timestamp(), greatest(switched_at, left_at) + interval '1 microsecond')
		FROM ballast_move.state`).Scan(&now)
	return now.UTC(), err
}

func (m *Move) lacks(s lastSwitch) bool { return s.at.After(m.switchedAt) }

// isOverruled reports whether programs use Ballast although PostgreSQL says that it serves.
func (m *Move) isOverruled(s lastSwitch) bool {
	return m.serving == Postgres && s.open && m.lacks(s) && (m.leftAt == nil || s.at.After(*m.leftAt))
}

// learn corrects what PostgreSQL has forgotten, so that a way back or settling can begin.
func (m *Move) learn(s lastSwitch) {
	if m.isOverruled(s) {
		m.serving, m.leftAt = Ballast, nil
	}
	if m.position == nil && m.lacks(s) {
		m.position = &client.Position{}
	}
}

// listDifferences compares the booked table with the ledger on standby, if PostgreSQL lacks a
// switch. The table then also lacks its own last changes before that switch. The ledger has those
// only as copied balances, which the next copy would erase.
func (m *Move) listDifferences(ctx context.Context, c *client.Client, s lastSwitch) error {
	if !m.lacks(s) {
		return nil
	}
	m.switchedAt = s.at
	var accounts, balances []string
	for a, err := range c.ListAccounts(ctx, client.Filter{Ledger: m.ledger}) {
		if err != nil {
			return fmt.Errorf("cannot compare the table with the ledger: %w", err)
		}
		if a.GetParent() == "" {
			accounts, balances = append(accounts, a.GetId()), append(balances, amount.Format(a.GetPosted(), a.GetScale()))
		}
	}
	// A difference has no entry. Its negative number keeps it apart from the other rows.
	return m.exec(ctx, `INSERT INTO ballast_move.unbooked (entry, id, account, amount, kind, reference, at, automatic, why)
		SELECT -n, gen_random_uuid(), account, missing, 'difference', '', now(), false,
			'the ledger minus the table, which has lost a switch'
		FROM (SELECT n, l.account, w.account IS NULL AS is_new,
				l.balance::numeric - coalesce(round(w.balance::numeric, scale(l.balance::numeric)), 0) - coalesce(u.amount, 0) AS missing
			FROM unnest($1::text[], $2::text[]) WITH ORDINALITY l (account, balance, n)
			LEFT JOIN ballast_move.balances w ON w.account::text = l.account
			LEFT JOIN (SELECT account, sum(amount) AS amount FROM ballast_move.unbooked GROUP BY 1) u ON u.account = l.account
		) compared WHERE missing <> 0 OR is_new`, accounts, balances)
}
