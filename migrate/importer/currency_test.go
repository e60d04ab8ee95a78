package importer

import (
	"strings"
	"testing"
)

func TestNoLedgerTakesAnotherCurrency(t *testing.T) {
	for _, asset := range []string{"EUR", "€", "USDC", "usdc", "BTC", "MATIC", "PEPE", "credits", "PTS", "eur_micros"} {
		for _, other := range []string{"ETH", "JPY", "¥", "USDT"} {
			for _, content := range []string{
				"id,account,amount,currency\n1,a,5,OTHER\n", "id,account,amount,Asset\n1,a,5,OTHER\n", "id,account,amount\n1,a,5 OTHER\n",
				"Currency:,OTHER\n\nid,account,amount\n1,a,5\n", "id,account,Amount (OTHER)\n1,a,5\n",
			} {
				content = strings.Replace(content, "OTHER", other, 1)
				column := func(o *Options) {
					if strings.Contains(content, "Amount (") {
						o.Amount = "Amount (" + other + ")"
					}
				}
				if text := said(t, content, asset, column); !strings.Contains(text, "balances: .") || !strings.Contains(text, "counts "+asset) {
					t.Errorf("a ledger in %s, and\n%s%s", asset, content, text)
				}
			}
		}
	}
}

func TestOtherNamesOfTheAsset(t *testing.T) {
	const header = "id,account,amount,currency\n"
	const loads = "balances: a 500."
	const accept = "--accept currency imports the file"
	named := func(o *Options) { o.Currency = "currency" }
	priced := func(o *Options) { o.Price, o.PriceCurrencyIs = "price_usd", "USD" }
	accepted := func(o *Options) { o.Accept = []string{aboutCurrency} }
	for _, c := range []struct {
		content, asset string
		flags          func(*Options)
		says           string
	}{
		{header + "1,a,5 USDC,usdc\n", "USDC", with(), loads},
		{header + "1,a,$5,NULL\n", "USDC", with(), loads},
		{header + "1,a,€5,Euro\n", "EUR", with(), loads},
		{header + "1,a,5 EUR,EUR\n", "euros", with(), loads},
		{header + "1,a,5,USD\n", "$", with(), loads},
		{header + "1,a,$5,USD\n", "usd_credit", with(), loads},
		{header + "1,a,5,€\n", "EUR", named, loads},
		{"id,account,credits,currency\n1,a,5,USD\n", "credits", func(o *Options) { o.Amount = "credits" }, loads},
		{"id,account,amount,price_usd,currency\n1,a,5,4,USD\n", "credits", priced, "a gets 5.00 credits as a paid grant"},
		{"id,account,amount,price_usd,currency\n1,a,5,4,ETH\n", "credits", priced, accept},
		{"Asset report\n\nid,account,amount\n1,a,5\n", "EUR", with(), loads},
		{header + "1,a,5,USD Coin\n", "USDC", with(), accept},
		{header + "1,a,5,USD Coin\n", "USDC", accepted, loads},
		{header + "1,a,5,USD Coin\n", "USDC", named, "give --currency '' --accept currency"},
		{header + "1,a,5,PEPE\n", "USD", with(), accept},
		{"Currency: PEPE\n\nid,account,amount\n1,a,5\n", "USD", with(), accept},
		{header + "1,a,$5,\n", "credits", with(), accept},
		{header + "1,a,$5,\n", "credits", accepted, loads},
	} {
		text := said(t, c.content, c.asset, c.flags)
		if !strings.Contains(text, c.says) || strings.Contains(text, accept) != strings.Contains(c.says, accept) {
			t.Errorf("a ledger in %s, and\n%s%s\nwant %q", c.asset, c.content, text, c.says)
		}
	}
	// The reader must see all that --accept would let through.
	if text := said(t, header+"1,a,5,USD Coin\n2,a,1,ETH\n", "USDC", with()); !strings.Contains(text, `says "USD Coin", "ETH" on line 2`) {
		t.Error(text)
	}
}
