package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"go.uber.org/goleak"
	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/testing/golden"
	"github.com/ballastdb/ballast/internal/testing/leftover"
	"github.com/ballastdb/ballast/internal/version"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m, leftover.OfRaft()) }

// session runs commands against one fake cluster.
type session struct {
	t        *testing.T
	endpoint string
	in       string // standard input
}

// ran is what a command did.
type ran struct {
	code     int
	out, err string
}

func (s *session) run(args ...string) ran {
	s.t.Helper()
	var out, err bytes.Buffer
	code := run(s.t.Context(), append([]string{"--endpoints", s.endpoint, "--timeout", "1m"}, args...),
		cli.Streams{In: strings.NewReader(s.in), Out: &out, Err: &err})
	return ran{code: code, out: out.String(), err: err.String()}
}

// must runs a command that has to succeed, and returns what it printed.
func (s *session) must(args ...string) string {
	s.t.Helper()
	r := s.run(args...)
	if r.code != cli.ExitDone || r.err != "" {
		s.t.Fatalf("%q: exit %d\n%s%s", args, r.code, r.out, r.err)
	}
	return r.out
}

// waitsInVain runs a command that ends only at its timeout, and expects a text in the error. If the
// machine is too busy for the command to get that far, it gives it more time. It returns the error.
func (s *session) waitsInVain(says string, args ...string) string {
	s.t.Helper()
	for timeout := 100 * time.Millisecond; ; timeout *= 2 {
		r := s.run(append(args, "--timeout", timeout.String())...)
		if r.code == cli.ExitUnavailable && strings.Contains(r.err, says) {
			return r.err
		}
		if r.code != cli.ExitUnavailable || timeout > 10*time.Second {
			s.t.Errorf("%q: exit %d, want %d and %q in: %s", args, r.code, cli.ExitUnavailable, says, r.err)
			return r.err
		}
	}
}

func start(t *testing.T) (*fakeCluster, *session) {
	f, endpoint := startFake(t)
	return f, &session{t: t, endpoint: endpoint}
}

// People are told until when a hold lasts; programs ask for it.
func TestHoldTellsItsExpiry(t *testing.T) {
	_, s := start(t)
	s.must("account", "create", "alice", "--ledger", "usd")
	if r := s.run("hold", "create", "alice", "5", "--for", "1h"); r.code != cli.ExitDone ||
		r.err != "It expires at 2023-11-14 23:13:20 UTC, unless you charge or void it.\n" {
		t.Errorf("%+v", r)
	}
	if r := s.run("hold", "create", "alice", "5", "--timeout", "2h"); !strings.Contains(r.err, "use --for") {
		t.Errorf("--timeout passes for the hold's lifetime: %+v", r)
	}
	if r := s.run("hold", "create", "alice", "5", "--timeout", "1m"); strings.Contains(r.err, "use --for") {
		t.Errorf("an ordinary --timeout is taken for a mistake: %+v", r)
	}
	if r := s.run("hold", "create", "alice", "5", "-o", "json"); r.code != cli.ExitDone || r.err != "" {
		t.Errorf("%+v", r)
	}
}

