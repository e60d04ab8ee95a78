package cells

import (
	"errors"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestReadNumber(t *testing.T) {
	for _, c := range []struct {
		text     string
		notation Notation
		want     string
	}{
		{"12.34", Point, "12.34"},
		{"-12.34", Point, "-12.34"},
		{"+5", Point, "5"},
		{" 5 ", Point, "5"},
		{".50", Point, "0.50"},
		{",50", Comma, "0.50"},
		{"1,234.56", Point, "1234.56"},
		{"1.234,56", Comma, "1234.56"},
		{"1.234.567,8", Comma, "1234567.8"},
		{"1 234,56", Comma, "1234.56"},
		{"1\u00a0234\u202f567,5", Comma, "1234567.5"},
		{"1'234.56", Point, "1234.56"},
		{"1’234.56", Point, "1234.56"},
		{"1,23,456.00", Point, "123456.00"},
		{"(12.00)", Point, "-12.00"},
		{"12.00-", Point, "-12.00"},
		{"−12,00", Comma, "-12.00"},
		{"€ 12,00", Comma, "12.00"},
		{"-$1,234.50", Point, "-1234.50"},
		{"12.00 EUR", Point, "12.00"},
		{"kr.50", Point, "50"},
		{"1.250,00 kr.", Comma, "1250.00"},
		{"$.50", Point, "0.50"},
		{"6.0E-7", Point, "0.00000060"},
		{"12.5E-1", Point, "1.25"},
		{"1.23457E+15", Point, ""},
		{"1.23450E+03", Point, "1234.50"},
		{"5,25E+00", Comma, "5.25"},
		{"1.23E+03", Point, ""},
		{"1.234567891E7", Point, "12345678.91"},
		{"1.0E7", Point, "10000000"},
		{"1E999", Point, ""},
		{"1.488,69", Point, ""},
		{"3.000", Point, "3.000"},
		{"3.000", Comma, "3000"},
		{"0.123", Comma, ""},
		{"12,34,56", Point, ""},
		{"1..2", Point, ""},
		{"", Point, ""},
		{"abc", Point, ""},
		{"1,012.50 Dr", Point, "-1012.50"}, // as kinds: a debit lowers a balance
		{"12,50 CR", Comma, "12.50"},
		{"-12 DR", Point, ""},
		{"--5", Point, ""},
		{"(-5)", Point, ""},
		{"1,2", Point, ""},
		{"１，２３４．５０", Point, "1234.50"},
		{"12:30", Point, ""},
		{"3x100", Point, ""},
		{"2-100", Point, ""},
		{"12:300", Comma, ""},
		{"2026-01-02", Point, ""},
	} {
		got, err := ReadNumber(c.text, c.notation)
		if got.Decimal != c.want || (err == nil) != (c.want != "") || err != nil && !errors.Is(err, ErrNotNumber) {
			t.Errorf("%q as %d: %q, %v, want %q", c.text, c.notation, got.Decimal, err, c.want)
		}
	}
	for text, want := range map[string]string{"€5": "EUR", "5 USD": "USD", "$5": "$", "5": ""} {
		if got, err := ReadNumber(text, Point); err != nil || got.Currency != want {
			t.Errorf("%q: %+v, %v", text, got, err)
		}
	}
}

func TestCurrencyFitsTheAsset(t *testing.T) {
	for text, want := range map[string]bool{
		"$5 USD": true, "$5 MXN": true, "$5 EUR": false, "$5 credits": true, "$5 PTS": true, "5kr SEK": true, "5kr usd": false,
		"¥5 JPY": true, "¥5 CNY": true, "¥5 EUR": false, "€5 eur": true, "€5 USD": false, "5 EUR": true,
	} {
		cell, asset, _ := strings.Cut(text, " ")
		if number, err := ReadNumber(cell, Point); err != nil || number.Fits(asset) != want {
			t.Errorf("%s: %v, want %t", text, err, want)
		}
	}
}

func TestNotationIsDecidedByTheColumn(t *testing.T) {
	for _, c := range []struct {
		cells string
		scale uint32
		want  Notation
		says  string
	}{
		{"1.488,69 3.000", 2, Comma, ""},
		{"3.000 1.488,69", 2, Comma, ""},
		{"3,000 12.5", 2, Point, ""},
		{"3.000", 2, Undecided, "line 1: 3.000 is 3.000 with a decimal point (--decimal-point) and 3000 with a decimal comma"},
		{"12 7 3,000", 2, Undecided, "line 3: 3,000 is 3000 with a decimal point"},
		{"3.000 12.500", 3, Point, ""}, // as Ballast writes dinars
		{"3,000", 3, Undecided, "line 1"},
		{"3.000", 0, Undecided, "line 1"},
		{"12 7", 2, Point, ""},
		{"1.5 1,5", 2, Undecided, "line 1 has 1.5 and line 2 has 1,5"},
		{"1234.567 3.000", 2, Point, ""},
		{"1.000.000 3.000", 2, Comma, ""},
		{"x 1,50", 2, Comma, ""},
	} {
		n := Numbers{Scale: c.scale}
		for i, cell := range strings.Fields(c.cells) {
			n.See(cell, i+1)
		}
		got, err := n.Notation()
		if got != c.want || (err != nil) != (c.says != "") || err != nil && !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s at scale %d: %d, %v", c.cells, c.scale, got, err)
		}
	}
}

// However people write a number, it is read as that number or refused.
func TestEveryWritingIsReadBack(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		whole := rapid.StringMatching(`[1-9][0-9]{0,8}`).Draw(t, "whole")
		decimals := rapid.StringMatching(`[0-9]{0,4}`).Draw(t, "decimals")
		notation := rapid.SampledFrom([]Notation{Point, Comma}).Draw(t, "notation")
		decimal, group := ".", rapid.SampledFrom([]string{"", ",", "'", "\u00a0"}).Draw(t, "group")
		if notation == Comma {
			decimal = ","
			group = strings.ReplaceAll(group, ",", ".")
		}
		text := whole
		for i := len(whole) - 3; i > 0; i -= 3 {
			text = text[:i] + group + text[i:]
		}
		want := whole
		if decimals != "" {
			text, want = text+decimal+decimals, want+"."+decimals
		}
		switch rapid.IntRange(0, 4).Draw(t, "sign") {
		case 1:
			text, want = "-"+text, "-"+want
		case 2:
			text, want = text+" -", "-"+want
		case 3:
			text, want = "("+text+")", "-"+want
		case 4:
			text = "EUR " + text
		}
		if got, err := ReadNumber(text, notation); err != nil || got.Decimal != want {
			t.Fatalf("%q: %+v, %v, want %q", text, got, err, want)
		}
		n := Numbers{Scale: 2}
		n.See(text, 1)
		if decided, err := n.Notation(); err == nil && decided != notation {
			if got, err := ReadNumber(text, decided); err != nil || got.Decimal != want {
				t.Fatalf("%q alone was read as %+v, %v", text, got, err)
			}
		}
	})
}

func FuzzReadNumber(f *testing.F) {
	for _, seed := range []string{"1.234,56", "(5)", "6.0E-7", "€ -1", "1’000", "E", ",", "1e-9999999999999"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, notation := range []Notation{Point, Comma} {
			got, err := ReadNumber(text, notation)
			if err == nil && !plain(got.Decimal) {
				t.Errorf("%q was read as %q", text, got.Decimal)
			}
		}
		n := Numbers{Scale: 2}
		n.See(text, 1)
		_, _ = n.Notation()
	})
}
