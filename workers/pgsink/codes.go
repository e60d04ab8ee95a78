package pgsink

import (
	"context"

	"github.com/jackc/pgx/v5"

	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
	"github.com/ballastdb/ballast/views/exporter"
)

// The feed tells the code that an entry inherits, unless its member is old or lacks the earlier
// entry. The tables have all earlier entries, so the sink then takes the code from there. That also
// completes the rows of older sinks, even if the cluster's history has expired.

// stretch is the entries after one and up to another. The zero value has none.
type stretch struct{ after, until uint64 }

// noteUncoded must be called before the entry joins the batch.
func (b *batch) noteUncoded(e *ballastv1.Entry) {
	mayBeExcess := e.GetOverrun() && !activity.BeginsCharge(e) && (b.entries.isEmpty() || b.uncoded.until == e.GetSequence()-1)
	inherits := e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_HOLD_CAPTURED || e.GetReversedSequence() != 0 || mayBeExcess
	if inherits && e.InheritedCode == nil && (e.GetCode() == 0 || e.GetExcess() != 0) {
		if b.uncoded == (stretch{}) {
			b.uncoded.after = e.GetSequence() - 1
		}
		b.uncoded.until = e.GetSequence()
	}
}

// inheritance has a query for each kind of entry that inherits a code: a capture, its overrun, and
// a reversal. Each may need the results of those before it.
var inheritance = []string{
	`SELECT e.sequence, (
		SELECT made.code FROM %s.holds h JOIN %s.entries made ON made.sequence = h.created_sequence
		WHERE h.account = e.debit_account AND h.id = e.hold_id AND h.created_sequence < e.sequence
		ORDER BY h.created_sequence DESC LIMIT 1)
	FROM %s.entries e WHERE e.kind = 'hold_captured'`,
	`SELECT e.sequence, coalesce(capture.inherited_code, capture.code)
	FROM %s.entries e JOIN %s.entries capture ON capture.sequence = e.sequence - 1
	WHERE e.details -> 'overrun' IS NOT NULL AND capture.details -> 'excess' IS NOT NULL`,
	`SELECT e.sequence, coalesce(charge.inherited_code, charge.code)
	FROM %s.entries e JOIN %s.entries charge ON charge.sequence = e.reversed_sequence WHERE e.kind = 'reversal'`,
}

// inheritCodes fills in the inherited codes that the batch's rows lack.
func (d *database) inheritCodes(ctx context.Context, tx pgx.Tx, b *batch) error {
	if b.uncoded == (stretch{}) {
		return nil
	}
	for _, query := range inheritance {
		_, err := tx.Exec(ctx, d.in(`UPDATE %s.entries SET inherited_code = found.code
			FROM (`+query+` AND e.sequence > $1 AND e.sequence <= $2 AND e.code = 0 AND e.inherited_code IS NULL) AS found (sequence, code)
			WHERE entries.sequence = found.sequence AND found.code <> 0`), bigint(b.uncoded.after), bigint(b.uncoded.until))
		if err != nil {
			return err
		}
	}
	return nil
}

// completeColumns fills the other columns of version 6 for an entry that an old sink wrote.
func (b *batch) completeColumns(e *ballastv1.Entry) error {
	if e.GetGroupPlace() != 0 || e.GetOtherDebt() != 0 {
		b.queue("UPDATE %s.entries SET other_debt = $2, group_place = $3 WHERE sequence = $1",
			bigint(e.GetSequence()), otherDebt(e), orNull(opinfo.GroupPlaceName(e)))
	}
	if e.GetLabelKeys() == nil {
		return nil
	}
	details, err := exporter.Details(e)
	b.queue("UPDATE %s.entries SET kind = $2, details = $3 WHERE sequence = $1",
		bigint(e.GetSequence()), opinfo.KindName(e.GetKind()), details)
	return err
}
