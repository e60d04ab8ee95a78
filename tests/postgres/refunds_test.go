package postgrestests

import (
	"fmt"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/testing/pgtest"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/tests/internal/fixture"
)

// dispute takes back a part of the payment old-N in the table, longer ago than a job is repeated.
func (s *shop) dispute(id string, wallet, cents int) {
	s.t.Helper()
	s.do(fmt.Sprintf(`SELECT apply('%[1]s', %[2]d, -%[3]d, 'chargeback');
		UPDATE changes SET at = now() - interval '5 days' WHERE id = '%[1]s';
		UPDATE changes SET refunded_cents = refunded_cents + %[3]d WHERE id = 'old-%[2]d'`, id, wallet, cents))
}

func TestWhatPostgresHasRefundedIsNotTakenAgain(t *testing.T) {
	t.Parallel()
	s := newShop(t, 5, oneMember)
	s.prepare()
	s.dispute("dp-1", 1, 2000)
	s.dispute("dp-2", 2, 5000)
	s.step(copyCommand, "4 past payments")
	s.dispute("dp-3", 3, 1000)
	s.dispute("dp-4", 4, 5000) // which leaves a debt
	s.step(copyCommand, "3 past payments")
	s.dispute("dp-3b", 3, 1000)
	s.step(switchCommand, "Ballast serves")
	s.wantEqual()
	s.run("ballast chargeback old-4", 1)
	s.run("ballast chargeback old-3 10.00 --id dp-3", 1, "another system")
	s.run("ballast chargeback old-2", 1)
	s.run("ballast credit 1 50.00 --id old-1", 1)
	s.run("ballast credit 2 50.00 --id old-2", 1)
	s.run("ballast credit 3 50.00 --id old-3 -o json", 0, `"replayed": true`)
	s.run(`set -e; ballast chargeback old-1; ballast chargeback old-3; ballast chargeback old-5 15.00
		ballast credit 2 40.00 --id new-2`, 0)
	s.step(backCommand, "PostgreSQL serves")
	s.wantSQL(balancesSQL, "-2000 2000 -2000 -2000 1500")

	// Between two switches, the table takes back a payment of Ballast, and more of a disputed one.
	s.dispute("dp-5", 5, 500)
	s.do("SELECT apply('dp-new', 2, -4000, 'chargeback')", "UPDATE changes SET refunded_cents = cents WHERE id = 'new-2'")
	s.step(switchCommand, "Ballast serves")
	s.wantEqual()
	s.run("ballast chargeback new-2", 1)
	s.run("ballast chargeback old-5", 0)
	s.step(backCommand, "PostgreSQL serves")
	s.wantSQL(balancesSQL, "-2000 -2000 -2000 -2000 -2000")
}

func TestAPaymentThatLosesItsMarkStopsTheSwitch(t *testing.T) {
	t.Parallel()
	s := newShop(t, 2, oneMember)
	s.prepare()
	s.step(copyCommand, "2 past payments")
	s.do("UPDATE changes SET kind = 'disputed'", "UPDATE changes SET refunded_cents = cents WHERE id = 'old-2'")
	if out := s.run(switchCommand, 1, "PostgreSQL still serves", "old-1", "refunded"); strings.Contains(out, "old-2") {
		t.Errorf("a payment whose refund the view shows needs no mark:\n%s", out)
	}
	s.do("UPDATE changes SET refunded_cents = cents")
	s.step(switchCommand, "Ballast serves")
	s.run("ballast chargeback old-1", 1)
	s.run("ballast chargeback old-2", 1)
}

func TestADeletedPaymentStopsTheSwitch(t *testing.T) {
	t.Parallel()
	s := newShop(t, 3, oneMember)
	s.prepare()
	s.step(copyCommand, "3 past payments")
	s.do("DELETE FROM changes WHERE id IN ('old-1', 'old-3')", "DELETE FROM wallets WHERE id = 3")
	if out := s.run(switchCommand, 1, "PostgreSQL still serves", "old-1"); strings.Contains(out, "old-3") {
		t.Errorf("a deleted wallet needs no payments:\n%s", out)
	}
	s.do("INSERT INTO changes VALUES ('old-1', 1, 5000, 'payment', now(), 5000)")

	s.switchDuring("UPDATE wallets SET cents = cents - 5000 WHERE id = 2; DELETE FROM changes WHERE id = 'old-2'", 1, "old-2")
}

