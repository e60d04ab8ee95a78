package main

import (
	"strings"
	"testing"

	"github.com/ballastdb/ballast/fsm"
)

func TestAStandbyStopsOneLedger(t *testing.T) {
	s := startAtVersion(t, fsm.SupportedVersion)
	s.do("ledger create eur --asset EUR --scale 2", "account create eve --ledger eur", "credit ann 20.00",
		"topup policy ann --below 10.00 --charge 50.00", "topup policy eve --below 10.00 --charge 70.00")

	s.says("ledger standby usd --off", "Nothing was changed")
	s.says("ledger standby usd --dry-run", "true", "Nothing was changed")
	s.says("ledger list", "not true")
	s.says("ledger standby uds", `there is no ledger "uds"`)

	s.says("ledger standby usd", "true", "not open top-up")
	s.says("ledger standby usd -o json", `"standby": true`, `"unchanged": true`)
	s.says("ledger list usd", "true")
	s.says("ledger list eur -o json", `"standby": false`)
	s.says("debit ann 15.00 --id job-1", "on standby (", "@usd/standby", "another cluster")
	s.says("credit ann 1.00", "on standby")
	s.says("report --ledger usd --month 2027-01 --revenue", "is on standby here")
	s.says("report --ledger eur --month 2027-01 --revenue", "not standby")
	s.do("credit eve 1.00")

	s.says("ledger standby usd --off --dry-run", "Nothing was changed")
	s.says("ledger list usd", "true")
	s.says("ledger standby usd --off", "false", "not Nothing was changed")
	s.says("ledger list", "not true")
	s.says("debit ann 15.00 --id job-1", "was on standby", "--retry-refused")
	s.do("debit ann 15.00 --id job-1 --retry-refused")

	s.says("ledger standby usd", "1 open top-up", "ballast topup list --ledger usd")
	s.says("topup list --ledger usd", "ann", "not eve")
	s.says("topup list --ledger uds", `there is no ledger "uds"`)
}

// While Redis serves, ending the standby would let both systems take money.
func TestAMoveFromRedisKeepsItsStandby(t *testing.T) {
	s := startAtVersion(t, fsm.SupportedVersion)
	s.do("ledger standby usd")
	record := func(command, phase string) {
		s.run(append(strings.Fields(command), "--reference", "redis move: "+phase)...)
	}
	record("account unfreeze @usd/standby", "switched")
	s.says("ledger standby usd", "a move from Redis")
	record("account freeze @usd/standby --credits-too", "following")
	s.says("ledger list", "true")
	s.says("ledger standby usd", "a move from Redis") // the mover would end this standby
	record("account freeze @usd/standby", "rehearsing")
	s.says("ledger standby usd --off", "a move from Redis")
	s.says("ledger list", "not true") // money moves in a rehearsal
	record("account unfreeze @usd/standby", "finished")
	s.says("ledger standby usd", "true")
}

func TestTwoClustersGiveTheirJournalsDifferentIDs(t *testing.T) {
	s := startAtVersion(t, fsm.SupportedVersion)
	s.do("credit ann 100.00")
	const journal = "report --from 2020-01-01 --until 2100-01-01 --journal "
	id := func(flags string) string {
		_, rows, _ := strings.Cut(s.run(strings.Fields(journal+flags)...).out, "\n")
		id, _, _ := strings.Cut(rows, ",")
		return id
	}
	if plain, eu := id(""), id("--journal-prefix eu"); !strings.HasPrefix(plain, "usd-") || eu != "eu-"+plain {
		t.Errorf("the ids are %q and %q", plain, eu)
	}
	if eu, us := id("--rounded --journal-prefix eu"), id("--rounded --journal-prefix us"); eu == us || len(eu) != 21 {
		t.Errorf("the short ids are %q and %q", eu, us)
	}
	s.says(journal+"--journal-prefix =eu", "begin with a letter or a digit")
	s.says("report --month 2027-01 --journal-prefix eu", "needs --journal")
}

func TestTheDryRunOfAStandbyAnswersLikeTheCommand(t *testing.T) {
	s := startAtVersion(t, fsm.SupportedVersion)
	s.do("topup policy ann --below 10.00 --charge 50.00")
	compareDryRun := func(line string) {
		t.Helper()
		preview, answer := s.run(strings.Fields(line+" --dry-run")...), s.run(strings.Fields(line)...)
		preview.err = strings.Replace(preview.err, "Nothing was changed.\n", "", 1)
		if preview != answer || answer.code != 0 {
			t.Errorf("%s: the preview is %+v, but the answer is %+v", line, preview, answer)
		}
	}
	compareDryRun("ledger standby usd")
	compareDryRun("ledger standby usd --off")
	compareDryRun("ledger standby usd") // its account exists by now
}
