package postgrestests

import (
	"regexp"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/pgtest"
)

const balancesSQL = "SELECT string_agg(cents::text, ' ' ORDER BY id) FROM wallets"

// compareDryRun checks that a way back books as many changes as its dry run has announced.
func (s *shop) compareDryRun(command, line string) {
	s.t.Helper()
	preview := s.run("ballast "+command+" --dry-run", 0, "Nothing was changed")
	count := regexp.MustCompile(`\d+ changes`).FindString(preview)
	if count == "" {
		s.t.Fatalf("the dry run counts no changes:\n%s", preview)
	}
	s.step(line, "PostgreSQL serves", "Booked "+count)
}

func TestOperationsWithSeveralEntriesGoBack(t *testing.T) {
	t.Parallel()
	s := newShop(t, 3, oneMember)
	s.prepare()
	s.step(switchCommand, "Ballast serves")
	// The first refund has two entries, and each is followed by the revocation of what it returns.
	// The second cancels a write-off. The last two jobs differ from the ids of their charges.
	longID, capitals := strings.Repeat("j", 125), "3F2504E0-4F89-41D3-9A0C-0305E82C3301"
	s.run(`set -e; ballast grant create 1 3.00 --free --id gift; ballast hold create 1 2.00 --id job-1; ballast charge 1 5.00 --hold job-1
		ballast grant revoke gift; ballast refund job-1 --id refund-1
		ballast charge 2 45.00 --hold job-2; ballast write-off 2 --all; ballast refund job-2 --id refund-2
		ballast charge 3 1.00 --reference run-7 --hold `+longID+`
		ballast charge 3 2.00 --reference run-7 --hold `+capitals+`; ballast chargeback old-3 --id dispute-3`, 0)
	s.awaitSink("dispute-3")
	s.compareDryRun("postgres move back", leaveCommand)
	s.wantEqual()
	s.wantSQL("SELECT cents FROM changes WHERE id = 'refund-1'", "500")
	s.wantSQL("SELECT cents FROM changes WHERE id = '"+longID+"'", "-100")
	s.wantSQL("SELECT cents FROM changes WHERE id = '"+capitals+"'", "-200")
}

func TestSettlingListsDebitsThatTheTableMayHaveRefused(t *testing.T) {
	t.Parallel()
	s := newShop(t, 5, oneMember)
	s.prepare()
	s.step(switchCommand, "Ballast serves")
	s.sink.Kill()
	s.run(`set -e; ballast debit 1 20.00 --id refused; ballast transfer 2 3 1.00 --id order-17; ballast debit 3 2.00 --id repeated
		ballast charge 4 3.00 --hold delivered; ballast chargeback old-5 --id dispute`, 0)
	s.step(leaveCommand, "Booked 0 changes")
	// The first customer spends the money, so the table refuses the repeat of the debit.
	s.do("SELECT apply('other', 1, -2500, 'charge'), apply('repeated', 3, -200, 'charge')")

	s.run(settleCommand, 5, "Booked 2 changes", "had 1 more already", "unbooked charge 1 refused -20.00", "may have refused")
	s.wantSQL(balancesSQL, "500 3000 2800 2700 -2000")
	s.do(s.sql[decideSQL])
	s.wantSQL(balancesSQL, "500 2900 2900 2700 -2000")
	s.run(settleCommand, 0, "Booked 0 changes")
}

func TestAFailoverKeepsTheSwitch(t *testing.T) {
	t.Parallel()
	s := newShop(t, 2, oneMember)
	s.prepare()
	admin := s.server.Connect("shop")
	s.do("ALTER ROLE owner SET synchronous_commit = off", // a crash would lose such a commit
		"ALTER TABLE ballast_move.state ADD CHECK (serving <> 'ballast' OR current_setting('synchronous_commit') = 'on')")
	replica := s.server.Standby(t)
	s.run(switchCommand, 1, "PostgreSQL still serves", "GRANT pg_read_all_stats")

	// A slot without a connection belongs to a replica that is down.
	const loseReplica = "SELECT pg_create_physical_replication_slot('absent', true)"
	pgtest.Do(t, admin, "GRANT pg_read_all_stats TO owner", loseReplica)
	s.run(switchCommand+" --timeout 3s", 1, "PostgreSQL still serves", "absent")
	pgtest.Do(t, admin, "SELECT pg_drop_replication_slot('absent')")
	s.step(switchCommand, "Ballast serves")
	replica.Detach(t)
	replica.Promote(t)
	pgtest.Await(t, replica.Connect("shop"), "(SELECT serving = 'ballast' FROM ballast_move.state)")

	// A repeat confirms the switch only if the replicas have it.
	pgtest.Do(t, admin, loseReplica)
	s.run(switchCommand+" --timeout 3s", 1, "although Ballast serves", "absent", "move back")
	s.run(switchCommand+" --ignore-replicas", 0, "serves already")
}

func TestARefundThatThePositionSplitsIsNotLost(t *testing.T) {
	t.Parallel()
	s := newShop(t, 1, oneMember)
	s.prepare()
	s.step(switchCommand, "Ballast serves")
	s.run("set -e; ballast hold create 1 2.00 --id job; ballast charge 1 4.00 --hold job; ballast refund job --id refund", 0)
	s.awaitSink("refund")
	pgtest.Await(t, s.as("owner"), "(SELECT count(*) = 2 FROM ballast.entries WHERE kind = 'reversal')")
	s.sink.Kill()
	s.do("UPDATE ballast.position SET link = 0, sequence = (SELECT min(sequence) FROM ballast.entries WHERE kind = 'reversal')")
	s.step(leaveCommand, "Booked 2 changes")
	s.run(settleCommand, 5, "unbooked reversal 1 refund 2.00", "the rest of a refund")
}
