// Package reconcile compares the balances of a ledger with those of another book, which is a CSV
// file or the rows of a query. It compares them at one point of the log, and finds the entries that
// explain each difference.
//
//  1. Read the other book completely.
//  2. Read our entries since that point, and our present balances. Together they give our balances
//     at that point.
//  3. Compare, and read the entries of each account that differs.
//
// The other book's rows stay in memory, about 150 bytes plus the account's id each. Ours are
// streamed.
package reconcile

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/migrate/cells"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// Row is a balance in the other book.
type Row struct {
	Account, Balance string
	// Place says where it was read, such as "line 7".
	Place string
	// Problem says why the balance cannot be read; empty if it can.
	Problem string
	// Stray means that Account is a Redis key with a change that never reached its balance. Such a
	// row is always a difference.
	Stray bool
	// Empty means that the row has no balance, which counts as 0. Marked means that a CR or DR has
	// decided its sign.
	Empty, Marked bool
}

// Theirs is the other book.
type Theirs interface {
	// Rows yields all its rows in any order, and ends after the first error.
	Rows(ctx context.Context) iter.Seq2[Row, error]
	// Sequence returns the sequence number of our newest entry that its rows include; 0 if it does
	// not say. Call it after Rows.
	Sequence() uint64
}

// Ours is the cluster.
type Ours interface {
	// Accounts yields all accounts of a ledger at one log index, which the head contains.
	Accounts(ctx context.Context, ledger string) (*ballastv1.BooksHead, iter.Seq2[*ballastv1.Account, error], error)
	// Entries yields a ledger's entries above one sequence number and up to another.
	Entries(ctx context.Context, ledger string, after, until uint64) iter.Seq2[*ballastv1.Entry, error]
	// Statement yields an account's entries below a sequence number, newest first.
	Statement(ctx context.Context, account string, before uint64) iter.Seq2[*ballastv1.Entry, error]
}

// Balance selects which of an account's amounts to compare.
type Balance string

// Balances.
const (
	Posted    Balance = "posted"
	Held      Balance = "held"
	Available Balance = "available"
)

// Options configure a run.
type Options struct {
	// Ledger is the ledger to compare. Scale and Asset are the ledger's.
	Ledger string
	Scale  uint32
	Asset  string
	// Balance selects the amount to compare; empty means Posted.
	Balance Balance
	// Sequence is the entry as of which to compare. 0 means the one that the other book names, or
	// else the present. It works only for posted balances.
	Sequence uint64
	// Time, if set, is the instant as of which to compare, in Unix nanoseconds. Sequence is then
	// the last entry written by that time. Later entries count too if they were due by then.
	Time int64
	// ByEventTime means that Ours.Accounts already has the balances at Time, added up by event
	// time. Sequence must be 0.
	ByEventTime bool
	// Tolerance is how much balances may differ, in minor units.
	Tolerance int64
	// fineTolerance replaces Tolerance if it is not empty.
	fineTolerance string
	// Units say what the other book counts. Reversed means that it writes credit with a minus.
	Units    cells.Units
	Reversed bool
	// Listed skips accounts that the other book does not have.
	Listed bool
	// SkipBad leaves out rows of the other book that cannot be compared, and reports them.
	SkipBad bool
	// Zero treats an account that exists in only one book as one with a balance of 0 in the other.
	Zero bool
	// Limit is how many differences are reported, and Entries how many entries for each. Depth is
	// how many entries are searched for the last one at which both agreed.
	Limit, Entries, Depth int
}

// ErrTheirs means that the other book cannot be read or compared.
var ErrTheirs = errors.New("the other book")

// Run compares both books. Differences are in the report. An error means that the comparison was
// impossible.
func Run(ctx context.Context, ours Ours, theirs Theirs, o Options) (*Report, error) {
	c := &comparison{options: o, report: &Report{Ledger: o.Ledger, scale: o.Scale}}
	if c.options.Balance == "" {
		c.options.Balance = Posted
	}
	if err := c.read(ctx, theirs); err != nil {
		return nil, err
	}
	if c.options.Sequence == 0 {
		c.options.Sequence = theirs.Sequence()
	}
	if past := c.options.Sequence > 0 || o.ByEventTime; past && c.options.Balance != Posted {
		return nil, fmt.Errorf("%w: %s balances of the past are not known: compare posted balances, or compare the "+
			"current ones", ErrTheirs, c.options.Balance)
	}
	if err := c.compare(ctx, ours); err != nil {
		return nil, err
	}
	if o.Listed && c.report.Compared == 0 {
		return nil, c.nothingListed()
	}
	return c.report, c.explain(ctx, ours)
}

// nothingListed returns the error for an empty list, which would agree with any ledger.
func (c *comparison) nothingListed() error {
	if skipped := c.report.Skipped; len(skipped) > 0 {
		return fmt.Errorf("%w: every row was skipped, so nothing was compared. The first is %s", ErrTheirs, skipped[0])
	}
	return fmt.Errorf("%w: it lists no account, so nothing was compared. Check the file, the query or the keys", ErrTheirs)
}

