package e2e

import (
	"encoding/csv"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// exits runs a command, and checks its exit code and what it prints.
func (e *editor) exits(code int, line string, wants ...string) string {
	e.t.Helper()
	out, err := e.run(strings.Fields(line)...)
	got := 0
	if exit, is := errors.AsType[*exec.ExitError](err); is {
		got = exit.ExitCode()
	} else {
		must(e.t, err)
	}
	if got != code {
		e.t.Errorf("ballast %s: exit code %d, want %d:\n%s", line, got, code, out)
	}
	for _, want := range wants {
		if !strings.Contains(strings.Join(strings.Fields(out), " "), want) {
			e.t.Errorf("ballast %s: want %q in:\n%s", line, want, out)
		}
	}
	return out
}

// fileWith writes a file, and returns its path.
func (e *editor) fileWith(lines ...string) string {
	path := filepath.Join(e.t.TempDir(), "lines")
	must(e.t, os.WriteFile(path, []byte(strings.Join(lines, "\n")), 0o600))
	return path
}

func TestTheCommandLineSetsAndShowsLabels(t *testing.T) {
	e := startEditor(t)
	e.command("account", "label", "ann", "plan=pro", "name==HYPERLINK(\"x\") \u202eLtd", "trial=yes", "--id", "first")
	e.exits(0, "account label ann plan=team --remove trial --id second", "applied")
	e.exits(0, "account label ann plan=other --remove trial --id second", "applied before", "stores no values")
	e.exits(0, "account label ann plan=team", "Nothing changed")
	e.has(e.json("account get ann"), "labels.plan", "team", "labels.trial", "<nil>")
	if out := e.exits(0, "account get ann", "plan=team"); strings.Contains(out, "\u202e") {
		t.Errorf("a label can turn the terminal's text around: %q", out)
	}
	rows, err := csv.NewReader(strings.NewReader(e.exits(0, "account list -o csv"))).ReadAll()
	must(t, err)
	if cell := rows[1][slices.Index(rows[0], "labels")]; cell != "name='=HYPERLINK(\"x\") \u202eLtd' plan=team" {
		t.Errorf("the cell is %q", cell)
	}

	for line, want := range map[string]string{
		"statement ann -o wide": "set plan; removed trial", "statement ann -o json": `"removed": [ "trial" ]`,
		"account activity ann -o wide": "set plan; removed trial", "operation get second": "Labels: set plan; removed trial.",
		"watch --after 0 --to-newest": "labels: set plan; removed trial", "watch --after 0 --to-newest -o json": `"removed":["trial"]`,
	} {
		if out := e.exits(0, line, want); strings.Contains(out, "team") || strings.Contains(out, "HYPERLINK") {
			t.Errorf("ballast %s shows a value:\n%s", line, out)
		}
	}

	e.exits(0, "account create key --parent ann --label kind=key")
	e.exits(0, "account children ann", "kind=key")
	e.exits(1, "account create key --parent ann --label kind=team", "with other labels")
	e.exits(1, "credit ann 1.00 --if-label plan=pro", "does not have the labels that --if-label requires")
	e.exits(0, "credit ann 1.00 --if-label plan=team")
	group := e.fileWith(`{"set_labels": {"account": "ann", "labels": {"plan": "pro", "limit": "1.5"}}}`,
		`{"credit": {"account": "ann", "amount": 100}, "if_labels": {"plan": "pro"}}`)
	e.exits(0, "apply --if-label plan=team "+group)
	e.exits(1, "apply --if-label plan=team "+group, "line 1")
	e.exits(1, "account label ann a=1 b=1 c=1 d=1 e=1 f=1 g=1 h=1 i=1 j=1 k=1 l=1 m=1 n=1", "more than 16 labels", "--remove")
	for _, wrong := range []string{"", "plan", "plan=", "Plan=pro", "plan=a plan=b", "plan=a --remove plan"} {
		e.exits(2, "account label ann "+wrong)
	}
}

func TestOneSelectionServesListsExportsAndReports(t *testing.T) {
	e := startEditor(t)
	e.commands("account create c-bob --ledger usd --floor -50 --label plan=pro --label name=Bobcat",
		"account create c-cat --ledger usd --label plan=pro", "account create dan --ledger usd",
		"credit ann 100", "debit ann 7", "debit c-bob 20", "grant create c-cat 50 --expires 40d", "debit c-cat 1", "account freeze ann",
		"account close dan", "clock advance 35d")
	all := []string{"ann", "c-bob", "c-cat", "dan"}
	for flags, want := range map[string]string{
		"--label plan=pro": "c-bob c-cat", "--label plan=pro --label name=Bobcat": "c-bob", "--search BCA": "c-bob",
		"--status frozen": "ann", "--status in-debt": "c-bob", "--status closed": "dan", "--expires-before 7d": "c-cat",
		"--expires-before 2027-02-09": "", "--prefix c-": "c-bob c-cat", "--below 40 --ledger usd": "c-bob",
		"--label plan=pro,name=Bobcat": "c-bob",
	} {
		for _, command := range []string{
			"account list -o csv", "export accounts -", "export accounts - --month 2027-01", "report --month 2027-01 -o csv",
		} {
			var got []string
			for line := range strings.Lines(e.exits(0, command+" "+flags)) {
				if id, _, _ := strings.Cut(line, ","); slices.Contains(all, id) {
					got = append(got, id)
				}
			}
			if strings.Join(got, " ") != want {
				t.Errorf("%s %s has %q, want %q", command, flags, got, want)
			}
		}
	}
	e.has(e.json("account list --count --label plan=pro"), "count", "2")
	e.exits(1, "account list --count --ledger eur", "no ledger")
	for _, command := range []string{"report", "report --revenue", "export accounts -"} {
		e.exits(0, command+" --month 2027-01 --label plan=pro", "match --label plan=pro", "today's labels")
	}
	e.exits(0, "report --month 2027-01 --label plan=pro -o json", `"warnings":["This covers only`)
	e.has(e.json("report --month 2027-01 --revenue --label plan=pro"), "currencies.0.earned", "21.00")
	e.exits(0, "report --month 2027-01 --journal --label plan=pro", "usd-2027-01-31-USD-") // not the id of the whole month
	top := e.exits(0, "report --month 2027-01 --top 2 -o csv", "spent the most")
	if bob := strings.Index(top, "c-bob,"); bob < 0 || bob > strings.Index(top, "ann,") || strings.Contains(top, "c-cat") {
		t.Errorf("want c-bob and then ann:\n%s", top)
	}
	for _, wrong := range []string{
		"--top 0", "--top 2 --revenue", "--status idle", "--status frozen --status in-debt",
	} {
		e.exits(2, "report --month 2027-01 "+wrong)
	}
}
