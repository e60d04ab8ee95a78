package main

import (
	"strings"
	"testing"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
)

func TestMistakesInScriptsAreNamed(t *testing.T) {
	f, s := start(t)
	f.open("-1001234", 500, 0)
	for _, c := range []struct {
		line string
		code int
		says string
	}{
		{"balance -1001234", cli.ExitUsage, "write all flags first, then --"},
		{"debit -- -1001234 1.00\r", cli.ExitDone, "4.00"},
		{"debit -- -1001234 1.000\r", cli.ExitUsage, "may mean 1 or 1000:"},
		{"hold charge h 1", cli.ExitUsage, "Did you mean: charge ACCOUNT AMOUNT --hold ID"},
		{"hold release h", cli.ExitUsage, "Did you mean: hold void?"},
		{"ledger list --endpoints " + s.endpoint + "," + s.endpoint, cli.ExitDone, "--endpoints is repeated"},
		{"credit --id a --id b -- -1001234 1", cli.ExitDone, "--id is repeated"},
	} {
		if r := s.run(strings.Split(c.line, " ")...); r.code != c.code || !strings.Contains(r.out+r.err, c.says) {
			t.Errorf("%q: %+v, want exit code %d and %q", c.line, r, c.code, c.says)
		}
	}
}
