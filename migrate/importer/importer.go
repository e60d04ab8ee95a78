// Package importer loads a table of credits and debits into a ledger. Over any number of runs, each
// row takes effect at most once, and the rows of an account stay in the order of time.
//
// A run has four steps. Nothing changes in the store before the third.
//
//  1. Check. The whole file is read and parsed (Mapping, reading), and its rows are stored on disk
//     (spool). A malformed row stops the import, or is skipped if the user asked for that. Evidence
//     that the file is misread stops it too (evidence.go). If ids are made from content, statements
//     are searched for rows that took effect under other ids (duplicates.go). Opening balances are
//     compared with earlier ones (lists.go).
//  2. Summary. The user sees how the file is read, and may be asked to confirm. Then the run gets
//     its stamp, the issued_at of all its operations, and writes the state file.
//  3. Accounts. Unknown ones are created, if the user asked for that. Accounts get their labels.
//  4. Rows are sent. Each account belongs to one sender, and each sender has one batch in flight.
//     This keeps the order within an account while many accounts move. A batch with an unknown
//     outcome is sent again unchanged.
//
// After a crash at any point, run the import again. The ids are the same, so the store
// recognises what took effect.
package importer

import (
	"cmp"
	"context"
	"encoding/hex"
	"fmt"
	"hash/maphash"
	"io"
	"iter"
	"strings"
	"sync"
	"time"

	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/migrate/table"
	"github.com/ballastdb/ballast/migrate/totals"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Store is what an import needs from the client library. The context limits each call.
type Store interface {
	// Submit applies operations in order and returns a result for each.
	Submit(ctx context.Context, ops ...*ballastv1.Operation) ([]*ballastv1.Result, error)
	// Preview returns the result that each operation or group would get by itself.
	Preview(ctx context.Context, ops ...*ballastv1.Operation) (*ballastv1.PreviewResponse, error)
	// AppliedElsewhere reports whether a conflict repeats what another system has applied.
	AppliedElsewhere(ctx context.Context, op *ballastv1.Operation, conflict *ballastv1.Result) bool
	// Time reads the cluster's time.
	Time(ctx context.Context) (time.Time, error)
	// Accounts reads up to 1,000 accounts, linearizably, and omits ids that do not exist. logTime
	// is the log time of that state, in Unix nanoseconds.
	Accounts(ctx context.Context, ids []string) (found []*ballastv1.Account, logTime int64, err error)
	// Statement reads a page of an account's entries with sequence numbers below before, newest
	// first. next is the value of before for the next page; 0 if there is none.
	Statement(ctx context.Context, account string, before uint64) (entries []*ballastv1.Entry, next uint64, err error)
	// HistoryBegins returns when the history that is kept begins, or the zero time if none has
	// expired.
	HistoryBegins(ctx context.Context) (time.Time, error)
	// AccountIDs lists the ids of a ledger's accounts.
	AccountIDs(ctx context.Context, ledger string) iter.Seq2[string, error]
	// Ledgers reads all ledgers.
	Ledgers(ctx context.Context) ([]*ballastv1.Ledger, error)
	// Codes reads the codes of a ledger that have a name.
	Codes(ctx context.Context, ledger string) ([]*ballastv1.NamedCode, error)
	// Now returns this machine's time, corrected by the cluster's time in the answers to Submit.
	Now() time.Time
}

// Failure says what a failed call of Store means for the import.
type Failure int

// Failures.
const (
	// Permanent: the same call cannot succeed.
	Permanent Failure = iota
	// Unavailable: nothing was done, so try again.
	Unavailable
	// Unknown: the operations may have taken effect. Try again with the same ids.
	Unknown
)

// Options configure an import.
type Options struct {
	// File is the table; "-" is Stdin.
	File  string
	Stdin io.Reader
	// Balances, if set, replaces the file, whose name is then only shown to people. Update also
	// changes balances that an earlier import made. Overwrite changes all others too.
	Balances  Balances
	Update    bool
	Overwrite bool
	// StateFile records that the file was imported. If it is empty, the name is File +
	// ".import", or for Stdin a name derived from its content.
	StateFile string
	Mapping
	// Declared are the lines that the user has declared to be totals or movements.
	totals.Declared
	// DryRun ends after the check. It sends nothing and creates no file.
	DryRun bool
	// OnSummary, if set, gets the summary before anything is sent.
	OnSummary func(*Summary)
	// Confirm, if set, is called after a summary with a warning that the options do not settle. If
	// it returns an error, nothing is sent.
	Confirm func(context.Context) error
	// AfterRows, if set, runs when all rows were answered, even if some were refused.
	AfterRows func(context.Context) error
	// Ledger is the ledger of all accounts in the file.
	Ledger string
	// IDPrefix and the row's id form the operation's id.
	IDPrefix string
	// Attempt is the attempt of all operations, from 1. 0 means 1.
	Attempt uint32
	// CreateAccounts opens accounts that do not exist, with the mapping's Floor and DebtLimit.
	CreateAccounts bool
	// OverwriteLabels also sets the labels that have another value, or that were removed since an
	// earlier import.
	OverwriteLabels bool
	// OpeningBalances books all rows as opening balances, which are neither sales nor usage.
	OpeningBalances bool
	// AlreadyBooked enters all rows as past payments, which move nothing.
	AlreadyBooked bool
	// Tolerance is how far a balance may be from the expected one, as a decimal; empty means 0.
	Tolerance string
	// SkipBad omits malformed rows instead of stopping.
	SkipBad bool
	// Rate limits the rows per second; 0 means no limit.
	Rate float64
	// StallTimeout is how long the import waits without any progress while the cluster is
	// unavailable.
	StallTimeout time.Duration
	// CallTimeout limits one call. 0 means 5 s. It is never more than StallTimeout.
	CallTimeout time.Duration
	// Classify returns what an error of Store means.
	Classify func(error) Failure
	// Describe turns an error from Store into a message for the user. If it is nil, the error's own
	// text is shown.
	Describe func(error) string
	Progress Progress
	// Clock measures waiting times. Without it, time.Now does.
	Clock func() time.Time

	firstPause time.Duration // between two tries of a call; doubled up to maxPause
}

const (
	senders     = 32
	batchRows   = 256 // most rows in one Submit
	senderQueue = 512 // most rows waiting for a sender
)

// UsageError means that the options or the file's header are wrong. Nothing was sent.
type UsageError struct{ Problem string }

// Error returns the problem.
func (e *UsageError) Error() string { return e.Problem }

// BadRowsError means that rows of the file cannot be imported. Nothing was sent.
type BadRowsError struct {
	// Rows are the first of them, at most maxListed. Of an unusable account, only the first row is
	// listed. Count is the total.
	Rows  []BadRow
	Count int
	// Reasons is how long Rows would be without a limit. Missing is how many of them are accounts
	// that do not exist.
	Reasons, Missing int
}

// Error lists the first rows by line and reason.
func (e *BadRowsError) Error() string {
	text := fmt.Sprintf("nothing was sent: %s cannot be imported.", render.Count(e.Count, "row", "rows"))
	if e.Missing > 0 {
		text += " --create-accounts opens accounts that do not exist."
	}
	if e.Missing < e.Reasons {
		text += " --skip-bad leaves bad rows out."
	}
	for i, row := range e.Rows {
		if i == 20 {
			return text + fmt.Sprintf("\n  and %d more", e.Reasons-i)
		}
		text += "\n  " + Place(row.Line) + row.Reason
	}
	return text
}

// GaveUpError means that the store was unavailable for longer than StallTimeout.
type GaveUpError struct {
	// Waited is how long there was no progress.
	Waited time.Duration
	// Unknown means that the outcome of at least one sent operation is unknown.
	Unknown bool
	// Last is the store's last error.
	Last error
}

// Error says what to do.
func (e *GaveUpError) Error() string {
	return fmt.Sprintf("no progress for %s: %v; run the same command again to continue. No row is applied twice",
		e.Waited.Round(100*time.Millisecond), e.Last)
}

// Unwrap returns the store's last error.
func (e *GaveUpError) Unwrap() error { return e.Last }

// Run imports a file. It returns a report whenever something may have been sent, even with an
// error, and also with a *BadRowsError. Refused and differing rows are not an error. The error is a
// *UsageError, *BadRowsError or *GaveUpError, one from the context or the file system, or one that
// Options.Classify calls permanent.
func Run(ctx context.Context, store Store, options Options) (*Report, error) {
	o, err := options.withDefaults()
	if err != nil {
		return nil, err
	}
	started := o.Clock()
	var in *table.Table
	if o.Balances == nil {
		if in, err = table.Open(ctx, o.File, o.Stdin, o.Mapping.Options); err != nil {
			return nil, explainInterrupt(ctx, err)
		}
		defer in.Close()
	}
	if o.StateFile == "" && o.File == "-" {
		sum := in.Sum()
		o.StateFile = "stdin-" + hex.EncodeToString(sum[:8]) + ".import"
	}
	r := &run{Options: o, store: store, seed: maphash.MakeSeed(), lastProgress: o.Clock()}
	defer r.Progress.Done()
	err = r.prepare(ctx, in)
	if r.plan != nil {
		defer r.plan.close()
	}
	if err != nil || o.DryRun {
		return r.report, explainInterrupt(ctx, err)
	}
	err = r.createAccounts(ctx)
	if err == nil {
		err = r.setLabels(ctx)
	}
	if err == nil {
		err = r.setDebtLimits(ctx, r.plan.debtLimits)
	}
	if err == nil {
		err = r.send(ctx)
	}
	if err == nil {
		err = r.takeBackDebtLimits(ctx)
	}
	if err == nil && o.AfterRows != nil {
		err = o.AfterRows(ctx)
	}
	r.report.finish(o.Clock().Sub(started))
	if err != nil && ctx.Err() != nil {
		err = fmt.Errorf("stopped (%w); run the same command again to continue. No row is applied twice", ctx.Err())
	}
	return r.report, err
}

// explainInterrupt explains an interrupt that came before the first row was sent.
func explainInterrupt(ctx context.Context, err error) error {
	if err == nil || ctx.Err() == nil {
		return err
	}
	return fmt.Errorf("stopped (%w); nothing was sent", ctx.Err())
}

func (o Options) withDefaults() (Options, error) {
	if o.StateFile == "" && o.File != "-" {
		o.StateFile = o.File + ".import"
	}
	if o.Attempt == 0 {
		o.Attempt = 1
	}
	if o.Clock == nil {
		o.Clock = time.Now
	}
	if o.Describe == nil {
		o.Describe = error.Error
	}
	if o.firstPause == 0 {
		o.firstPause = firstPause
	}
	if o.Progress == nil {
		o.Progress = silent{}
	}
	if o.Rate < 0 || o.Rate > 1e9 {
		return o, &UsageError{Problem: fmt.Sprintf("rate %g: it must lie between 0 (no limit) and 1e9 rows a second", o.Rate)}
	}
	if o.StallTimeout <= 0 {
		return o, &UsageError{Problem: fmt.Sprintf("timeout %s: it must be positive", o.StallTimeout)}
	}
	if o.CallTimeout <= 0 {
		o.CallTimeout = 5 * time.Second
	}
	o.CallTimeout = min(o.CallTimeout, o.StallTimeout)
	return o, cmp.Or(o.checkLabelFlags(), o.checkPlanFlags(), o.checkPastFlags(), o.check())
}

// run is one running import.
type run struct {
	Options
	store Store
	seed  maphash.Seed // of all keys that are compared with each other

	scale            uint32
	asset            string
	codes            *codeReader
	keepApostrophe   map[string]bool // see reading
	logTime          int64           // of the newest state that was read; 0: none
	floor, debtLimit int64           // of accounts that are opened
	tolerance        int64
	newest           uint64 // newest entry of the file's accounts before this run
	issuedAt         int64
	plan             *plan
	report           *Report
	newLabels        map[string]int // of each account, in a dry run

	mu           sync.Mutex // guards the report's counts and the fields below
	lastProgress time.Time
	lastNote     time.Time
	waiting      bool
	lookupFailed bool // an outage must not make each refused row wait
}

// prepare does everything that changes nothing in the store.
func (r *run) prepare(ctx context.Context, in *table.Table) error {
	if err := r.findLedger(ctx); err != nil {
		return err
	}
	if err := r.findCodes(ctx); err != nil {
		return err
	}
	check := r.checkBalances
	if in != nil {
		check = func(ctx context.Context) error { return r.checkFile(ctx, in) }
	}
	if err := check(ctx); err != nil {
		return err
	}
	if err := r.addUp(); err != nil {
		return err
	}
	if err := r.checkGrants(); err != nil {
		return err
	}
	if r.plan.badCount > 0 && !r.SkipBad {
		r.showSummary()
		r.report = newReport(r)
		r.report.finish(0)
		return &BadRowsError{Rows: r.plan.bad, Count: r.plan.badCount, Reasons: r.plan.reasons, Missing: r.plan.missing}
	}
	lists, err := r.readEarlierLists(ctx)
	if err != nil {
		return err
	}
	if err := r.findDuplicates(ctx, in); err != nil {
		return err
	}
	if err := r.findMisencoded(ctx, in); err != nil {
		return err
	}
	if err := lists.check(); err != nil {
		return err
	}
	if err := r.checkOpeningBalance(ctx); err != nil {
		return err
	}
	if err := r.checkExpiredHistory(ctx); err != nil {
		return err
	}
	if err := r.checkOrderOfDebts(ctx); err != nil {
		return err
	}
	if len(r.plan.stops) == 0 { // advice about floors would be wrong for a file that is misread
		if err := r.checkFloors(ctx); err != nil {
			return err
		}
	}
	if err := r.forecast(ctx); err != nil {
		return err
	}
	if err := r.findEarlier(ctx); err != nil {
		return err
	}
	if err := r.addUpNew(); err != nil {
		return err
	}
	r.showSummary()
	if len(r.plan.stops) > 0 {
		return &UsageError{Problem: "nothing was sent: " + strings.Join(r.plan.stops, ".\nAlso, ")}
	}
	if r.DryRun {
		r.report = newReport(r)
		return nil
	}
	return r.begin(ctx)
}

// begin lets the user confirm a doubtful reading, and then stamps the run.
func (r *run) begin(ctx context.Context) (err error) {
	if r.Confirm != nil && r.plan.summary.hasDoubt {
		if err := r.Confirm(ctx); err != nil {
			return err
		}
	}
	if r.issuedAt, err = r.stamp(ctx); err != nil {
		return err
	}
	if r.Balances == nil {
		if err := makeState(r.StateFile, r.plan.sum, r.issuedAt); err != nil {
			return err
		}
	}
	r.report = newReport(r)
	return nil
}

func (r *run) checkFile(ctx context.Context, in *table.Table) (err error) {
	if r.plan, err = r.check(ctx, in, r.Mapping, nil); err != nil {
		return err
	}
	if err := r.checkApostrophes(ctx, in); err != nil {
		return err
	}
	if err := r.readAccounts(ctx); err != nil {
		return err
	}
	if err := r.readEmptyAccounts(ctx); err != nil {
		return err
	}
	if err := r.checkLabels(ctx); err != nil {
		return err
	}
	if err := r.checkNewNumbers(ctx); err != nil {
		return err
	}
	if err := r.checkRepeatedRows(); err != nil {
		return err
	}
	return r.compareNames(ctx)
}

func (r *run) showSummary() {
	r.plan.summary.stopped = len(r.plan.stops) > 0
	if r.OnSummary != nil {
		r.OnSummary(r.plan.summary)
	}
}
