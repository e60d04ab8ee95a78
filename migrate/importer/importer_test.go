package importer

import (
	"context"
	"errors"
	"fmt"
	"math/rand"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/ballastdb/ballast/client/amount"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func writeFile(t *testing.T, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "rows.csv")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func optionsFor(path string) Options {
	return Options{
		File: path, Ledger: "czk", CreateAccounts: true, StallTimeout: 10 * time.Second, Classify: classify, firstPause: time.Millisecond,
		ID: "id", Account: "account", Kind: "kind", Amount: "amount", Time: "date", Expect: "balance",
	}
}

const header = "id,account,date,kind,amount,balance\n"

// randomFile makes rows whose balances only come out right in order, and never fall below zero.
func randomFile(seed int64, rows, accounts int) string {
	random := rand.New(rand.NewSource(seed))
	balances := make([]int64, accounts)
	var out strings.Builder
	out.WriteString(header)
	for i := range rows {
		account := random.Intn(accounts)
		kind, units := "credit", 1+random.Int63n(10_000)
		if balances[account] > 0 && random.Intn(2) == 0 {
			kind, units = "debit", 1+random.Int63n(balances[account])
			balances[account] -= units
		} else {
			balances[account] += units
		}
		fmt.Fprintf(&out, "t%d,a%d,1993-01-%02d,%s,%s,%s\n", i, account, 1+i*27/rows, kind,
			amount.Format(units, 2), amount.Format(balances[account], 2))
	}
	return out.String()
}

// Whatever calls fail, before or after they took effect, every row takes effect once and in order
// within its account, and is counted as this run's.
func TestFaultsNeitherDoubleNorReorder(t *testing.T) {
	const rows = 3000
	for seed := range int64(5) {
		path := writeFile(t, randomFile(seed, rows, 40))
		store := newFakeStore()
		store.fault = randomFaults(seed, 0.2)
		report, err := Run(t.Context(), store, optionsFor(path))
		if err != nil {
			t.Fatal(err)
		}
		if report.Applied != rows || report.AlreadyApplied != 0 || !report.Clean() || report.AccountsCreated != 40 {
			t.Fatalf("seed %d: %+v", seed, report)
		}
		if len(store.order) != rows+40 {
			t.Fatalf("seed %d: %d effects", seed, len(store.order))
		}
		again, err := Run(t.Context(), store, optionsFor(path))
		if err != nil || again.Applied != 0 || again.AlreadyApplied != rows || !again.Clean() || again.AccountsCreated != 0 {
			t.Fatalf("seed %d, second run: %+v, %v", seed, again, err)
		}
	}
}

// A run that is cut short is gone on with by the next: no doubled row, and the report
// tells the two apart.
func TestResume(t *testing.T) {
	const rows = 2000
	path := writeFile(t, randomFile(1, rows, 20))
	store := newFakeStore()
	ctx, cancel := context.WithCancel(t.Context())
	store.fault = func(call int, applied bool) error {
		if call == 6 && applied { // answered to nobody: the run ends with this in flight
			cancel()
			return context.Canceled
		}
		return nil
	}
	first, err := Run(ctx, store, optionsFor(path))
	if !errors.Is(err, context.Canceled) {
		t.Fatalf("cut run: %v", err)
	}
	if first.Unknown == 0 || first.Applied+first.Unknown+first.NotSent != rows {
		t.Fatalf("cut run: %+v", first)
	}
	store.fault = nil
	second, err := Run(t.Context(), store, optionsFor(path))
	if err != nil || !second.Clean() {
		t.Fatalf("second run: %+v, %v", second, err)
	}
	if second.AlreadyApplied < first.Applied || second.Applied+second.AlreadyApplied != rows || len(store.order) != rows+20 {
		t.Fatalf("second run: %+v after %+v", second, first)
	}
}

