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
		{header + "1,a,5,Circle USD\n", "USDC", with(), accept},
		{header + "1,a,5,Circle USD\n", "USDC", accepted, loads},
		{header + "1,a,5,Circle USD\n", "USDC", named, "give --currency '' --accept currency"},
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
	if text := said(t, header+"1,a,5,Circle USD\n2,a,1,ETH\n", "USDC", with()); !strings.Contains(text, `says "Circle USD", "ETH" on line 2`) {
		t.Error(text)
	}
}

func TestWhatCountsAsACurrency(t *testing.T) {
	const loads, stops = "balances: a 500.", "balances: ."
	for _, c := range []struct{ asset, column, value, says string }{
		{"USDC", "Coin", "ETH", stops},
		{"USDC", "Coin", "PEPE", stops},
		{"USDC", "Token", "ETH", stops},
		{"USDC", "Symbol", "eth", stops},
		{"USDC", "Unit", "yen", stops},
		{"MXN", "currency", "dollars", stops},
		{"USD", "currency", "978", stops},
		{"USD", "currency", "USD - Euro", stops},
		{"USD", "Asset,currency", "Laptop 14,EUR", stops},
		{"USD", "Token", "sk_test_1", loads},
		{"USD", "Unit", "KGS", loads},
		{"USD", "Unit", "840", loads},
		{"USD", "Symbol,currency", "BTC,USD", loads},
		{"USD", "Asset", "Laptop 14", loads},
		{"USD", "asset_code", "SRV-01", loads},
		{"USD", "currency", "-", loads},
		{"USD", "currency", "840", loads},
		{"USD", "currency", "USD - US Dollar", loads},
		{"CAD", "currency", "dollars", loads},
		{"GBP", "currency", "British Pound", loads},
		{"USDC", "currency", "USD Coin", loads},
		{"credits", "currency", "credit", loads},
	} {
		content := "id,account,amount," + c.column + "\n1,a,5," + c.value + "\n"
		if text := said(t, content, c.asset, with()); !strings.Contains(text, c.says) {
			t.Errorf("a ledger in %s, and\n%s%s\nwant %q", c.asset, content, text, c.says)
		}
	}
	for _, name := range []string{"Amount (yen)", "amount_sol"} {
		if text := said(t, "id,account,"+name+"\n1,a,5\n", "USDC", func(o *Options) { o.Amount = name }); !strings.Contains(text, stops) {
			t.Errorf("%s: %s", name, text)
		}
	}
	for title, want := range map[string]string{
		"Currency: Japanese Yen": stops, "Currency: Polish Zloty": stops, "Currency: USD Coin": loads, "Asset: Laptop 14": loads,
		"Currency: USDC (on Base)": loads, "Currency conversion report": loads,
	} {
		if text := said(t, title+"\n\nid,account,amount\n1,a,5\n", "USDC", with()); !strings.Contains(text, want) {
			t.Errorf("%s: %s", title, text)
		}
	}
}

func TestTwoCurrenciesAreLeftOutNotAccepted(t *testing.T) {
	for _, c := range []struct{ asset, column, values, leaveOut string }{
		{"dollars", "currency", "USD,COP", "COP"},
		{"dollars", "currency", "USD,CAD", "CAD"},
		{"$", "currency", "USD,MXN,CLP", "MXN,CLP"},
		{"kr", "currency", "SEK,ISK", "ISK"},
		{"USDC", "currency", "USD Coin,ETH,SOL", "ETH,SOL"},
		{"USDC", "token", "PEPE,USDC,ETH", "PEPE,ETH"},
	} {
		content := "id,account,amount," + c.column + "\n"
		for value := range strings.SplitSeq(c.values, ",") {
			content += value + ",a,5," + value + "\n"
		}
		text := said(t, content, c.asset, with())
		if !strings.Contains(text, "--leave-out '"+c.column+"="+c.leaveOut+"'") || strings.Contains(text, "--accept") {
			t.Errorf("a ledger in %s, and\n%s%s", c.asset, content, text)
		}
		if text := said(t, content, c.asset, func(o *Options) { o.Currency = c.column }); !strings.Contains(text, "balances: .") {
			t.Errorf("a ledger in %s with --currency, and\n%s%s", c.asset, content, text)
		}
	}
	if text := said(t, "id,account,amount\n1,a,5 USD\n2,a,5 MXN\n", "$", with()); !strings.Contains(text, "says MXN on line 3") {
		t.Error(text)
	}
}

func TestAnAmountMayNameTheAsset(t *testing.T) {
	for amount, want := range map[string]string{
		"5 credits": "balances: a 500.", "1 Credit": "balances: a 100.", "5 tokens": "not a number", "1.500 credits": "--decimal-comma",
	} {
		if text := said(t, "id,account,amount\n1,a,"+amount+"\n", "credits", with()); !strings.Contains(text, want) {
			t.Errorf("%s: %s", amount, text)
		}
	}
}
