package importtest

import (
	"cmp"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/testing/pgtest"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/tests/internal/credittest"
)

// warehouseRow is what a warehouse needs of an entry. rest has the fields of the column details.
type warehouseRow struct {
	kind, debit, credit, code    string
	sequence                     uint64
	amount, otherDebt, uncharged int64
	rest                         *ballastv1.Entry
}

// figures are the sums of a report, by names such as "used chat" and "free used".
type figures map[string]int64

func (f figures) lines() (lines []string) {
	for name, units := range f {
		if units != 0 {
			lines = append(lines, fmt.Sprintln(name, units))
		}
	}
	return lines
}

// add counts an entry as docs/reference/reports.md describes it.
func (f figures) add(r warehouseRow) {
	f["uncharged "+r.code] += r.uncharged
	var free int64
	for _, p := range r.rest.GetParts() {
		if p.GetFree() && !p.GetReleased() {
			free += p.GetAmount()
		}
	}
	_, from, fromSystem := strings.Cut(r.debit, "@usd/")
	_, to, toSystem := strings.Cut(r.credit, "@usd/")
	if r.debit != "" && !fromSystem {
		column := map[string]string{"credits": "revoked", "debits": "used", "expired": "expired", "": "transferred_out"}[to]
		f[column+" "+r.code] += r.amount
		if r.kind != "reversal" && (to == "debits" || to == "") {
			f["free "+column] += free
		}
	}
	switch g := r.rest.GetGrant(); {
	case toSystem:
	case r.kind == "debt_paid":
		f["free used"] += max(0, free)
	case r.debit == "":
	case r.rest.GetReversesPayout(), r.rest.GetChargeback() != nil && from == "credits":
		f["revoked "+r.code] -= r.amount
	case g != nil && r.kind != "top_up_succeeded":
		f["granted "+r.code] += r.amount
		if g.GetFree() { // it may pay earlier debt
			f["free used"] += max(0, r.amount-g.GetLeft()) - r.otherDebt
			f["free transferred_out"] += r.otherDebt
		}
	default:
		f[cmp.Or(map[string]string{"credits": "paid_in", "debits": "refunded"}[from], "transferred_in")+" "+r.code] += r.amount
	}
}

