package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/fsm"
)

func TestARefusalNamesItsPlaceInTheManual(t *testing.T) {
	const page = "docs/reference/results.md#insufficient_funds"
	s := startAtVersion(t, fsm.SupportedVersion)
	write := func(name, text string) string {
		path := filepath.Join(t.TempDir(), name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	group := write("group.ndjson", `{"debit": {"account": "ann", "amount": 99900000}}`)
	rows := write("rows.csv", "id,account,kind,amount\nrow-1,ann,debit,999000\n")
	for _, c := range []struct {
		command []string
		code    int
		inJSON  bool
	}{
		{[]string{"debit", "ann", "999000", "--id", "large"}, cli.ExitFailed, true},
		{[]string{"operation", "get", "large"}, cli.ExitDone, true},
		{[]string{"apply", group, "--id", "group"}, cli.ExitFailed, true},
		{[]string{"import", rows, "--ledger", "usd", "--state", filepath.Join(t.TempDir(), "state")}, cli.ExitFailed, false},
	} {
		if r := s.run(c.command...); r.code != c.code || !strings.Contains(r.err, "See "+page+"\n") {
			t.Errorf("%v: exit %d, and:\n%s", c.command, r.code, r.err)
		}
		if !c.inJSON {
			continue
		}
		if r := s.run(append(c.command, "-o", "json")...); !strings.Contains(r.out, `"page": "`+page+`"`) {
			t.Errorf("%v in JSON:\n%s", c.command, r.out)
		}
	}
}
