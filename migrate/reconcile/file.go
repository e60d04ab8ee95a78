package reconcile

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/migrate/cells"
	"github.com/ballastdb/ballast/migrate/table"
)

// File is another book in a table. If the table is an export, its last line is not a row.
type File struct {
	// Name is the file's name, "-" for Stdin.
	Name  string
	Stdin io.Reader
	// Options describe its form, as far as known. Notation is how its numbers are written.
	table.Options
	Notation cells.Notation
	// Account and Balance are the names of the columns.
	Account, Balance string
	// AsOf is the sequence number of our newest entry that it includes; 0 if unknown.
	AsOf uint64
	// Scale and Asset are the ledger's.
	Scale uint32
	Asset string
	// Note, if set, gets what the user should know about how the file was read.
	Note func(string)
}

// Sequence implements Theirs.
func (f *File) Sequence() uint64 { return f.AsOf }

// Rows implements Theirs.
func (f *File) Rows(ctx context.Context) iter.Seq2[Row, error] {
	return func(yield func(Row, error) bool) {
		in, err := table.Open(ctx, f.Name, f.Stdin, f.Options)
		if err != nil {
			yield(Row{}, err)
			return
		}
		defer in.Close()
		notation, err := f.understand(ctx, in)
		if err != nil {
			yield(Row{}, err)
			return
		}
		account, balance := in.Column(f.Account), in.Column(f.Balance)
		if in.Guessed() {
			f.note(in.Form())
		}
		totals, err := in.FindTotals(ctx, table.TotalSearch{
			ID: -1, Account: account, Time: -1, Kind: -1, Amounts: [2]int{balance, -1}, Places: f.Scale, Notation: notation, Asset: f.Asset,
			IsAccount: func(string) bool { return true }, // so a total that does not add up is compared, and differs
		})
		if err != nil {
			yield(Row{}, err)
			return
		}
		if w := totals.Wrong; w != nil {
			delete(totals.Lines, w.Line)
		}
		for _, doubt := range []string{in.Incomplete(), in.IgnoredOption()} {
			if doubt != "" {
				f.note("warning: " + doubt)
			}
		}
		for line, err := range in.Rows(ctx) {
			row := Row{Place: fmt.Sprintf("line %d", line.Line), Problem: line.Problem}
			if totals.Lines[line.Line] {
				f.note(row.Place + " has the total of those above and is not compared")
				continue
			}
			if err == nil && line.Problem == "" {
				row.Account = cells.Name(in.Text(line.Cells[account]))
				row.Balance = strings.TrimSpace(line.Cells[balance])
				row.Empty = cells.EmptyAmount(row.Balance)
				number, failed := in.Number(cells.WithoutAsset(row.Balance, f.Asset), notation)
				if failed == nil && !number.Fits(f.Asset) {
					failed = fmt.Errorf("%.40q is in %s, but the ledger counts %s", row.Balance, number.Currency, f.Asset)
				}
				if failed == nil {
					row.Balance, row.Marked = number.Decimal, number.Mark != cells.Unmarked
				} else if row.Account != "" && !row.Empty {
					row.Problem = fmt.Sprintf("account %q: the balance: %v", row.Account, failed)
				}
				if failed := in.CheckCells(line, account, balance); failed != nil && !cells.SumLabel(row.Account) {
					row.Problem = failed.Error()
				}
				if w := totals.Wrong; w != nil && w.Line == line.Line && row.Account == "" {
					row.Problem = fmt.Sprintf("%.80q has a total of %s, but the rows add up to %s", w.Label, w.Stated, w.Sum)
				}
				if row.Empty && (row.Account == "" || cells.SumLabel(row.Account)) {
					continue
				}
			}
			if !yield(row, err) || err != nil {
				return
			}
		}
	}
}

func (f *File) note(text string) {
	if f.Note != nil {
		f.Note(text)
	}
}

// understand finds the columns, and decides how the numbers are written.
func (f *File) understand(ctx context.Context, in *table.Table) (cells.Notation, error) {
	err := in.FindHeader(ctx, []string{f.Account, f.Balance})
	var missing *table.MissingColumnError
	if errors.As(err, &missing) && !missing.Data {
		var flags []string
		if slices.Contains(missing.Names, f.Account) {
			flags = append(flags, "--account")
		}
		if slices.Contains(missing.Names, f.Balance) {
			flags = append(flags, "--balance")
		}
		return 0, fmt.Errorf("%w. Name the right column with %s", err, strings.Join(flags, " and "))
	}
	if err != nil || f.Notation != cells.Undecided {
		return f.Notation, err
	}
	numbers := cells.Numbers{Scale: f.Scale}
	balance := in.Column(f.Balance)
	for line, err := range in.Rows(ctx) {
		if err != nil {
			return 0, err
		}
		if line.Problem == "" {
			numbers.See(cells.WithoutAsset(strings.TrimSpace(line.Cells[balance]), f.Asset), line.Line)
		}
	}
	return numbers.Notation()
}
