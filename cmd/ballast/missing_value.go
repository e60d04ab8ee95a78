package main

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
)

// checkValuesGiven refuses a flag whose value would be another flag of the same command. A script
// with an empty variable writes "--id --overrun", and all its charges would then share one id. It
// reads the words themselves, because parsed flags do not show whether a value followed "=".
func checkValuesGiven(root *cobra.Command, args []string) error {
	cmd, words, _ := root.Find(args) // running the command reports an unknown one
	if cmd == nil || cmd == root {
		return nil
	}
	for i := 0; i+1 < len(words) && words[i] != "--"; i++ {
		f := flagIn(cmd, words[i])
		if f == nil || f.NoOptDefVal != "" || strings.Contains(words[i], "=") {
			continue
		}
		i++
		next, _, hasValue := strings.Cut(words[i], "=")
		if flagIn(cmd, next) == nil && next != "--help" && next != "-h" {
			continue
		}
		meant := next
		if hasValue { // which may be a password
			meant += "=..."
		}
		return cli.Usagef("--%s has no value, because the next word is the flag %s. Is a variable empty? "+
			"If you mean that word as the value, write --%[1]s=%[3]s", f.Name, next, meant)
	}
	return nil
}

// flagIn returns the command's flag that a word such as --id, --id=7 or -o names, or nil.
func flagIn(cmd *cobra.Command, word string) *pflag.Flag {
	word, _, _ = strings.Cut(word, "=")
	if name, isLong := strings.CutPrefix(word, "--"); isLong {
		return cmd.Flag(name)
	}
	if len(word) != 2 || word[0] != '-' {
		return nil
	}
	if f := cmd.Flags().ShorthandLookup(word[1:]); f != nil {
		return f
	}
	return cmd.InheritedFlags().ShorthandLookup(word[1:])
}