// switchDuring commits a transaction only when a switch has come as far as the stop.
func (s *shop) switchDuring(statements string, code int, says string) {
	t := s.t
	late := pgtest.Session(t, s.as("owner"), "BEGIN", statements)
	switching := fixture.Start(t, childproc.Spec{Path: "/bin/sh", Args: []string{"-c", "exec " + switchCommand + " --timeout 1m"}, Env: s.env})
	pgtest.Await(t, s.as("owner"), pgtest.Blocked)
	_, err := late.Exec(t.Context(), "COMMIT")
	testcheck.Must(t, err)
	switching.WantExit(code, says)
}

func TestAPaymentWhoseAmountFallsIsNotTakenInFull(t *testing.T) {
	t.Parallel()
	s := newShop(t, 1, oneMember)
	s.prepare()
	s.step(copyCommand)
	s.do("UPDATE changes SET cents = 3000", "UPDATE wallets SET cents = 1000")
	s.step(switchCommand, "Ballast serves")
	s.run("ballast chargeback old-1", 0, "Charged back: 30.00")
}

func TestADisputeThatPostgresHasWon(t *testing.T) {
	t.Parallel()
	s := newShop(t, 3, oneMember)
	s.prepare()
	s.dispute("dp-1", 1, 5000)
	s.step(copyCommand)
	s.dispute("dp-2", 2, 2000)
	s.step(copyCommand)
	s.do("SELECT apply('won-1', 1, 5000, 'reversal'), apply('won-2', 2, 2000, 'reversal')", "UPDATE changes SET refunded_cents = 0")
	s.step(switchCommand, "Ballast serves")
	s.run("set -e; ballast chargeback old-1 50.00; ballast chargeback old-2 50.00", 0)

	// The ledger keeps its own chargebacks, so a dispute won between two switches is listed.
	s.step(backCommand, "PostgreSQL serves")
	s.do("SELECT apply('won-again', 1, 5000, 'reversal')", "UPDATE changes SET refunded_cents = 0 WHERE id = 'old-1'")
	if out := s.run(switchCommand, 0, `payment "old-1"`, "only 0.00 of 50.00"); strings.Contains(out, "old-2") {
		t.Errorf("a lost dispute is listed:\n%s", out)
	}
}

func TestRefundsThatTheTablesWouldLoseAreNoticed(t *testing.T) {
	t.Parallel()
	s := newShop(t, 1, oneMember)
	s.prepare()
	forgetful := strings.Replace(s.book(), "- undone.amount * 100", "", 1)
	s.do(forgetful)
	s.run(switchCommand, 1, "no way back", "refunded")
	s.do(s.book())
	s.step(switchCommand, "Ballast serves")
	s.wantSQL("SELECT count(*) FROM changes", "1")
	s.run("ballast chargeback old-1 20.00", 0)
	s.do(forgetful)
	s.run(backCommand, 1, "'old-1' has 0, expected 20")
}

func TestIncomingNamesWhatARowUndoes(t *testing.T) {
	t.Parallel()
	for name, command := range map[string]string{"feed": backCommand, "sink": leaveCommand} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newShop(t, 3, oneMember)
			s.prepare()
			s.do("CREATE TABLE seen (LIKE ballast_move.incoming)",
				strings.Replace(s.book(), "$$;", "INSERT INTO seen TABLE ballast_move.incoming; $$;", 1))
			s.step(switchCommand, "Ballast serves")
			s.run(`set -e; ballast chargeback old-1 20.00 --id dispute; ballast hold create 2 2.00 --id job; ballast charge 2 5.00 --hold job
				ballast refund job 1.00 --id refund; ballast credit 3 9.00 --id new-3; ballast chargeback new-3 --id last`, 0)
			s.awaitSink("last")
			s.step(command, "PostgreSQL serves")
			s.wantSQL("SELECT string_agg(id || ' ' || undoes, ', ' ORDER BY entry) FROM seen", "dispute old-1, refund job, last new-3")
			s.wantSQL("SELECT string_agg(refunded_cents::text, ' ' ORDER BY id) FROM changes WHERE kind = 'payment'", "900 2000 0 0")
		})
	}
}

func TestAViewOfTheLastPaymentsNeedsAFixedDate(t *testing.T) {
	t.Parallel()
	s := newShop(t, 2, oneMember)
	s.prepare()
	const window = `CREATE OR REPLACE VIEW ballast_move.changes AS SELECT * FROM ballast_move.every
		WHERE id IN (SELECT id FROM changes WHERE at > %s)`
	s.do("ALTER VIEW ballast_move.changes RENAME TO every", fmt.Sprintf(window, "now() - interval '120 days'"))
	s.step(copyCommand, "2 past payments")
	s.do("UPDATE changes SET at = now() - interval '121 days' WHERE id = 'old-1'")
	s.run(switchCommand, 1, "old-1", "fixed date")
	s.do(fmt.Sprintf(window, "'2020-01-01'"))
	s.step(switchCommand, "Ballast serves")
}
