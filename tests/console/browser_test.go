// Package console tries the console with a real browser, as people who answer customers and close
// the books use it.
package console

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/faults"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// patience bounds the whole look of the browser, which takes minutes beside a compiler.
const patience = 15 * time.Minute

// given is what browser.mjs needs to know.
type given struct {
	Chromium string `json:"chromium"`
	// Links that sign in; the token behind one of them was revoked, and one is not opened in time.
	Links struct {
		First   string `json:"first"`
		Second  string `json:"second"`
		Revoked string `json:"revoked"`
		Unused  string `json:"unused"`
		Writer  string `json:"writer"`
	} `json:"links"`
	// Names of accounts that look like code.
	Names []string `json:"names"`
	// Month that is over, in words, and At as addresses have it.
	Month string `json:"month"`
	At    string `json:"at"`
	// Asked is the member that answers the browser, Other a follower too.
	Asked    string `json:"asked"`
	Other    string `json:"other"`
	Pictures string `json:"pictures,omitempty"`
	// Issuer is the company's login, to try in place of the other cases.
	Issuer string `json:"issuer,omitempty"`
	// Limited is a token for some ledgers. With it, the browser tries only the lists of customers.
	Limited string `json:"limited,omitempty"`
	// Whole asks for the cases of whole.mjs, in place of the others.
	Whole bool `json:"whole,omitempty"`
	// Measure are pages to open again and again, in place of the test.
	Measure []string `json:"measure,omitempty"`
}

// said is a line of the browser's: how a case went, or what to do, and to which member.
type said struct {
	Case, Error string
	// Took, and Again at the next look, in milliseconds.
	Took, Again               int
	Do, Member, Account, User string
	// Hours is how far ahead to set the members' clocks.
	Hours time.Duration
}

// findBrowser returns the path of chromium, or skips the test if something that drives it is
// missing.
func findBrowser(t testing.TB) string {
	t.Helper()
	chromium, err := exec.LookPath("chromium")
	_, noNode := exec.LookPath("node")
	_, noDriver := os.Stat("node_modules/playwright-core")
	_, noProvider := os.Stat("node_modules/oidc-provider")
	if err := errors.Join(err, noNode, noDriver, noProvider); err != nil {
		t.Skipf("To run this test, install Debian's chromium and Node 26, then run: npm ci --prefix tests/console\n%v", err)
	}
	return chromium
}

// look has a browser look at the console, and hands on what it says. The browser waits while hear
// does what it asks for, and gets hear's answer as JSON.
func look(ctx context.Context, g given, hear func(said) any) error {
	argument, err := json.Marshal(g)
	if err != nil {
		return err
	}
	command := exec.CommandContext(ctx, "node", "browser.mjs", string(argument))
	command.WaitDelay = 10 * time.Second
	var trouble bytes.Buffer
	command.Stderr = &trouble
	lines, err := command.StdoutPipe()
	if err != nil {
		return err
	}
	done, err := command.StdinPipe()
	if err != nil {
		return err
	}
	if err := command.Start(); err != nil {
		return err
	}
	for scan := bufio.NewScanner(lines); scan.Scan(); {
		var says said
		if err := json.Unmarshal(scan.Bytes(), &says); err != nil {
			return errors.Join(fmt.Errorf("the browser said %q: %w", scan.Text(), err), command.Cancel(), command.Wait())
		}
		if answer := hear(says); says.Do != "" {
			if err := json.NewEncoder(done).Encode(answer); err != nil {
				return errors.Join(err, command.Cancel(), command.Wait())
			}
		}
	}
	if err := command.Wait(); err != nil {
		return fmt.Errorf("%w\n%s", err, trouble.String())
	}
	return nil
}

func TestInABrowser(t *testing.T) {
	t.Parallel()
	chromium := findBrowser(t)
	s := openShop(t)
	s.openLongRun(t.Context())
	g := given{Chromium: chromium, Names: codeNames, Month: s.month.Format("January 2006"), At: s.month.Format("2006-01")}
	g.Links.Revoked, s.session = s.link()
	must(t, s.operator.Operator().RevokeToken(t.Context(), s.session))
	g.Links.First, _ = s.link()
	g.Links.Unused, _ = s.link()
	g.Links.Second, s.session = s.link()
	g.Links.Writer, _ = s.link("--role", "writer", "--user", "Anna")
	g.Asked, g.Other = s.roles(g.Links.First)
	s.browse(t, g)
}

// browse runs the browser, and reports each of its cases as a subtest.
func (s *shop) browse(t *testing.T, g given) {
	cases := 0
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	must(t, look(ctx, g, func(says said) any {
		if says.Do != "" {
			return s.obey(ctx, says)
		}
		cases++
		t.Run(says.Case, func(t *testing.T) {
			t.Logf("%d ms", says.Took)
			if says.Error != "" {
				t.Error(says.Error)
			}
		})
		return nil
	}))
	if cases == 0 {
		t.Error("the browser looked at nothing")
	}
}

