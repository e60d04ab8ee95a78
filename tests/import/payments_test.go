package importtest

import (
	"strings"
	"testing"

	"github.com/ballastdb/ballast/tests/internal/credittest"
)

// TestBooksOfPayments reads a history with prices, payouts and chargebacks with each command.
func TestBooksOfPayments(t *testing.T) {
	t.Parallel()
	dev, c := startWithClock(t)
	credittest.Play(t, c, func() {})
	credittest.PlayPayments(t, c, func() {})

	dev.says(t, 0, "account activity carol --limit 100", "grant 100.00 for 80.00", "80.00 of the payment in entry", "part of a grant revoked")
	dev.says(t, 0, "statement erin -o csv", ",payout,-7.00,", ",chargeback,-40.00,")
	dev.says(t, 0, "statement carol -o csv", ",caller,price,charged_back,currency,restricted,refunded ",
		",80.00,,,, ", ",,80.00,,,100.00 ", ",,-80.00,,, ", ",,16.00,,, ")
	dev.says(t, 0, "statement dan", "MONEY", "3000 JPY")
	dev.says(t, 0, "statement dan -o json", `"price": "3000", "price_units": "3000", "currency": "JPY"`, `"charged_back": "3000"`)
	if csv := dev.says(t, 0, "statement dan -o csv", ",3000,,JPY", ",,3000,JPY"); strings.Count(csv, "JPY") != 3 {
		t.Errorf("want money for two periods and a chargeback, and none for the rollover or the expiry: %s", csv)
	}
	dev.says(t, 0, "report --month 2027-03 --journal", "usd-2027-03-31-JPY,")
	dev.says(t, 0, "report dan --month 2027-03 --journal", "usd-2027-03-31-JPY-")
	dev.says(t, 0, "allowance get dan", "3000 JPY")
	dev.says(t, 0, "watch --after 0 --to-newest", "CHARGEBACK: 100.00 from carol (now -30.00)", "payout 7.00 from erin")
	dev.says(t, 0, "watch --after 0 --to-newest -o json", `"effect":"charged_back"`, `"effect":"restored"`, `"reverses_payout":true`,
		`"currency":"JPY","price":"3000"`)
	dev.says(t, 0, "export entries -", ",chargeback,", "payment_sequence")
	dev.says(t, 0, "report carol erin --month 2027-03 -o csv", "paid_out,charged_back,opening_owed,closing_owed")
	dev.says(t, 0, "report dan --month 2027-03 --revenue -o json", `"currency": "JPY"`, `"sold": "3000"`, `"earned": "600"`)
	dev.says(t, 0, "report dan --month 2027-04 --journal --currency jpy", "chargebacks,liabilities:deferred revenue,3000,,JPY")
}

func TestRefusalsOfPayments(t *testing.T) {
	t.Parallel()
	dev, _ := startWithClock(t)
	dev.must("ledger", "create", "credits", "--asset", "CREDIT", "--scale", "0")
	dev.must("account", "create", "ann", "--ledger", "credits", "--floor", "-50")
	dev.says(t, 2, "grant create ann 100 --currency usd", "--currency needs --price")
	dev.says(t, 2, "grant create ann 100 --price 8.005 --currency usd", "USD counts in steps of 0.01")
	dev.says(t, 2, "grant create ann 100 --price 8 --currency coins", "ISO 4217")
	dev.says(t, 2, "grant create ann 100 --price 0", "--free if the customer paid nothing")
	dev.says(t, 2, "grant create ann 100 --price 8 --free", "give either --price")
	dev.says(t, 0, "grant create ann 100 --price 8.00 --currency usd --id pack")
	dev.says(t, 0, "grant create ann 5 --free --id gift")

	dev.says(t, 2, "payout ann", "either AMOUNT")
	dev.says(t, 1, "payout ann --all", "0 can be paid out", "use ballast grant revoke")
	dev.says(t, 1, "account close ann", "revoke its grants, and pay out its cash")
	dev.says(t, 1, "hold create ann 51 --no-grants", "insufficient funds")
	dev.says(t, 1, "grant revoke pack 101", "asked 101, left 100")
	dev.says(t, 1, "chargeback gift", "is not a credit, a paid grant or a top-up")
	dev.says(t, 1, "chargeback 4", "add --ledger")
	dev.says(t, 1, "chargeback pack 8.01", "has less than that left", "The payment was 8.00 USD", "ballast statement ann")
	dev.says(t, 1, "chargeback pack 2.00 --currency eur", "not in the currency of the payment", "The payment was 8.00 USD")
	dev.says(t, 0, "chargeback 4 2.00 --ledger credits", "25 80", "Charged back: 2.00 USD")
	dev.says(t, 1, "reverse 6 1 --ledger credits", "no part of entry 6 can be reversed", "only as a whole")

	dev.says(t, 0, "allowance set ann 500 --every month --price 20.00 --currency USD")
	dev.says(t, 1, "allowance set ann 800 --now", "Add --price")
	dev.says(t, 0, "allowance set ann 800 --now --price 30.00")
	dev.says(t, 0, "allowance set ann 800 --rollover 10")
	dev.says(t, 0, "allowance get ann", "30.00 USD")
	dev.says(t, 0, "report --month 2027-01 --revenue", "CREDIT (UNITS) USD", "+ sold 0 38.00")
	dev.says(t, 0, "report --month 2027-01 --journal", "Credit without a price is left out")
	dev.says(t, 0, "report --month 2027-01 --journal --currency gbp", "has nothing in GBP")

	dev.must("account", "create", "bob", "--ledger", "credits")
	dev.says(t, 1, "grant create bob 100 --price 8", "the price needs a currency")
	dev.says(t, 0, "allowance set bob 10 --every month --free")
	dev.says(t, 2, "allowance set bob 500 --price 20", "give --free=false")
	dev.says(t, 1, "allowance set bob 500 --price 20 --free=false", "the price needs a currency")

	dev.must("credit", "bob", "30", "--id", "cash")
	dev.says(t, 1, "chargeback cash 31", "The payment was 30 in the asset of ledger credits", "ballast statement bob")
	for _, replayed := range []string{"false", "true"} {
		dev.says(t, 0, "chargeback pack --id rest -o json", `"replayed": `+replayed, `"amount": "75"`,
			`"currency": "USD", "charged_back": "6.00", "charged_back_units": "600"`)
	}
}