// A file that grew, and one whose rows another file had, are imported at any time:
// every row took effect, now or earlier.
func TestRowsOfEarlierFilesAreRecognised(t *testing.T) {
	const rows, before = 400, 150
	content := randomFile(1, rows, 5)
	path := writeFile(t, strings.Join(strings.SplitAfter(content, "\n")[:1+before], ""))
	store := newFakeStore()
	first, err := Run(t.Context(), store, optionsFor(path))
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	for i, file := range []string{path, path, writeFile(t, content)} {
		report, err := Run(t.Context(), store, optionsFor(file))
		if err != nil || !report.Clean() || report.Applied+report.AlreadyApplied != rows || (report.Applied == 0) != (i > 0) {
			t.Errorf("run %d: %+v, %v", i, report, err)
		}
		if !report.IssuedAt.After(first.IssuedAt) {
			t.Errorf("run %d has the stamp of the first, which gets too old", i)
		}
	}
	if len(store.order) != rows+5 {
		t.Errorf("%d effects", len(store.order))
	}
}

// A long history before the file's first row does not hold up an import, nor its dry run.
func TestLongHistoryIsNotRead(t *testing.T) {
	store := newFakeStore()
	if _, err := Run(t.Context(), store, optionsFor(writeFile(t, randomFile(1, 700, 1)))); err != nil {
		t.Fatal(err)
	}
	for _, entry := range store.entries["a0"] {
		entry.LogTime = time.Date(1990, 1, 1, 0, 0, 0, 0, time.UTC).UnixNano()
	}
	options := optionsFor(writeFile(t, header+"new,a0,1993-02-01,credit,1.00,\n"))
	for _, options.DryRun = range []bool{true, false} {
		before := store.calls
		if _, err := Run(t.Context(), store, options); err != nil || store.calls-before > 10 {
			t.Errorf("dry run %v: %d calls, %v", options.DryRun, store.calls-before, err)
		}
	}
}

func TestStoppedBeforeSending(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	store := newFakeStore()
	store.fault = func(int, bool) error { cancel(); return nil }
	_, err := Run(ctx, store, optionsFor(writeFile(t, randomFile(1, 10, 2))))
	if !errors.Is(err, context.Canceled) || !strings.Contains(err.Error(), "nothing was sent") || len(store.order) > 0 {
		t.Errorf("%v, %d effects", err, len(store.order))
	}
}

// The state is on the disk before the first change is sent.
func TestStateBeforeSending(t *testing.T) {
	path := writeFile(t, randomFile(1, 10, 2))
	store := newFakeStore()
	var missing error
	store.fault = func(call int, _ bool) error {
		if call > 2 { // ledgers and accounts were read
			if _, err := os.Stat(path + ".import"); err != nil {
				missing = err
			}
		}
		return nil
	}
	if _, err := Run(t.Context(), store, optionsFor(path)); err != nil || missing != nil {
		t.Fatal(err, missing)
	}
}

func TestMalformedRowsStopBeforeSending(t *testing.T) {
	path := writeFile(t, "\xEF\xBB\xBF"+header+
		"1,a,1993-01-01,credit,10.00,10.00\n"+
		"2,a,1993-01-01,credit,1.005,\n"+
		"3,a,1993-01-01,gift,1.00,\n"+
		"4,@czk/debits,1993-01-01,credit,1.00,\n"+
		"5,a,soon,credit,1.00,\n"+
		"6,a,1993-01-01,credit\n"+
		"1,a,1993-01-01,credit,10.00,10.00\n"+
		"8,a,1993-01-01,credit,-1.00,\n"+
		",a,1993-01-01,credit,1.00,\n"+
		"10,a,1993-01-01,credit,1.00,1E+02\n"+
		"11,a,1993-01-01,cre\"dit,1.00,\n"+
		"12,a,1993-01-02,debit,4.00,6\n")
	store := newFakeStore()
	_, err := Run(t.Context(), store, optionsFor(path))
	var bad *BadRowsError
	if !errors.As(err, &bad) || bad.Count != 10 {
		t.Fatalf("got %v", err)
	}
	for i, want := range []string{
		`line 3: amount: too many decimals: "1.005", expected at most 2`,
		`line 4: kind "gift": it must be credit or debit`,
		`line 5: account "@czk/debits": ids that begin with @ are reserved for system accounts`,
		`line 6: time "soon": not a date`,
		`line 7: has 4 fields, the header has 6`,
		`line 8: it has the same id as line 2`,
		`line 9: amount "-1.00": it must be positive`,
		"line 10: the row has no id",
		`line 11: expected balance: not a number: 1E+02 was shortened`,
		`line 12: is not CSV: bare "`,
	} {
		if line := strings.Split(err.Error(), "\n  ")[i+1]; !strings.HasPrefix(line, want) {
			t.Errorf("row %d: %s\nwant %s", i, line, want)
		}
	}
	if len(store.order) != 0 {
		t.Fatal("something was sent")
	}
	if _, err := os.Stat(path + ".import"); !errors.Is(err, os.ErrNotExist) {
		t.Fatalf("state file: %v", err)
	}

	options := optionsFor(path)
	options.SkipBad = true
	report, err := Run(t.Context(), store, options)
	if err != nil || report.Applied != 2 || report.Skipped != 10 || report.Rows != 12 || report.Clean() {
		t.Fatalf("%+v, %v", report, err)
	}
}