// setClocks sets all members' clocks ahead, and waits until one member has heard of that.
func (s *shop) setClocks(ctx context.Context, asked *testcluster.Member, ahead time.Duration) {
	for _, m := range s.cluster.Members {
		must(s.t, m.SetFaults(faults.Faults{ClockOffset: ahead}))
	}
	leader := s.leader(ctx)
	must(s.t, testcluster.Until(ctx, "the leader has read the clocks", func(ctx context.Context) error {
		status, err := leader.Status(ctx)
		if median := time.Unix(0, status.GetClock().GetMedian()); err == nil && (time.Until(median)-ahead).Abs() > time.Minute {
			return fmt.Errorf("their median is %v", median)
		}
		return err
	}))
	read := time.Now()
	must(s.t, testcluster.Until(ctx, "a later heartbeat has arrived", func(ctx context.Context) error {
		const onItsWay = 200 * time.Millisecond
		passed := time.Since(read)
		status, err := asked.Status(ctx)
		if err == nil && asked != leader && passed-status.GetLastContact().AsDuration() < onItsWay {
			return fmt.Errorf("the last one came %v ago", status.GetLastContact().AsDuration())
		}
		return err
	}))
}

// obey does what the browser asks for.
func (s *shop) obey(ctx context.Context, says said) any {
	switch m := s.cluster.Named(says.Member); says.Do {
	case "kill":
		must(s.t, m.Kill())
	case "start":
		must(s.t, m.Start())
	case "set the clocks":
		s.setClocks(ctx, m, says.Hours*time.Hour)
	case "revoke":
		must(s.t, s.operator.Operator().RevokeToken(ctx, s.session))
	case "let another member lead":
		if s.leader(ctx) == m {
			_, err := s.operator.Operator().TransferLeadership(ctx, "")
			must(s.t, err)
		}
	case "pause the leader":
		leader := s.leader(ctx)
		must(s.t, leader.Pause())
		return leader.Name
	case "list the actions":
		return s.actions(ctx, says.Account)
	case "make a session":
		return s.makeSession(ctx, says.User)
	case "list the tokens":
		return s.tokenNames(ctx)
	case "open the cases of support":
		s.openSupportCases(ctx)
	case "charge the run again":
		s.submit(ctx, client.NewDebit(says.Account, 100, client.WithReference("run-of-"+says.Account)))
	case "close":
		s.submit(ctx, client.NewCloseAccount(says.Account))
	case "put the ledger on standby":
		s.putOnStandby(ctx, "moved")
	case "slow the leader down":
		must(s.t, s.leader(ctx).SetFaults(faults.Faults{LogStall: 200 * time.Millisecond}))
	case "kill the majority in a refund":
		return s.killInRefund(ctx, m, says.Account)
	case "count the refunds":
		return s.countRefunds(ctx, says.Account)
	default:
		s.t.Fatalf("the browser asks to %q", says.Do)
	}
	return nil
}

// actions returns the entries of an account's statement that the console has made, sorted.
func (s *shop) actions(ctx context.Context, account string) []string {
	lines := []string{}
	for e, err := range s.operator.Statement(ctx, account, 0) {
		must(s.t, err)
		if strings.HasPrefix(e.GetOperationId(), "console-") {
			lines = append(lines, fmt.Sprint(strings.TrimPrefix(e.GetKind().String(), "ENTRY_KIND_"), " ", e.GetAmount(), " ", e.GetReference()))
		}
	}
	slices.Sort(lines)
	return lines
}

// run runs ballast as the operator, and returns its output.
func (s *shop) run(args ...string) []byte {
	s.t.Helper()
	command := exec.CommandContext(s.t.Context(), s.program, args...)
	command.Env = append(os.Environ(), "BALLAST_ENDPOINTS="+strings.Join(s.cluster.Endpoints()[:1], ","),
		"BALLAST_CA="+s.files.CA, "BALLAST_CERT="+s.files.Certificate, "BALLAST_KEY="+s.files.Key)
	command.Stderr = s.t.Output()
	out, err := command.Output()
	must(s.t, err)
	return out
}

// link runs ballast console and returns the link and the name of the token behind it.
func (s *shop) link(flags ...string) (link, token string) {
	s.t.Helper()
	out := s.run(append([]string{"console", "-o", "json"}, flags...)...)
	var made struct{ Link, Token string }
	must(s.t, json.Unmarshal(out, &made))
	return made.Link, made.Token
}

var must = testcheck.Must
