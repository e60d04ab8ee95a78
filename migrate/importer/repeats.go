package importer

import (
	"context"
	"slices"

	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// recogniseRepeats replaces the conflict of each row that differs from its entry only in being an
// opening balance. The store compares them: it previews the row with the other mark.
func (r *run) recogniseRepeats(ctx context.Context, batch []row, results []*ballastv1.Result) error {
	var places []int
	var ops []*ballastv1.Operation
	for i, result := range results {
		if result.GetCode() == ballastv1.ResultCode_RESULT_CODE_CONFLICT && result.GetSequence() != 0 && !r.AlreadyBooked {
			places, ops = append(places, i), append(ops, r.operation(&batch[i], !r.OpeningBalances))
		}
	}
	if len(ops) == 0 {
		return nil
	}
	previews, err := r.previewAll(ctx, ops)
	if isDenied(err) { // the rows stay conflicts
		return nil
	}
	for i, preview := range previews {
		if opinfo.Applied(preview) && preview.GetReplayed() {
			results[places[i]] = preview
			r.warnOfOtherMark()
		}
	}
	return err
}

// warnOfOtherMark warns once. A real run has shown its summary already, so the warning is a note
// too.
func (r *run) warnOfOtherMark() {
	warning := "some rows were imported before as opening balances. They stay so, and are not booked again"
	if r.OpeningBalances {
		warning = "some rows were imported before, but not as opening balances. They stay sales or usage, and are not booked again"
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if s := r.plan.summary; !slices.Contains(s.Warnings, warning) {
		s.Warnings = append(s.Warnings, warning)
		if !r.DryRun {
			r.Progress.Note("warning: " + warning)
		}
	}
}
