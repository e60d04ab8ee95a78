package e2e

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestReadsUnderstandTheFlagsOfOtherCommands(t *testing.T) {
	e := startEditor(t)
	e.commands("credit ann 100 --id in-jan", "clock advance --to 2027-02-01", "debit ann 7 --id in-feb",
		"clock advance --to 2027-03-01", "hold create ann 1 --id in-mar")
	for line, want := range map[string]string{
		"export entries - --from 2027-02-01":                             "feb mar",
		"export entries - --until 2027-02-01":                            "jan",
		"export entries - --from 2027-02-01 --until 2027-03-01":          "feb",
		"export entries - --from 2027-02-01 --timezone America/New_York": "mar",
		"export entries - --from 2027-02-01 --until 4 --member node-1":   "feb",
		"export entries - --member node-1":                               "jan feb mar",
		"export entries - --from 2028-01-01":                             "",
		"statement ann -o csv --before 2027-02-01":                       "jan",
		"statement ann -o csv --forward --kind credit,debit":             "jan feb",
		"watch --after 0 --to-newest --kind credit,debit":                "jan feb",
	} {
		var got []string
		for _, found := range regexp.MustCompile(`\bin-(\w+).*`).FindAllStringSubmatch(e.exits(0, line), -1) {
			got = append(got, found[1])
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s has the entries of %q, want %q", line, got, want)
		}
	}
	e.exits(2, "export entries - --from 2027-03-01 --until 2027-02-01", "must be later")
	e.exits(2, "export entries - --from 2027-03-01 --month 2027-02", "cannot be used together")
	e.exits(2, "watch --to-newest --kind credit,", "want one of")
	e.exits(0, "usage ann --month 2027-02 --per account -o csv", "child", "7.00")
	e.exits(0, "report --month 2027-02 --from node-1", "as --member node-1", "93.00")
	e.exits(2, "backup --member node-9 "+filepath.Join(t.TempDir(), "b"), "The members are")
}
