package importer

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// said returns the summary and the error of an import of credits.
func said(t *testing.T, content, asset string, flags func(*Options)) string {
	t.Helper()
	var text string
	keep := func(o *Options) { o.OnSummary = func(s *Summary) { text = s.Text() } }
	got, _, err := balances(t, content, asset, 2, with(allCredits, flags, keep))
	return fmt.Sprintf("%s\nbalances: %s.\n%v", text, got, err)
}

func TestPricesHaveTheGuardsOfAmounts(t *testing.T) {
	price := func(column, currency string) func(*Options) {
		return func(o *Options) { o.Price, o.PriceCurrencyIs = column, currency }
	}
	withColumn := func(o *Options) { o.PriceCurrency = "ccy" }
	for _, c := range []struct {
		content, asset string
		flags          func(*Options)
		says           string // empty: nothing is wrong
	}{
		{"id,account,amount,price,price_currency\n1,a,75,60,USD\n2,b,75,9000,JPY\n", "USD", price("price", ""), `says "JPY" on line 3`},
		{"id,account,amount,paid,price_currency\n1,a,75,9000,JPY\n", "USD", price("paid", "EUR"), "--price-currency 'price_currency'"},
		{"id,account,amount,price,currency\n1,a,75,9000,JPY\n", "credits", price("price", "USD"), "the prices are read as USD"},
		{"Currency:,JPY\n\nid,account,amount,price\n1,a,75,9000\n", "credits", price("price", "USD"), "line 1 says that the currency is JPY"},
		{"id,account,amount,price_cents\n1,a,75,6000\n", "USD", price("price_cents", ""), `"price_cents" says cents`},
		{"id,account,amount,price_cents,ccy\n1,a,75,900,usd\n", "credits", with(price("price_cents", ""), withColumn), "read as 100.00 USD."},
		{"id,account,amount,free,price_cents\n1,a,75,no,900\n", "USD", func(o *Options) { o.Free = "free" }, "give --price 'price_cents'"},
		{"id,account,amount,price_usd,ccy\n1,a,75,60,JPY\n", "credits", with(price("price_usd", ""), withColumn), `"price_usd" says USD`},
		{"id,account,amount,price,note\n1,a,75,1,200,\n", "USD", price("price", ""), "1,200 may be one number"},
		{"id,account,amount,currency,price\n1,a,75,USD,60\n", "USD", price("price", "EUR"), ""},
		{"id,account,amount,price,price_currency\n1,a,75,60,usd\n2,a,5,,JPY\n", "USD", price("price", ""), ""},
	} {
		text := said(t, c.content, c.asset, c.flags)
		if !strings.Contains(text, c.says) || c.says == "" && strings.Contains(text, "--accept") {
			t.Errorf("%s%s\nwant %q", c.content, text, c.says)
		}
	}
}

func TestNothingIsDroppedSilently(t *testing.T) {
	const cards = "id,account,amount,Disabled At\n1,a,18,\n2,b,75,2026-06-09\n3,c,5,2026-07-01 10:00:00 -0400\n4,d,1,0001-01-01\n"
	const calls = "id,caller,account,route,amount\n1,\"Desk, 2\" <201>,a,\"line-2,30\",45\n\n2,5\" disk,a,x,30\r\n"
	timed := func(o *Options) { o.Time = "at" }
	for _, c := range []struct {
		content string
		flags   func(*Options)
		says    string
	}{
		{cards, with(), `nothing was sent: column "Disabled At" says "2026-06-09" on line 3 and 1 more row`},
		{cards, with(), "--leave-out 'Disabled At=any-date'."},
		{cards, leavingOut("Disabled At", "any-date"), "balances: a 1800, d 100."},
		{"id,account,amount,canceled_at\n1,a,5,1773478800\n", with(), `warning: column "canceled_at"`},
		{"id,account,amount,Valid from\n1,a,5,2099-03-14\n", with(), "nothing was sent: column \"Valid from\""},
		{"id,account,amount,Valid from\n1,a,5,2026-03-14\n", with(), "balances: a 500."},
		{calls, with(), `line 4: is not CSV: bare " in non-quoted-field; put a field that has quotes in quotes`},
		{"id,caller,account,amount\n1,x \"y,z\",a,45\n", with(), "line 2: is not CSV"},
		{"id,account,amount,note\n1,a,45,\"cut o", with(), "line 2: is not CSV"},
		{"id,account,amount\n1,a,125.00\n2,b,12", with(), "may be cut off: line 3 has no line end"},
		{"id,account,amount\n1,a,5\n# whole: accounts, 3 rows, index 9, sequence 4\n", with(), "warning: this export lacks 2 of the rows"},
		{"id,account,amount,at\n1,a,5,1773478800123\n", timed, "14 March 2026: a gets"},
		{"id,account,amount,at\n1,a,5,\"Sun, 15 Mar 2026 00:30:00 +0100 (CET)\"\n", timed, "14 March 2026: a gets"},
		{"id,account,amount,end\n1,a,5,9999-12-31 23:59:59\n", func(o *Options) { o.Expires = "end" }, "grant without an end"},
	} {
		if text := said(t, c.content, "EUR", c.flags); !strings.Contains(text, c.says) {
			t.Errorf("%s\n%s\nwant %q", c.content, text, c.says)
		}
	}
}

func TestSecondsIncludeTheCheck(t *testing.T) {
	now := time.Now()
	report, err := importBalances(t, newFakeStore(), elsewhere{"a": "1.00"}, func(o *Options) {
		o.Clock = func() time.Time { return now }
		o.OnSummary = func(*Summary) { now = now.Add(77 * time.Second) }
	})
	if err != nil || report.Seconds != 77 {
		t.Errorf("%+v, %v", report, err)
	}
}