func TestUnclosedQuoteIsBounded(t *testing.T) {
	path := writeFile(t, header+"1,a,\""+strings.Repeat("x", 2<<20))
	if _, err := Run(t.Context(), newFakeStore(), optionsFor(path)); err == nil || !strings.Contains(err.Error(), "is a quote missing?") {
		t.Fatalf("got %v", err)
	}
}

func TestUnknownAndForeignAccountsStopBeforeSending(t *testing.T) {
	path := writeFile(t, header+"1,a,,credit,1.00,\n2,y,,credit,1.00,\n3,a,,credit,1.00,\n")
	store := newFakeStore()
	yen := writeFile(t, "id,account,date,kind,amount,balance\n9,y,,credit,1,\n")
	options := optionsFor(yen)
	options.Ledger = "jpy"
	if _, err := Run(t.Context(), store, options); err != nil {
		t.Fatal(err)
	}
	options = optionsFor(path)
	options.CreateAccounts = false
	_, err := Run(t.Context(), store, options)
	var bad *BadRowsError
	if !errors.As(err, &bad) || bad.Count != 3 {
		t.Fatalf("got %v", err)
	}
	if bad.Rows[0].Line != 2 || !strings.Contains(err.Error(), "--create-accounts") ||
		bad.Rows[1].Line != 3 || !strings.Contains(bad.Rows[1].Reason, `belongs to ledger "jpy", not "czk"`) {
		t.Fatalf("got %v", err)
	}
	if len(bad.Rows) != 2 || bad.Reasons != 2 || !strings.Contains(bad.Rows[0].Reason, "does not exist (2 rows)") {
		t.Fatalf("an account is named more than once: %v", err)
	}
	options = optionsFor(path)
	options.SkipBad = true
	report, err := Run(t.Context(), store, options)
	if err != nil || report.Applied != 2 || report.Skipped != 1 || report.Clean() || store.accounts["y"].GetPosted() != 1 {
		t.Fatalf("%+v, %v", report, err)
	}
}

func TestRefusedAndDifferingRows(t *testing.T) {
	path := writeFile(t, header+
		"1,a,1993-01-01,credit,10.00,10.00\n"+
		"2,a,1993-01-01,debit,150.00,-140.00\n"+ // above the floor: refused
		"3,a,1993-01-01,debit,20.00,-10.10\n"+ // -10.00: within the tolerance
		"4,a,1993-01-01,credit,5.00,-10.00\n") // -5.00
	options := optionsFor(path)
	options.Floor, options.Tolerance, options.IDPrefix = "-100", "0.10", "bank-"
	store := newFakeStore()
	report, err := Run(t.Context(), store, options)
	if err != nil || report.Applied != 3 || report.Refused != 1 || report.Differing != 1 || report.Clean() {
		t.Fatalf("%+v, %v", report, err)
	}
	if warnings := strings.Join(report.Summary.Warnings, "\n"); !strings.Contains(warnings, "1 new account would go below the floor "+
		"of -100.00: line 3: a falls to -140.00. Check in the summary") {
		t.Errorf("warnings: %s", warnings)
	}
	if !strings.Contains(report.RetryAdvice(), "--attempt 2") {
		t.Errorf("way on: %s", report.RetryAdvice())
	}
	if got, want := report.RefusedRows[0], (RefusedRow{
		Line: 3, ID: "bank-2", Account: "a", Kind: "debit", Amount: "150.00",
		Reason: "insufficient_funds", Detail: "asked 150.00, available 110.00",
	}); got != want {
		t.Errorf("refused %+v, want %+v", got, want)
	}
	if got, want := report.DifferingRows[0], (DifferingRow{
		Line: 5, ID: "bank-4", Account: "a", Expected: "-10.00", Balance: "-5.00", Difference: "5.00",
	}); got != want {
		t.Errorf("differing %+v, want %+v", got, want)
	}
	// The refusal is final; a higher attempt tries again, and applies nothing twice.
	store.accounts["a"].Floor = -1_000_00
	again, err := Run(t.Context(), store, options)
	if err != nil || again.Refused != 1 || again.Applied != 0 {
		t.Fatalf("%+v, %v", again, err)
	}
	options.Attempt = 2
	raised, err := Run(t.Context(), store, options)
	if err != nil || raised.Refused != 0 || raised.Applied != 1 || raised.AlreadyApplied != 3 {
		t.Fatalf("%+v, %v", raised, err)
	}
}

