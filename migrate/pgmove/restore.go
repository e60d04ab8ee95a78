package pgmove

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/postgres"
)

// A restore or a failover can make PostgreSQL forget a switch. So both sides record each switch,
// with a time from PostgreSQL's clock. Programs stay with Ballast if its switch is newer than all
// that PostgreSQL records. A way back without Ballast records its own time, so it needs no word
// from Ballast.

// switchedAt begins the reference of a switch's entry. The guide's Python reads it.
const switchedAt = recordPrefix + "switched at "

var errLacksSwitch = errors.New("nothing was changed, because Ballast serves, and this database lacks the switch. A restore or a " +
	"failover can cause that. If your programs use this database, run ballast postgres move back, and then switch again. " +
	"If a copy of this database has switched in a rehearsal, that command would book the rehearsal's changes too")

func (m *Move) errUnsettledSwitch() error {
	return fmt.Errorf("nothing was changed, because ledger %s has served after a switch that this database lacks. %s", m.ledger, settleFirst)
}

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

// nextTime returns PostgreSQL's time. It is after a switch and all recorded times, even if the
// clock was set back.
func (m *Move) nextTime(ctx context.Context, s lastSwitch) (now time.Time, _ error) {
	err := m.conn.QueryRow(ctx, `SELECT greatest(clock_timestamp(), greatest(switched_at, left_at, $1) + interval '1 microsecond')
		FROM ballast_move.state`, s.at).Scan(&now)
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

// letPostgresServe commits the bookings of a ledger on standby. If PostgreSQL lacks a switch, it
// records that switch only with the list of what was lost, so no copy can come first.
func (m *Move) letPostgresServe(ctx context.Context, s lastSwitch) error {
	m.serving, m.leftAt = Postgres, nil
	if m.lacks(s) {
		m.leftAt = &s.at // programs that have heard of the switch return to the table
	}
	return m.commit(ctx)
}