// comparison is one run.
type comparison struct {
	options Options
	theirs  map[string]balance
	// past has the balances at the compared sequence number, of accounts that have newer entries.
	past map[string]balance
	// late has each account's last entry that counts although it follows that sequence number.
	late   map[string]uint64
	head   *ballastv1.BooksHead
	report *Report
}

// balance is a past balance of an account, or says that the account did not exist.
type balance struct {
	units  int64
	absent bool
	// unrounded is the balance as it was written, if it has more decimals than the ledger.
	unrounded string
}

// read reads the other book.
func (c *comparison) read(ctx context.Context, theirs Theirs) error {
	c.theirs = map[string]balance{}
	var unitCheck cells.UnitCheck
	empty := 0
	for row, err := range theirs.Rows(ctx) {
		if err != nil {
			return fmt.Errorf("%w: %w", ErrTheirs, err)
		}
		if row.Stray {
			c.recordStray(row)
			continue
		}
		if row.Empty {
			row.Balance = "0"
			empty++
		}
		parsed, err := c.balanceOf(c.converted(row))
		if err != nil {
			if !c.options.SkipBad {
				return fmt.Errorf("%w: %w", ErrTheirs, err)
			}
			c.report.Skipped = append(c.report.Skipped, err.Error())
			continue
		}
		unitCheck.See(row.Balance)
		c.theirs[row.Account] = parsed
	}
	if warning := unitCheck.Warning(c.options.Units, c.options.Scale, c.options.Asset); warning != "" {
		c.report.Warnings = append(c.report.Warnings, warning)
	}
	if empty > 0 {
		c.report.Warnings = append(c.report.Warnings, render.Count(empty, "empty balance is", "empty balances are")+" read as 0")
	}
	return nil
}

// converted returns a row with its balance in the ledger's unit and direction.
func (c *comparison) converted(row Row) Row {
	if u := c.options.Units; row.Problem == "" && u.Converts() {
		u.Round = u.Round || c.options.HasTolerance()
		units, err := u.Parse(row.Balance, c.options.Scale)
		if err != nil {
			row.Problem = fmt.Sprintf("account %q: the balance: %v", row.Account, err)
		}
		row.Balance = amount.Format(units, c.options.Scale)
	}
	if c.options.Reversed && !row.Marked {
		row.Balance = strings.TrimPrefix("-"+strings.TrimPrefix(row.Balance, "+"), "--")
	}
	return row
}

// balanceOf returns the balance of a row, or why it cannot be compared.
func (c *comparison) balanceOf(row Row) (balance, error) {
	parsed, err := parseBalance(row.Balance, c.options.Scale)
	if !c.options.HasTolerance() {
		_, err = amount.Parse(row.Balance, c.options.Scale)
	}
	_, twice := c.theirs[row.Account]
	switch {
	case row.Problem != "":
		return balance{}, fmt.Errorf("%s: %s", row.Place, row.Problem)
	case row.Account == "":
		return balance{}, fmt.Errorf("%s: there is no account", row.Place)
	case errors.Is(err, amount.ErrTooManyDecimals), err != nil && parsed.unrounded != "":
		return balance{}, fmt.Errorf("%s: account %q: the balance %s has more decimals than ledger %q, which counts in steps of %s. "+
			"If the other book keeps floats, give --tolerance %s",
			row.Place, row.Account, row.Balance, c.options.Ledger, amount.Format(1, c.options.Scale), decimal(1, c.options.Scale+2))
	case err != nil:
		return balance{}, fmt.Errorf("%s: account %q: the balance: %w", row.Place, row.Account, err)
	case twice:
		return balance{}, fmt.Errorf("%s: account %q comes twice", row.Place, row.Account)
	}
	return parsed, nil
}

// compare compares all our accounts.
func (c *comparison) compare(ctx context.Context, ours Ours) error {
	sequence := c.options.Sequence
	c.past, c.late = map[string]balance{}, map[string]uint64{}
	readUpTo := sequence
	if sequence > 0 {
		// Read most newer entries before the accounts are pinned, because the pin costs a member
		// memory.
		if err := c.rewind(ctx, ours, &readUpTo, 0); err != nil {
			return err
		}
	}
	head, accounts, err := ours.Accounts(ctx, c.options.Ledger)
	if err != nil {
		return err
	}
	c.head = head
	if sequence > head.GetSequence() {
		return fmt.Errorf("%w: its balances are as of entry %d, but this cluster's newest entry is %d: does the book belong to "+
			"another cluster?", ErrTheirs, sequence, head.GetSequence())
	}
	if sequence > 0 && readUpTo < head.GetSequence() {
		if err := c.rewind(ctx, ours, &readUpTo, head.GetSequence()); err != nil {
			return err
		}
	}
	if sequence == 0 {
		sequence = head.GetSequence()
	}
	c.report.Index, c.report.Sequence, c.report.LogTime = head.GetIndex(), sequence, head.GetLogTime()
	// The other book's '7001 is our 7001, unless we have an account with the apostrophe.
	var numbered []*ballastv1.Account
	for a, err := range accounts {
		if err != nil {
			return err
		}
		if c.listsWithApostrophe(a.GetId()) {
			numbered = append(numbered, a)
		} else {
			c.compareAccount(a)
		}
	}
	for _, a := range numbered {
		if id := a.GetId(); c.listsWithApostrophe(id) {
			c.theirs[id] = c.theirs["'"+id]
			delete(c.theirs, "'"+id)
		}
		c.compareAccount(a)
	}
	c.recordUnknown()
	return nil
}

