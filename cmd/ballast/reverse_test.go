package main

import (
	"strings"
	"testing"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
)

// TestReverseOfAnotherLedger: a mistyped number does not move money of a ledger that was not named.
func TestReverseOfAnotherLedger(t *testing.T) {
	f, s := start(t)
	f.open("alice", 0, 0)
	s.must("ledger", "create", "eur", "--asset", "EUR", "--scale", "0")
	s.must("credit", "alice", "5") // entry 2, in usd
	for _, c := range []struct{ sequence, ledger, text string }{
		{"2", "eur", `entry 2 belongs to ledger "usd", not to "eur": nothing was done`},
		{"3", "usd", "there is no entry 3"},
	} {
		sent := len(f.sent)
		if r := s.run("reverse", c.sequence, "--ledger", c.ledger); r.code != cli.ExitFailed || !strings.Contains(r.err, c.text) ||
			len(f.sent) != sent {
			t.Errorf("entry %s of %s: exit %d\n%s", c.sequence, c.ledger, r.code, r.err)
		}
	}
	if r := s.run("reverse", "2"); r.code != cli.ExitUsage || !strings.Contains(r.err, "--ledger is missing") || len(f.sent) != 2 {
		t.Errorf("without a ledger: %+v, sent %v", r, f.sent)
	}
	s.must("reverse", "2", "--ledger", "usd")
}
