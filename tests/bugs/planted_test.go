// Package bugs plants panics in ballastd with an overlay, and checks what each one costs.
package bugs

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/testing/testbuild"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/tlsauth"
	"github.com/ballastdb/ballast/tests/internal/fixture"
)

// secret is the value of a label, which no message may show.
const secret = "ann@example.com"

const (
	nilMap = "var m map[int]int; m[0]++"
	leak   = `panic("` + secret + `")`
)

// bugs are inserted after the line that contains the text in after.
var bugs = []struct{ file, after, when, then string }{
	// Reads.
	{"fsm/sums/account.go", "func (s *Store) Usage(", `id == "bug-read"`, nilMap},
	{"server/money/reads.go", "accounts, response.Unknown = make(", `slices.Contains(r.GetIds(), "bug-get")`, nilMap},
	{"fsm/ledger/search.go", "func (s *State) step(", `c.query.Prefix == "bug-search"`, nilMap},
	{"fsm/sums/revenue.go", "r.see(state, index, q.Ledger)", `slices.Contains(q.Accounts, "bug-read")`, nilMap},
	{"server/money/holds.go", "func (m *Service) GetHold(", `r.GetId() == "bug-state"`, nilMap},
	// The doors' own code.
	{"client/response.go", "func readResponse(", `bugbytes.Contains(data, []byte("bug-reply"))`, nilMap},
	{"server/money/wire_request.go", "func (w *wireOperations) encode(", `bugbytes.Contains(w.data, []byte("bug-check"))`, leak},
	{
		"server/money/stream.go", "defer s.money.recover(&failure)\n\tif !operations",
		`bugbytes.Contains(operations.data, []byte("bug-answer"))`, nilMap,
	},
	{"doors/httpapi/operations.go", "func (c *call) outcome(", `c.key == "bug-http"`, nilMap},
	{"doors/httpapi/call.go", "func (c *call) account(", `bugbytes.HasSuffix([]byte(c.r.URL.Path), []byte("/bug-door"))`, nilMap},
	{"doors/redis/connect.go", "func ping(", `len(args) == 1 && args[0] == "bug"`, nilMap},
	{"doors/redis/step.go", "own, err := c.retryAfterStandby(", `s.name == "bug-redis"`, nilMap},
	{"doors/issuetime/issuetime.go", "func Submit(", `ops[len(ops)-1].GetId() == "bug-submit"`, nilMap},
	{"doors/httpapi/json.go", "func (e *encoder) appendProperty(", `text, _ := p.value.(string); text == "bug-json"`, nilMap},
	{"client/readanswer.go", "func readAccountsAnswer(", `bugbytes.Contains(data, []byte("bug-lane"))`, nilMap},
	{"doors/console/customer.go", ") Marks(", "true", leak},
	// Checks of credentials.
	{"internal/tlsauth/connections.go", "s.ending.note(", `id.Name == "bug-handshake"`, nilMap},
	{"server/access/access.go", "func (t Table) Check(", `caller.Name == "bug-rule"`, nilMap},
	{"server/access/token_check.go", "t, known := tc.Token(", `t.Name == "bug-renewed" && t.Replaced`, nilMap},
	{"server/money/token_access.go", "func (c *ledgerCheck) ownsSimple(", `bugbytes.Contains(frame, []byte("bug-ledger"))`, nilMap},
	// Derived data.
	{"internal/resources/disk_growth.go", "func (g Growth) Left(", `bugos.Getenv("BUG") == "forecast"`, nilMap},
	{"fsm/journal/indexpoints.go", "func (j *Journal) writePoints(", `bugos.Getenv("BUG") == "points"`, nilMap},
	{"fsm/sums/build.go", "b.codes.note(&e)", "e.Amount == 77777", nilMap},
	{"fsm/format/keys.go", "func EntryKeys(", `bugbytes.Contains(b[:le.Uint16(b)], []byte("bug-key"))`, nilMap},
	// What stays fatal.
	{"fsm/ledger/evaluate.go", "func (u *unit) evaluate(", `string(op.Reference) == "bug-op"`, leak},
	{"fsm/ledger/due.go", "func (u *unit) endAndRenew(", `string(d.owner.id) == "bug-timer"`, nilMap},
	{"fsm/ledger/grant.go", "mv := u.fromCredits(source)", "r.amount == 4242", nilMap},
	{"fsm/ledger/lookahead.go", "*m = namedAccounts{}", `string(op.Reference) == "bug-ahead"`, nilMap},
	{"fsm/journal/append.go", "func (j *Journal) Append(", `bugbytes.Contains(entries, []byte("bug-journal"))`, nilMap},
	{"server/commit/queue.go", "func (q *queue) push(", `bugbytes.Contains(p.Encoded, []byte("bug-queue"))`, nilMap},
}

// overlay writes the files with the bugs, and returns the path of their list for go build.
var overlay = sync.OnceValues(func() (string, error) {
	root, err := filepath.Abs("../..")
	if err != nil {
		return "", err
	}
	dir, replace := filepath.Join(root, ".cache", "bugs"), map[string]string{}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", err
	}
	for _, bug := range bugs {
		original, planted := filepath.Join(root, bug.file), filepath.Join(dir, strings.ReplaceAll(bug.file, "/", "_")+".txt")
		source, err := os.ReadFile(original)
		if err != nil {
			return "", err
		}
		text := string(source)
		if strings.Count(text, bug.after) != 1 {
			return "", fmt.Errorf("%s does not have %q exactly once: move the bug", bug.file, bug.after)
		}
		at := strings.Index(text, bug.after)
		at += strings.IndexByte(text[at:], '\n')
		text = fmt.Sprintf("%s\nif %s { %s }%s", text[:at], bug.when, bug.then, text[at:])
		for _, name := range []string{"bytes", "os"} {
			if strings.Contains(bug.when, "bug"+name+".") {
				at = strings.Index("\n"+text, "\npackage ")
				at += strings.IndexByte(text[at:], '\n')
				text = fmt.Sprintf("%s; import bug%s %q%s", text[:at], name, name, text[at:])
			}
		}
		replace[original] = planted
		if err := os.WriteFile(planted, []byte(text), 0o644); err != nil {
			return "", err
		}
	}
	list, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	path := filepath.Join(dir, "overlay.json")
	return path, os.WriteFile(path, list, 0o644)
})

