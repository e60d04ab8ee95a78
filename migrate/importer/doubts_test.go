package importer

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
)

func TestAProvenMisreadingSendsNothing(t *testing.T) {
	const list = "id,account,amount\n1,a,12.50\n2,b,7.00\n3,c,3.10\n4,everyone,22.60\n"
	for name, c := range map[string]struct {
		content string
		flags   func(*Options)
		want    string // the balances, or what the error says
	}{
		"expiry dates":     {"id,account,amount,expires\n1,a,5.00,2099-02-01\n", with(), "give --expires 'expires'"},
		"other dates":      {"id,account,amount,expires\n1,a,5.00,2099-02-01\n", func(o *Options) { o.Accept = []string{aboutTerms} }, "a 500"},
		"prices":           {"id,account,amount,free,price\n1,a,5.00,no,4.00\n", func(o *Options) { o.Free = "free" }, "give --price 'price'"},
		"a sum":            {list, with(), "For a total, give --total-line 5"},
		"a sum, accepted":  {list, func(o *Options) { o.Accept = []string{aboutBalance} }, "For a total, give --total-line 5"},
		"a declared sum":   {list, func(o *Options) { o.TotalLines = []int{5} }, "a 1250, b 700, c 310"},
		"a declared row":   {list, func(o *Options) { o.MovementLines = []int{5} }, "a 1250, b 700, c 310, everyone 2260"},
		"a sum at the top": {"id,account,amount\n0,all,6.50\n1,a,1.00\n2,b,2.00\n3,c,3.50\n", with(), "--total-line 2"},
		"equal rows":       {"id,account,amount\n1,a,5.00\n2,a,5.00\n3,a,5.00\n4,a,15.00\n", with(), "a 3000"},
		"two rows":         {"id,account,amount\n1,a,5.00\n2,a,10.00\n3,a,15.00\n", with(), "a 3000"},
		"a decrease":       {"id,account,type,amount\n1,a,Increase,5.00\n2,a,Decrease,2.00\n", with(), "--debit-is 'Decrease'"},
	} {
		t.Run(name, func(t *testing.T) {
			got, _, err := balances(t, c.content, "EUR", 2, with(allCredits, c.flags))
			checkOutcome(t, got, err, c.want)
		})
	}
}

func TestAWordMeansTheSameAsAFlagAndAsADate(t *testing.T) {
	for word, want := range map[string]string{
		"deleted": "nothing was sent", "disabled": "nothing was sent", "refunded": "nothing was sent", "revoked": "nothing was sent",
		"cancelled": "warning: column", "suspended": "warning: column",
	} {
		for column, cell := range map[string]string{"is_" + word: "true", word: "t", word + "_at": "2026-03-14"} {
			text := said(t, "id,account,amount,"+column+"\n1,a,5.00,\n2,b,7.00,"+cell+"\n", "EUR", with())
			if !strings.Contains(text, want) || !strings.Contains(text, "--leave-out '"+column+"=") {
				t.Errorf("%s:\n%s", column, text)
			}
		}
		if text := said(t, "id,account,amount,is_"+word+"\n1,a,5.00,false\n", "EUR", with()); strings.Contains(text, "--leave-out") {
			t.Errorf("%s is false:\n%s", word, text)
		}
	}
}

func TestADoubtIsConfirmedBeforeAnythingIsSent(t *testing.T) {
	declined := errors.New("declined")
	for content, want := range map[string]error{
		"id,account,amount,suspended\n1,a,12.50,true\n": declined,
		"id,account,amount\n1,a,12.50\n":                nil,
		"id,account,amount,status\n1,a,12.50,failed\n":  nil,
	} {
		var file string
		got, _, err := balances(t, content, "EUR", 2, with(allCredits, func(o *Options) {
			file = o.File
			if strings.Contains(content, "failed") {
				o.Accept = []string{aboutStatus}
			}
			o.Confirm = func(context.Context) error { return declined }
		}))
		_, noState := os.Stat(file + ".import")
		if isDeclined := want != nil; !errors.Is(err, want) || (got == "") != isDeclined || (noState != nil) != isDeclined {
			t.Errorf("%q: %q, %v; state: %v", content, got, err, noState)
		}
	}
}

func TestPricesGetTheCheckOfUnits(t *testing.T) {
	inCents := func(o *Options) { o.PriceUnit = "0.01" }
	for _, c := range []struct {
		prices     [2]string
		flags      func(*Options)
		sum, doubt string
	}{
		{[2]string{"1000,USD", "450,USD"}, with(), "1450.00 USD", "If it means 10.00, give --price-unit 0.01"},
		{[2]string{"1000.0,USD", "450.0,USD"}, with(), "1450.00 USD", "give --price-unit 0.01"},
		{[2]string{"1000.0,USD", "450.0,USD"}, inCents, "14.50 USD", ""},
		{[2]string{"1000,USD", "450,USD"}, inMinorUnits, "14.50 USD", ""},
		{[2]string{"10.00,USD", "900,JPY"}, with(), "900 JPY and 10.00 USD", ""},
		{[2]string{"10.00,USD", "4.00,USD"}, inCents, "0.14 USD", "the price 10.00 has decimals"},
	} {
		var summary *Summary
		content := "id,account,amount,price,ccy\n1,a,1000," + c.prices[0] + "\n2,b,2500," + c.prices[1] + "\n"
		_, _, err := balancesAsGiven(t, content, "credits", 0, with(allCredits, c.flags, func(o *Options) {
			o.Price, o.PriceCurrency, o.DryRun = "price", "ccy", true
			o.OnSummary = func(s *Summary) { summary = s }
		}))
		text := fmt.Sprintln(summary.Text(), err)
		if !strings.Contains(text, "with a price, "+c.sum+" in all") || !strings.Contains(text, c.doubt) || (err != nil) != (c.doubt != "") {
			t.Errorf("%v:\n%s", c.prices, text)
		}
	}
}
