package importer

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"

	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/views/refusal"
)

// Report says what happened to the rows of a file.
type Report struct {
	File   string `json:"file"`
	Ledger string `json:"ledger"`
	// IssuedAt is the stamp of all operations of the file; zero if bad rows stopped the import
	// before there was one.
	IssuedAt time.Time `json:"issued_at,omitzero"`
	// Rows is the number of rows in the file, without the header.
	Rows int64 `json:"rows"`
	// Applied rows took effect in this run, AlreadyApplied ones in an earlier run.
	Applied        int64 `json:"applied"`
	AlreadyApplied int64 `json:"already_applied"`
	// Refused rows changed nothing; RefusedReasons counts them by result code.
	Refused        int64            `json:"refused"`
	RefusedReasons map[string]int64 `json:"refused_reasons"`
	// Differing rows took effect, but left a different balance than the file expected. When
	// balances are imported, this also counts accounts whose balance stays different from the other
	// system's.
	Differing int64 `json:"differing"`
	// Skipped rows cannot be imported and were not sent.
	Skipped int64 `json:"skipped"`
	// Unknown rows were sent and not answered. NotSent rows were left when the run ended.
	Unknown         int64   `json:"unknown"`
	NotSent         int64   `json:"not_sent"`
	AccountsCreated int64   `json:"accounts_created"`
	Seconds         float64 `json:"seconds"`
	// Labels is left out of JSON if no label was sent.
	Labels LabelReport `json:"labels,omitzero"`
	// Summary says how the file was understood.
	Summary *Summary `json:"summary"`

	// RefusedRows and DifferingRows are the first 1,000 of each kind.
	RefusedRows   []RefusedRow   `json:"refused_rows"`
	DifferingRows []DifferingRow `json:"differing_rows"`
	// SkippedRows has only the first row of an unusable account.
	SkippedRows []BadRow `json:"skipped_rows"`

	attempt uint32
	// transient means that another attempt can help a refused row.
	transient bool
	// needsNewID means that a refused row must be corrected, which another attempt does not allow.
	needsNewID bool
}

// RefusedRow is a row that the store refused. Amounts are decimals of the ledger.
type RefusedRow struct {
	Line    int    `json:"line"`
	ID      string `json:"id"`
	Account string `json:"account"`
	Kind    string `json:"kind"`
	Amount  string `json:"amount"`
	// Reason is the result code. Detail explains it.
	Reason string `json:"reason"`
	Detail string `json:"detail"`
}

// DifferingRow is a row after which the balance was not the expected one.
type DifferingRow struct {
	Line       int    `json:"line"`
	ID         string `json:"id"`
	Account    string `json:"account"`
	Expected   string `json:"expected"`
	Balance    string `json:"balance"`
	Difference string `json:"difference"`
}

// Clean reports whether every row took effect and left the balance that the file expected.
func (r *Report) Clean() bool {
	return r.Refused == 0 && r.Differing == 0 && r.Skipped == 0 && r.Unknown == 0 && r.NotSent == 0 && r.Labels.Refused == 0
}

// RetryAdvice says what to do about refused rows; empty if another attempt would not help.
func (r *Report) RetryAdvice() string {
	how := ""
	if r.RefusedReasons["insufficient_funds"] > 0 {
		how = " (if the debts are real, --accept debts books such rows under new ids: see docs/guides/import.md#debts)"
	}
	if !r.transient {
		return ""
	}
	advice := fmt.Sprintf("correct the cause%s, then run the same command with --attempt %d: only refused rows are tried again",
		how, r.attempt+1)
	if r.needsNewID {
		advice += ". A row that you correct needs a new id"
	}
	return advice
}

func newReport(r *run) *Report {
	report := &Report{
		File: r.File, Ledger: r.Ledger, Rows: r.plan.rows + int64(r.plan.badCount),
		Skipped: int64(r.plan.badCount), SkippedRows: append([]BadRow{}, r.plan.bad...),
		Summary:        r.plan.summary,
		RefusedReasons: map[string]int64{}, RefusedRows: []RefusedRow{}, DifferingRows: []DifferingRow{}, attempt: r.Attempt,
	}
	if r.issuedAt != 0 {
		report.IssuedAt = time.Unix(0, r.issuedAt).UTC()
	}
	r.plan.countBalances(report)
	return report
}

func (r *Report) finish(took time.Duration) {
	r.Seconds = took.Seconds()
	slices.SortFunc(r.RefusedRows, func(a, b RefusedRow) int { return a.Line - b.Line })
	slices.SortFunc(r.DifferingRows, func(a, b DifferingRow) int { return a.Line - b.Line })
	r.NotSent = r.Rows - r.Skipped - r.Applied - r.AlreadyApplied - r.Refused - r.Unknown
}

// record counts the results of a batch.
func (r *run) record(ctx context.Context, batch []row, results []*ballastv1.Result) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for i, result := range results {
		next := &batch[i]
		if !opinfo.Applied(result) {
			r.recordRefusal(ctx, next, result)
			continue
		}
		// A replayed answer may still belong to this run, if its first copy was lost. Everything
		// that took effect since the run started comes after the newest entry that the accounts had
		// then.
		if result.GetReplayed() && result.GetSequence() <= r.newest {
			r.report.AlreadyApplied++
		} else {
			r.report.Applied++
		}
		r.compare(next, result)
	}
}

