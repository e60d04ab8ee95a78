package importer

import (
	"errors"
	"fmt"
	"hash/maphash"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// balances imports a file into an empty ledger and gives what each account has.
func balances(t *testing.T, content, asset string, scale uint32, change func(*Options)) (string, *Report, error) {
	t.Helper()
	return balancesAsGiven(t, content, asset, scale, with(change, notInCents))
}

// notInCents settles the doubt about whole amounts, unless another flag names their unit.
func notInCents(o *Options) { o.MajorUnits = o.MajorUnits || o.Unit == "" && !o.MinorUnits }

// balancesAsGiven is like balances, but leaves the unit to change.
func balancesAsGiven(t *testing.T, content, asset string, scale uint32, change func(*Options)) (string, *Report, error) {
	t.Helper()
	store := newFakeStore()
	store.ledgers = append(store.ledgers, &ballastv1.Ledger{Name: "main", Asset: asset, Scale: scale})
	options := Options{
		File: writeFile(t, content), Ledger: "main", Mapping: DefaultMapping(), CreateAccounts: true,
		StallTimeout: 10 * time.Second, Classify: classify, firstPause: time.Millisecond,
	}
	change(&options)
	if options.Floor == "" {
		options.Floor = "-1000000"
	}
	report, err := Run(t.Context(), store, options)
	var text []string
	for _, id := range slices.Sorted(maps.Keys(store.accounts)) {
		text = append(text, fmt.Sprintf("%s %d", id, store.accounts[id].GetPosted()))
	}
	return strings.Join(text, ", "), report, err
}

func TestFilesAsPeopleWriteThem(t *testing.T) {
	for name, c := range map[string]struct {
		content string
		change  func(*Options)
		want    string // balances, or what the error says
	}{
		"a point between thousands, proven by the column": {
			"id;account;kind;amount\n1;a;credit;1.488,69\n2;a;credit;3.000\n", nil, "a 448869",
		},
		"a point that may be either": {"id,account,kind,amount\n1,a,credit,\"3.000\"\n", nil, "--decimal-comma"},
		"it was said which":          {"id,account,kind,amount\n1,a,credit,3.000\n", func(o *Options) { o.Decimal = "comma" }, "a 300000"},
		"Mac's line ends":            {"id,account,kind,amount\r1,a,credit,1.00\r2,b,credit,2.00\r", nil, "old Mac OS"},
		"words in other letters":     {"ID,Account,Kind,Amount\n1,a,Credit,5.00\n2,a,DEBIT,1.00\n", nil, "a 400"},
		"wide letters":               {"id,account,kind,amount\n1,a,ｃｒｅｄｉｔ,５．００\n", nil, "a 500"},
		"words of one's own": {"id,account,kind,amount\n1,a,top up,5\n2,a,usage,1\n", func(o *Options) {
			o.CreditIs, o.DebitIs = []string{"top up"}, []string{"usage"}
		}, "a 400"},
		"names that look the same": {
			"id,account,kind,amount\n1,José,credit,1\n2,José ,credit,2\n3,José\u00a0,credit,3\n4,Jose\u0301,credit,4\n", nil, "José 1000",
		},
		"zeros and empty rows":         {"id,account,kind,amount\n1,a,credit,0.10\n2,a,credit,0.00\n,,,\n", nil, "a 10"},
		"a number that a sheet ruined": {"id,account,kind,amount\n1,1.23457E+15,credit,10\n", nil, "a spreadsheet has shortened it"},
		"two columns": {"id,account,in,out\n1,a,5.00,\n2,a,,2.00\n3,a,0.00,1.00\n", func(o *Options) {
			o.Credit, o.Debit = "in", "out"
		}, "a 200"},
		"signed": {"id,account,amount\n1,a,5.00\n2,a,-2.00\n", func(o *Options) { o.Signed = true }, "a 300"},
		"signed usage": {"id,account,amount\n1,a,5.00\n2,a,-2.00\n", func(o *Options) {
			o.Signed, o.KindIs = true, "debit"
		}, "a -300"},
		"all debits":  {"id,account,amount\n1,a,5.00\n", func(o *Options) { o.KindIs = "debit" }, "a -500"},
		"one account": {"id,kind,amount\n1,credit,5.00\n", func(o *Options) { o.ToAccount = "shop" }, "shop 500"},
		"equal rows without ids": {"account,kind,amount\na,debit,1\na,debit,1\nb,debit,1\n", func(o *Options) {
			o.IDFromRow = true
		}, "a -200, b -100"},
		"without a header": {"1,a,credit,5.00\n", func(o *Options) {
			o.Columns = []string{"id", "account", "kind", "amount"}
		}, "a 500"},
		"another currency": {"id,account,kind,amount\n1,a,credit,USD 5.00\n", nil, "the ledger counts EUR"},
		"no kind":          {"id,account,amount\n1,a,-5.00\n", nil, "--signed"},
		"dates that may be either": {"id,account,kind,amount,date\n1,a,credit,1,03/04/2026\n", func(o *Options) {
			o.Time = "date"
		}, "--day-first"},
		"the newest first": {"id,account,kind,amount,date\n2,a,debit,5,2026-01-02\n1,a,credit,5,2026-01-01\n", func(o *Options) {
			o.Time, o.Floor = "date", "0"
		}, "a 0"},
		"both ids and contents repeat":  {"id,account,kind,amount\n1,a,credit,5\n1,a,credit,5\n", nil, "line 3: it has the same id as line 2"},
		"a header and nothing below it": {"id,account,kind,amount\n", nil, ""},
		"a total below":                 {"id,account,kind,amount\n1,a,credit,10\n2,b,credit,20\n,,,\nTotal,,,30\n", nil, "a 1000, b 2000"},
		"a total where accounts stand": {"account,amount\na,10\nb,20\nSumme:,30\n", func(o *Options) {
			o.IDFromRow, o.KindIs = true, "credit"
		}, "a 1000, b 2000"},
		"an unnamed total": {"day,text,in,out\n2026-01-01,x,5.00,\n2026-01-02,y,,2.00\n,,5.00,2.00\n", func(o *Options) {
			o.IDFromRow, o.ToAccount, o.Credit, o.Debit = true, "shop", "in", "out"
		}, "shop 300"},
		"a total of something else": {"account,amount\na,10\nb,20\nTotal,29\n", func(o *Options) {
			o.IDFromRow, o.KindIs = true, "credit"
		}, "has a total of 29.00, but the rows add up to 30.00"},
		"an amount like all above it": {"day,text,amount\n2026-01-01,x,50\n2026-01-02,Total,50\n", func(o *Options) {
			o.IDFromRow, o.ToAccount, o.KindIs, o.Time = true, "car", "debit", "day"
			o.MovementLines = []int{3}
		}, "car -10000"},
		"a reference on two lines": {"id,account,kind,amount,text\n1,a,credit,1,\"Invoice 17\nsecond\tline\"\n", func(o *Options) {
			o.Reference = "text"
		}, "a 100"},
	} {
		t.Run(name, func(t *testing.T) {
			if c.change == nil {
				c.change = func(*Options) {}
			}
			got, report, err := balances(t, c.content, "EUR", 2, c.change)
			if err != nil {
				got = err.Error()
			} else if !report.Clean() {
				t.Errorf("%+v", report)
			}
			if !strings.Contains(got, c.want) || err == nil && got != c.want {
				t.Errorf("%s, want %s", got, c.want)
			}
		})
	}
}

// An export tells what has happened: before its debits are refused, the user says how low accounts
// may go.
func TestAsksHowLowNewAccountsMayGo(t *testing.T) {
	store := newFakeStore()
	options := optionsFor(writeFile(t, "id,account,amount\n1,a,5.00\n2,b,-6.19\n3,c,-20.00\n"))
	options.Mapping = Mapping{ID: "id", Account: "account", Amount: "amount", Signed: true, MajorUnits: true}
	var usage *UsageError
	if _, err := Run(t.Context(), store, options); !errors.As(err, &usage) || len(store.order) > 0 ||
		!strings.Contains(err.Error(), "2 new accounts would go below the floor of 0.00: line 3: "+
			"b falls to -6.19. Check in the summary that accounts and directions are right. If the debts are real, --accept debts") {
		t.Errorf("%v, and %v", store.order, err)
	}
	options.Floor = "0"
	if report, err := Run(t.Context(), store, options); err != nil || report.Applied != 1 || report.Refused != 2 {
		t.Errorf("%+v, %v", report, err)
	}
}

func TestFindsADebtorAtTheEndOfALongList(t *testing.T) {
	list := []byte("account,amount\n")
	for i := range floorCheckAccounts + accountsPerCall {
		list = fmt.Appendf(list, "c%d,1\n", i)
	}
	options := optionsFor(writeFile(t, string(list)+"debtor,-1\n"))
	options.Mapping = Mapping{ID: "account", Account: "account", Amount: "amount", Signed: true, MajorUnits: true}
	if _, err := Run(t.Context(), newFakeStore(), options); err == nil || !strings.Contains(err.Error(), "debtor falls to -1.00") {
		t.Error(err)
	}
}

// The summary tells what would happen, and a dry run does nothing.
func TestDryRun(t *testing.T) {
	store := newFakeStore()
	path := writeFile(t, header+"1,0012345678,1993-01-01,credit,119.00,\n2,jose,,credit,1,\n")
	if _, err := Run(t.Context(), store, optionsFor(path)); err != nil {
		t.Fatal(err)
	}
	path = writeFile(t, header+"9,0012345678,1993-01-01,credit,119.00,\n2,12345678,1993-02-02,debit,20.00,\n3,bob,1993-02-02,credit,0,\n4,"+
		"José,,credit,1,\n")
	options := optionsFor(path)
	options.DryRun, options.Accept, options.Duplicates = true, []string{aboutNames}, importDuplicates
	var text string
	options.OnSummary = func(s *Summary) { text = s.Text() }
	effects := len(store.order)
	if _, err := Run(t.Context(), store, options); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"columns separated by commas",
		"line 2: 1 January 1993: 0012345678 gets 119.00 CZK", "line 3: 2 February 1993: 12345678 pays 20.00 CZK",
		"in 120.00, out 20.00, largest 119.00 (line 2); 1 January 1993 to 2 February 1993",
		"1 row of 0", "opens 3 accounts: 12345678, José, bob",
		`line 2 has account "0012345678" and line 3 has "12345678"`,
		`line 5 would open account "José", but there is "jose"`,
		"possible duplicates: 1 row, the first on line 2, with the account, amount and time of an entry",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is not in\n%s", want, text)
		}
	}
	if _, err := os.Stat(path + ".import"); len(store.order) != effects || err == nil {
		t.Errorf("a dry run did something: %v, %v", store.order[effects:], err)
	}
	options.DryRun = false
	if _, err := Run(t.Context(), store, options); err != nil {
		t.Fatal(err)
	}
	options.DryRun = true // rows are looked for whether there is a state file or not
	if _, err := Run(t.Context(), store, options); err != nil ||
		!strings.Contains(text, "2 rows took effect in an earlier import and will not again: lines 2, 5") {
		t.Errorf("%v\n%s", err, text)
	}
}

