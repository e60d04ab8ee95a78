package postgrestests

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/testing/pgtest"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
)

// backUp copies the database, and returns a function that puts the copy in its place. The sink
// stays stopped after that restore.
func (s *shop) backUp() (restore func()) {
	admin := s.server.Connect("postgres")
	s.sink.Kill()
	pgtest.Do(s.t, admin, "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = 'shop'",
		"CREATE DATABASE backup TEMPLATE shop OWNER owner")
	s.startSink()
	return func() {
		s.sink.Kill()
		pgtest.Do(s.t, admin, "ALTER DATABASE shop ALLOW_CONNECTIONS false", "DROP DATABASE shop (FORCE)", "ALTER DATABASE backup RENAME TO shop")
	}
}

func TestProgramsStayWithBallastAfterARestore(t *testing.T) {
	t.Parallel()
	const wallets = 22
	s := newShop(t, wallets, oneMember)
	s.prepare()
	s.step(copyCommand)
	restore := s.backUp()
	s.step(switchCommand, "Ballast serves")
	running := s.startProgram("running")
	running.more()
	restore()
	fresh := s.startProgram("fresh")
	running.more()
	fresh.more()
	s.wantSQL("SELECT count(*) FROM changes WHERE id NOT LIKE 'old-%'", "0")
	if t.Failed() {
		return
	}
	fresh.AwaitOutput("PostgreSQL lacks the switch")
	for _, command := range []string{copyCommand, switchCommand, settleCommand + " --force"} {
		s.run(command, 1, "lacks the switch", "move back")
	}

	s.step(backCommand, "PostgreSQL serves")
	running.more()
	s.startSink()
	s.step(switchCommand, "Ballast serves")
	s.wantOnce(wallets, slices.Concat(running.end(), fresh.end()))
}

func TestARestoredTableNeedsNoBallastToServe(t *testing.T) {
	t.Parallel()
	for name, sinkRuns := range map[string]bool{"the sink has caught up": true, "the sink lacks the switch too": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newShop(t, 22, oneMember)
			s.prepare()
			s.step(copyCommand)
			restore := s.backUp()
			s.step(switchCommand, "Ballast serves")
			s.run("ballast credit 1 4.00 --id kept", 0)
			p := s.startProgram("running")
			p.more()
			restore()
			want := "3000"
			if sinkRuns {
				s.startSink()
				s.awaitSink("kept")
				want = "3400"
			}
			testcheck.Must(t, s.cluster.Member(1).Kill())
			s.step(leaveCommand, "PostgreSQL serves")
			s.wantSQL("SELECT cents FROM wallets WHERE id = 1", want)
			p.more()
			s.startProgram("fresh").more()
		})
	}
}

func TestWhatARestoreHasLostIsListed(t *testing.T) {
	t.Parallel()
	for name, ahead := range map[string]string{"after a copy": copyCommand, "before the first copy": "true"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newShop(t, 2, oneMember)
			s.prepare()
			s.run(ahead, 0)
			restore := s.backUp()
			s.do("SELECT apply('lost', 1, -700, 'charge')", "INSERT INTO wallets VALUES (3, 100)")
			s.step(switchCommand, "Ballast serves")
			s.run("ballast credit 2 4.00 --id kept", 0)
			restore()
			s.run(backCommand, 5, "Booked 1 change", "-7.00", "1.00")
			s.run(copyCommand, 1, "ballast_move.unbooked has 2 rows")
			s.do(`INSERT INTO ballast_move.incoming SELECT entry, id, account, amount, kind, spender, reference, at FROM ballast_move.unbooked;
				SELECT ballast_move.book(); TRUNCATE ballast_move.incoming, ballast_move.unbooked`)
			s.wantSQL(balancesSQL, "2300 3400 100")
			s.run(copyCommand+" -o json", 0, `"changed": 0`)
		})
	}
}

func TestACopyFromARestoredTableErasesNothing(t *testing.T) {
	t.Parallel()
	s := newShop(t, 1, oneMember)
	s.prepare()
	s.step(copyCommand)
	restore := s.backUp()
	s.do("SELECT apply('lost', 1, -700, 'charge')")
	s.step(switchCommand, "Ballast serves")
	s.step(backCommand, "PostgreSQL serves")
	restore()
	s.run(copyCommand, 1, "a switch that this database lacks", "move settle")
	s.run(settleCommand, 5, "unbooked difference 1", "-7.00")
}

