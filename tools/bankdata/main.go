// Bankdata makes the files for the tests with a real bank's transactions, from the file trans.asc
// of the PKDD'99 financial data set. tests/README.md says where that file is published.
//
//	go run ./tools/bankdata trans.asc DIR
package main

import (
	"cmp"
	"encoding/csv"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/ballastdb/ballast/client/amount"
)

const (
	lastDate = "1994-03-31"
	scale    = 2
	// The bank has rounded its balances to 0.10. So one row may add up to largestStep to their
	// distance from the exact sum. The tests tolerate a distance of largestDrift.
	largestStep  = 10
	largestDrift = 30
)

// transaction is a row of trans.asc, with amounts in minor units. A debit has a negative change.
type transaction struct {
	id, date, operation, symbol string
	account                     int
	change, printed, exact      int64
}

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: bankdata trans.asc DIR")
		os.Exit(2)
	}
	if err := convert(os.Args[1], os.Args[2]); err != nil {
		fmt.Fprintln(os.Stderr, "bankdata:", err)
		os.Exit(1)
	}
}

func convert(source, dir string) error {
	file, err := os.Open(source)
	if err != nil {
		return err
	}
	defer file.Close()
	accounts, err := readAccounts(file)
	if err != nil {
		return fmt.Errorf("%s: %w", source, err)
	}
	var all []transaction
	balances := [][]string{{"account_id", "balance_exact", "balance_printed"}}
	for _, account := range slices.Sorted(maps.Keys(accounts)) {
		rows := accounts[account]
		slices.SortStableFunc(rows, byDate)
		if !putInOrder(rows, transaction{}) {
			continue
		}
		all = append(all, rows...)
		last := rows[len(rows)-1]
		balances = append(balances, []string{strconv.Itoa(account), amount.Format(last.exact, scale), amount.Format(last.printed, scale)})
	}
	slices.SortStableFunc(all, byDate)
	lines := [][]string{{"transaction_id", "account_id", "date", "kind", "amount", "balance_exact", "balance_printed", "operation", "symbol"}}
	for _, t := range all {
		lines = append(lines, t.line())
	}
	if err := writeCSV(dir, "transactions.csv", lines); err != nil {
		return err
	}
	return writeCSV(dir, "final_balances.csv", balances)
}

// readAccounts returns the transactions up to lastDate. It takes only accounts with an even number,
// which keeps the tests short.
func readAccounts(r io.Reader) (map[int][]transaction, error) {
	reader := csv.NewReader(r)
	reader.Comma, reader.FieldsPerRecord = ';', 10
	lines, err := reader.ReadAll()
	if err != nil {
		return nil, fmt.Errorf("expected trans.asc, which has 10 columns with semicolons between them: %w", err)
	}
	if len(lines) < 2 {
		return nil, fmt.Errorf("expected a heading and transactions, but the file has %d lines", len(lines))
	}
	accounts := map[int][]transaction{}
	for i, line := range lines[1:] {
		t, err := parse(line)
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", i+2, err)
		}
		if t.date <= lastDate && t.account%2 == 0 {
			accounts[t.account] = append(accounts[t.account], t)
		}
	}
	return accounts, nil
}

// parse reads trans_id, account_id, date, type, operation, amount, balance and k_symbol.
func parse(line []string) (transaction, error) {
	account, badAccount := strconv.Atoi(line[1])
	date, badDate := time.Parse("060102", line[2])
	change, badAmount := amount.Parse(line[5], scale)
	printed, badBalance := amount.Parse(line[6], scale)
	if line[3] != "PRIJEM" { // Czech for income
		change = -change
	}
	return transaction{
		id: line[0], account: account, date: date.Format(time.DateOnly), change: change, printed: printed,
		operation: strings.ToLower(line[4]), symbol: strings.ToLower(strings.TrimSpace(line[7])),
	}, cmp.Or(badAccount, badDate, badAmount, badBalance)
}

func byDate(a, b transaction) int { return cmp.Compare(a.date, b.date) }

// putInOrder orders the rows of each day so that every printed balance follows from the one before,
// and sets the exact balances. It returns false if there is no such order.
func putInOrder(rows []transaction, before transaction) bool {
	if len(rows) == 0 {
		return true
	}
	for i := range rows {
		if rows[i].date != rows[0].date {
			break
		}
		rows[0], rows[i] = rows[i], rows[0]
		rows[0].exact = before.exact + rows[0].change
		if rows[0].follows(before) {
			if putInOrder(rows[1:], rows[0]) {
				return true
			}
		}
		rows[0], rows[i] = rows[i], rows[0]
	}
	return false
}

func (t transaction) follows(before transaction) bool {
	if t.change == 0 { // Ballast books no such row
		return false
	}
	if abs(before.printed+t.change-t.printed) > largestStep {
		return false
	}
	return abs(t.exact-t.printed) <= largestDrift
}

func abs(n int64) int64 { return max(n, -n) }

func (t transaction) line() []string {
	kind := "credit"
	if t.change < 0 {
		kind = "debit"
	}
	return []string{
		t.id, strconv.Itoa(t.account), t.date, kind, amount.Format(abs(t.change), scale),
		amount.Format(t.exact, scale), amount.Format(t.printed, scale), t.operation, t.symbol,
	}
}

func writeCSV(dir, name string, lines [][]string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	var text strings.Builder
	if err := csv.NewWriter(&text).WriteAll(lines); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, name), []byte(text.String()), 0o644)
}
