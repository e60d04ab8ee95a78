package exporter

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"io"
	"math"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"pgregory.net/rapid"

	"github.com/ballastdb/ballast/internal/csvtext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

var head = &ballastv1.BooksHead{ClusterId: "c1", Index: 40, Sequence: 12, LogTime: 1_700_000_000_000_000_000}

func write[T any](t testing.TB, make func(io.Writer, Format) (*Writer[T], error), format Format, what string, bare bool, rows ...T) string {
	t.Helper()
	var out bytes.Buffer
	w, err := make(&out, format)
	for _, row := range rows {
		if err == nil {
			err = w.Write(row)
		}
	}
	if err == nil {
		err = w.End(what, head, bare)
	}
	if err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func TestAccounts(t *testing.T) {
	rows := []*ballastv1.Account{
		{
			Id: `al"ice, 1`, Ledger: "usd", Scale: 2, Posted: -5, Held: 100, Floor: -1000, Ceiling: proto.Int64(math.MaxInt64),
			Available: 895, Version: 7, LastSequence: 12, Frozen: true, FrozenCredits: true,
			Labels:     map[string]string{"plan": `"pro"`, "name": "=1+1"},
			LowBalance: 900, Low: true, Caps: []*ballastv1.CapUse{
				{Cap: &ballastv1.VelocityCap{Window: 3600e9, Limit: 10000}}, {Cap: &ballastv1.VelocityCap{Window: 24 * 3600e9, Limit: 50000}},
			},
		},
		{Id: "@yen/credits", Ledger: "yen", Posted: math.MinInt64, Floor: math.MinInt64, Available: math.MaxInt64, Version: 1, System: true},
	}
	want := `account,ledger,posted,held,floor,ceiling,available,version,last_sequence,flags,` +
		`low_balance,caps,granted,debt_limit,parent,restricted,labels
"al""ice, 1",usd,-0.05,1.00,-10.00,92233720368547758.07,8.95,7,12,frozen frozen_credits low,` +
		`9.00,100.00/1h0m0s 500.00/24h0m0s,0.00,0.00,,0.00,"{""name"":""=1+1"",""plan"":""\""pro\""""}"
@yen/credits,yen,-9223372036854775808,0,,,,1,0,system,,,,,,,
# whole: accounts, 2 rows, index 40, sequence 12, log time 2023-11-14T22:13:20Z, cluster c1
`
	if got := write(t, new(Extras).Accounts, CSV, "accounts", false, rows...); got != want {
		t.Errorf("CSV:\n%s\nwant\n%s", got, want)
	}
	if got := write(t, new(Extras).Accounts, CSV, "accounts", true, rows...); got != want[:strings.Index(want, csvtext.LastLine)] {
		t.Errorf("bare CSV:\n%s", got)
	}
	want = `{"account":"al\"ice, 1","ledger":"usd","posted":"-0.05","held":"1.00","floor":"-10.00","ceiling":"92233720368547758.07","available":"8.95","version":7,"last_sequence":12,"flags":"frozen frozen_credits low","low_balance":"9.00","caps":"100.00/1h0m0s 500.00/24h0m0s","granted":"0.00","debt_limit":"0.00","parent":"","restricted":"0.00","labels":{"name":"=1+1","plan":"\"pro\""}}
{"account":"@yen/credits","ledger":"yen","posted":"-9223372036854775808","held":"0","floor":"","ceiling":"","available":"","version":1,"last_sequence":0,"flags":"system","low_balance":"","caps":"","granted":"","debt_limit":"","parent":"","restricted":"","labels":{}}
{"whole":true,"export":"accounts","rows":2,"index":40,"sequence":12,"log_time":"2023-11-14T22:13:20Z","cluster":"c1"}
`
	if got := write(t, new(Extras).Accounts, NDJSON, "accounts", false, rows...); got != want {
		t.Errorf("NDJSON:\n%s\nwant\n%s", got, want)
	}
}

func TestAnAccountWithoutADebtLimitHasAnEmptyCell(t *testing.T) {
	for _, a := range []*ballastv1.Account{{Id: "ann", NoDebtLimit: new(true)}, {Id: "key", Parent: "ann", NoDebtLimit: new(true)}} {
		if got := write(t, new(Extras).Accounts, NDJSON, "accounts", true, a); !strings.Contains(got, `"debt_limit":""`) {
			t.Errorf("the row of %s is %s", a.GetId(), got)
		}
	}
}

func TestEntries(t *testing.T) {
	got := write(t, Entries, CSV, "entries", true, &ballastv1.Entry{
		Ledger: "usd", Scale: 3,
		Sequence: 12, LogTime: 1_700_000_000_000_000_001, Kind: ballastv1.EntryKind_ENTRY_KIND_HOLD_CAPTURED, OperationId: "op",
		DebitAccount:  "alice",
		CreditAccount: "@usd/debits", Amount: 1500, DebitPosted: -1, CreditPosted: 1501, EventTime: 1_600_000_000_000_000_000,
		Code: 42, CodeName: "gpt-4", Reference: "a\tb", Caller: "token:shop",
		Hold: &ballastv1.HoldChange{Id: "h", Remaining: 20, Released: 5, Expires: 1_700_000_001_000_000_000}, Asked: 2000, ReversedSequence: 3,
	}, &ballastv1.Entry{
		Ledger: "usd", Scale: 3,
		Sequence: 13, LogTime: 1_700_000_000_000_000_002, Kind: ballastv1.EntryKind_ENTRY_KIND_FROZEN_SET, OperationId: "op2",
		CreditAccount: "alice", CreditPosted: -1,
		Freeze: &ballastv1.FreezeAfter{Frozen: true},
	})
	want := `sequence,log_time,kind,ledger,debit_account,credit_account,amount,debit_posted,credit_posted,operation,` +
		`event_time,code,reference,hold,hold_remaining,hold_released,hold_expires,asked,reversed_sequence,details,effective_time,spender,` +
		`grant,code_name,caller,effective_code,effective_code_name,group_place,other_debt,uncharged
12,2023-11-14T22:13:20.000000001Z,hold_captured,usd,alice,@usd/debits,1.500,-0.001,1.501,op,2020-09-13T12:26:40Z,42,a` + "\t" +
		`b,h,0.020,0.005,2023-11-14T22:13:21Z,2.000,3,,2023-11-14T22:13:20.000000001Z,,,gpt-4,token:shop,42,gpt-4,,,
13,2023-11-14T22:13:20.000000002Z,frozen_set,usd,,alice,0.000,,-0.001,op2,,0,,,,,,,0,"{""freeze"":{""frozen"":true}}",` +
		`2023-11-14T22:13:20.000000002Z,,,,,0,,,,
`
	if got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

// A member of 0.6.0 sends no inherited code, nor does one whose hold or charge has expired.
func TestAnUnknownEffectiveCodeIsEmpty(t *testing.T) {
	for _, e := range []*ballastv1.Entry{
		{Kind: ballastv1.EntryKind_ENTRY_KIND_HOLD_CAPTURED}, {Kind: ballastv1.EntryKind_ENTRY_KIND_REVERSAL, ReversedSequence: 1},
	} {
		unknown := write(t, Entries, CSV, "entries", true, e)
		e.InheritedCode = new(uint32(0))
		none := write(t, Entries, CSV, "entries", true, e)
		if !strings.HasSuffix(unknown, ",,,,,\n") || !strings.HasSuffix(none, ",0,,,,\n") {
			t.Errorf("an unknown code gives\n%s\nand no code gives\n%s", unknown, none)
		}
	}
}

// A field that Details leaves out must show in a column, so that an export loses none.
func TestEveryFieldOfAnEntryIsExported(t *testing.T) {
	samples := map[protoreflect.Kind]any{
		protoreflect.BoolKind: true, protoreflect.StringKind: "x", protoreflect.EnumKind: protoreflect.EnumNumber(1),
		protoreflect.Int64Kind: int64(2), protoreflect.Uint32Kind: uint32(2), protoreflect.Uint64Kind: uint64(2),
	}
	plain := &ballastv1.Entry{DebitAccount: "a", CreditAccount: "b"}
	without := write(t, Entries, CSV, "entries", true, plain)
	fields := plain.ProtoReflect().Descriptor().Fields()
	for i := range fields.Len() {
		e, fd := proto.CloneOf(plain), fields.Get(i)
		switch m := e.ProtoReflect(); {
		case fd.IsList() && fd.Message() != nil:
			m.Mutable(fd).List().AppendMutable()
		case fd.IsList():
			m.Mutable(fd).List().Append(protoreflect.ValueOf(samples[fd.Kind()]))
		case fd.Message() != nil:
			m.Mutable(fd)
		default:
			m.Set(fd, protoreflect.ValueOf(samples[fd.Kind()]))
		}
		if write(t, Entries, CSV, "entries", true, e) == without {
			t.Errorf("no column shows %s", fd.Name())
		}
	}
}

// TestTextComesBack: whatever an id is, our readers get it back as it was.
func TestTextComesBack(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		id := rapid.String().Draw(t, "id")
		if id == "" || strings.Contains(id, "\r") { // CSV readers take CR LF for LF; no id has either
			id = "x"
		}
		row := &ballastv1.Account{Id: id, Ledger: "l"}
		var out bytes.Buffer
		w, err := Extras{}.Accounts(&out, CSV)
		if err == nil {
			err = w.Write(row)
		}
		if err == nil {
			err = w.End("", head, true)
		}
		if err != nil {
			t.Fatal(err)
		}
		if lines, err := csv.NewReader(&out).ReadAll(); err != nil || csvtext.Unescape(lines[1][0]) != id {
			t.Fatalf("CSV of %q: %q, %v", id, lines, err)
		}
		var back string
		if err := json.Unmarshal(appendJSON(nil, id), &back); err != nil || back != id {
			t.Fatalf("JSON of %q: %s, %v", id, appendJSON(nil, id), err)
		}
	})
}

func TestParseFormat(t *testing.T) {
	for _, name := range []string{"csv", "ndjson"} {
		if f, err := ParseFormat(name); err != nil || string(f) != name {
			t.Errorf("%q: %q, %v", name, f, err)
		}
	}
	if _, err := ParseFormat("xml"); err == nil {
		t.Error("xml is taken")
	}
}
