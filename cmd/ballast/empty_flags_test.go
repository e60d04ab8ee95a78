package main

import (
	"strings"
	"testing"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
)

// A script with an unset variable must not get more than it has asked for.
func TestAnEmptyFlagDoesNotSelectEverything(t *testing.T) {
	f, s := start(t)
	f.open("alice", 0, 0)
	for _, line := range []string{
		"token create shop --ledger=", "account list --ledger=", "account list --prefix=", "balance alice --at=", "code list --ledger=",
		"topup list --account=", "watch --to-newest --ledger=", "watch --to-newest --code=", "watch --to-newest --after=",
		"statement alice --from=", "statement alice --until=", "statement alice --until=1970-01-01T00:00:00Z", "usage alice --month=",
		"reconcile books.csv --ledger usd --at=", "export accounts --ledger=", "export entries --ledger=", "export accounts --at=",
		"sink webhook --ledger=",
	} {
		words := strings.Fields(line)
		flag, _, _ := strings.Cut(words[len(words)-1], "=")
		if r := s.run(words...); r.code != cli.ExitUsage || !strings.Contains(r.err, flag) {
			t.Errorf("%s: exit %d\n%s", line, r.code, r.err)
		}
	}
}

func TestTheIDOfAClosedAccountCannotBeUsed(t *testing.T) {
	f, s := start(t)
	f.open("alice", 0, 0).Closed = true
	r := s.run("account", "create", "alice", "--ledger", "usd")
	if r.code != cli.ExitFailed || !strings.Contains(r.err, "it is closed") || strings.Contains(r.err, "nothing more to do") {
		t.Errorf("exit %d\n%s", r.code, r.err)
	}
}