// TestBooksOfOpeningBalances reads a corrected balance and an old debt with each command.
func TestBooksOfOpeningBalances(t *testing.T) {
	t.Parallel()
	dev, _ := startWithClock(t)
	dev.must("ledger", "create", "usd", "--asset", "USD", "--scale", "4")
	dev.must("account", "create", "ann", "--ledger", "usd")
	dev.must("account", "create", "bob", "--ledger", "usd", "--debt-limit", "3")
	dev.says(t, 0, "credit ann 1250 --opening-balance")
	dev.says(t, 0, "debit ann 1237.4999 --opening-balance")
	dev.says(t, 0, "debit bob 3 --opening-balance --overrun")
	dev.says(t, 0, "debit ann 2")
	dev.says(t, 0, "transfer ann bob 1")
	dev.says(t, 2, "debit ann 1 --opening-balance --partial", "--opening-balance")
	dev.says(t, 2, "credit ann 1 --opening-balance --bound 5", "--opening-balance")

	const all = " --from 2001-01-01 --until 2099-01-01"
	dev.says(t, 0, "report"+all, "+ paid in 0.0000", "+ transferred in 10.5001", "of which opening balances 9.5001", "- used 2.0000",
		"- revoked 0.0000", "closing 7.5001")
	dev.says(t, 0, "report -o csv"+all, "closing_owed,opening_balances,uncharged,",
		",12.5001,0.0000,0.0000,0.0000,0.0000 bob,", ",2.0000,-3.0000")
	dev.says(t, 0, "report --revenue"+all, "+ sold 0.0000 - earned 2.0000", "of which opening balances 9.5001", "receivable at close 2.0000")
	dev.says(t, 0, "report --revenue -o json"+all, `"opening_balances": "9.5001"`)
	for flags, amount := range map[string]string{"--journal": "9.5001", "--journal --rounded": "9.50"} {
		journal := dev.says(t, 0, "report "+flags+all, "equity:opening balances,"+amount+",,USD", "revenue:earned,,2.00")
		if strings.Contains(journal, "other customers") || strings.Contains(journal, "clearing") {
			t.Errorf("the journal books opening balances as transfers or sales: %s", journal)
		}
	}
	dev.says(t, 0, "account activity bob", "opening balance -3.0000")
	dev.says(t, 0, "statement bob", "opening_balance -3.0000")
	dev.says(t, 0, "statement ann -o csv", ",opening_balance ", ",true ")
	dev.says(t, 0, "statement ann -o json", `"opening_balance": true`)
	dev.says(t, 0, "watch --after 0 --to-newest", "opening balance 3.0000 from bob")
	dev.says(t, 0, "watch --after 0 --to-newest -o json", `"opening_balance":true`)
	dev.says(t, 0, "export entries -", `""opening_balance"":true`)
}