func TestMoneyStory(t *testing.T) {
	f, s := start(t)
	s.must("ledger", "create", "eur", "--asset", "EUR", "--scale", "3")
	s.must("account", "create", "alice", "--ledger", "usd", "--floor", "-5")
	s.must("account", "create", "bob", "--ledger", "usd")
	s.must("credit", "alice", "100.5")
	got := s.must("debit", "alice", "20", "--id", "0190a0b0-c0d0-7000-8000-000000000001", "--code", "7", "--reference", "call-1",
		"--event-time", "2026-01-31", "-o", "json")
	want := `{
  "operation": "0190a0b0-c0d0-7000-8000-000000000001",
  "attempt": 1,
  "issued_at": "2024-07-11T07:27:36.656Z",
  "result": "applied",
  "replayed": false,
  "sequence": 5,
  "ledger": "usd",
  "account": "alice",
  "amount": "20.00",
  "amount_units": "2000",
  "posted": "80.50",
  "posted_units": "8050",
  "available": "85.50",
  "available_units": "8550"
}
`
	if got != want {
		t.Errorf("debit:\n%s\nwant\n%s", got, want)
	}
	if got := s.must("debit", "alice", "20", "--id", "0190a0b0-c0d0-7000-8000-000000000001"); !strings.Contains(got, "applied before") {
		t.Errorf("a retry shows\n%s", got)
	}
	if got := s.must("transfer", "alice", "bob", "12.34", "-o",
		"csv"); !regexp.MustCompile(`,applied,6,12\.34,alice,68\.16,bob,12\.34,73\.16,\d{4}-[^,]+Z\n$`).MatchString(got) {
		t.Errorf("transfer:\n%s", got)
	}
	got = s.must("account", "get", "alice", "-o", "json")
	want = `{
  "id": "alice",
  "ledger": "usd",
  "posted": "68.16",
  "held": "0.00",
  "floor": "-5.00",
  "available": "73.16",
  "posted_units": "6816",
  "held_units": "0",
  "floor_units": "-500",
  "available_units": "7316",
  "version": 4,
  "flags": [],
  "debt_limit": "0.00",
  "debt_limit_units": "0"
}
`
	if got != want {
		t.Errorf("account get:\n%s\nwant\n%s", got, want)
	}
	got = s.must("statement", "alice", "-o", "csv")
	id := regexp.MustCompile(`,,0,,[-0-9a-f]{36},,,,,,,,,,,,,\n`)
	want = "sequence,log_time,kind,amount,posted,amount_units,posted_units,counterparty,event_time,code,reference,operation,hold,remaining," +
		"released,held,due_time,spender,grant,code_name,caller,price,charged_back,currency,restricted\n" +
		"6,2023-11-14T22:13:20.000000000Z,credit,-12.34,68.16,-1234,6816,bob,,0,,ID,,,,,,,,,,,,,\n" +
		"5,2023-11-14T22:13:20.000000000Z,debit,-20.00,80.50,-2000,8050,@usd/debits,2026-01-31T00:00:00Z,7,call-1," +
		"0190a0b0-c0d0-7000-8000-000000000001,,,,,,,,,,,,,\n" +
		"4,2023-11-14T22:13:20.000000000Z,credit,100.50,100.50,10050,10050,@usd/credits,,0,,ID,,,,,,,,,,,,,\n"
	if got = id.ReplaceAllString(got, ",,0,,ID,,,,,,,,,,,,,\n"); got != want {
		t.Errorf("statement:\n%s\nwant\n%s", got, want)
	}
	s.must("account", "freeze", "alice", "--credits-too")
	s.must("account", "set", "alice", "--floor", "-7.50")
	if a := f.accounts["alice"]; !a.GetFrozen() || !a.GetFrozenCredits() || a.GetFloor() != -750 {
		t.Errorf("%v", a)
	}
	s.must("account", "thaw", "alice")
	if f.accounts["alice"].GetFrozen() {
		t.Error("still frozen")
	}
	if got := s.must("ledger", "list"); got != "NAME  ASSET  SCALE  STANDBY\nusd   USD        2  false\neur   EUR        3  false\n" {
		t.Errorf("ledger list:\n%s", got)
	}
}

