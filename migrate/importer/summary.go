package importer

import (
	"fmt"
	"math/big"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/render"
)

const (
	shownRows     = 3
	shownWarnings = 10
	shownRanges   = 10
)

// Summary says how a file was understood, before any row is sent. Amounts are decimals of the
// ledger.
type Summary struct {
	File   string `json:"file"`
	Ledger string `json:"ledger"`
	// Form describes the kind of file.
	Form string `json:"form"`
	// Rows is the number of rows in the file. Zero counts those that move nothing, LeftOut those
	// omitted on request, Sums the file's totals, and Blank those without text.
	Rows    int64 `json:"rows"`
	Zero    int64 `json:"zero"`
	LeftOut int64 `json:"left_out"`
	Sums    int64 `json:"sums"`
	Blank   int   `json:"blank"`
	// TotalLines are the lines of all totals.
	TotalLines []int `json:"total_lines,omitempty"`
	// Empty is how many of the rows of 0 have no amount at all.
	Empty int64 `json:"empty,omitempty"`
	// Apostrophes means that accounts are read without the apostrophe before their number.
	Apostrophes bool `json:"apostrophes,omitempty"`
	// Bad is how many rows cannot be imported. The figures below leave them out.
	Bad int64 `json:"bad"`
	// Hidden is how many of the rows that are imported a workbook hides.
	Hidden int64 `json:"hidden"`
	// First describes the first rows.
	First []string `json:"first"`
	// Flow has the sums. Largest is the largest amount, on line LargestLine.
	Flow
	Largest     string `json:"largest"`
	LargestLine int    `json:"largest_line"`
	// Statuses has the sums for each column that looks like a status.
	Statuses []*StatusSums `json:"statuses,omitempty"`
	// Grants is how many of the credits are grants.
	Grants int64 `json:"grants,omitempty"`
	// Plans is how many of the credits are what is left of a running plan.
	Plans int64 `json:"plans,omitempty"`
	// Trials is how many of the plans start after a trial, and Ending how many do not renew.
	Trials int64 `json:"trials,omitempty"`
	Ending int64 `json:"ending,omitempty"`
	// Priced is how many of the grants and plans have a price.
	Priced int64 `json:"priced,omitempty"`
	// Prices has the sum of those prices in each currency, as a decimal.
	Prices map[string]string `json:"prices,omitempty"`
	// From and Until are the earliest and the latest event time.
	From  time.Time `json:"from,omitzero"`
	Until time.Time `json:"until,omitzero"`
	// Opens are the first accounts that will be opened. OpensCount is their total number.
	Opens      []string `json:"opens"`
	OpensCount int      `json:"opens_count"`
	// Overdraft is how far each of those accounts may go below 0, and TotalOverdraft the sum for
	// all of them. Both are empty if the floor is 0.
	Overdraft      string `json:"overdraft,omitempty"`
	TotalOverdraft string `json:"total_overdraft,omitempty"`
	// DebtLimit is the debt limit of each of those accounts; empty if they state none.
	DebtLimit string `json:"debt_limit,omitempty"`
	// AppliedBefore is how many rows took effect in an earlier import, and will not do so again.
	// AppliedBeforeLines are the first of them, such as "2-40".
	AppliedBefore      int64    `json:"applied_before"`
	AppliedBeforeLines []string `json:"applied_before_lines"`
	// New has the sums of what the run books; nil if that is all rows as they are.
	New *Flow `json:"new,omitempty"`
	// Agree is how many accounts already have the other system's balance. Differ is how many have a
	// different balance and keep it. Kept describes the first of those.
	Agree  int64    `json:"agree,omitempty"`
	Differ int64    `json:"differ,omitempty"`
	Kept   []string `json:"kept,omitempty"`
	// Overwritten is how many accounts get another balance although money has moved here.
	Overwritten int64 `json:"overwritten,omitempty"`
	// Debts is how many accounts go below their floor.
	Debts int64 `json:"debts,omitempty"`
	// OpeningBalances means that the rows are booked as opening balances.
	OpeningBalances bool `json:"opening_balances,omitempty"`
	// AlreadyBooked means that the rows are past payments, which move nothing.
	AlreadyBooked bool `json:"already_booked,omitempty"`
	// Changed is how many opening balances differ from those booked before, and ChangedToZero how
	// many of them are 0 in the file. ChangedRows are the first 1,000.
	Changed       int              `json:"changed,omitempty"`
	ChangedToZero int              `json:"changed_to_zero,omitempty"`
	ChangedRows   []ChangedBalance `json:"changed_rows,omitempty"`
	// Forecast is nil except in a dry run that the cluster has previewed.
	Forecast *Forecast `json:"forecast,omitempty"`
	// Labels is nil if the mapping reads none.
	Labels *LabelSummary `json:"labels,omitempty"`
	// Warnings are what the user should check before the file is sent.
	Warnings []string `json:"warnings"`

	names                 []string // that depend on --encoding; no report may have a label's value
	stopped, hasDoubt     bool
	prices                map[string]*big.Int // by currency; "" is the ledger's asset
	labelsOnly            bool
	scale                 uint32
	asset                 string
	zone                  *time.Location
	floor, largest        int64
	debtLimit             *int64
	last                  int64 // event time of the row before
	ascending, descending int64
}

