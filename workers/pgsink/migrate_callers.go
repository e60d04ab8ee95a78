package pgsink

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/exporter"
)

// rereadCallers does the pass for cluster version 4, or what is left of it. Every entry after the
// first one with a caller has one, so a binary search finds where to begin. If the version was
// raised a minute ago, the pass reads that minute.
func (s *sink) rereadCallers(ctx context.Context, d *database) error {
	done, ok, err := d.progress(ctx, callerPass)
	if !ok {
		return err
	}
	from, until := done, d.at.Sequence
	for from < until {
		middle := from + (until-from)/2
		named, err := s.nextHasCaller(ctx, middle)
		switch {
		case err != nil:
			s.refused = ctx.Err() == nil
			return fmt.Errorf("read entry %d again: %w", middle+1, err)
		case named:
			until = middle
		default:
			from = middle + 1
		}
	}
	if from == d.at.Sequence {
		return s.writeReread(ctx, d, callerPass, newBatch(d.at), done, from)
	}
	s.config.Logger.Info("reading entries again, for their callers", "after_entry", from, "up_to_entry", d.at.Sequence)
	return s.rereadFrom(ctx, d, callerPass, done, from)
}

// nextHasCaller reports whether the entry after one is still kept, and has a caller.
func (s *sink) nextHasCaller(ctx context.Context, after uint64) (bool, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for part, err := range s.feed.Watch(ctx, client.Position{Sequence: after}) {
		switch {
		case errors.Is(err, client.ErrExpired):
			return false, nil
		case err != nil:
			return false, err
		case len(part.GetEntries()) > 0:
			return part.GetEntries()[0].GetCaller() != "", nil
		}
	}
	return false, ctx.Err()
}

// completeCaller adds the caller, prices, plans and caps to an entry that an old sink wrote. It
// also names the kind, because that sink wrote a number for the kinds of cluster version 4.
func (b *batch) completeCaller(e *ballastv1.Entry) error {
	b.named = append(b.named, e)
	queued := len(b.statements)
	b.completePrices(e)
	b.completePlans(e)
	b.setCaps(e)
	hasNewFields := e.GetChargeback() != nil || e.GetDisputed() != 0 || e.GetReversesPayout() || e.GetAllowanceAlert() != nil ||
		e.GetGrant().GetWarn() != 0 || e.GetAlert() != nil || e.GetCap() != nil || e.GetRefusingCap() != nil
	if len(b.statements) == queued && !hasNewFields {
		return nil
	}
	details, err := exporter.Details(e)
	b.queue("UPDATE %s.entries SET details = $2 WHERE sequence = $1", bigint(e.GetSequence()), orNull(details))
	return err
}

func (d *database) updateCallers(ctx context.Context, tx pgx.Tx, b *batch) error {
	if len(b.named) == 0 {
		return nil
	}
	n := len(b.named)
	sequences, callers, kinds := make([]int64, n), make([]string, n), make([]string, n)
	for i, e := range b.named {
		sequences[i] = bigint(e.GetSequence())
		callers[i] = e.GetCaller()
		kinds[i] = opinfo.KindName(e.GetKind())
	}
	tag, err := tx.Exec(ctx, d.in(`
		UPDATE %s.entries e SET caller = nullif(u.caller, ''), kind = u.kind
		FROM unnest($1::bigint[], $2::text[], $3::text[]) AS u (sequence, caller, kind)
		WHERE e.sequence = u.sequence`), sequences, callers, kinds)
	if err != nil {
		return err
	}
	return expected(tag.RowsAffected(), n, "entries")
}
