package pgmove

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/report"
)

// DecideUnbooked says what to do about the rows that a way back or settling has not booked.
const DecideUnbooked = "Book what is due, and then empty ballast_move.unbooked: see " + guide + "#if-changes-are-not-booked"

// Booked is the outcome of a way back, or of settling.
type Booked struct {
	Ledger string `json:"ledger"`
	// Entry is the newest entry that PostgreSQL has. Time is the log time of the sink's tables, if
	// they were the source.
	Entry uint64     `json:"entry"`
	Time  *time.Time `json:"time,omitempty"`
	// Changes is how many changes were booked. Repeats is how many PostgreSQL had already.
	Changes int `json:"changes"`
	Repeats int `json:"repeats"`
	// Unbooked is the number of rows in ballast_move.unbooked.
	Unbooked int `json:"unbooked"`
	// Left is what the table has not taken, with those rows.
	Left []Left `json:"left"`
}

// ErrPostgresServes means that there is no way back to take.
var ErrPostgresServes = errors.New("PostgreSQL serves already")

func (m *Move) feedOf(c *client.Client) source {
	return source{
		read: func(ctx context.Context, take func(*ballastv1.Entry) error) (client.Position, error) {
			return m.readFeed(ctx, c, client.From(*m.position), take)
		},
		entry: func(ctx context.Context, sequence uint64) (*ballastv1.Entry, error) {
			e, err := c.Entry(ctx, sequence)
			if errors.Is(err, client.ErrExpired) || errors.Is(err, client.ErrUnknownEntry) {
				return nil, nil
			}
			return e, err
		},
	}
}

// Back lets PostgreSQL serve, and loses nothing. It books most entries while Ballast still serves.
// A dry run books them, and rolls back.
func (m *Move) Back(ctx context.Context, c *client.Client, dryRun bool) (b Booked, _ error) {
	last, err := m.readSwitch(ctx, c)
	if err != nil {
		return b, err
	}
	if m.learn(last); m.serving == Postgres {
		if m.lacks(last) {
			return b, m.errUnsettledSwitch()
		}
		return b, ErrPostgresServes
	}
	if err := m.book(ctx, m.feedOf(c), &b); err != nil {
		return b, err
	}
	if dryRun {
		return b, m.list(ctx, c, &b)
	}
	m.serving = Neither
	err = m.setFences(ctx, true)
	if err == nil {
		err = m.commit(ctx)
	}
	if err == nil {
		err = m.putOnStandby(ctx, c)
	}
	if err == nil {
		err = m.book(ctx, m.feedOf(c), &b)
	}
	if err == nil {
		err = m.letPostgresServe(ctx, last)
	}
	if err != nil {
		return b, fmt.Errorf("writes may be stopped on both sides. Run the command again, with --without-ballast if Ballast is down: %w", err)
	}
	if err := m.listLost(ctx, c, last); err != nil {
		return b, err
	}
	return b, m.list(ctx, c, &b)
}

// BackWithoutBallast lets PostgreSQL serve with the entries that the sink's tables have. Settle
// brings the later ones.
func (m *Move) BackWithoutBallast(ctx context.Context, dryRun bool) (b Booked, _ error) {
	last, err := m.switchInSink(ctx)
	if err != nil {
		return b, err
	}
	if m.learn(last); m.serving == Postgres {
		// Programs may know of a switch that a restore has taken from the sink's tables too.
		now, err := m.nextTime(ctx, last)
		if err == nil && !dryRun {
			err = m.exec(ctx, "UPDATE ballast_move.state SET left_at = $1", now)
		}
		return b, cmp.Or(err, ErrPostgresServes)
	}
	err = m.book(ctx, m.sinkTables(&b), &b)
	if err == nil && !dryRun {
		var now time.Time
		if now, err = m.nextTime(ctx, last); err == nil {
			m.serving, m.leftAt = Postgres, &now
			err = m.commit(ctx)
		}
	}
	if err != nil {
		return b, err
	}
	return b, m.list(ctx, nil, &b)
}

// Settle puts the ledger on standby, and books the entries that PostgreSQL lacks. force accepts a
// ledger that is open although PostgreSQL records no way back.
func (m *Move) Settle(ctx context.Context, c *client.Client, force bool) (b Booked, _ error) {
	last, err := m.readSwitch(ctx, c)
	if err != nil {
		return b, err
	}
	if m.isOverruled(last) {
		return b, errLacksSwitch
	}
	switch m.learn(last); {
	case m.serving != Postgres:
		return b, errors.New("nothing was changed, because PostgreSQL does not serve. To let it serve: ballast postgres move back")
	case m.position == nil:
		return b, errors.New("there is nothing to settle, because nothing was copied yet. Begin with: ballast postgres move copy")
	}
	account, err := m.readStandby(ctx, c)
	if err != nil {
		return b, err
	}
	if !report.IsFenced(account) && m.leftAt == nil && !force {
		return b, fmt.Errorf("nothing was changed, because ledger %s is open, and this database records no way back. If your programs use "+
			"this database, and the ledger was opened by mistake, add --force. That stops the ledger", m.ledger)
	}
	// A cluster that has another history refuses this read, before we stop its ledger.
	if _, err := m.feedOf(c).read(ctx, func(*ballastv1.Entry) error { return nil }); err != nil {
		return b, err
	}
	if err := m.putOnStandby(ctx, c); err != nil {
		return b, err
	}
	if err := m.book(ctx, m.feedOf(c), &b); err != nil {
		return b, err
	}
	if err := m.letPostgresServe(ctx, last); err != nil {
		return b, err
	}
	if err := m.listLost(ctx, c, last); err != nil {
		return b, err
	}
	return b, m.list(ctx, c, &b)
}

func (m *Move) putOnStandby(ctx context.Context, c *client.Client) error {
	account, err := m.readStandby(ctx, c)
	if err == nil {
		_, err = m.record(ctx, c, account, client.FullyFrozen, recordPrefix+"gone back")
	}
	return err
}
