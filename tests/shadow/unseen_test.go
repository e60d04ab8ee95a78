package shadowtests

import (
	"regexp"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/pgtest"
	"github.com/ballastdb/ballast/tests/internal/shadowtest"
)

// These tests show that what the shadow has not seen does not count as agreement.

func TestRowSecurityStopsTheShadowAndReconcile(t *testing.T) {
	t.Parallel()
	w := newWallets(t, 10, "1000000")
	pgtest.Do(t, w.owner, "CREATE ROLE app LOGIN", "GRANT CREATE ON DATABASE shop TO app", "ALTER TABLE wallets OWNER TO app")
	s := shadowtest.Start(t, programs(t), w.flags()...)
	pgtest.Do(t, w.as("app"), "CREATE POLICY seen ON wallets USING (id < 3)", "ALTER TABLE wallets ENABLE ROW LEVEL SECURITY",
		"UPDATE wallets SET cents = 1000 WHERE id = 8")
	const hidden = `row-level security may hide rows from the role "shadow"`
	says(t, s, report, 3, hidden)
	ledger := regexp.MustCompile(`the ledger is (\S+)`).FindStringSubmatch(s.Log())[1]
	says(t, s, append(append([]string{"reconcile", "--listed", "--ledger", ledger}, w.flags()...), clusterFlags(s)...), 6, hidden)
	s.Stop()

	_, message, code := s.Ballast(append([]string{"shadow", "run", "--dir", "new"}, w.flags()...)...)
	remedy := regexp.MustCompile(`(?s)(CREATE SCHEMA.*;).*the query '(.*)'`).FindStringSubmatch(message)
	if code != 1 || remedy == nil {
		t.Fatalf("exit %d: %s", code, message)
	}
	pgtest.Do(t, w.as("app"), remedy[1])
	s = shadowtest.Start(t, programs(t), "--postgres", w.as("shadow"), "--query", remedy[2])
	pgtest.Do(t, w.as("app"), "UPDATE wallets SET cents = 2000 WHERE id = 8")
	if r := finds(t, s, "not mirrored: 8"); r.Balances != 10 {
		t.Errorf("%d balances were compared through the view, want 10", r.Balances)
	}
}

// The shop wrongly refuses a debit of the whole balance.
func TestRefusalThatIsRolledBack(t *testing.T) {
	t.Parallel()
	w := newWallets(t, 1, "1000000")
	s := shadowtest.Start(t, programs(t), w.flags()...)
	prepare := "PREPARE refusal AS " + strings.Replace(w.refusal, "cents < $2", "cents <= $2", 1)
	const refuse = "EXECUTE refusal (0, 260, 'b')"
	pgtest.Do(t, w.as("shop"), "PREPARE debit AS "+w.debit, "EXECUTE debit (0, 40, 'a')", prepare, "BEGIN", refuse, "ROLLBACK")
	says(t, s, report, 0, "No refusal was compared", "after its rollback")

	pgtest.Do(t, w.as("shop"), prepare, refuse)
	says(t, s, report, 5, "PostgreSQL refused it; Ballast moves -260", "The changes include 1 refusal.")
}

// Ballast would refuse a used id too, so that refusal says nothing about the shop's rule.
func TestRefusalOfAUsedIDDoesNotCount(t *testing.T) {
	t.Parallel()
	w := newWallets(t, 1, "1000000")
	s := shadowtest.Start(t, programs(t), w.flags()...)
	pgtest.Do(t, w.as("shop"), "PREPARE debit AS "+w.debit, "EXECUTE debit (0, 40, 'a')")
	finds(t, s) // so that the refusal comes in another batch
	pgtest.Do(t, w.as("shop"), "SELECT ballast_shadow.add('debit', '0', 40, 'a', 260, 260)")
	says(t, s, report, 0, "No refusal was compared")
}
