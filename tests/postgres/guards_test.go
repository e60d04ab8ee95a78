package postgrestests

import (
	"fmt"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/postgres"
	"github.com/ballastdb/ballast/internal/testing/pgtest"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

var oneMember = testcluster.Options{Members: 1}

func TestCopyAndSwitch(t *testing.T) {
	t.Parallel()
	s := newShop(t, 5, oneMember)
	s.run(copyCommand, 1, "Run the SQL of docs/guides/postgres-move.md")
	s.prepare()
	s.do("CREATE TABLE api_keys (id int, wallet int, budget_cents int, spent_cents int)", s.sql[keysSQL],
		"INSERT INTO api_keys VALUES (1, 1, 2000, 500), (2, 1, NULL, NULL)", "SELECT apply('job-1', 2, -4000, 'charge')")
	s.run("ballast ledger standby usd --off", 0)
	s.run(copyCommand, 1, "ballast ledger standby usd")
	s.run("ballast ledger standby usd", 0)
	s.step(copyCommand, "5 balances with a total of 110.00, 5 past payments, 1 other id and 2 keys")
	s.run(copyCommand+" -o json", 0, `"changed": 0`)
	s.run("ballast account get 2 -o json", 0, `"posted": "-10.00"`)
	if a, err := s.client.Account(t.Context(), "2"); err != nil || !a.GetNoDebtLimit() {
		t.Errorf("a debtor has kept the limit with which the debt was copied: %v, %v", a, err)
	}

	// A second try brings only differences: a deeper debt, a wallet that is gone, and a new one.
	s.do("SELECT apply('job-2', 2, -1, 'charge')", "DELETE FROM wallets WHERE id = 5", "INSERT INTO wallets VALUES (6, 0)",
		"UPDATE api_keys SET spent_cents = 1400 WHERE id = 1")
	s.run(copyCommand+" -o json", 0, `"changed": 3`)
	s.run("ballast balance 5", 0, "0.00")

	for _, c := range []struct{ breaks, mends, says string }{
		{
			"ALTER TABLE wallets ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY",
			"ALTER TABLE wallets DISABLE ROW LEVEL SECURITY", "row-level",
		},
		{"ALTER FUNCTION ballast_move.book RENAME TO other", "ALTER FUNCTION ballast_move.other RENAME TO book", "no way back"},
		{"UPDATE ballast_move.state SET sink = 'none'", "UPDATE ballast_move.state SET sink = 'ballast'", "--create-if-missing"},
		{"UPDATE api_keys SET wallet = 2", "UPDATE api_keys SET wallet = 1", "another parent"},
		{"INSERT INTO api_keys VALUES (3, 99)", "DELETE FROM api_keys WHERE id = 3", `"key-3": unknown account`},
	} {
		s.do(c.breaks)
		s.run(switchCommand, 1, c.says)
		s.do(c.mends)
	}
	s.run("ballast postgres move switch", 2, "auto-recharge")
	s.run(switchCommand+" --max-stop 1ms", 1, "PostgreSQL still serves", "--max-stop")
	open := pgtest.Session(t, s.as("app"), "BEGIN", "LOCK wallets IN ROW EXCLUSIVE MODE")
	s.run(switchCommand+" --timeout 3s", 1, "stays open")
	_, err := open.Exec(t.Context(), "SELECT apply('pay-1', 3, 700, 'payment'); UPDATE wallets SET cents = cents")
	testcheck.Must(t, err)
	s.run(switchCommand+" --timeout 3s", 1, "book stays open") // the trial waits for its wallet
	_, err = open.Exec(t.Context(), "COMMIT")
	testcheck.Must(t, err)

	old := pgtest.Session(t, s.as("app"), "BEGIN ISOLATION LEVEL REPEATABLE READ", "SELECT * FROM ballast_move.state")
	s.step(switchCommand, "Ballast serves")
	if _, err := old.Exec(t.Context(), "UPDATE wallets SET cents = 0"); postgres.Code(err) != "BA001" {
		t.Errorf("a writer with an older snapshot gets %v", err)
	}
	s.run(switchCommand, 0, "serves already")
	s.run(copyCommand, 1, "does not serve")
	s.run(settleCommand, 1, "does not serve")
	s.run("ballast account budget key-1", 0, "can spend 6.00")
	s.run("ballast credit 3 7.00 --id pay-1 -o json", 0, `"replayed": true`)
	s.run("ballast charge 2 40.00 --hold job-1", 1, "another system")
	s.run("ballast balance 2 3", 0, "-10.01", "37.00")

	s.do(s.sql[finishSQL])
	s.run(backCommand, 1, "there is no way back")
	if _, err := pgtest.Session(t, s.as("app")).Exec(t.Context(), "SELECT apply('late', 1, 5, 'payment')"); postgres.Code(err) != "BA001" {
		t.Errorf("after the move, a forgotten program gets %v", err)
	}
}

func TestGoingBackAndSettling(t *testing.T) {
	t.Parallel()
	s := newShop(t, 5, oneMember)
	s.prepare()
	s.step(switchCommand, "Ballast serves")
	s.run(`set -e; ballast account create 6 --ledger usd; ballast account create key-1 --parent 1
		ballast account cap key-1 20.00/month 9.00/24h; ballast grant create 4 5.00 --free --id gift
		ballast hold create key-1 1.00 --id job-1; ballast charge key-1 2.50 --hold job-1; ballast charge 2 0.70 --hold job-2
		ballast refund job-1 2.00 --id refund-1; ballast transfer 2 3 1.00 --id present; ballast hold create 3 25.00 --timeout 1m --id running
		ballast topup policy 5 --below 40.00 --charge 50.00; ballast credit 1 8.00 --id pay-1`, 0)
	s.awaitSink("pay-1")
	s.sink.Kill()
	s.run("set -e; ballast credit 2 3.00 --id lacking; ballast credit 2 4.00 --id repeated; ballast credit 2 5.00 --id clash", 0)

	s.do(strings.Replace(s.book(), "sum(amount) * 100", "sum(amount)", 1))
	s.run(leaveCommand, 1, "wrong balances", "'1' has 30.08, expected 37.5")
	s.do(s.book())
	s.run(backCommand+" --dry-run", 0, "Nothing was changed", "10 changes")
	s.run(backCommand+" --without-ballast", 2, "--callers-stopped")
	s.wantSQL("SELECT count(*) FROM changes", "5")

	s.step(leaveCommand, "Booked 7 changes", "hold 3 running 25.00", "grant 4 gift 5.00", "cap key-1 month 20.00", "cap key-1 86400s 9.00",
		"open top-up 5")
	const booked = "SELECT string_agg(concat_ws(' ', id, wallet, cents, kind), ', ' ORDER BY id) FROM changes WHERE id NOT LIKE 'old-%'"
	s.wantSQL(booked, "gift 4 500 grant_created, job-1 1 -250 charge, job-2 2 -70 charge, pay-1 1 800 payment, present 2 -100 transfer, "+
		"present/to 3 100 transfer, refund-1 1 200 reversal")
	s.wantSQL("SELECT cents FROM wallets WHERE id = 6", "0")
	s.do("SELECT apply('repeated', 2, 400, 'payment'), apply('clash', 2, 1, 'payment'), apply('running', 3, -3000, 'charge')")

	s.run(copyCommand, 1, "not on standby", "move settle")
	s.run(settleCommand, 5, "Booked 1 change", "had 1 more already", "unbooked payment 2 clash 5.00")
	s.run(copyCommand, 1, "top-ups are open")
	s.run(`ballast topup settle $(ballast topup list -o csv | sed -n 2p | cut -d, -f1) succeeded --reference pi-1`, 0)
	s.run(copyCommand, 1, "ballast_move.unbooked has 1 row")
	s.do("DELETE FROM ballast_move.unbooked")
	s.run(copyCommand, 1, "has moved money", "move settle")
	s.run(settleCommand, 0, "Booked 1 change")
	s.wantSQL("SELECT string_agg(cents::text, ' ' ORDER BY id) FROM wallets", "3750 3531 100 3500 8000 0")

	s.startSink()
	s.run("ballast topup policy 5 --off", 0)
	s.step(switchCommand, "Ballast serves", `payment "clash"`)
	s.run("ballast charge 3 30.00 --hold running", 1, "another system")
	s.run("ballast balance 3", 0, "1.00")

	// An operator has opened the ledger by hand.
	s.step(backCommand, "PostgreSQL serves")
	s.run("set -e; ballast ledger standby usd --off; ballast charge 1 0.50 --id by-hand", 0)
	s.run(settleCommand, 1, "--force")
	s.run(settleCommand+" --force", 0, "Booked 1 change")
	s.wantSQL("SELECT cents FROM wallets WHERE id = 1", "3700")
}

func TestBookMeetsDeferredConstraints(t *testing.T) {
	t.Parallel()
	s := newShop(t, 1, oneMember)
	s.prepare()
	const audit = `CREATE OR REPLACE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
		IF NEW.cents <> (SELECT sum(cents) - %d FROM changes WHERE wallet = NEW.id) THEN RAISE 'the audit has failed'; END IF;
		RETURN NULL; END $$`
	s.do(fmt.Sprintf(audit, 2000),
		"CREATE CONSTRAINT TRIGGER audit AFTER UPDATE ON wallets INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION audit()")
	s.step(switchCommand, "Ballast serves")
	s.run("ballast credit 1 4.00", 0)
	s.step(backCommand, "Booked 1 change")
	s.do(fmt.Sprintf(audit, 0))
	s.run(switchCommand, 1, "no way back", "the audit has failed")
}

func TestTheTrialAvoidsEmptyWallets(t *testing.T) {
	t.Parallel()
	s := newShop(t, 50, oneMember)
	s.prepare()
	s.do("DELETE FROM wallets", "INSERT INTO wallets SELECT n, n / 50 FROM generate_series(1, 50) n",
		"ALTER TABLE wallets ADD CONSTRAINT closed CHECK (id = 50 OR cents = 0)")
	s.step(switchCommand, "Ballast serves")
}
