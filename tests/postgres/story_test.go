package postgrestests

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/tests/internal/fixture"
	"github.com/ballastdb/ballast/tests/internal/shadowtest"
)

// program is the shop's service: the guide's Python, and testdata/shop.py.txt.
type program struct {
	*fixture.Process
	t   *testing.T
	dir string
}

// startProgram starts a program whose calls have ids that begin with its name.
func (s *shop) startProgram(name string) *program {
	rest, err := os.ReadFile("testdata/shop.py.txt")
	testcheck.Must(s.t, err)
	return s.startPython(name, string(rest))
}

// python runs some lines after those of the guide.
func (s *shop) python(lines string) {
	s.t.Helper()
	s.startPython("", "import sys\nfrom contextlib import suppress\ndb = psycopg.connect(sys.argv[1], autocommit=True)\n"+lines).WantExit(0)
}

func (s *shop) startPython(name, rest string) *program {
	t := s.t
	python, err := exec.LookPath(cmp.Or(os.Getenv("PYTHON"), "python3"))
	testcheck.Must(t, err)
	library, err := filepath.Abs("../../sdk/python/src")
	testcheck.Must(t, err)
	env := []string{"PYTHONPATH=" + library, "PYTHONDONTWRITEBYTECODE=1"}
	probe := exec.CommandContext(t.Context(), python, "-c", "import ballast, psycopg")
	if probe.Env = env; probe.Run() != nil {
		t.Skip("psycopg, or what the library needs, is not installed for PYTHON")
	}
	var urls []string
	for _, m := range s.cluster.Members {
		urls = append(urls, "https://"+m.HTTPAddress)
	}
	if s.token == "" {
		s.token = strings.TrimSpace(s.run("ballast token create shop --role writer --ledger usd 2> /dev/null", 0))
	}
	env = append(env, "BALLAST_URL="+strings.Join(urls, ","), "BALLAST_TOKEN="+s.token, "BALLAST_CA="+s.cluster.Member(1).TLS.CA)
	p := &program{t: t, dir: t.TempDir()}
	source := shadowtest.Blocks(t, guide, "python")[0] + rest
	p.Process = fixture.Start(t, childproc.Spec{Path: python, Args: []string{"-c", source, s.as("app"), name}, Env: env, Dir: p.dir}, s.token)
	return p
}

// acknowledged returns a line with the id, the wallet and the cents of each call that was answered.
func (p *program) acknowledged() []string {
	text, _ := os.ReadFile(filepath.Join(p.dir, "acknowledged")) // there is none at first
	lines := strings.Split(string(text), "\n")
	return lines[:len(lines)-1]
}

// more waits until more calls were acknowledged.
func (p *program) more() {
	p.t.Helper()
	want := len(p.acknowledged()) + 40
	testcheck.Within(patience).Eventually(p.t, "more calls", func() bool {
		select {
		case <-p.Exited():
			p.t.Fatal("the program has failed")
		default:
		}
		return len(p.acknowledged()) >= want
	})
}

// end lets the running calls finish, and returns all that were acknowledged.
func (p *program) end() []string {
	testcheck.Must(p.t, os.WriteFile(filepath.Join(p.dir, "end"), nil, 0o600))
	p.WantExit(0)
	return p.acknowledged()
}

func TestAMoveUnderLoad(t *testing.T) {
	slow.Test(t)
	const wallets = 202
	s := newShop(t, wallets, testcluster.Options{})
	s.requireTLS()
	s.prepare()
	s.do(shadowtest.Blocks(t, shadowtest.Guide, "sql")[0], fmt.Sprintf(applySQL, `PERFORM ballast_shadow.add(
		CASE WHEN amount > 0 THEN 'credit' ELSE 'charge' END, account::text, abs(amount), change, after - amount, after);`))
	shadow := shadowtest.Start(t, s.bin, "--postgres", s.as("shadow"), "--query", "select id, cents from wallets")
	p := s.startProgram("shop")
	p.more()
	if report, _ := shadow.Report(); report.Total() != 0 || report.Compared == 0 {
		t.Fatalf("the shadow reports %+v", report)
	}
	shadow.Stop()
	s.do(fmt.Sprintf(applySQL, ""))
	p.more()
	s.do("DROP SCHEMA ballast_shadow CASCADE")

	s.addAutoRecharge("(1), (2)")
	s.step(copyCommand, "balances with a total")
	p.more()
	s.step(switchCommand, "Ballast serves")
	p.more()
	s.topUp(1, "pi-1")
	s.sink.Kill() // so that its tables lack acknowledged calls
	p.more()
	for _, m := range s.cluster.Members {
		testcheck.Must(t, m.Kill())
	}
	s.run(backCommand+" --timeout 1s", 3, "give --without-ballast")
	s.step(leaveCommand, "PostgreSQL serves")
	p.more()

	testcheck.Must(t, s.cluster.StartAll())
	_, err := s.cluster.WaitLeader(t.Context())
	testcheck.Must(t, err)
	s.startSink()
	s.run(copyCommand, 1, "move settle")
	s.run(switchCommand, 1, "move settle")
	p.more()
	s.step(settleCommand, "on standby")
	s.run(settleCommand, 0, "Booked 0 changes")
	s.do("SELECT apply('pi-1', 1, 5000, 'payment')") // the top-up's webhook
	p.more()
	s.step(switchCommand, "Ballast serves")
	p.more()

	redelivery, err := s.client.Credit(t.Context(), "1", 5000, client.ID("old-1"), client.WithReference("evt_1"))
	if err != nil || !redelivery.GetReplayed() {
		t.Errorf("a redelivery is answered %v, %v", redelivery, err)
	}
	s.run("ballast chargeback old-2 --id dispute-2", 0, "-20.00", "paused")
	s.python(`client.chargeback(sequence=entry_of("pi-1"), amount="20.00", id="dispute-1")`)

	calls := append(p.end(), "dispute-2 2 -5000", "job-1 1 -2500", "pi-1 1 5000", "dispute-1 1 -2000")
	t.Logf("%d calls were acknowledged", len(calls))
	s.wantOnce(wallets, calls)
}

// wantOnce checks the ledger by its balances. It then goes back, and checks the table by its ids.
func (s *shop) wantOnce(wallets int, calls []string) {
	want := map[string]int64{}
	var rows []string
	for n := range wallets {
		want[fmt.Sprint(n+1)] = 3000
	}
	for _, line := range calls {
		var id, wallet string
		var cents int64
		_, err := fmt.Sscan(line, &id, &wallet, &cents)
		testcheck.Must(s.t, err)
		want[wallet] += cents
		rows = append(rows, fmt.Sprintf("('%s', %s, %d)", id, wallet, cents))
	}
	seen := 0
	for a, err := range s.client.ListAccounts(s.t.Context(), client.Filter{Ledger: "usd"}) {
		testcheck.Must(s.t, err)
		if seen++; a.GetPosted() != want[a.GetId()] {
			s.t.Errorf("wallet %s has %d, want %d", a.GetId(), a.GetPosted(), want[a.GetId()])
		}
	}
	if seen != len(want) {
		s.t.Errorf("the ledger has %d wallets, want %d", seen, len(want))
	}
	s.step(backCommand, "PostgreSQL serves")
	s.wantEqual()
	s.wantSQL(`SELECT string_agg(id, ' ') FROM (VALUES `+strings.Join(rows, ",")+`) acknowledged (id, wallet, cents)
		FULL JOIN (SELECT * FROM changes WHERE id NOT LIKE 'old-%') booked USING (id, wallet, cents)
		WHERE acknowledged.id IS NULL OR booked.id IS NULL`, "null")
}
