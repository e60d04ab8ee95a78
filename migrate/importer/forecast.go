package importer

import (
	"context"
	"errors"
	"fmt"

	"golang.org/x/sync/errgroup"

	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/render"
)

// A dry run asks the cluster for a preview of each operation (preview.go). A preview does not see
// the rows before it, so the forecast adds what those rows would have done (projected.go).

// previewsAhead is how many batches may wait for their previews, or for an earlier batch.
const previewsAhead = 8

// Forecast says what a real run would report.
type Forecast struct {
	Applied        int64          `json:"applied"`
	AlreadyApplied int64          `json:"already_applied"`
	Refused        int64          `json:"refused"`
	Differing      int64          `json:"differing"`
	RefusedRows    []RefusedRow   `json:"refused_rows"`
	DifferingRows  []DifferingRow `json:"differing_rows"`
	Labels         LabelReport    `json:"labels,omitzero"`
}

func (f *Forecast) lines() (text []string) {
	if f.Refused > 0 {
		text = append(text, render.Count(int(f.Refused), "row", "rows")+" would be refused")
	}
	for _, row := range f.RefusedRows[:min(len(f.RefusedRows), shownWarnings)] {
		line := fmt.Sprintf("  %s%s of %s, account %s: %s", Place(row.Line), row.Kind, row.Amount, quoted(row.Account), row.Reason)
		if row.Detail != "" {
			line += " (" + row.Detail + ")"
		}
		text = append(text, line)
	}
	if f.Differing > 0 {
		d := f.DifferingRows[0]
		text = append(text, fmt.Sprintf("%s would leave another balance than expected (%s%s has %s, expected %s)",
			render.Count(int(f.Differing), "row", "rows"), Place(d.Line), quoted(d.Account), d.Balance, d.Expected))
	}
	if l := f.Labels; l.Erased+l.Refused > 0 {
		text = append(text, fmt.Sprintf("of the labels, %d would stay removed, and %d would be refused", l.Erased, l.Refused))
	}
	return text
}

// forecast adds the answers that a real run would get to the summary.
func (r *run) forecast(ctx context.Context) (err error) {
	if !r.DryRun || len(r.plan.stops) > 0 {
		return nil
	}
	if r.issuedAt, err = r.stamp(ctx); err != nil {
		return err
	}
	r.report, r.newLabels = newReport(r), map[string]int{}
	if err = r.previewRows(ctx); err == nil {
		err = r.setLabels(ctx)
	}
	if errors.Is(err, errors.ErrUnsupported) || isDenied(err) {
		r.plan.summary.warn("the dry run cannot tell which rows would be refused: %s", r.Describe(err))
		return nil
	}
	f := r.report
	f.finish(0)
	r.plan.summary.Forecast = &Forecast{f.Applied, f.AlreadyApplied, f.Refused, f.Differing, f.RefusedRows, f.DifferingRows, f.Labels}
	return err
}

// previewRows previews several batches at a time, and records them in the order of their rows.
func (r *run) previewRows(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	batches := make(chan *previewBatch, previewsAhead)
	var readErr error // like the error of a batch, it must wait until the earlier batches are recorded
	group.Go(func() error {
		defer close(batches)
		readErr = r.eachPreviewBatch(ctx, func(batch *previewBatch) error {
			group.Go(func() error {
				r.answer(ctx, batch)
				return nil
			})
			select {
			case batches <- batch:
				return nil
			case <-ctx.Done():
				return ctx.Err()
			}
		})
		return nil
	})
	group.Go(func() error {
		earlier := &earlierRows{now: r.issuedAt, accounts: map[string]*projectedAccount{}}
		for batch := range batches {
			<-batch.answered
			if batch.err != nil {
				return batch.err
			}
			r.recordPreviews(ctx, batch, earlier)
		}
		return nil
	})
	if err := group.Wait(); err != nil {
		return err
	}
	return readErr
}

// recordPreviews records the answers that rows would get after the earlier rows.
func (r *run) recordPreviews(ctx context.Context, batch *previewBatch, earlier *earlierRows) {
	for i, result := range batch.results {
		next := &batch.rows[i]
		if !result.GetReplayed() {
			earlier.project(next, result, batch.accounts[i].posted)
		}
		switch {
		case next.line == 0: // a balance without a file
		case !opinfo.Applied(result):
			r.plan.refused.add(next.line)
			r.plan.appliedBefore.remove(next.line)
		case result.GetReplayed():
			r.plan.appliedBefore.add(next.line)
		}
	}
	r.record(ctx, batch.rows, batch.results)
}
