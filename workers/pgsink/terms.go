package pgsink

import (
	"cmp"
	"context"

	"github.com/jackc/pgx/v5"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// statement is a change that is rare enough to be sent for each entry.
type statement struct {
	sql  string
	args []any
}

func (b *batch) queue(sql string, args ...any) {
	b.statements = append(b.statements, statement{sql, args})
}

// setTerms applies what an entry says about an account's parent, debt limit, allowance and calendar
// caps.
func (b *batch) setTerms(e *ballastv1.Entry) {
	b.setAllowances(e)
	account, scale := e.GetCreditAccount(), e.GetScale()
	debtLimit := orNone(activity.StatedDebtLimit(e.GetLimits()) != nil, e.GetLimits().GetDebtLimit(), scale)
	switch kind := e.GetKind(); {
	case e.GetLimits() != nil && activity.IsSystem(account): // the column has only an account's own limit
	case e.GetParent() != "":
		b.queue("UPDATE %s.accounts SET parent = $2 WHERE id = $1", account, e.GetParent())
	case debtLimit.valid || kind == ballastv1.EntryKind_ENTRY_KIND_LIMITS_SET:
		b.queue("UPDATE %s.accounts SET debt_limit = $2 WHERE id = $1 AND debt_limit IS DISTINCT FROM $2", account, debtLimit)
	default:
		b.setCaps(e)
	}
}

// setCaps replaces the calendar caps of the list that an entry sets, if it sets one.
func (b *batch) setCaps(e *ballastv1.Entry) {
	insert, list := insertCalendarCap, []any{e.GetCreditAccount()}
	switch e.GetKind() {
	case ballastv1.EntryKind_ENTRY_KIND_VELOCITY_SET:
		b.queue("DELETE FROM %s.calendar_caps WHERE account = $1", list...)
	case ballastv1.EntryKind_ENTRY_KIND_CODE_CAPS_SET:
		insert, list = insertCodeCap, append(list, e.GetOnlyNumbers())
		b.queue("DELETE FROM %s.code_caps WHERE account = $1 AND codes = $2", list...)
	}
	for _, c := range e.GetCalendarCaps() {
		terms := []any{
			c.GetPeriod(), numeric(c.GetLimit(), e.GetScale()), orNull(c.GetFrom()), zoneName(c.GetTimezone()), int64(c.GetAlertPercent()),
			activity.AlertsOf(c),
		}
		b.queue(insert, append(terms, list...)...)
	}
}

const (
	insertCalendarCap = `
		INSERT INTO %s.calendar_caps (period, amount, starts, timezone, alert_percent, alerts, account)
		VALUES ($1, $2, $3, $4, nullif($5, 0), nullif($6::integer[], '{0}'), $7)`
	insertCodeCap = `
		INSERT INTO %s.code_caps (period, amount, starts, timezone, alert_percent, alerts, account, codes)
		VALUES ($1, $2, $3, $4, nullif($5, 0), nullif($6::integer[], '{0}'), $7, $8)`
)

func zoneName(given string) string { return cmp.Or(given, "UTC") }

// sendStatements runs the batch's statements in order, without waiting for each.
func (d *database) sendStatements(ctx context.Context, tx pgx.Tx, b *batch) error {
	if len(b.statements) == 0 {
		return nil
	}
	var all pgx.Batch
	for _, s := range b.statements {
		all.Queue(d.in(s.sql), s.args...)
	}
	return tx.SendBatch(ctx, &all).Close()
}
