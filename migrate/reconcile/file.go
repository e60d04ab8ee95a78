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
		var sums cells.Sums
		for line, err := range in.Rows(ctx) {
			row := Row{Place: fmt.Sprintf("line %d", line.Line)}
			if err == nil && line.Problem != "" {
				err = fmt.Errorf("line %d %s", line.Line, line.Problem)
			}
			if err == nil {
				row.Account = cells.Name(in.Text(line.Cells[account]))
				row.Balance = line.Cells[balance]
				number, failed := in.Number(row.Balance, notation)
				if failed == nil && !number.Fits(f.Asset) {
					failed = fmt.Errorf("%.40q is in %s, but the ledger counts %s", row.Balance, number.Currency, f.Asset)
				}
				if failed == nil {
					row.Balance = number.Decimal
				} else if row.Account != "" {
					row.Problem = fmt.Sprintf("account %q: the balance: %v", row.Account, failed)
				}
				if failed := in.CheckCells(line, account, balance); failed != nil && !cells.SumLabel(row.Account) {
					row.Problem = failed.Error()
				}
				parsed, failed := parseBalance(row.Balance, f.Scale)
				if failed == nil && sums.Repeats([3]int64{parsed.units}, func() bool { return row.Account == "" || cells.SumLabel(row.Account) }) {
					f.note(row.Place + " has the total of those above and is not compared")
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
			numbers.See(line.Cells[balance], line.Line)
		}
	}
	return numbers.Notation()
}
