package main

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/feature"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/refusal"
)

// Each gap in the table of refusals has a value, or is a flag or a command.
func TestRefusalsNameWhatExists(t *testing.T) {
	table, err := os.ReadFile("../../internal/opinfo/refusals.go")
	if err != nil {
		t.Fatal(err)
	}
	known := map[string]bool{"AMOUNT": true}
	for commands := []*cobra.Command{newRoot(&cli.App{})}; len(commands) > 0; commands = commands[1:] {
		known[commands[0].CommandPath()] = true
		commands[0].Flags().VisitAll(func(f *pflag.Flag) { known["--"+f.Name] = true })
		commands = append(commands, commands[0].Commands()...)
	}
	arguments := regexp.MustCompile(` (ACCOUNT|'').*`)
	for _, name := range regexp.MustCompile(`\[([a-z_]+)\]`).FindAllStringSubmatch(string(table), -1) {
		if word := arguments.ReplaceAllString(spell(&refusal.Refused{}, name[1]), ""); !known[word] {
			t.Errorf("%s is spelled %q, which is no flag or command", name[0], word)
		}
	}
	for number, name := range ballastv1.ResultCode_name {
		filled := map[string]bool{} // by pattern: whether some kind of operation has all its values
		for i := range opinfo.Kinds().Len() {
			r := refusal.Refused{Op: &ballastv1.Operation{}, Result: &ballastv1.Result{Code: ballastv1.ResultCode(number)}}
			r.Op.ProtoReflect().Mutable(opinfo.Kinds().Get(i))
			pattern := opinfo.OfRefusal(r.Op, r.Result).Cause
			filled[pattern] = filled[pattern] || !strings.Contains(r.Explain().Cause, "{")
		}
		for pattern, ok := range filled {
			if !ok {
				t.Errorf("%s: no operation has the values for %q", name, pattern)
			}
		}
	}
}

func TestARefusedOverrunNamesTheCharge(t *testing.T) {
	s := startAtVersion(t, feature.OldestServed)
	s.do("credit ann 1.00")
	s.says("debit ann 3 --overrun", "would pass is 1.00", "an overrun needs a stated debt limit", "use ballast charge")
	s.do("hold create ann 1.00 --id job")
	s.says("hold capture job 3 --overrun", `use ballast charge with --hold "job"`)
	s.says("hold capture job 3 --overrun --to bob", "an overrun needs a stated debt limit", "not ballast charge")
}

func TestAFrozenAccountSaysThatAHoldIsUnknown(t *testing.T) {
	s := startAtVersion(t, feature.OldestServed)
	s.do("credit ann 1.00", "hold create ann 1.00 --id job", "account freeze ann")
	s.says("charge ann 0.10 --hold nosuch", `no hold "nosuch" is known`, "Check the id of the hold", "with the same --hold",
		"not --retry-refused")
	s.says("charge ann 0.10 --hold job", "not no hold")
}