func TestRefusals(t *testing.T) {
	f, s := start(t)
	f.open("alice", 1000, -500)
	for _, c := range []struct {
		args []string
		code int
		want string
	}{
		{
			[]string{"debit", "alice", "20.00"},
			cli.ExitFailed,
			`error: refused: account "alice": insufficient funds: asked 20.00, available 15.00 (ledger usd)`,
		},
		{[]string{"credit", "bob", "1"}, cli.ExitFailed, `error: there is no account "bob"`},
		{[]string{"account", "list", "--ledger", "nope"}, cli.ExitFailed, `error: there is no ledger "nope"`},
		{[]string{"account", "list", "--ledger", "nope", "--stale"}, cli.ExitFailed, `error: there is no ledger "nope"`},
		{[]string{"account", "list", "--ledger", "USD"}, cli.ExitFailed, `error: there is no ledger "USD": a ledger's name has no capital letters`},
		{[]string{"account", "get", "bob"}, cli.ExitFailed, `error: there is no account "bob"`},
		{[]string{"statement", "bob"}, cli.ExitFailed, `error: there is no account "bob"`},
		{[]string{"transfer", "alice", "bob", "1"}, cli.ExitFailed, `error: refused: there is no account "bob"`},
		{[]string{"account", "create", "alice", "--ledger", "usd"}, cli.ExitFailed, `error: refused: there is an account "alice" already`},
		{
			[]string{
				"account", "create", "bob", "--ledger", "gbp",
			}, cli.ExitFailed, `error: there is no ledger "gbp"; make it with: ballast ledger create gbp`,
		},
		{[]string{"ledger", "create", "usd", "--asset", "USD", "--scale", "2"}, cli.ExitFailed, `error: refused: there is a ledger "usd" already`},
		{[]string{"account", "close", "alice"}, cli.ExitFailed, `error: refused: account "alice" still has money posted or held`},
		{[]string{"operation", "get", "never"}, cli.ExitFailed, `error: operation "never" is not known`},
		{[]string{"leader", "transfer", "node-9"}, cli.ExitFailed, `there is no voter "node-9"`},
		{[]string{"credit", "alice", "1.005"}, cli.ExitUsage, `error: amount 1.005 has too many decimals: ledger "usd" counts in steps of 0.01`},
		{[]string{"credit", "alice", "1,000"}, cli.ExitUsage, `error: amount "1,000" is not a plain decimal`},
		{[]string{"credit", "alice", "0"}, cli.ExitUsage, `error: amount 0 must be positive`},
		{[]string{"credit", "alice", "-5"}, cli.ExitUsage, `amounts are positive: debit lowers a balance`},
		{[]string{"credit", "alice"}, cli.ExitUsage, `error: AMOUNT is missing (usage: ballast credit ACCOUNT AMOUNT)`},
		{[]string{"credit", "alice", "1", "2"}, cli.ExitUsage, `error: unexpected argument "2"`},
		{[]string{"credit", "alice", "1", "--attempt", "0"}, cli.ExitUsage, `attempts count from 1`},
		{[]string{"credit", "alice", "1", "--issued-at", "2026-01-01"}, cli.ExitUsage, `--issued-at needs --id`},
		{[]string{"credit", "alice", "1", "--event-time", "yesterday"}, cli.ExitUsage, `--event-time: "yesterday"`},
		{[]string{"credit", "alice", "99999999999999999999"}, cli.ExitUsage, `out of range`},
		{[]string{"account", "create", "bob", "--ledger", "usd", "--floor", "5"}, cli.ExitUsage, `--floor 5: it must be 0 or below`},
		{[]string{"account", "create", "bob", "--ledger", "usd", "--floor", "-0.001"}, cli.ExitUsage, `too many decimals`},
		{[]string{"account", "create", "bob"}, cli.ExitUsage, `--ledger is missing`},
		{[]string{"account", "set", "alice"}, cli.ExitUsage, `nothing to set`},
		{[]string{"ledger", "create", "x", "--asset", "X"}, cli.ExitUsage, `--scale is missing`},
		{[]string{"transfer", "alice", "alice", "1"}, cli.ExitUsage, `the same account`},
		{[]string{"acount"}, cli.ExitUsage, `Unknown command "acount". Did you mean: account?`},
		{[]string{"dbeit", "alice", "5"}, cli.ExitUsage, `Did you mean: debit?`},
		{[]string{"account", "gett"}, cli.ExitUsage, `Did you mean: account get?`},
		{[]string{"get"}, cli.ExitUsage, `Unknown command "get". Did you mean: account get, hold get, grant get?`},
		{[]string{"account"}, cli.ExitUsage, `Commands:`},
		{[]string{"status", "-o", "yaml"}, cli.ExitUsage, `-o "yaml": expected`},
		{[]string{"status", "--timeout", "0s"}, cli.ExitUsage, `it must be positive`},
		{[]string{"status", "--timeout", "5"}, cli.ExitUsage, `--timeout 5: a unit is missing; did you mean 5s?`},
		{[]string{"completion", "tcsh"}, cli.ExitUsage, `Unknown command "completion tcsh"`},
		{[]string{"completion"}, cli.ExitUsage, `Commands:`},
		{[]string{"status", "--endpoints", "nonsense"}, cli.ExitUsage, `expected host:port`},
		{[]string{"import", "x.csv"}, cli.ExitUsage, `--ledger is missing`},
		{[]string{"import", "x.csv", "--ledger", "usd", "--report", "/no such directory/r.json"}, cli.ExitUsage, `nothing was sent`},
		{[]string{"import", "x.csv", "--ledger", "usd", "--report", "/"}, cli.ExitUsage, `not a regular file`},
		{[]string{"cluster", "bootstrap"}, cli.ExitUsage, `--node is missing`},
	} {
		r := s.run(c.args...)
		if r.code != c.code || !strings.Contains(r.err, c.want) || r.out != "" {
			t.Errorf("%q: exit %d, out %q, err %q; want exit %d, %q", c.args, r.code, r.out, r.err, c.code, c.want)
		}
	}
	if f.accounts["alice"].GetPosted() != 1000 {
		t.Error("a refused operation had an effect")
	}
}