func (r *run) compare(next *row, result *ballastv1.Result) {
	if !next.hasExpect {
		return
	}
	posted := result.GetDebitPosted()
	if next.credit {
		posted = result.GetCreditPosted()
	}
	off := uint64(posted) - uint64(next.expect)
	if posted < next.expect {
		off = -off
	}
	if off <= uint64(r.tolerance) {
		return
	}
	r.report.Differing++
	if len(r.report.DifferingRows) < maxListed {
		r.report.DifferingRows = append(r.report.DifferingRows, DifferingRow{
			Line: next.line, ID: next.id, Account: next.account,
			Expected: amount.Format(next.expect, r.scale), Balance: amount.Format(posted, r.scale),
			Difference: amount.Format(posted-next.expect, r.scale),
		})
	}
}

// recordDuplicate counts a row that is not sent because it took effect under another id.
func (r *run) recordDuplicate() {
	r.mu.Lock()
	r.report.AlreadyApplied++
	r.mu.Unlock()
	r.Progress.Add(1)
}

func (r *run) recordRefusal(ctx context.Context, next *row, result *ballastv1.Result) {
	needsNewID := isCausedByRow(next, result.GetCode())
	r.report.needsNewID = r.report.needsNewID || needsNewID
	mayPassLater := opinfo.OfCode(result.GetCode()).Transient() || awaitsVersion(next, result.GetCode())
	r.report.transient = r.report.transient || !needsNewID && mayPassLater
	detail := r.detail(next, result)
	if len(r.report.RefusedRows) < maxListed && r.isRepeat(ctx, next, result) {
		detail = "it was already applied in another system, before the balances were moved here"
	}
	r.report.Refused++
	r.report.RefusedReasons[reason(result)]++
	if len(r.report.RefusedRows) < maxListed {
		r.report.RefusedRows = append(r.report.RefusedRows, RefusedRow{
			Line: next.line, ID: next.id, Account: next.account, Kind: next.kind(),
			Amount: amount.Format(next.units, r.scale), Reason: reason(result), Detail: detail,
		})
	}
}

// isRepeat reports whether a row was refused because another system has applied it.
func (r *run) isRepeat(ctx context.Context, next *row, result *ballastv1.Result) bool {
	if r.lookupFailed {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, r.CallTimeout)
	defer cancel()
	isRepeat := r.store.AppliedElsewhere(ctx, r.operation(next, r.OpeningBalances), result)
	r.lookupFailed = ctx.Err() != nil
	return isRepeat
}

// reason returns the name of a result code in reports.
func reason(result *ballastv1.Result) string {
	return opinfo.CodeName(result.GetCode())
}

func (r *run) detail(next *row, result *ballastv1.Result) string {
	if opinfo.OfCode(result.GetCode()).ComparesAmounts() {
		return (&refusal.Refused{Result: result, Scale: r.scale}).Amounts()
	}
	advice := strings.TrimPrefix(r.advice(result.GetCode()), "; ")
	if next.isPlan() && result.GetCode() == ballastv1.ResultCode_RESULT_CODE_CONFLICTING_TERMS {
		advice = next.explainDates(time.Unix(0, r.issuedAt).In(r.plan.zone))
	}
	if isIDUsed := !r.DryRun || result.GetReplayed(); isIDUsed && isCausedByRow(next, result.GetCode()) {
		advice += ". The corrected row needs a new id"
	}
	return advice
}

// isCausedByRow reports whether only other terms in the row can overcome a refusal.
func isCausedByRow(next *row, code ballastv1.ResultCode) bool {
	return code == ballastv1.ResultCode_RESULT_CODE_GRANT_ENDED ||
		code == ballastv1.ResultCode_RESULT_CODE_CONFLICTING_TERMS && !awaitsVersion(next, code)
}

// awaitsVersion reports whether a row was refused because the cluster's version has no trials.
func awaitsVersion(next *row, code ballastv1.ResultCode) bool {
	return next.isTrial && code == ballastv1.ResultCode_RESULT_CODE_CONFLICTING_TERMS
}

// advice explains what a refusal means in an import, if that is not obvious.
func (r *run) advice(code ballastv1.ResultCode) string {
	if advice := planAdvice(code); advice != "" && r.readsPlans() {
		return advice
	}
	switch code {
	case ballastv1.ResultCode_RESULT_CODE_CONFLICT:
		return "; the id was used before for something else: the row has changed, or this run has other flags " +
			"(such as --reference, --time, --encoding or --accept debts)"
	case ballastv1.ResultCode_RESULT_CODE_SUPERSEDED:
		return "; this id has a later attempt: give its number with --attempt"
	case ballastv1.ResultCode_RESULT_CODE_TOO_OLD:
		return "; the file was first imported so long ago that its refused ids are forgotten. If the row is new, copy the file and " +
			"import the copy: rows that took effect are left out"
	case ballastv1.ResultCode_RESULT_CODE_TOO_EARLY:
		return "; this machine's clock is ahead of the cluster's"
	case ballastv1.ResultCode_RESULT_CODE_GRANT_ENDED:
		return "; its end has passed. Remove the row, or give it a later end"
	case ballastv1.ResultCode_RESULT_CODE_HAS_PARENT:
		return "; the account has a parent, so it has no money of its own: name its root"
	default:
		return ""
	}
}
