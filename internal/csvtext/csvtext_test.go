package csvtext

import (
	"strings"
	"testing"
)

var (
	formulas = []string{"=1+1", "=", "=A1", "+SUM(A1)", "-2+3+cmd|' /C calc'!A0", "@SUM(1)", "-Sheet2!A1", "+49 (30) 1234", "'=1", "''@x!"}
	texts    = []string{"", "'", "-", "-12.50", "+49 30 1234", "@usd/credits", "a=b", "f(x)", "'quoted'", "'-5", "l'=x", "a; b;'c"}
	// inner has texts with formulas after separators, and their cells.
	inner = map[string]string{
		"Ann;=SUM(1+1);": "Ann;'=SUM(1+1);", "=1;=2;;@x": "'=1;'=2;;'@x", "a;'=1": "a;''=1", `a;"=1"`: `a;'"=1"`,
		"a;+1": "a;'+1", "a\t=1\n-2": "a\t'=1\n'-2",
	}
)

func TestOnlyFormulasAreEscaped(t *testing.T) {
	for _, formula := range formulas {
		if got := Escape(formula); got != "'"+formula {
			t.Errorf("%q is written as %q", formula, got)
		}
	}
	for _, text := range texts {
		if Escape(text) != text || Unescape(text) != text {
			t.Errorf("%q is written as %q and read as %q", text, Escape(text), Unescape(text))
		}
	}
}

func TestFormulasAfterSeparatorsAreEscaped(t *testing.T) {
	for text, want := range inner {
		if got := Escape(text); got != want || Unescape(got) != text {
			t.Errorf("%q is written as %q and read as %q, want %q", text, got, Unescape(got), want)
		}
	}
}

func TestWriter(t *testing.T) {
	row := []string{"=1,2", "-5.00"}
	for raw, want := range map[bool]string{false: "\"'=1,2\",-5.00\n", true: "\"=1,2\",-5.00\n"} {
		var out strings.Builder
		w := NewWriter(&out, raw)
		if err := w.Write(row); err != nil {
			t.Fatal(err)
		}
		if err := w.Flush(); err != nil || out.String() != want || row[0] != "=1,2" {
			t.Errorf("raw %v: %q, %v, want %q; the row is %q", raw, out.String(), err, want, row)
		}
	}
}

func FuzzEscape(f *testing.F) {
	for _, text := range append(formulas, texts...) {
		f.Add(text)
	}
	for text := range inner {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		cell := Escape(text)
		if Unescape(cell) != text || strings.HasPrefix(cell, "=") || strings.Contains(strings.ReplaceAll(cell, `"`, ""), ";=") {
			t.Errorf("%q is written as %q and read as %q", text, cell, Unescape(cell))
		}
	})
}
