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
	rows := write("rows.csv", "id,account,kind,amount\nrow-1,ann,debit,999000.00\n")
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

func TestAMissingThingNamesItsPlaceInTheManual(t *testing.T) {
	s := startAtVersion(t, fsm.SupportedVersion)
	for command, result := range map[string]string{
		"debit nobody 1":                 "unknown_account",
		"account get nobody":             "unknown_account",
		"account create x --ledger nope": "unknown_ledger",
		"ledger get nope":                "unknown_ledger",
		"code list --ledger nope":        "unknown_ledger",
		"hold capture nothing":           "unknown_hold",
		"grant revoke nothing":           "unknown_grant",
		"topup get nothing":              "unknown_top_up",
		"reverse 9999 --ledger usd":      "unknown_entry",
		"chargeback nothing":             "unknown_entry",
		"refund nothing":                 "unknown_entry",
	} {
		r := s.run(strings.Fields(command)...)
		if r.code != cli.ExitFailed || !strings.HasSuffix(r.err, "\nSee docs/reference/results.md#"+result+"\n") {
			t.Errorf("%s: exit %d, and:\n%s", command, r.code, r.err)
		}
	}
}

func TestAFinalRefusalAsksForANewID(t *testing.T) {
	s := startAtVersion(t, fsm.SupportedVersion)
	s.run("credit", "ann", "5")
	s.run("hold", "create", "ann", "1", "--id", "ride")
	r := s.run("hold", "capture", "ride", "2", "--id", "fare")
	if want := "the answer to fare is final, so a corrected command needs a new --id. Add --overrun"; !strings.Contains(r.err, want) {
		t.Errorf("want %q in:\n%s", want, r.err)
	}
}