func TestAMoveCanBeginOnALedgerThatHasServed(t *testing.T) {
	t.Parallel()
	s := newShop(t, 1, oneMember)
	s.prepare()
	restore := s.backUp()
	s.step(switchCommand, "Ballast serves")
	restore()
	s.run(s.printed("ballast ledger standby"), 0)
	s.startSink()
	s.step(copyCommand)
	s.step(switchCommand, "Ballast serves")
}

const unbookedSQL = `SELECT string_agg(concat_ws(' ', kind, nullif(id, CASE kind WHEN 'difference' THEN id END), account,
	trim_scale(amount)), ', ' ORDER BY account, kind) FROM ballast_move.unbooked`

func TestWhatARestoredTableHasServedIsNoDifference(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ before, after string }{
		"without Ballast":            {leaveCommand, settleCommand},
		"before programs have heard": {"true", backCommand},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newShop(t, 4, oneMember)
			s.prepare()
			s.do("SELECT apply('copied', 4, -100, 'charge')")
			s.step(copyCommand)
			restore := s.backUp()
			s.do("SELECT apply('lost', 1, -700, 'charge')")
			s.step(switchCommand, "Ballast serves")
			s.run(`set -e; ballast hold create 3 1.00 --id running; ballast charge 4 2.00 --hold ended; ballast transfer 4 2 1.00 --id present
				ballast credit 4 3.00 --id repeated`, 0)
			restore()
			s.startSink()
			s.awaitSink("repeated")
			s.run(c.before, 0)
			// The first charge is as high as the lost one, so both sides have the same balance.
			s.do(`SELECT apply('new-job', 1, -700, 'charge'), apply('new-payment', 2, 2500, 'payment'), apply('running', 3, -50, 'charge'),
				apply('repeated', 4, 300, 'payment')`)
			s.run(c.after, 5)
			s.wantSQL(unbookedSQL, "difference 1 -7")
			s.wantSQL(balancesSQL, "2300 5600 2950 2900")
		})
	}
}

func TestALostPaymentIsListedUnderItsID(t *testing.T) {
	t.Parallel()
	s := newShop(t, 2, oneMember)
	s.prepare()
	s.step(copyCommand)
	s.do("DELETE FROM wallets WHERE id = 2", "DELETE FROM changes WHERE wallet = 2")
	restore := s.backUp()
	s.do("SELECT apply('pi-1', 1, 2500, 'payment'), apply('job', 1, -700, 'charge')")
	s.step(switchCommand, "Ballast serves")
	restore()
	s.run(backCommand, 5)
	s.wantSQL(unbookedSQL, "difference 1 -7, payment pi-1 1 25, difference 2 0")
	s.do(strings.Replace(s.sql[decideSQL], "id IN ('order-17', 'order-19')", "amount <> 0", 1))
	s.do("SELECT apply('pi-1', 1, 2500, 'payment')") // a redelivery
	s.wantSQL(balancesSQL, "4800")
	s.startSink()
	s.step(switchCommand, "Ballast serves")
}

func TestARestoreThatForgetsAWayBack(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ before, command, says string }{
		"and the switch": {copyCommand, backCommand, "move settle"},
		"alone":          {switchCommand, switchCommand, "move back"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newShop(t, 1, oneMember)
			s.prepare()
			s.step(c.before)
			restore := s.backUp()
			s.step(switchCommand, "Ballast serves")
			s.run("ballast credit 1 4.00 --id kept", 0)
			s.step(backCommand, "PostgreSQL serves")
			restore()
			s.run(c.command, 1, c.says)
			s.run("ballast postgres "+c.says, 0, "Booked 1 change")
			s.wantSQL(balancesSQL, "3400")
		})
	}
}

// followsTableSQL is the condition under which programs that have heard of a switch use the table.
const followsTableSQL = "SELECT serving = 'postgres' AND coalesce(left_at, switched_at) >= '%s' FROM ballast_move.state"

