// Package console tries the console with a real browser, as people who answer customers and close
// the books use it.
package console

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/faults"
)

var pictures = flag.String("pictures", "", "folder for pictures of the pages, which are then made in place of the test")

// patience bounds the whole look of the browser.
const patience = 5 * time.Minute

// given is what browser.mjs needs to know.
type given struct {
	Chromium string `json:"chromium"`
	// Links that sign in; the token behind one of them was revoked, and one is not opened in time.
	Links struct {
		First   string `json:"first"`
		Second  string `json:"second"`
		Revoked string `json:"revoked"`
		Unused  string `json:"unused"`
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
	// Measure are pages to open again and again, in place of the test.
	Measure []string `json:"measure,omitempty"`
}

// said is a line of the browser's: how a case went, or what to do, and to which member.
type said struct {
	Case, Error string
	// Took, and Again at the next look, in milliseconds.
	Took, Again int
	Do, Member  string
	// Hours is how far ahead to set the member's clock.
	Hours time.Duration
}

// findBrowser returns the path of chromium, or skips the test if something that drives it is
// missing.
func findBrowser(t testing.TB) string {
	t.Helper()
	chromium, err := exec.LookPath("chromium")
	_, noNode := exec.LookPath("node")
	_, noDriver := os.Stat("node_modules/playwright-core")
	if err := errors.Join(err, noNode, noDriver); err != nil {
		t.Skipf("To run this test, install Debian's chromium, nodejs and npm, then run: npm ci --prefix tests/console\n%v", err)
	}
	return chromium
}

// look has a browser look at the console, and hands on what it says. The browser waits while hear
// does what it asks for.
func look(ctx context.Context, g given, hear func(said)) error {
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
		hear(says)
		if says.Do != "" {
			if _, err := fmt.Fprintln(done); err != nil {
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
	g := given{Chromium: chromium, Names: codeNames, Month: s.month.Format("January 2006"), At: s.month.Format("2006-01")}
	session := ""
	g.Links.Revoked, session = s.link()
	must(t, s.operator.Operator().RevokeToken(t.Context(), session))
	g.Links.First, _ = s.link()
	g.Links.Unused, _ = s.link()
	g.Links.Second, session = s.link()
	g.Asked, g.Other = s.roles(g.Links.First)
	if *pictures != "" {
		var err error
		g.Pictures, err = filepath.Abs(*pictures)
		must(t, err)
	}
	cases := 0
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	must(t, look(ctx, g, func(says said) {
		switch m := s.cluster.Named(says.Member); says.Do {
		case "kill":
			must(t, m.Kill())
		case "start":
			must(t, m.Start())
		case "set the clock":
			must(t, m.SetFaults(faults.Faults{ClockOffset: says.Hours * time.Hour}))
		case "revoke":
			must(t, s.operator.Operator().RevokeToken(t.Context(), session))
		default:
			cases++
			t.Run(says.Case, func(t *testing.T) {
				t.Logf("%d ms", says.Took)
				if says.Error != "" {
					t.Error(says.Error)
				}
			})
		}
	}))
	if cases == 0 {
		t.Error("the browser looked at nothing")
	}
	if *pictures != "" {
		must(t, shrink(*pictures))
	}
}

// link runs ballast console and returns the link and the name of the token behind it.
func (s *shop) link() (link, token string) {
	s.t.Helper()
	command := exec.CommandContext(s.t.Context(), s.program, "console", "-o", "json")
	command.Env = append(os.Environ(), "BALLAST_ENDPOINTS="+strings.Join(s.cluster.Endpoints()[:1], ","),
		"BALLAST_CA="+s.files.CA, "BALLAST_CERT="+s.files.Certificate, "BALLAST_KEY="+s.files.Key)
	out, err := command.Output()
	must(s.t, err)
	var made struct{ Link, Token string }
	must(s.t, json.Unmarshal(out, &made))
	return made.Link, made.Token
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