// patience bounds every wait for something that will happen.
const patience = 3 * time.Minute

var must = testcheck.Must

// bank is a cluster with the bugs, a ledger, and accounts.
type bank struct {
	t       *testing.T
	ctx     context.Context
	cluster *testcluster.Cluster
	client  *client.Client
	// planted has ballast, and the ballastd with the bugs. repaired is the real ballastd.
	planted, repaired string
	env               []string
}

func openBank(t *testing.T, options testcluster.Options) *bank {
	t.Helper()
	t.Parallel()
	b := &bank{t: t, planted: testbuild.Programs(t, "ballast")}
	b.repaired = filepath.Join(testbuild.Programs(t, "ballast", "ballastd"), "ballastd")
	list, err := overlay()
	must(t, err)
	must(t, testbuild.Program(t.Context(), filepath.Join(b.planted, "ballastd"), "ballastd", "-overlay", list))
	if options.Program == "" {
		options.Program = filepath.Join(b.planted, "ballastd")
	} else {
		options.Program = b.repaired
	}
	options.Planted = true
	b.connect(testcluster.Start(t, options), options.TLS)
	_, err = b.client.CreateLedger(b.ctx, "usd", "USD", 2)
	must(t, err)
	for _, account := range []string{"ann", "bug-read", "bug-timer"} {
		_, err = b.client.CreateAccount(b.ctx, account, "usd", client.Limits{})
		must(t, err)
	}
	return b
}

func (b *bank) connect(cluster *testcluster.Cluster, secure bool) {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.t.Context(), patience)
	b.t.Cleanup(cancel)
	b.ctx, b.cluster, b.env = ctx, cluster, []string{"BALLAST_ENDPOINTS=" + strings.Join(cluster.Endpoints(), ",")}
	var options []client.Option
	if secure {
		files, err := cluster.Issue(tlsauth.Operator, "olga")
		must(b.t, err)
		options, b.env = append(options, client.WithTLS(files.CA, files.Certificate, files.Key)), append(b.env, fixture.CertificateEnv(files)...)
	}
	b.client = fixture.Connect(b.t, cluster, options...)
}

// run runs a program with the bugs, which must end with a code and say some texts.
func (b *bank) run(code int, line []string, says ...string) string {
	b.t.Helper()
	return b.runFrom(b.planted, code, line, says...)
}

// runRepaired is run with the programs that have no bugs.
func (b *bank) runRepaired(code int, line []string, says ...string) string {
	b.t.Helper()
	return b.runFrom(filepath.Dir(b.repaired), code, line, says...)
}

func (b *bank) runFrom(dir string, code int, line []string, says ...string) string {
	b.t.Helper()
	cmd := exec.CommandContext(b.ctx, filepath.Join(dir, line[0]), line[1:]...)
	cmd.Env = b.env
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		b.t.Fatal(err)
	}
	text := strings.Join(strings.Fields(string(out)), " ")
	lacks := slices.ContainsFunc(says, func(part string) bool { return !strings.Contains(text, part) })
	if got := cmd.ProcessState.ExitCode(); code != anyCode && got != code || lacks || strings.Contains(text, secret) {
		b.t.Fatalf("%s: exit code %d, want %d and %q:\n%s", strings.Join(line, " "), got, code, says, out)
	}
	return string(out)
}

const anyCode = -1

func (b *bank) credit(account string, amount int64, options ...client.OpOption) {
	b.t.Helper()
	_, err := b.client.Credit(b.ctx, account, amount, options...)
	must(b.t, err)
}

func (b *bank) wantBalance(account string, want int64) {
	b.t.Helper()
	found, err := b.client.Account(b.ctx, account)
	must(b.t, err)
	if found.GetPosted() != want || found.GetHeld() != 0 {
		b.t.Fatalf("%s has %d, of which %d is held; want %d", account, found.GetPosted(), found.GetHeld(), want)
	}
}

func (b *bank) leader() *testcluster.Member {
	b.t.Helper()
	leader, err := b.cluster.WaitLeader(b.ctx)
	must(b.t, err)
	return leader
}

func (b *bank) logOf(m *testcluster.Member) string {
	b.t.Helper()
	log, err := os.ReadFile(m.LogPath())
	must(b.t, err)
	if strings.Contains(string(log), secret) {
		b.t.Errorf("the log of %s shows a label's value", m.Name)
	}
	return string(log)
}

// awaitFinding waits until a member reports a panic that has interrupted some work.
func (b *bank) awaitFinding(m *testcluster.Member, work string) {
	b.t.Helper()
	must(b.t, testcluster.Until(b.ctx, m.Name+" reports a panic", func(ctx context.Context) error {
		status, err := m.Status(ctx)
		if err != nil {
			return err
		}
		found := conditions.Of(status)
		if !slices.ContainsFunc(found, func(c conditions.Condition) bool { return conditions.Panicked.Is(c) && strings.Contains(c.What, work) }) {
			return fmt.Errorf("it reports %v", found)
		}
		return nil
	}))
}