// All columns that a file does not have are named at once, each with its flag.
func TestMissingColumns(t *testing.T) {
	for header, want := range map[string][]string{
		"day,customer,sum": {
			`no column "id", no "account", no "kind", no "amount"; line 1 has: day, customer, sum`, "id: ", "--id-from-row",
			"account: ", "--to-account", "kind: ", "--signed", "amount: ",
		},
		"id,account,amount":  {`no column "kind"; line 1`, "--kind-is"},
		"ID,Konto,KIND,Wert": {`no column "account", no "amount"`},
		"Buchungstag;Verwendungszweck;Kontonummer;Betrag;Waehrung;Info": {"--map sparkasse"},
	} {
		_, _, err := balances(t, header+"\n", "EUR", 2, func(*Options) {})
		for _, part := range want {
			if err == nil || !strings.Contains(err.Error(), part) {
				t.Errorf("%s: %q is not in %v", header, part, err)
			}
		}
	}
}

func TestMappingIsKept(t *testing.T) {
	path := filepath.Join(t.TempDir(), "bank.toml")
	saved := Mapping{
		ID: "nr", ToAccount: "shop", Amount: "sum", Signed: true, LeaveOut: map[string][]string{"state": {"open"}},
		Decimal: "comma", Columns: []string{"nr", "sum", "state"},
	}
	if err := saved.Save(path); err != nil {
		t.Fatal(err)
	}
	if text, err := os.ReadFile(path); err != nil || strings.Contains(string(text), "skip_lines") {
		t.Errorf("what was not said is written: %s, %v", text, err)
	}
	unused := saved
	unused.Kind = "kind" // the sign tells
	if err := unused.Save(path); err != nil {
		t.Fatal(err)
	}
	if loaded, err := LoadMapping(path); err != nil || fmt.Sprint(loaded) != fmt.Sprint(saved) {
		t.Errorf("%+v, %v", loaded, err)
	}
	if err := os.WriteFile(path, []byte("amout = 1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{path: `no setting "amout"`, "nobody": "mappings that come with ballast are: aws-usage"} {
		if _, err := LoadMapping(name); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// Keys on disk find what keys in memory find.
func TestKeysSpill(t *testing.T) {
	seed := maphash.MakeSeed()
	a, b := newKeys(seed), newKeys(seed)
	defer a.close()
	defer b.close()
	for i := range 5000 {
		if err := a.add(fmt.Sprint(i%4990), i); err != nil {
			t.Fatal(err)
		}
		if i%1000 == 999 {
			if err := a.spill(); err != nil {
				t.Fatal(err)
			}
		}
	}
	repeated := 0
	if err := a.repeated(func(first, line, nth int) error {
		if repeated++; line != first+4990 || nth != 2 {
			t.Errorf("line %d repeats %d", line, first)
		}
		return nil
	}); err != nil || repeated != 10 {
		t.Errorf("%d repeated, %v", repeated, err)
	}
	if err := b.add("17", 0); err != nil {
		t.Fatal(err)
	}
	if err := a.intersect(b, func(line int) {
		if line != 17 {
			t.Errorf("line %d", line)
		}
	}); err != nil {
		t.Error(err)
	}
}

func TestSpoolGivesRowsBack(t *testing.T) {
	s, err := newSpool()
	if err != nil {
		t.Fatal(err)
	}
	defer s.close()
	make := func(i int) row {
		return row{
			line: i, id: fmt.Sprint("id", i), legacyID: "old", account: strings.Repeat("a", i%90), reference: "r", credit: i%2 == 0, units: int64(i),
			eventTime: -int64(i), expect: 7, hasExpect: i%3 == 0,
		}
	}
	const rows = 20_000
	for i := range rows {
		next := make(i)
		if err := s.add(&next); err != nil {
			t.Fatal(err)
		}
	}
	for _, reversed := range []bool{false, true} {
		i := 0
		if err := s.each(reversed, func(r *row) error {
			want := make(i)
			if reversed {
				want = make(rows - 1 - i)
			}
			if i++; *r != want {
				return fmt.Errorf("got %+v, want %+v", r, want)
			}
			return nil
		}); err != nil || i != rows {
			t.Errorf("reversed %v: %d rows, %v", reversed, i, err)
		}
	}
}

// FuzzImport reads arbitrary files: nothing panics, and what is sent lies within the store's
// bounds.
func FuzzImport(f *testing.F) {
	f.Add(header + "1,a,1993-01-01,credit,10.00,10.00\n2,b,,debit,3,\n")
	f.Add("\xEF\xBB\xBF" + header + "\"1\n2\",a,,credit,\"1\",\n\"")
	f.Fuzz(func(t *testing.T, content string) {
		options := optionsFor(writeFile(t, content))
		options.DryRun, options.SkipBad = true, true
		_, _ = Run(t.Context(), newFakeStore(), options)
	})
}
