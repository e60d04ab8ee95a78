package postgrestests

import (
	"slices"
	"testing"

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
