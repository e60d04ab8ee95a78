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

// A spreadsheet may trim spaces, invisible characters and quotes before it looks for the sign.
func TestFormulasAfterPaddingAreEscaped(t *testing.T) {
	for _, padding := range []string{" ", "   ", "\u00a0", "\u3000", "\u2028", "\ufeff", "\u200b", "\x00", "\v\f", "\u0085", `"`, ` " '`} {
		for text, want := range map[string]string{
			"_=1": "'_=1", "_@SUM(1)": "'_@SUM(1)", "'_=1": "''_=1", "a;_+1": "a;'_+1", "a;_\t_=1": "a;_\t'_=1", "_\n_=1": "_\n'_=1",
			"_-12.50": "_-12.50", "a_=1": "a_=1", "a;_b": "a;_b", "'_": "'_",
		} {
			text, want = strings.ReplaceAll(text, "_", padding), strings.ReplaceAll(want, "_", padding)
			if got := Escape(text); got != want || Unescape(got) != text {
				t.Errorf("%q is written as %q and read as %q, want %q", text, got, Unescape(got), want)
			}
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
		if Unescape(cell) != text {
			t.Errorf("%q is written as %q and read as %q", text, cell, Unescape(cell))
		}
		for _, separator := range []string{";", "\t", "\n"} {
			for part := range strings.SplitSeq(cell, separator) {
				if strings.HasPrefix(strings.TrimSpace(strings.ReplaceAll(part, `"`, "")), "=") {
					t.Errorf("%q is written as %q, which has the formula %q", text, cell, part)
				}
			}
		}
	})
}