// listsWithApostrophe reports whether the other book has a number only with an apostrophe.
func (c *comparison) listsWithApostrophe(id string) bool {
	if _, listed := c.theirs[id]; listed {
		return false
	}
	_, listed := c.theirs["'"+id]
	return listed && cells.WithoutApostrophe("'"+id) == id
}

// rewind reads the entries after a given one and derives the balances before them. The first new
// entry of each account shows its old balance.
func (c *comparison) rewind(ctx context.Context, ours Ours, readUpTo *uint64, until uint64) error {
	for e, err := range ours.Entries(ctx, c.options.Ledger, *readUpTo, until) {
		if err != nil {
			return err
		}
		*readUpTo = e.GetSequence()
		for account, before := range balancesBefore(e) {
			if activity.EffectiveTime(e) <= c.options.Time && c.options.Time != 0 {
				c.late[account] = e.GetSequence()
			} else if _, known := c.past[account]; !known {
				c.past[account] = before
			}
		}
	}
	return nil
}

// balancesBefore yields the balances of an entry's accounts right before it.
func balancesBefore(e *ballastv1.Entry) iter.Seq2[string, balance] {
	return func(yield func(string, balance) bool) {
		// A new account has no balance before this entry.
		opened := e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_ACCOUNT_CREATED
		if a := e.GetDebitAccount(); a != "" && !yield(a, balance{units: e.GetDebitPosted() + Moved(e)}) {
			return
		}
		if a := e.GetCreditAccount(); a != "" {
			yield(a, balance{units: e.GetCreditPosted() - Moved(e), absent: opened})
		}
	}
}

// compareAccount compares one of our accounts.
func (c *comparison) compareAccount(a *ballastv1.Account) {
	mine := balance{units: c.amountOf(a)}
	if past, changed := c.past[a.GetId()]; changed {
		mine = past
	}
	theirs, listed := c.theirs[a.GetId()]
	delete(c.theirs, a.GetId())
	theirs.absent = !listed
	optional := c.options.Listed || a.GetParent() != "" // an account with a parent has no balance
	if !listed && optional || mine.absent && theirs.absent {
		return
	}
	c.record(a.GetId(), mine, theirs)
}

func (c *comparison) amountOf(a *ballastv1.Account) int64 {
	switch c.options.Balance {
	case Held:
		return a.GetHeld()
	case Available:
		return a.GetAvailable()
	}
	return a.GetPosted()
}

// recordUnknown reports the rest of their accounts, which we do not have.
func (c *comparison) recordUnknown() {
	left := make([]string, 0, len(c.theirs))
	for account := range c.theirs {
		left = append(left, account)
	}
	slices.Sort(left)
	for _, account := range left {
		c.record(account, balance{absent: true}, c.theirs[account])
	}
}

// record records the result for one account that exists in at least one of the books.
func (c *comparison) record(account string, ours, theirs balance) {
	r := c.report
	r.Compared++
	d := Difference{Account: account, ours: ours, theirs: theirs, distance: distance(ours.units, theirs.units)}
	switch within := c.options.tolerates(ours.units, theirs); {
	case (ours.absent || theirs.absent) && !(c.options.Zero && within):
		d.Kind = MissingThere
		if ours.absent {
			d.Kind = UnknownHere
		}
	case !within:
		d.Kind = Differs
	default:
		if d.distance > 0 || theirs.unrounded != "" {
			r.Tolerated++
		}
		r.Agree++
		return
	}
	c.addDifference(d)
}

func (c *comparison) recordStray(row Row) {
	units, err := amount.Parse(row.Balance, c.options.Scale)
	c.report.Compared++
	c.addDifference(Difference{
		Account: row.Account, Kind: StrayKey, distance: distance(0, units),
		ours: balance{absent: true}, theirs: balance{units: units, absent: err != nil},
	})
}

func (c *comparison) addDifference(d Difference) {
	r := c.report
	r.Differ++
	r.largest = max(r.largest, d.distance)
	if len(r.Differences) < c.options.Limit {
		r.Differences = append(r.Differences, d)
	}
}

// distance returns the difference of two amounts, which may not fit an int64.
func distance(a, b int64) uint64 {
	if a < b {
		a, b = b, a
	}
	return uint64(a) - uint64(b)
}
