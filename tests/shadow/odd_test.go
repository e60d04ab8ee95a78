package shadowtests

import (
	"fmt"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/pgtest"
	"github.com/ballastdb/ballast/tests/internal/shadowtest"
)

// These tests show that odd input does not spoil the report.

func TestDebtLimitOnBothSides(t *testing.T) {
	t.Parallel()
	shop := newShop(t)
	s := shadowtest.Start(t, programs(t), shop.flags()...)
	in := func(line string) []string { return append(strings.Fields(line), clusterFlags(s)...) }
	_, ledger, _ := strings.Cut(s.Log(), "the ledger is ")
	says(t, s, in("ledger set "+strings.Fields(ledger)[0]+" --debt-limit 0"), 0)
	says(t, s, in("account set bob --debt-limit 50"), 0)
	says(t, s, in("account set idle --floor -7"), 0)
	s.Stop() // so that one batch has all changes
	for account, left := range map[string]int{"ann": 300, "bob": 1050, "idle": 84, "new": 0} {
		shop.moves(account, 10, "credit", 10, "")
		shop.moves(account, -left-10, "charge", left+15, account+"-cut")
		shop.moves(account, 0, "charge", 20, account+"-nothing")
		shop.moves(account, 100, "credit", 100, "")
		shop.moves(account, -40, "debit", 40, account+"-later")
	}
	s.Restart()
	if r := finds(t, s); r.Compared != 20 {
		t.Errorf("%d changes were compared, want 20", r.Compared)
	}

	shop.moves("bob", -30, "charge", 200, "another limit")
	shop.moves("bob", 5, "credit", 5, "")
	finds(t, s, "decided otherwise: bob")
}

func TestAccountOfAnotherTypeCostsOneLine(t *testing.T) {
	t.Parallel()
	w := newWallets(t, 300, "1000000")
	s := shadowtest.Start(t, programs(t), w.flags()...)
	pgtest.Do(t, w.owner, "UPDATE wallets SET cents = 1 WHERE id = 299")
	for before := range 3 {
		for _, account := range []string{"team-7", "99999999999"} {
			pgtest.Do(t, w.as("shop"), fmt.Sprintf("SELECT ballast_shadow.add('credit', '%s', 1, NULL, %d, %d)", account, before, before+1))
		}
		finds(t, s, "not compared: team-7", "not compared: 99999999999", "not mirrored: 299")
	}
	says(t, s, report, 5, "invalid input syntax for type integer")
}

func TestControlCharactersAreEscaped(t *testing.T) {
	t.Parallel()
	w := newWallets(t, 1, "1000000")
	s := shadowtest.Start(t, programs(t), w.flags()...)
	pgtest.Do(t, w.as("shop"), `SELECT ballast_shadow.add('credit', E'ü\x1b[2J\r\n0 differences\u009b', 5, 'a', 0, 5)`)
	const want = `ü\x1b[2J\r\n0 differences\u009b`
	finds(t, s, "not compared: "+want)
	says(t, s, report, 5, "account "+want)
	says(t, s, append(report, "-o", "csv"), 5, want)
}

// The query would fail long before its end, so a refusal for the right reason has come early.
func TestQueryThatRepeatsItsAccountsIsRefusedEarly(t *testing.T) {
	t.Parallel()
	w := newWallets(t, 1, "1000000")
	s := shadowtest.Start(t, programs(t), w.flags()...)
	const query = "select n % 2000, 5 / (n - 3000000) from (select generate_series(1, 30000000) n) payments"
	says(t, s, []string{"shadow", "run", "--dir", "new", "--postgres", w.as("shadow"), "--query", query}, 1,
		"the query repeats its accounts")
}