func TestAWayBackOverrulesASecondSwitch(t *testing.T) {
	t.Parallel()
	s := newShop(t, 1, oneMember)
	s.prepare()
	s.step(switchCommand, "Ballast serves")
	s.step(leaveCommand, "PostgreSQL serves")
	restore := s.backUp()
	s.step(settleCommand)
	began := time.Now()
	s.step(switchCommand, "Ballast serves")
	restore()
	s.step(leaveCommand, "PostgreSQL serves")
	s.wantSQL(fmt.Sprintf(followsTableSQL, began.Format(time.RFC3339Nano)), "true")
}

func TestAWayBackOverrulesASwitchFromAFasterClock(t *testing.T) {
	t.Parallel()
	s := newShop(t, 1, oneMember)
	s.prepare()
	s.step(copyCommand)
	restore := s.backUp()
	s.do("UPDATE ballast_move.state SET switched_at = '2100-01-01'") // the next switch is later still
	s.step(switchCommand, "Ballast serves")
	s.run("ballast credit 1 4.00 --id kept", 0)
	restore()
	s.startSink()
	s.awaitSink("kept")
	s.step(leaveCommand, "Booked 1 change")
	s.wantSQL(fmt.Sprintf(followsTableSQL, "2100-01-01"), "true")
	s.step(settleCommand)
}

func TestASwitchThatPostgresCannotCommitLetsOnlyOneSideServe(t *testing.T) {
	t.Parallel()
	s := newShop(t, 1, oneMember)
	s.prepare()
	const fail, mend = "ALTER TABLE ballast_move.state ADD CONSTRAINT fails CHECK ", "ALTER TABLE ballast_move.state DROP CONSTRAINT fails"
	s.do(fail + "(serving = 'postgres')")
	s.run(switchCommand, 1)
	s.run("ballast charge 1 2.00 --hold too-early", 1, "standby")
	s.do(mend, "SELECT apply('served', 1, 900, 'payment')", fail+"(serving <> 'ballast')")

	s.run(switchCommand, 1, "writes may be stopped", "move back")
	s.wantFenced("SELECT apply('too-late', 1, 100, 'payment')")
	s.do(mend)
	s.run("ballast charge 1 2.00 --hold without-follow", 0)
	s.run(switchCommand, 1, "move back")
	s.step(backCommand, "Booked 1 change")
	s.wantSQL(balancesSQL, "3700")
	s.step(switchCommand, "Ballast serves")
}

func TestAnInterruptedListOfLossesLosesNothing(t *testing.T) {
	t.Parallel()
	s := newShop(t, 2, oneMember)
	s.prepare()
	s.step(copyCommand)
	restore := s.backUp()
	s.step(switchCommand, "Ballast serves")
	restore()
	s.startSink()
	s.do("SELECT apply('before-hearing', 1, 900, 'payment')")
	s.run("ballast charge 1 2.00 --hold after-hearing", 0)

	// The list of losses fails after the table has begun to serve.
	s.do("ALTER VIEW ballast_move.changes RENAME recent TO other")
	s.run(backCommand, 1, "PostgreSQL serves, but", "move settle")
	s.do("ALTER VIEW ballast_move.changes RENAME other TO recent", "SELECT apply('meanwhile', 2, -100, 'charge')")
	s.run(copyCommand, 1, "move settle")
	s.step(settleCommand, "Booked 0 changes")
	s.step(switchCommand, "Ballast serves")
	s.run("ballast balance 1 2", 0, "37.00", "29.00")
}

func TestSettlingListsWhatBallastHasBookedByItself(t *testing.T) {
	t.Parallel()
	s := newShop(t, 1, oneMember)
	s.prepare()
	s.step(switchCommand, "Ballast serves")
	s.sink.Kill()
	s.step(leaveCommand)
	s.run("ballast grant create 1 5.00 --free --id gift --expires 1s", 0)
	testcheck.Within(patience).Eventually(t, "the expiry", func() bool {
		account, err := s.client.Account(t.Context(), "1")
		return err == nil && account.GetPosted() == 3000
	})
	s.step(leaveCommand) // a repeat moves the time of the way back
	s.run(settleCommand, 5, "-5.00", "by itself")
}