func figuresOf(rows []warehouseRow) figures {
	f := figures{}
	for _, r := range rows {
		f.add(r)
	}
	return f
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func figuresOfReport(t *testing.T, c *client.Client) figures {
	report, err := c.ExportReport(t.Context(), "", &ballastv1.ExportReportRequest{Ledger: "usd"})
	noError(t, err)
	defer report.Close()
	for _, err := range report.Rows() {
		noError(t, err)
	}
	totals := report.Totals
	f := figures{"free used": totals.GetFree().GetUsed(), "free transferred_out": totals.GetFree().GetTransferredOut()}
	for _, code := range totals.GetCodes() {
		s := code.GetSums()
		for column, units := range map[string]int64{
			"paid_in": s.GetPaidIn(), "granted": s.GetGranted(), "transferred_in": s.GetTransferredIn(), "refunded": s.GetRefunded(),
			"transferred_out": s.GetTransferredOut(), "used": s.GetUsed(), "expired": s.GetExpired(), "revoked": s.GetRevoked(),
			"uncharged": s.GetUncharged(),
		} {
			f[column+" "+cmp.Or(code.GetCodeName(), fmt.Sprint(code.GetCode()))] = units
		}
	}
	return f
}

// parseRows reads rows of an export or a table, by the names of the export's columns.
func parseRows(t *testing.T, rows []map[string]string) (parsed []warehouseRow) {
	for _, row := range rows {
		r := warehouseRow{
			kind: row["kind"], debit: row["debit_account"], credit: row["credit_account"], rest: &ballastv1.Entry{},
			code: cmp.Or(row["effective_code_name"], row["effective_code"]),
		}
		var err error
		r.sequence, err = strconv.ParseUint(row["sequence"], 10, 64)
		noError(t, err)
		r.amount, err = amount.Parse(row["amount"], 2)
		noError(t, err)
		r.otherDebt, err = amount.Parse(cmp.Or(row["other_debt"], "0"), 2)
		noError(t, err)
		r.uncharged, err = amount.Parse(cmp.Or(row["uncharged"], "0"), 2)
		noError(t, err)
		noError(t, protojson.Unmarshal([]byte(cmp.Or(row["details"], "{}")), r.rest))
		parsed = append(parsed, r)
	}
	return parsed
}

func rowsOfExport(t *testing.T, dev *devCluster) []warehouseRow {
	path := filepath.Join(t.TempDir(), "entries.csv")
	dev.must("export", "entries", path, "--ledger", "usd", "--bare", "--raw")
	file, err := os.Open(path)
	noError(t, err)
	defer file.Close()
	lines, err := csv.NewReader(file).ReadAll()
	noError(t, err)
	var rows []map[string]string
	for _, line := range lines[1:] {
		row := map[string]string{}
		for i, name := range lines[0] {
			row[name] = line[i]
		}
		rows = append(rows, row)
	}
	return parseRows(t, rows)
}

func rowsOfTables(t *testing.T, connect string) []warehouseRow {
	var rows []map[string]string
	for _, text := range credittest.Rows(t, connect, `SELECT to_json(r) FROM (
		SELECT kind, debit_account, credit_account, amount::text, other_debt::text, details::text, c.name AS effective_code_name,
			coalesce(inherited_code, e.code)::text AS effective_code, sequence::text, uncharged::text
		FROM ballast.entries e LEFT JOIN ballast.codes c ON (c.ledger, c.code) = (e.ledger, coalesce(inherited_code, e.code))
		WHERE e.ledger = 'usd') r`) {
		var row map[string]string
		noError(t, json.Unmarshal([]byte(text), &row))
		rows = append(rows, row)
	}
	return parseRows(t, rows)
}

func rowsOfFeed(t *testing.T, c *client.Client) (rows []warehouseRow) {
	for part, err := range c.Watch(t.Context(), client.From(client.Position{}), client.WithFilter(&ballastv1.WatchFilter{Ledger: "usd"})) {
		noError(t, err)
		for _, e := range part.GetEntries() {
			rows = append(rows, warehouseRow{
				kind: opinfo.KindName(e.GetKind()), debit: e.GetDebitAccount(), credit: e.GetCreditAccount(), rest: e,
				code:   cmp.Or(e.GetCodeName(), e.GetInheritedCodeName(), fmt.Sprint(cmp.Or(e.GetCode(), e.GetInheritedCode()))),
				amount: e.GetAmount(), otherDebt: e.GetOtherDebt(), uncharged: e.GetUncharged(), sequence: e.GetSequence(),
			})
		}
		if part.GetSequence() >= part.GetNewestSequence() {
			break
		}
	}
	return rows
}

// playCodes adds entries that count under the code of an earlier one, and a free grant that pays
// the debt from a transfer.
func playCodes(t *testing.T, c *client.Client) {
	_, err := c.NameCode(t.Context(), "usd", 9001, "chat")
	noError(t, err)
	for _, op := range []*ballastv1.Operation{
		client.NewCreateAccount("coded", "usd", client.Limits{Floor: new(int64(-5000))}),
		client.NewCredit("coded", 3000),
		client.NewHold("coded", 1000, client.HoldTerms{Timeout: time.Hour}, client.ID("coded-job"), client.WithCode(9001)),
		client.NewExtendHold("coded-job", 2*time.Hour),
		client.NewCapture("coded-job", 1200, client.WithOverrun()),
		client.NewRefundPart("coded-job", 500),
		client.NewDebit("coded", 100, client.ID("coded-call"), client.WithCode(9002)),
		client.NewRefund("coded-call"),
		client.NewTransfer("coded", "bob", 2500),
		client.NewCreateGrant("coded", 1000, client.GrantTerms{Free: true}),
	} {
		results, err := c.Submit(t.Context(), op)
		noError(t, err)
		noError(t, client.AsRefusal(op, results[0]))
	}
}

func TestReportsFiguresFromEachSource(t *testing.T) {
	t.Parallel()
	connect := pgtest.Start(t).Database(t, "books")
	dev, c := startWithClock(t)
	credittest.Play(t, c, func() {})
	for _, play := range []func(testing.TB, *client.Client, func()){
		credittest.PlayPayments, credittest.PlayPlans, credittest.PlayCaps, credittest.PlayChanges, credittest.PlayCharges,
	} {
		play(t, c, func() {})
	}
	playCodes(t, c)
	sink := func() {
		dev.must("sink", "postgres", "--connect", connect, "--create-if-missing", "--once", "--batch", "7")
	}
	sink()
	want := figuresOfReport(t, c)
	if want["used chat"] != 1200 || want["refunded chat"] != 500 || want["free transferred_out"] < 200 || want["uncharged 31"] != 400 {
		t.Fatalf("the history lacks what this test is about: %v", want)
	}
	revenue := revenueOfReport(t, c)
	if revenue["added "] == 0 || revenue["breakage "] == 0 || revenue["sold JPY"] == 0 {
		t.Fatalf("the history lacks what the revenue report is about: %v", revenue)
	}
	for source, rows := range map[string][]warehouseRow{
		"the export": rowsOfExport(t, dev), "the feed": rowsOfFeed(t, c), "the tables": rowsOfTables(t, connect),
	} {
		credittest.Same(t, source, figuresOf(rows).lines(), want.lines())
		credittest.Same(t, "the revenue in "+source, revenueOf(rows).lines(), revenue.lines())
	}

	// A migration makes the same rows, and the tables follow a new name without a new entry.
	rows := credittest.Rows(t, connect, "SELECT * FROM ballast.entries")
	pgtest.Do(t, connect, "SET search_path = ballast", "DROP TABLE codes", "ALTER TABLE position DROP codes_after",
		"ALTER TABLE entries DROP inherited_code, DROP other_debt, DROP group_place", "ALTER TABLE accounts DROP labels, DROP labels_sequence",
		"ALTER TABLE position DROP suspensions_after", "ALTER TABLE accounts DROP suspended", "ALTER TABLE top_ups DROP price, DROP currency",
		"ALTER TABLE position DROP details_after, DROP charges_after", "ALTER TABLE entries DROP uncharged",
		"UPDATE position SET schema_version = 5")
	sink()
	credittest.Same(t, "migrated entries", credittest.Rows(t, connect, "SELECT * FROM ballast.entries"), rows)
	dev.must("code", "rename", "chat", "talk", "--ledger", "usd")
	sink()
	credittest.Same(t, "the tables after a rename", figuresOf(rowsOfTables(t, connect)).lines(), figuresOfReport(t, c).lines())
}
