package main

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
)

// correction is a mix-up that has only one reading. Commands that change the cluster have none.
type correction struct {
	// commands are separated by commas.
	commands, flag string
	given          valueKind
	// meant returns flags and their values in turn.
	meant func(value string) []string
}

// labelList is stricter than twoLabels, because a label's value may contain a comma.
var labelList = matching("a list", `^[a-z][a-z0-9._-]*=[^,= ]+(,[a-z][a-z0-9._-]*=[^,=]+)+$`)

// numberedMember is stricter than aMember, which also fits periods such as q4 and dec-2026.
var numberedMember = matching(aMember.name, `^[a-z]+-\d$`)

var corrections = []correction{
	{"statement", "before", aTime, asFlag("--until")},
	{"report", "from", numberedMember, asFlag("--member")},
	{"archive verify", "until", aNumber, asFlag("--until-sequence")},
	{listing, "label", labelList, asLabels},
	{"certs issue", "client", aPair, asTwoFlags("--client", "--role")},
	{"certs issue", "member", aPair, asTwoFlags("--member", "--host")},
}

func asFlag(flag string) func(string) []string {
	return func(value string) []string { return []string{flag, value} }
}

func asTwoFlags(first, second string) func(string) []string {
	return func(pair string) []string {
		name, value, _ := strings.Cut(pair, "=")
		return []string{first, name, second, value}
	}
}

func asLabels(list string) (words []string) {
	for label := range strings.SplitSeq(list, ",") {
		words = append(words, "--label", label)
	}
	return words
}

// correctMixUps returns the command line that was meant, and says what it has changed.
func correctMixUps(a *cli.App, root *cobra.Command, args []string) []string {
	cmd, _, _ := root.Find(args) // running the command reports an unknown one
	given := flagsWithValues(cmd, args)
	warnOfRepeats(a, given)
	var corrected []string
	copied := 0
	for _, g := range given {
		if meant := g.meant(cmd); meant != nil && !g.collides(meant, given) {
			a.Note("Reading %s as %s.", shellLine(args[g.start:g.end]), shellLine(meant))
			corrected = slices.Concat(corrected, args[copied:g.start], meant)
			copied = g.end
		}
	}
	if corrected == nil {
		return args
	}
	return append(corrected, args[copied:]...)
}

// warnOfRepeats names the flags that lose a value. Scripts override --timeout and -o on purpose.
func warnOfRepeats(a *cli.App, given []givenFlag) {
	earlier := map[string]string{}
	for _, g := range given {
		_, isList := g.Value.(pflag.SliceValue)
		_, isRefused := g.Value.(once)
		if text, seen := earlier[g.Name]; seen && text != g.text && !isList && !isRefused && g.Name != "timeout" && g.Name != "output" {
			advice := map[string]string{"endpoints": " To give several addresses, separate them with commas."}[g.Name]
			a.Note("warning: --%s is repeated, and only its last value is used.%s", g.Name, advice)
		}
		earlier[g.Name] = g.text
	}
}

// meant returns the words that replace the flag, or nil.
func (g givenFlag) meant(cmd *cobra.Command) []string {
	for _, c := range corrections {
		if c.flag == g.Name && isAmong(cmd, c.commands) && c.given.fits(g.text) {
			return c.meant(g.text)
		}
	}
	return nil
}

// collides reports whether a flag that takes one value would get two, so that one would be lost.
func (g givenFlag) collides(meant []string, given []givenFlag) bool {
	return slices.ContainsFunc(given, func(other givenFlag) bool {
		_, repeatable := other.Value.(pflag.SliceValue)
		return other != g && !repeatable && slices.Contains(meant, "--"+other.Name)
	})
}

func shellLine(words []string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = cli.ShellWord(word)
	}
	return strings.Join(quoted, " ")
}
