package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/internal/runas"
)

// Args requires the named arguments. If the last name ends in "...", it stands for one or more. If
// it is in brackets, it is optional.
func Args(names ...string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, given []string) error {
		least, most := 0, len(names)
		for _, name := range names {
			if name[0] != '[' {
				least++
			}
			if strings.HasSuffix(strings.TrimSuffix(name, "]"), "...") {
				most = 1 << 20
			}
		}
		switch {
		case len(given) < least:
			return Usagef("%s is missing (usage: %s)", names[len(given)], UsageOf(cmd))
		case len(given) > most:
			return Usagef("unexpected argument %q (usage: %s)", given[most], UsageOf(cmd))
		}
		return nil
	}
}

// UsageOf returns a command's line with the names of its arguments.
func UsageOf(cmd *cobra.Command) string { return strings.TrimSuffix(cmd.UseLine(), " [flags]") }

// otherWords are words for which there is a command with another name. An error suggests it.
var otherWords = map[string][]string{
	"accounts": {"account list"}, "users": {"account list"}, "ledgers": {"ledger list"}, "holds": {"hold list"},
	"grants": {"grant list"}, "budget": {"account budget", "account cap"}, "plan": {"allowance set", "cluster plan"},
	"deposit": {"credit"}, "add": {"credit"}, "withdraw": {"debit"}, "bill": {"charge"}, "pay": {"debit", "transfer"}, "send": {"transfer"},
	"move": {"transfer"}, "reserve": {"hold create"}, "authorize": {"hold create"}, "undo": {"reverse"},
	"history": {"account history", "statement"}, "entries": {"statement"}, "health": {"status"}, "info": {"status"},
	"search": {"find", "account list --search"}, "labels": {"account label"}, "tag": {"account label"}, "bulk": {"each", "import"},
	"restore": {restoreCommands},
}

// otherVerbs is like otherWords, for a word after a noun.
var otherVerbs = map[string]string{
	"account delete": "account close", "account remove": "account close",
	"account refusals": "account activity",
	"account labels":   "account label", "account tag": "account label", "account search": "account list --search",
	"hold charge": "charge ACCOUNT AMOUNT --hold ID, hold capture", "hold settle": "charge ACCOUNT AMOUNT --hold ID, hold capture",
	"hold release": "hold void", "hold cancel": "hold void", "hold delete": "hold void",
	"account count":   "account list --count",
	"cluster join":    "members add",
	"archive restore": restoreCommands, "backup restore": restoreCommands, "snapshot restore": restoreCommands, "backup list": "archive list",
}

var restoreCommands = "cluster restore, or without a plan: " + runas.Remote("ballastd restore")

// usualVerbs are suggested to people who leave out the verb, as in "ballast hold alice 5".
var usualVerbs = map[string]string{
	"hold": "hold create", "account": "account get", "operation": "operation get", "grant": "grant create", "allowance": "allowance set",
}

// Hidden hides a command from the help, because it is another name for a listed one.
func Hidden(cmd *cobra.Command) *cobra.Command {
	cmd.Hidden = true
	return cmd
}

// Noun returns a command that has subcommands.
func Noun(name, short string, verbs ...*cobra.Command) *cobra.Command {
	cmd := &cobra.Command{Use: name, Short: short, Args: cobra.ArbitraryArgs, RunE: ChooseVerb}
	cmd.AddCommand(verbs...)
	return cmd
}

// NeedsVerb reports whether a command only groups other commands, and takes no arguments itself.
func NeedsVerb(cmd *cobra.Command) bool { return cmd.HasSubCommands() && cmd.Use == cmd.Name() }

// ChooseVerb reports a missing or unknown subcommand.
func ChooseVerb(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		cmd.SetOut(cmd.ErrOrStderr())
		if err := cmd.Help(); err != nil {
			return err
		}
		return UsageError{}
	}
	text := fmt.Sprintf("Unknown command %q.", strings.TrimPrefix(cmd.CommandPath()+" "+args[0], "ballast "))
	meant := meantBy(cmd, args[0])
	if len(meant) == 0 { // in "history alice", the noun is an everyday word
		meant = otherWords[cmd.Name()]
	}
	if len(meant) > 0 {
		text += " Did you mean: " + strings.Join(meant, ", ") + "?"
	}
	return Usagef("%s All commands: %s --help", text, cmd.CommandPath())
}

// maxSuggestions is how many commands an error suggests.
const maxSuggestions = 3

// meantBy returns the commands that the user may have meant. For "get" that is "account get". If
// there is none, it returns commands with a similar spelling.
func meantBy(cmd *cobra.Command, name string) (full []string) {
	if meant := otherWords[name]; meant != nil && !cmd.HasParent() {
		return meant
	}
	if meant := otherVerbs[cmd.Name()+" "+name]; meant != "" {
		return []string{meant}
	}
	for _, noun := range cmd.Commands() {
		for _, verb := range noun.Commands() {
			if (verb.Name() == name || verb.HasAlias(name)) && verb.IsAvailableCommand() {
				full = append(full, noun.Name()+" "+verb.Name())
			}
		}
	}
	slices.SortStableFunc(full, func(a, b string) int { // most questions are about accounts
		return cmp.Compare(strings.Index(b, "account "), strings.Index(a, "account "))
	})
	if len(full) == 0 {
		cmd.SuggestionsMinimumDistance = min(2, (len(name)+1)/3) // "get" is not "dev"
		for _, near := range cmd.SuggestionsFor(name) {
			full = append(full, strings.TrimPrefix(cmd.CommandPath()+" "+near, "ballast "))
		}
	}
	if verb := usualVerbs[cmd.Name()]; len(full) == 0 && verb != "" {
		return []string{verb}
	}
	return full[:min(len(full), maxSuggestions)]
}