func newSummary(r *run, form string, zone *time.Location) *Summary {
	return &Summary{
		File: r.File, Ledger: r.Ledger, Form: form, First: []string{}, AppliedBeforeLines: []string{}, Opens: []string{}, Warnings: []string{},
		OpeningBalances: r.OpeningBalances, AlreadyBooked: r.AlreadyBooked,
		scale: r.scale, asset: r.asset, zone: zone, labelsOnly: r.LabelsOnly, floor: r.floor,
		debtLimit: r.statedDebtLimit(),
	}
}

func (s *Summary) add(next *row) {
	if len(s.First) < shownRows {
		s.First = append(s.First, s.describe(next))
	}
	units := big.NewInt(next.units)
	s.Flow.add(next.credit, units)
	s.addStatuses(next, units)
	if next.isPlan() {
		s.Plans++
	} else if next.isGrant {
		s.Grants++
	}
	if next.isTrial {
		s.Trials++
	}
	if next.isLastPeriod {
		s.Ending++
	}
	if next.price != 0 {
		s.addPrice(next)
	}
	if next.units > s.largest {
		s.largest, s.LargestLine = next.units, next.line
	}
	if at := next.eventTime; at != 0 {
		if when := time.Unix(0, at).In(s.zone); s.From.IsZero() || when.Before(s.From) {
			s.From = when
		}
		if when := time.Unix(0, at).In(s.zone); when.After(s.Until) {
			s.Until = when
		}
	}
}

// seeOrder compares the event time of a row with that of the row before.
func (s *Summary) seeOrder(at int64) {
	switch {
	case at == 0:
		return
	case s.last != 0 && at > s.last:
		s.ascending++
	case s.last != 0 && at < s.last:
		s.descending++
	}
	s.last = at
}

// seeNames keeps the first texts that another encoding would change.
func (s *Summary) seeNames(texts []string) {
	for _, text := range texts {
		if len(s.names) < shownRows && utf8.RuneCountInString(text) < len(text) && !slices.Contains(s.names, text) {
			s.names = append(s.names, text)
		}
	}
}

// Place returns the start of a message about a line; empty for rows without a file.
func Place(line int) string {
	if line == 0 {
		return ""
	}
	return fmt.Sprintf("line %d: ", line)
}

// describe describes a row as it was understood.
func (s *Summary) describe(next *row) string {
	verb := "pays"
	if next.credit {
		verb = "gets"
	} else if s.OpeningBalances && next.eventTime == 0 {
		verb = "owes"
	}
	when := ""
	if next.eventTime != 0 {
		when = time.Unix(0, next.eventTime).In(s.zone).Format("2 January 2006: ")
	}
	terms := next.inWords
	if next.isPlan() {
		terms = next.planInWords
	}
	what := amount.Format(next.units, s.scale) + " " + s.asset + terms(s.zone, s.scale)
	return fmt.Sprintf("%s%s%s %s %s", Place(next.line), when, quoted(next.account), verb, what)
}

func quoted(name string) string {
	if strings.Contains(name, " ") {
		return fmt.Sprintf("%q", name)
	}
	return name
}

// opens records an account that will be opened.
func (s *Summary) opens(name string) {
	if s.OpensCount++; len(s.Opens) < shownWarnings {
		s.Opens = append(s.Opens, name)
	}
}

// warn adds a warning about a doubt, which the user may be asked to confirm.
func (s *Summary) warn(format string, args ...any) {
	s.hasDoubt = true
	s.remind(format, args...)
}

// remind adds a warning about something that the user's flags have settled.
func (s *Summary) remind(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); len(s.Warnings) < shownWarnings && !slices.Contains(s.Warnings, text) {
		s.Warnings = append(s.Warnings, text)
	}
}

// newestFirst reports whether the file starts with the newest rows.
func (s *Summary) newestFirst() bool { return s.descending > s.ascending }

// finish formats the figures. The sums of the statuses have so many places.
func (s *Summary) finish(statusPlaces uint32) {
	s.Flow.finish(s.scale, s.scale)
	s.finishStatuses(statusPlaces)
	s.finishPrices()
	s.Largest = amount.Format(s.largest, s.scale)
	if s.floor < 0 && s.OpensCount > 0 {
		overdraftOf := func(accounts int) string {
			return formatSum(new(big.Int).Mul(big.NewInt(s.floor), big.NewInt(int64(-accounts))), s.scale, s.scale)
		}
		s.Overdraft, s.TotalOverdraft = overdraftOf(1), overdraftOf(s.OpensCount)
	}
	if s.debtLimit != nil && s.OpensCount > 0 {
		s.DebtLimit = amount.Format(*s.debtLimit, s.scale)
	}
}