// TestHelpHasEveryExitCode: those of docs/reference/cli.md.
func TestHelpHasEveryExitCode(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/cli.md")
	if err != nil {
		t.Fatal(err)
	}
	codes := regexp.MustCompile(`(?m)^\| (\d+) \| `).FindAllStringSubmatch(string(page), -1)
	if len(codes) <= cli.ExitNotCompared {
		t.Fatalf("docs/reference/cli.md has %d exit codes", len(codes))
	}
	for _, code := range codes {
		if !strings.Contains(rootHelp, " "+code[1]+" ") && !strings.Contains(rootHelp, "\n"+code[1]+" ") {
			t.Errorf("--help lacks exit code %s", code[1])
		}
	}
}

func TestRefusalInJSON(t *testing.T) {
	f, s := start(t)
	f.open("alice", 1000, 0)
	r := s.run("debit", "alice", "20.00", "-o", "json")
	var got map[string]any
	if err := json.Unmarshal([]byte(r.out), &got); err != nil || r.code != cli.ExitFailed {
		t.Fatalf("%v: %+v", err, r)
	}
	for key, want := range map[string]any{
		"result": "insufficient_funds", "asked": "20.00", "available": "10.00", "available_units": "1000", "account": "alice",
	} {
		if got[key] != want {
			t.Errorf("%s is %v, want %v", key, got[key], want)
		}
	}
}

// What a person is told after an unknown outcome is a retry, not a second operation.
func TestUnknownOutcome(t *testing.T) {
	f, s := start(t)
	f.open("alice", 0, 0)
	f.fail = failure(codes.Unavailable, "leadership lost", ballastv1.Outcome_OUTCOME_UNKNOWN)
	r := s.run("credit", "alice", "5", "--id", "invoice 17", "--attempt", "2")
	if r.code != cli.ExitUnknown {
		t.Fatalf("%+v", r)
	}
	if !strings.HasPrefix(r.err, "error: outcome of operation invoice 17 unknown: ") || strings.Contains(r.err, "Unavailable:") {
		t.Errorf("%s", r.err)
	}
	told := regexp.MustCompile(`with --id '(.*)' --attempt 2: it takes effect at most once`).FindStringSubmatch(r.err)
	if told == nil || told[1] != "invoice 17" {
		t.Fatalf("%s", r.err)
	}
	f.fail = nil
	first := f.sent[0]
	s.must("credit", "alice", "5", "--id", told[1], "--attempt", "2")
	retried := f.sent[len(f.sent)-1]
	if first.IssuedAt = retried.IssuedAt; first.String() != retried.String() {
		t.Errorf("sent %v, then %v", first, retried)
	}
}

func TestUnavailable(t *testing.T) {
	f, s := start(t)
	f.open("alice", 0, 0)
	f.fail = failure(codes.Unavailable, "no leader", ballastv1.Outcome_OUTCOME_NOT_DONE)
	f.failRead = f.fail
	if r := s.run("credit", "alice", "5"); r.code != cli.ExitUnavailable || !strings.Contains(r.err, "nothing was done by this call") ||
		strings.Contains(r.err, "earlier") {
		t.Errorf("credit: %+v", r)
	}
	if r := s.run("credit", "alice", "5", "--id", "invoice-17"); r.code != cli.ExitUnavailable ||
		!strings.Contains(r.err, "an earlier call with this id may have been applied: ballast operation get invoice-17") {
		t.Errorf("credit again: %+v", r)
	}
	if r := s.run("account", "get", "alice"); r.code != cli.ExitUnavailable || r.out != "" {
		t.Errorf("account get: %+v", r)
	}
	r := s.run("account", "get", "alice", "--stale", "-o", "json")
	var got struct {
		ID   string
		Read struct {
			Index      uint64
			Stale      bool
			AgeSeconds float64 `json:"age_seconds"`
		}
	}
	if err := json.Unmarshal([]byte(r.out), &got); err != nil || r.code != cli.ExitDone || got.ID != "alice" || !got.Read.Stale ||
		got.Read.AgeSeconds != 1.5 || got.Read.Index != 17 {
		t.Errorf("%v: %+v", err, r)
	}
	if r = s.run("account", "get", "alice", "--stale"); !strings.Contains(r.err, "last heard from a leader 1.5s ago") {
		t.Errorf("%+v", r)
	}
}

