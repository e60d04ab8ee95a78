package postgrestests

import (
	"fmt"
	"strings"
	"testing"
)

// newShopWithKey has switched, with key-1 of wallet 1. It has spent 16.00 of 20.00 a month.
func newShopWithKey(t *testing.T) *shop {
	s := newShop(t, 3, oneMember)
	s.prepare()
	s.do("CREATE TABLE api_keys (id int, wallet int, budget_cents int, spent_cents int)", s.sql[keysSQL],
		"INSERT INTO api_keys VALUES (1, 1, 2000, 1600)")
	s.step(switchCommand, "Ballast serves")
	return s
}

func TestAWayBackKeepsWhatKeysHaveSpent(t *testing.T) {
	t.Parallel()
	s := newShopWithKey(t)
	s.run("set -e; ballast charge key-1 4.00 --hold job; ballast refund job 0.20", 0)
	s.run(backCommand+" --dry-run", 1, "ballast_move.keys", "key-1")
	s.do(strings.Replace(s.book(), "$$;", s.sql[bookKeysSQL]+"$$;", 1))
	s.step(backCommand, "PostgreSQL serves")
	s.wantSQL("SELECT spent_cents FROM api_keys", "1980")
	s.step(switchCommand, "Ballast serves")
	s.run("ballast account budget key-1", 0, "can spend 0.20")
}

func TestADryRunCatchesLostIDs(t *testing.T) {
	t.Parallel()
	s := newShop(t, 1, oneMember)
	s.prepare()
	s.step(switchCommand, "Ballast serves")
	s.run("ballast chargeback old-1 --id dispute", 0)
	s.do(strings.Replace(s.book(), "WHERE amount <> 0", "WHERE kind IN ('payment', 'charge')", 1))
	s.run(backCommand+" --dry-run", 1, "ballast_move.changes", "'dispute'")
}

func TestASwitchRemovesTheCapThatPostgresHasRemoved(t *testing.T) {
	t.Parallel()
	s := newShopWithKey(t)
	s.run("ballast account cap key-1 20.00/month 25.00/24h", 0)
	s.step(backCommand, "PostgreSQL serves")
	s.do("UPDATE api_keys SET budget_cents = NULL")
	s.step(switchCommand, "Ballast serves")
	s.run("ballast account budget key-1", 0, "can spend 25.00")
}

func TestAWayBackListsFreezesAndOverdrafts(t *testing.T) {
	t.Parallel()
	s := newShop(t, 2, oneMember)
	s.prepare()
	s.step(switchCommand, "Ballast serves")
	s.run("set -e; ballast account freeze 1; ballast account set 2 --floor -20 --id floor", 0)
	s.awaitSink("floor")
	s.step(backCommand, "freeze 1", "overdraft 2 - 20.00")
}

func TestAWayBackListsOnlyTheCapsThatTheViewLacks(t *testing.T) {
	t.Parallel()
	s := newShopWithKey(t)
	s.run("set -e; ballast account cap 2 7.00/month --id cap", 0)
	s.awaitSink("cap")
	if out := s.run(backCommand+" --dry-run", 0, "cap 2 month 7.00"); strings.Contains(out, "key-1") {
		t.Errorf("the view has this cap:\n%s", out)
	}
	s.run("ballast account cap key-1 25.00/month --id raised", 0)
	s.awaitSink("raised")
	s.step(backCommand, "cap key-1 month 25.00")
}

func TestNoSignUpPassesTheFence(t *testing.T) {
	t.Parallel()
	s := newShopWithKey(t)
	s.wantFenced("INSERT INTO api_keys VALUES (2, 1, NULL, NULL)")
	s.step(backCommand)
	const fence = `CREATE OR REPLACE TRIGGER ballast_fence BEFORE %s ON wallets EXECUTE FUNCTION ballast_move.fence();
		ALTER TABLE wallets DISABLE TRIGGER ballast_fence`
	s.do(fmt.Sprintf(fence, "UPDATE OF cents"))
	s.run(switchCommand, 1, "wallets", "BEFORE INSERT OR")
	s.do(fmt.Sprintf(fence, "INSERT OR UPDATE OF cents"))
	s.step(switchCommand, "Ballast serves")
	s.wantFenced("INSERT INTO wallets VALUES (4, 0)")
	s.python(`in_both(db, lambda: db.execute("INSERT INTO wallets VALUES (4, 0)"), lambda: client.create_account("4", ledger="usd"))
credit_in_ballast(client, "4", 500, "pi-4", None)`)
	s.step(backCommand, "Booked 1 change")
	s.wantSQL(balancesSQL, "3000 3000 3000 500")
}

func TestTokensForOneLedgerAreExplained(t *testing.T) {
	t.Parallel()
	s := newShop(t, 1, oneMember)
	s.prepare()
	const withToken = `t=$(ballast token create %s --ledger usd 2> /dev/null); unset BALLAST_CERT BALLAST_KEY; export BALLAST_TOKEN=$t; `
	s.run(fmt.Sprintf(withToken, "shop --role writer")+copyCommand, 1, "operator's certificate")
	s.run(fmt.Sprintf(withToken, "sink --role reader")+
		"ballast sink postgres --connect dbname=shop --schema other --create", 1, "token without --ledger")
}

func TestSettlingListsTheFreezesAndPausesThatTheSinkLacked(t *testing.T) {
	t.Parallel()
	s := newShop(t, 2, oneMember)
	s.prepare()
	s.step(switchCommand, "Ballast serves")
	s.sink.Kill()
	s.run("set -e; ballast account freeze 1; ballast chargeback old-2 --id dispute", 0)
	s.step(leaveCommand, "PostgreSQL serves")
	s.step(settleCommand, "may be incomplete")
	s.startSink()
	s.awaitSink("dispute")
	s.step(settleCommand, "freeze 1", "pause 2")
}
