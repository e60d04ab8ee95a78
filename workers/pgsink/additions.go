package pgsink

import (
	"context"
	"errors"

	"github.com/jackc/pgx/v5"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/exporter"
)

// addToGrant applies the credit and the price that a change of plan adds to an earlier grant.
func (b *batch) addToGrant(e *ballastv1.Entry) {
	g, value := e.GetGrant(), e.GetGrant().GetValue()
	credit, price := int64(0), max(0, -value.GetReturned())
	if e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_ALLOWANCE_GRANTED && g.GetFirstSequence() != e.GetSequence() {
		credit, price = e.GetAmount(), value.GetPrice()
	}
	if credit != 0 || price != 0 {
		b.queue("UPDATE %s.grants SET amount = amount + $2, price = coalesce(price + $3, price, $3) WHERE created_sequence = $1",
			bigint(g.GetFirstSequence()), numeric(credit, e.GetScale()), moneyOrNull(price != 0, price, value.GetCurrency(), e.GetScale()))
	}
}

// completeAdditions adds what an old sink left out of an entry of cluster version 5.
func (b *batch) completeAdditions(e *ballastv1.Entry) error {
	b.addToGrant(e)
	if value := e.GetGrant().GetValue(); value == nil || value.Forfeited == nil {
		return nil
	}
	details, err := exporter.Details(e)
	b.queue("UPDATE %s.entries SET details = $2 WHERE sequence = $1", bigint(e.GetSequence()), details)
	return err
}

// firstIncomplete finds the first entry after one for which completeAdditions may have work.
const firstIncomplete = `
	SELECT min(sequence) FROM %s.entries WHERE sequence > $1 AND (
		kind = 'allowance_granted' AND details #>> '{grant,first_sequence}' <> sequence::text OR
		kind = 'grant_revoked' AND details #> '{grant,value,returned}' IS NOT NULL)`

// rereadAdditions does the pass for cluster version 5, or what is left of it.
func (s *sink) rereadAdditions(ctx context.Context, d *database) error {
	done, ok, err := d.progress(ctx, additionPass)
	if !ok {
		return err
	}
	var first *uint64
	if err := d.conn.QueryRow(ctx, d.in(firstIncomplete), pgx.QueryExecModeExec, bigint(done)).Scan(&first); err != nil {
		return err
	}
	from := d.at.Sequence
	if first != nil {
		from = *first - 1
	}
	for from < d.at.Sequence {
		s.config.Logger.Info("reading entries again, for what they add to grants", "after_entry", from, "up_to_entry", d.at.Sequence)
		err := s.rereadFrom(ctx, d, additionPass, done, from)
		var status *client.StatusError
		if !errors.Is(err, client.ErrExpired) || !errors.As(err, &status) || status.OldestSequence <= from+1 {
			return err
		}
		s.config.Logger.Warn("older entries have expired; if they added credit to grants, those additions are missing "+
			"from the tables", "oldest_entry", status.OldestSequence)
		s.refused = false
		from = status.OldestSequence - 1
	}
	return s.writeReread(ctx, d, additionPass, newBatch(d.at), done, d.at.Sequence)
}