func TestAccountListHasEveryPage(t *testing.T) {
	f, s := start(t)
	f.open("@usd/credits", 0, 0).System = true
	for i := range 5 {
		f.open(fmt.Sprintf("a%d", i), int64(i), 0)
	}
	for _, c := range []struct {
		args []string
		want int
	}{{nil, 5}, {[]string{"--system"}, 6}, {[]string{"--prefix", "a3"}, 1}, {[]string{"--prefix", "z"}, 0}} {
		var got struct{ Accounts []map[string]any }
		out := s.must(append([]string{"account", "list", "-o", "json"}, c.args...)...)
		if err := json.Unmarshal([]byte(out), &got); err != nil || len(got.Accounts) != c.want || got.Accounts == nil {
			t.Errorf("%q: %v\n%s", c.args, err, out)
		}
	}
}

// A ledger's own accounts have no floor, so tables show none, nor what would be available above it.
func TestSystemAccountsShowNoFloor(t *testing.T) {
	f, s := start(t)
	system := f.open("@usd/credits", -700, 0)
	system.System, system.Floor, system.Available = true, math.MinInt64, math.MaxInt64
	f.open("alice", 700, -100)
	for _, verb := range [][]string{{"list", "--system"}, {"get", "@usd/credits", "alice"}} {
		table := s.must(append([]string{"account"}, verb...)...)
		if !regexp.MustCompile(`@usd/credits +usd +-7.00 +0.00 +- +- +- +1 +system\n`).MatchString(table) ||
			!regexp.MustCompile(`alice +usd +7.00 +0.00 +-1.00 +- +8.00 `).MatchString(table) {
			t.Errorf("%q:\n%s", verb, table)
		}
		if json := s.must(append([]string{"account", "-o", "json"}, verb...)...); !strings.Contains(json,
			`"floor_units": "-9223372036854775808"`) {
			t.Errorf("%q:\n%s", verb, json)
		}
	}
}

func TestOperationGet(t *testing.T) {
	f, s := start(t)
	f.open("alice", 0, 0)
	s.must("credit", "alice", "5", "--id", "one", "--issued-at", "2026-01-01T00:00:00Z", "--reference", "order-7")
	if got := s.must("operation", "get", "one", "-o", "csv"); !strings.Contains(got,
		"\none,applied,1,1,alice,0,500,,500,usd,,5.00,,,\"credit of 5.00 to alice") {
		t.Errorf("%s", got)
	}
	if r, want := s.run("operation", "get", "one"), "SEQUENCE  TIME (UTC)           ACCOUNT  KIND    AMOUNT  POSTED  REFERENCE\n"+
		"       1  2023-11-14 22:13:20  alice    credit    5.00    5.00  order-7\n"; r.out != want ||
		r.err != "Next: ballast account activity alice\n" {
		t.Errorf("%+v\nwant\n%s", r, want)
	}
	s.run("debit", "alice", "20", "--id", "two")
	if got := s.run("operation", "get", "two"); !strings.Contains(got.err, "run the same command with --id two --retry-refused") {
		t.Errorf("%+v", got)
	}
	if got := s.run("operation", "get", "two").out; !regexp.MustCompile(`^RESULT +ACCOUNT +ASKED  AVAILABLE\ninsufficient_funds +alice ` +
		`+20.00 +5.00\n$`).MatchString(got) {
		t.Errorf("%s", got)
	}
}

// TestAmountsAsPeopleTypeThem: what has one reading only is taken.
func TestAmountsAsPeopleTypeThem(t *testing.T) {
	f, s := start(t)
	f.open("alice", 0, 0)
	for text, want := range map[string]int64{
		"1,234.50": 123450, "1.234,50": 123450, "50,00": 5000, "1 000": 100000, " 7 ": 700, "12,5": 1250,
		"1,000": 0, "3.000": 0, "€50": 0, "$50": 0, "50 USD": 0, "(5)": 0, "1e3": 0, "5 CR": 0, "1,2,3": 0, "": 0,
	} {
		before := f.accounts["alice"].GetPosted()
		r := s.run("credit", "alice", text)
		if got := f.accounts["alice"].GetPosted() - before; got != want || (r.code == cli.ExitDone) != (want > 0) {
			t.Errorf("%q: %d, want %d: %+v", text, got, want, r)
		}
	}
}

