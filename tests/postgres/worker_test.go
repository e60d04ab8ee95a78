package postgrestests

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/testing/pgtest"
	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/tests/internal/fixture"
)

// webhooks has the shop's handlers for the payment and the dispute of a wallet's first top-up.
const webhooks = `
def paid(wallet):
    follow(db, lambda: db.execute("SELECT apply(%s, %s::int, 5000, 'payment')", (f"pi-{wallet}", wallet)),
        lambda: credit_in_ballast(client, str(wallet), 5000, f"pi-{wallet}", "the top-up's id"))

def disputed(wallet):
    in_table = f"""SELECT apply('dp-{wallet}', {wallet}, -5000, 'chargeback');
        UPDATE changes SET refunded_cents = 5000 WHERE id = 'pi-{wallet}'; UPDATE auto_recharge SET paused = true WHERE wallet = {wallet}"""
    with suppress(ballast.ConflictError):
        follow(db, lambda: db.execute(in_table),
            lambda: client.chargeback(sequence=entry_of(f"pi-{wallet}"), amount="50.00", id=f"dp-{wallet}"))

for wallet in 1, 2, 3:
    paid(wallet)
`

func TestAWorkerChargesEachCardOnceAcrossTwoSwitches(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	const secret = "whsec_YSBzZWNyZXQgdGhhdCBvbmx5IHRoaXMgdGVzdCB1c2Vz"
	s := newShop(t, 3, oneMember)
	s.prepare()
	s.addAutoRecharge("(1), (2), (3)")
	s.do("GRANT SELECT, UPDATE ON auto_recharge TO app")
	source, err := os.ReadFile("testdata/processor.py.txt")
	testcheck.Must(t, err)
	processor := s.startPython(secret, string(source))
	processor.AwaitOutput("/top-ups")
	url := regexp.MustCompile(`http://\S+/top-ups`).FindString(processor.Output())
	startWorker := func() *fixture.Process {
		return fixture.Start(t, childproc.Spec{
			Path: filepath.Join(s.bin, "ballast"), Args: []string{"topup", "worker", "--processor", url},
			Env: append(slices.Clone(s.env), "BALLAST_PROCESSOR_SECRET="+secret),
		})
	}
	charged := func() []string {
		text, err := os.ReadFile(filepath.Join(processor.dir, "charged"))
		testcheck.Must(t, err)
		return slices.Sorted(strings.FieldsSeq(string(text)))
	}
	const credited = "(SELECT count(*) FROM ballast.entries WHERE kind = 'top_up_succeeded')"

	s.step(switchCommand, "Ballast serves")
	worker := startWorker()
	s.run("set -e; for n in 1 2; do ballast charge $n 25.00 --hold job-$n; done", 0)
	pgtest.Await(t, s.as("owner"), credited+" = 2")
	s.run("ballast charge 3 25.00 --hold job-3", 0)
	testcheck.Within(patience).Eventually(t, "the third charge", func() bool { return len(charged()) == 3 })
	s.python(webhooks + "disputed(2); disputed(2)")

	worker.Kill()
	s.step(backCommand, "PostgreSQL serves", "open top-up 3")
	s.python(webhooks + "disputed(2); disputed(1); disputed(1)")
	s.run("ballast topup settle $(ballast topup list -o csv | sed -n 2p | cut -d, -f1) succeeded --reference pi-3", 0)
	s.step(settleCommand, "Booked 0 changes", "had 1 more already")
	s.wantSQL(balancesSQL, "500 500 5500")

	s.step(switchCommand, "Ballast serves")
	startWorker()
	s.python(webhooks + "disputed(1); disputed(2)")
	s.run("set -e; ballast debit 1 1.00; ballast debit 2 1.00; ballast debit 3 50.00", 0)
	pgtest.Await(t, s.as("owner"), credited+" = 4")
	s.wantSQL("SELECT count(*) FROM ballast.top_ups", "4")
	s.step(backCommand, "PostgreSQL serves")
	s.wantSQL(balancesSQL, "400 400 5500")
	if got, want := strings.Join(charged(), " "), "pi-1 pi-2 pi-3 pi-3-again"; got != want {
		t.Errorf("the processor has charged %q, want %q", got, want)
	}
}