// Text returns the summary for people.
func (s *Summary) Text() string {
	var b strings.Builder
	say := func(format string, args ...any) { fmt.Fprintf(&b, format+"\n", args...) }
	file := s.File
	if file == "-" {
		file = "standard input"
	}
	say("%s: %s", file, s.Form)
	for _, name := range s.names {
		say("  a name as it is read: %.60q", name)
	}
	for _, first := range s.First {
		say("  %s", first)
	}
	if s.largest > 0 {
		span := ""
		if s.LargestLine > 0 {
			span = fmt.Sprintf(" (line %d)", s.LargestLine)
		}
		if !s.From.IsZero() {
			span += fmt.Sprintf("; %s to %s", s.From.Format("2 January 2006"), s.Until.Format("2 January 2006"))
		}
		say("  %s, largest %s%s", s.text(), s.Largest, span)
	}
	for _, column := range s.Statuses {
		for _, sum := range column.Values {
			say("    %s", sum.describe(column.Column))
		}
	}
	if s.OpeningBalances {
		say("  booked as opening balances, which are neither sales nor usage")
	}
	if s.AlreadyBooked {
		say("  entered as past payments, which move nothing")
	}
	if s.Apostrophes {
		say("  accounts are read without the apostrophe before their number (--raw keeps it)")
	}
	if s.newestFirst() {
		say("  the newest rows come first, so the rows are sent from the last to the first")
	}
	zero := "of 0"
	if s.labelsOnly {
		zero = "read only for labels"
	}
	for _, c := range []struct {
		count int64
		what  string
	}{
		{s.Grants, "with the terms of a grant"},
		{s.Plans, "with a running plan"},
		{s.Trials, "in a trial, whose credit is free"},
		{s.Ending, "with a plan that ends with its period"},
		{s.Priced, "with a price, " + s.pricesText() + " in all"},
		{s.Overwritten, "overwriting what has moved here"},
		{s.Bad, "that cannot be imported, skipped in these sums"},
		{s.Zero - s.Empty, zero},
		{s.Empty, "with an empty balance, read as 0"},
		{s.LeftOut, "left out, as --leave-out or the mapping says"},
		{s.Sums, "with a total, not imported: " + lineList(s.TotalLines)},
		{int64(s.Blank), "without text"},
		{s.Hidden, "hidden in the workbook, imported like the others"},
	} {
		if c.count > 0 {
			say("  %s %s", render.Count(int(c.count), "row", "rows"), c.what)
		}
	}
	if s.OpensCount > 0 {
		more := ""
		if s.OpensCount > len(s.Opens) {
			more = " ..."
		}
		say("  opens %s: %s%s", render.Count(s.OpensCount, "account", "accounts"), strings.Join(s.Opens, ", "), more)
	}
	if s.Overdraft != "" {
		say("  --floor lets every new account spend %s more than it has, %s in all", s.Overdraft, s.TotalOverdraft)
	}
	if s.DebtLimit != "" {
		say("  every new account gets a debt limit of %s", s.DebtLimit)
	}
	if s.Debts > 0 {
		say("  %s with a debt", render.Count(int(s.Debts), "account", "accounts"))
	}
	if l := s.Labels; l != nil {
		say("  labels: %d missing, %d there already, %d with another value", l.Missing, l.Same, l.Different)
	}
	if s.AppliedBefore > 0 {
		where := "lines"
		if s.AppliedBefore == 1 {
			where = "line"
		}
		more := ""
		if len(s.AppliedBeforeLines) == shownRanges {
			more = " ..."
		}
		say("  %s took effect in an earlier import and will not again: %s %s%s", render.Count(int(s.AppliedBefore), "row", "rows"),
			where, strings.Join(s.AppliedBeforeLines, ", "), more)
	}
	if s.Changed > 0 {
		say("  opening balances that differ from what was booked before: %d, of which %d fell to 0", s.Changed, s.ChangedToZero)
	}
	for i, changed := range s.ChangedRows {
		if i == shownWarnings {
			say("    and %d more (--dry-run -o json lists up to %d)", s.Changed-i, maxListed)
			break
		}
		say("    %s", changed.text())
	}
	if s.Forecast != nil {
		for _, line := range s.Forecast.lines() {
			say("  %s", line)
		}
	}
	if s.New != nil && !s.stopped {
		say("  this run books: %s", s.New.text())
	}
	if s.Agree > 0 {
		say("  the same balance already: %s", render.Count(int(s.Agree), "account", "accounts"))
	}
	if s.Differ > 0 {
		say("  another balance, which is kept: %s, such as %s", render.Count(int(s.Differ), "account", "accounts"), strings.Join(s.Kept, ", "))
	}
	for _, warning := range s.Warnings {
		say("  warning: %s", warning)
	}
	return strings.TrimSuffix(b.String(), "\n")
}