func TestImportLeavesRowsOut(t *testing.T) {
	f, s := start(t)
	dir := t.TempDir()
	path, saved := filepath.Join(dir, "rows.csv"), filepath.Join(dir, "map.toml")
	if err := os.WriteFile(path, []byte("id,account,kind,amount,type\n1,alice,credit,10.00,Sale\n2,,debit,2.50,Fee\n3,,debit,7.50,Payout\n"),
		0o600); err != nil {
		t.Fatal(err)
	}
	if r := s.run("import", path, "--ledger", "usd", "--create-accounts", "--dry-run"); r.code != cli.ExitFailed ||
		!strings.Contains(r.err, "line 3: it has no account (--leave-out") {
		t.Errorf("%+v", r)
	}
	if r := s.run("import", path, "--ledger", "usd", "--create-accounts", "--leave-out", "type=fee,payout", "--save-map",
		saved); r.code != cli.ExitDone {
		t.Errorf("%+v", r)
	}
	if r := s.run("import", path, "--ledger", "usd", "--map", saved); r.code != cli.ExitDone || f.accounts["alice"].GetPosted() != 1000 {
		t.Errorf("%+v: %v", r, f.accounts["alice"])
	}
	if r := s.run("import", path, "--ledger", "usd", "--leave-out", "type"); r.code != cli.ExitUsage ||
		!strings.Contains(r.err, "COLUMN=VALUE") {
		t.Errorf("%+v", r)
	}
}