func TestGivesUpWithoutProgress(t *testing.T) {
	for _, lost := range []error{errUnavailable, errUnknown} {
		path := writeFile(t, randomFile(1, 10, 2))
		store := newFakeStore()
		store.fault = func(call int, _ bool) error {
			if call > 3 { // accounts are open
				return lost
			}
			return nil
		}
		options := optionsFor(path)
		options.StallTimeout = 150 * time.Millisecond
		report, err := Run(t.Context(), store, options)
		var gaveUp *GaveUpError
		if !errors.As(err, &gaveUp) || !errors.Is(err, lost) {
			t.Fatalf("got %v", err)
		}
		if (report.Unknown > 0) != (lost == errUnknown) || report.Unknown+report.NotSent != 10 {
			t.Fatalf("%v: %+v", lost, report)
		}
	}
}

func TestPermanentErrorEndsTheImport(t *testing.T) {
	store := newFakeStore()
	store.fault = func(call int, _ bool) error {
		if call > 3 {
			return errPermanent
		}
		return nil
	}
	if _, err := Run(t.Context(), store, optionsFor(writeFile(t, randomFile(1, 10, 2)))); !errors.Is(err, errPermanent) {
		t.Fatalf("got %v", err)
	}
}

func TestUsage(t *testing.T) {
	path := writeFile(t, header+"1,a,,credit,1.00,\n")
	for want, change := range map[string]func(*Options){
		"konto: name the column of the account with --account": func(o *Options) { o.Account = "konto" },
		"--floor 1: it must":      func(o *Options) { o.Floor = "1" },
		"--floor -0.001: it must": func(o *Options) { o.Floor = "-0.001" },
		"--tolerance -1: it must": func(o *Options) { o.Tolerance = "-1" },
		"--kind is not given":     func(o *Options) { o.Kind = "" },
		"rate -1":                 func(o *Options) { o.Rate = -1 },
	} {
		options := optionsFor(path)
		change(&options)
		_, err := Run(t.Context(), newFakeStore(), options)
		var usage *UsageError
		if !errors.As(err, &usage) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestAccountOperation(t *testing.T) {
	long := strings.Repeat("x", maxAccountLen)
	ids := []string{accountOperation("", "a"), accountOperation("p-", "a"), accountOperation("", long), accountOperation("p-", long)}
	if ids[0] != "account:a" || ids[1] != "p-account:a" {
		t.Errorf("got %q", ids)
	}
	for i, id := range ids {
		if len(id) > maxIDLen || slices.Contains(ids[:i], id) {
			t.Errorf("%q of %d bytes among %q", id, len(id), ids)
		}
	}
}

// What was checked is sent, whatever becomes of the file meanwhile.
func TestChangedFileIsSentAsChecked(t *testing.T) {
	path := writeFile(t, randomFile(1, 1000, 4))
	store := newFakeStore()
	store.fault = func(call int, _ bool) error {
		if call == 2 { // the check is over
			return os.WriteFile(path, []byte(header+"x,a0,,credit,1000000,\n"), 0o600)
		}
		return nil
	}
	report, err := Run(t.Context(), store, optionsFor(path))
	if err != nil || report.Applied != 1000 || !report.Clean() || store.answers["x"] != nil {
		t.Errorf("%+v, %v", report, err)
	}
}
