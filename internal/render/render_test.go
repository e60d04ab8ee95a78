package render

import (
	"bytes"
	"strings"
	"testing"
)

func example() *Grid {
	g := &Grid{Columns: []Column{{Name: "id"}, {Name: "posted", Right: true}, {Name: "posted_units", Wide: true}, {Name: "last_flags"}}}
	g.Add("alice", "10.00", "1000", "")
	g.Add("bøb\x1b[31m", "-5.25", "-525", "frozen, \"closed\"")
	return g
}

func TestWrite(t *testing.T) {
	for format, want := range map[Format]string{
		Table: "ID        POSTED  LAST FLAGS\n" +
			"alice      10.00  -\n" +
			"bøb\uFFFD[31m   -5.25  frozen, \"closed\"\n",
		CSV: "id,posted,posted_units,last_flags\n" +
			"alice,10.00,1000,\n" +
			"bøb\x1b[31m,-5.25,-525,\"frozen, \"\"closed\"\"\"\n",
		JSON: "{\n  \"a\": \"<b>\"\n}\n",
	} {
		var out bytes.Buffer
		if err := Write(&out, format, example(), map[string]string{"a": "<b>"}); err != nil {
			t.Fatal(err)
		}
		if out.String() != want {
			t.Errorf("%s:\n%s\nwant\n%s", format, out.String(), want)
		}
	}
}

func TestParseFormat(t *testing.T) {
	if _, err := ParseFormat("yaml"); err == nil {
		t.Error("yaml was accepted")
	}
	if f, err := ParseFormat("csv"); err != nil || f != CSV {
		t.Errorf("csv: %v, %v", f, err)
	}
}

// A table that is too wide loses columns in their order, those without a value first; a wide one
// has everything.
func TestTablesFitTheScreen(t *testing.T) {
	g := &Grid{Columns: []Column{
		{Name: "id"},
		{Name: "at", Time: true},
		{Name: "second", Drop: 2},
		{Name: "first", Drop: 1},
		{Name: "none", Drop: 3},
		{Name: "units", Wide: true},
	}}
	long := strings.Repeat("x", 30)
	g.Add("a", "2026-01-31T12:00:00.123456789Z", long, long, "0", "5")
	table := func() string {
		var out bytes.Buffer
		if err := Write(&out, Table, g, nil); err != nil {
			t.Fatal(err)
		}
		return out.String()
	}
	if got, want := table(), "ID  AT (UTC)             SECOND\na   2026-01-31 12:00:00  "+long+"\n"; got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	g.Wide = true
	if got := table(); !strings.Contains(got, "2026-01-31T12:00:00.123456789Z") || !strings.Contains(got, "UNITS") ||
		!strings.Contains(got, "FIRST") {
		t.Errorf("a wide table lacks something:\n%s", got)
	}
}

// Only free text is shortened. A pipe always gets one line for each row.
func TestLongCells(t *testing.T) {
	x := func(n int) string { return strings.Repeat("é", n) }
	for _, tt := range []struct {
		id, text string
		screen   int
		want     string
	}{
		{"a", x(90), 0, "ID  REFERENCE\na   " + x(75) + "…\n"},
		{"a", x(90), 80, "…\n(-o wide also shows code)\n"},
		{x(70), x(20), 0, "\n" + x(70) + "  " + x(8) + "…\n"},
		{x(70), x(20), 80, "ID         " + x(70) + "\nCODE       7\nREFERENCE  " + x(20) + "\n"},
	} {
		g := &Grid{Screen: tt.screen, Columns: []Column{{Name: "id"}, {Name: "code", Drop: 2}, {Name: "reference", Drop: 1, Shorten: true}}}
		g.Add(tt.id, "7", tt.text)
		var out bytes.Buffer
		if err := Write(&out, Table, g, nil); err != nil || !strings.HasSuffix(out.String(), tt.want) {
			t.Errorf("%v, got\n%s\nwant at its end\n%s", err, &out, tt.want)
		}
	}
}