func TestImportEndsWithReport(t *testing.T) {
	f, s := start(t)
	dir := t.TempDir()
	path := filepath.Join(dir, "rows.csv")
	content := "nr,who,what,how_much,then\n1,alice,credit,10.00,10.00\n2,alice,debit,2.50,7.50\n3,alice,debit,50.00,-42.50\n4,alice,credit," +
		"1.00,9.00\n"
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	command := []string{
		"import", path, "--ledger", "usd", "--id", "nr", "--account", "who", "--kind", "what", "--amount", "how_much", "--expect", "then",
		"--create-accounts", "--floor", "-1", "--report", filepath.Join(dir, "report.json"), "-o", "json",
	}
	r := s.run(command...)
	var report struct {
		Applied, Refused, Differing int
		AlreadyApplied              int            `json:"already_applied"`
		RefusedReasons              map[string]int `json:"refused_reasons"`
	}
	if err := json.Unmarshal([]byte(r.out), &report); err != nil || r.code != cli.ExitFailed {
		t.Fatalf("%v: %+v", err, r)
	}
	if report.Applied != 3 || report.Refused != 1 || report.Differing != 1 || report.RefusedReasons["insufficient_funds"] != 1 {
		t.Errorf("%+v", report)
	}
	for _, want := range []string{
		"line 4: debit of 50.00 from account alice refused: insufficient_funds (asked 50.00, available 8.50)",
		"line 5: account alice: balance 8.50, expected 9.00",
		"error: 1 row refused, 1 row left another balance than expected",
	} {
		if !strings.Contains(r.err, want) {
			t.Errorf("stderr lacks %q:\n%s", want, r.err)
		}
	}
	if saved, err := os.ReadFile(filepath.Join(dir, "report.json")); err != nil || string(saved) != r.out {
		t.Errorf("report file: %v\n%s", err, saved)
	}
	if f.accounts["alice"].GetFloor() != -100 {
		t.Errorf("%v", f.accounts["alice"])
	}

	broken := filepath.Join(dir, "broken.csv")
	if err := os.WriteFile(broken, []byte(content+"5,alice,credit,ten,\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	sent := len(f.sent)
	command[1] = broken
	r = s.run(command...)
	if r.code != cli.ExitFailed || !strings.Contains(r.err, `line 6: amount: not a number: "ten"`) || len(f.sent) != sent {
		t.Errorf("%+v", r)
	}
	saved, err := os.ReadFile(filepath.Join(dir, "report.json"))
	for _, want := range []string{`"rows": 5,`, `"skipped": 1,`, `"not_sent": 4,`, `"line": 6,`} {
		if err != nil || !strings.Contains(string(saved), want) {
			t.Errorf("report of a file with a bad row lacks %s: %v\n%s", want, err, saved)
		}
	}
	if strings.Contains(string(saved), "issued_at") {
		t.Errorf("a stamp that was not made: %s", saved)
	}
}

func TestVersionFlag(t *testing.T) {
	s := &session{t: t, endpoint: "127.0.0.1:1"}
	if got := s.must("--version"); got != "ballast "+version.String()+"\n" {
		t.Errorf("%q", got)
	}
}

// Every verb has an example, and a short text that fits a line.
func TestEveryVerbHasHelp(t *testing.T) {
	var walk func(cmd *cobra.Command)
	walk = func(cmd *cobra.Command) {
		for _, child := range cmd.Commands() {
			walk(child)
		}
		if cmd.HasSubCommands() || cmd.Hidden {
			return
		}
		if cmd.Example == "" || cmd.Short == "" || len(cmd.Short) > 72 || strings.HasSuffix(cmd.Short, ".") {
			t.Errorf("%s: short %q, example %q", cmd.CommandPath(), cmd.Short, cmd.Example)
		}
		if !strings.Contains(cmd.Example, "ballast "+strings.TrimPrefix(cmd.CommandPath(), "ballast ")) {
			t.Errorf("%s: the example shows something else: %q", cmd.CommandPath(), cmd.Example)
		}
		if strings.Contains(cmd.Example, "--issued-at 20") {
			t.Errorf("%s: an example with a fixed stamp is refused as too old by whoever copies it: %s", cmd.CommandPath(), cmd.Example)
		}
	}
	walk(newRoot(&cli.App{}))
}

// The help of every command fits one screen. The main help is longer: it lists all commands.
func TestHelpFitsTheScreen(t *testing.T) {
	const lines = 40
	var walk func(cmd *cobra.Command)
	walk = func(cmd *cobra.Command) {
		text := helpOf(cmd, false)
		if n := strings.Count(text, "\n"); n > lines && !cmd.Hidden && cmd.HasParent() {
			t.Errorf("%s: %d lines, want at most %d", cmd.CommandPath(), n, lines)
		}
		for line := range strings.Lines(text) {
			if n := utf8.RuneCountInString(strings.TrimSuffix(line, "\n")); n > render.Width {
				t.Errorf("%s: a line of %d characters: %q", cmd.CommandPath(), n, line)
			}
		}
		for _, child := range cmd.Commands() {
			walk(child)
		}
	}
	walk(newRoot(&cli.App{}))
}

// testdata/help.txt is what people see; UPDATE_GOLDEN=1 writes it anew.
func TestHelpGolden(t *testing.T) {
	for _, name := range []string{"BALLAST_ENDPOINTS", "BALLAST_CA", "BALLAST_CERT", "BALLAST_KEY"} {
		t.Setenv(name, "")
	}
	var got strings.Builder
	var walk func(cmd *cobra.Command, path []string)
	walk = func(cmd *cobra.Command, path []string) {
		var out bytes.Buffer
		if code := run(t.Context(), append(path, "--help"), cli.Streams{Out: &out, Err: &out}); code != cli.ExitDone {
			t.Errorf("%q --help: exit %d", path, code)
		}
		fmt.Fprintf(&got, "==== ballast %s\n%s\n", strings.Join(path, " "), out.String())
		for _, child := range cmd.Commands() {
			walk(child, append(slices.Clip(path), child.Name()))
		}
	}
	walk(newRoot(&cli.App{}), nil)
	golden.Check(t, "help.txt", got.String())
}

// TestSeveralOptionalArguments: a last name in brackets that ends in "..." stands for none, one or
// more.
func TestSeveralOptionalArguments(t *testing.T) {
	cmd := newAccountCapCommand(&cli.App{}).Command
	for _, given := range [][]string{{"alice"}, {"alice", "1.00/1h"}, {"alice", "1.00/1h", "5.00/24h"}} {
		if err := cmd.Args(cmd, given); err != nil {
			t.Errorf("%q: %v", given, err)
		}
	}
	if err := cmd.Args(cmd, nil); err == nil {
		t.Error("no account, and no error")
	}
}

func TestMainHelpDescribesEveryCommand(t *testing.T) {
	root := newRoot(&cli.App{})
	addCompletion(root)
	text := helpOf(root, false)
	for _, child := range root.Commands() {
		if child.IsAvailableCommand() && (child.Short == "" || !strings.Contains(text, " "+child.Short+"\n")) {
			t.Errorf("ballast --help does not describe %s", child.Name())
		}
	}
}
