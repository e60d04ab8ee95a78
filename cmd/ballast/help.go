package main

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/render"
)

const rootHelp = `Exit codes: 0 done; 1 refused or failed; 2 wrong usage; 3 unavailable, nothing was done; 4 unknown: retry
with the same --id;
5 books differ; 6 not compared.`

// writeHelp shows a command's help, short enough for one screen.
func writeHelp(cmd *cobra.Command, _ []string) { fmt.Fprint(cmd.OutOrStdout(), helpOf(cmd)) }

func helpOf(cmd *cobra.Command) string {
	var b strings.Builder
	b.WriteString(fill(cmp.Or(cmd.Long, cmd.Short)) + "\n")
	switch {
	case !cmd.HasParent():
	case cmd.HasAvailableSubCommands() && !cmd.HasExample():
		b.WriteString("\nUsage:\n  " + cmd.CommandPath() + " COMMAND\n")
	default:
		b.WriteString("\nUsage:\n  " + usageOf(cmd) + "\n")
	}
	if cmd.HasExample() {
		b.WriteString("\nExamples:\n" + cmd.Example + "\n")
	}
	for _, group := range cmd.Groups() {
		b.WriteString(commandsOf(cmd, group.Title, group.ID))
	}
	if len(cmd.Groups()) == 0 {
		b.WriteString(commandsOf(cmd, "Commands:", ""))
	}
	b.WriteString(flagsOf(cmd.LocalFlags()))
	if cmd.HasParent() {
		b.WriteString("\nFlags of all commands, such as -o json: ballast --help\n")
	} else {
		b.WriteString("\n" + fill(rootHelp) + "\n")
	}
	return b.String()
}

func usageOf(cmd *cobra.Command) string { return strings.TrimSuffix(cmd.UseLine(), " [flags]") }

// commandsOf lists the commands of a group, in the order in which they were added.
func commandsOf(cmd *cobra.Command, title, group string) string {
	var lines []string
	var others []string
	for _, child := range cmd.Commands() {
		switch {
		case !child.IsAvailableCommand(), child.GroupID != group, child.Name() == "help":
		case slices.Contains(rareCommands, child.CommandPath()):
			others = append(others, child.Name())
		default:
			lines = append(lines, fmt.Sprintf("  %-*s %s\n", cmd.Commands()[0].NamePadding(), child.Name(), child.Short))
		}
	}
	if lines == nil {
		return ""
	}
	if len(others) > 0 {
		lines = append(lines, "  "+strings.ReplaceAll(fill("and "+strings.Join(others, ", ")), "\n", "\n  ")+"\n")
	}
	return "\n" + title + "\n" + strings.Join(lines, "")
}

// rareCommands are those that the main help only names, to fit one screen.
var rareCommands = []string{
	"ballast operation", "ballast watch", "ballast settings", "ballast apply", "ballast reconcile", "ballast sink", "ballast leader",
	"ballast code", "ballast snapshot", "ballast certs", "ballast token", "ballast clock", "ballast audit", "ballast redis",
	"ballast archive", "ballast backup", "ballast debug", "ballast bench", "ballast completion", "ballast usage", "ballast members",
}

// rare marks flags that few people need. The help only names them; the page of the documentation
// explains them.
const rare = "rare"

func markRare(flags *pflag.FlagSet, page string, names ...string) {
	for _, name := range names {
		// Fails for unknown names; TestHelpFitsTheScreen notices.
		_ = flags.SetAnnotation(name, rare, []string{page})
	}
}

func flagsOf(flags *pflag.FlagSet) string {
	common := pflag.NewFlagSet("", pflag.ContinueOnError)
	var others, pages []string
	flags.VisitAll(func(f *pflag.Flag) {
		switch {
		case f.Hidden, f.Name == "help", f.Name == "version":
		case f.Annotations[rare] != nil:
			others = append(others, "--"+f.Name)
			if page := f.Annotations[rare][0]; !slices.Contains(pages, page) {
				pages = append(pages, page)
			}
		default:
			common.AddFlag(plain(f))
		}
	})
	text := ""
	if common.HasFlags() {
		text = "\nFlags:\n" + common.FlagUsagesWrapped(render.Width)
	}
	if len(others) > 0 {
		text += "\n" + fill(fmt.Sprintf("More flags, described in %s: %s", strings.Join(pages, " and "), strings.Join(others, ", "))) + "\n"
	}
	return text
}

// plain makes the help say "number" instead of Go's uint32.
func plain(f *pflag.Flag) *pflag.Flag {
	shown := *f
	if f.Name == "endpoints" {
		shown.DefValue = "" // too long; docs/reference/cli.md has it
	}
	switch kind := f.Value.Type(); {
	case kind == "uintSlice":
		shown.DefValue, shown.Value = "", plainNumber{f.Value}
	case kind == "int", strings.HasPrefix(kind, "uint"):
		shown.Value = plainNumber{f.Value}
	}
	return &shown
}

type plainNumber struct{ pflag.Value }

func (plainNumber) Type() string { return "number" }

// fill wraps the paragraphs of a text to the screen's width. Indented lines stay as they are.
func fill(text string) string {
	var lines []string
	open := false // the next line may continue the last one
	for line := range strings.SplitSeq(text, "\n") {
		if line == "" || line[0] == ' ' {
			lines, open = append(lines, line), false
			continue
		}
		for _, word := range strings.Fields(line) {
			if last := len(lines) - 1; open && len(lines[last])+1+len(word) <= render.Width {
				lines[last] += " " + word
				continue
			}
			lines, open = append(lines, word), true
		}
	}
	return strings.Join(lines, "\n")
}

// aliases are other names that people try for a command, and names from earlier versions. The help
// shows one name for each.
var aliases = map[string][]string{"list": {"ls"}, "get": {"show"}, "reverse": {"refund"}, "unfreeze": {"thaw"}}

// shortcuts returns hidden commands for what people type first, such as "ballast show alice".
func shortcuts(a *app) []*cobra.Command {
	named := func(name string, cmd *cobra.Command) *cobra.Command {
		_, arguments, _ := strings.Cut(cmd.Use, " ")
		cmd.Use = strings.TrimSpace(name + " " + arguments)
		return hidden(cmd)
	}
	return []*cobra.Command{
		named("ls", newAccountListCommand(a)), named("show", newAccountGetCommand(a)), named("activity", newAccountActivityCommand(a)),
		named("freeze", newAccountFreezeCommand(a)), named("unfreeze", newAccountUnfreezeCommand(a)),
	}
}

// otherWords are words for which there is a command with another name. An error suggests it.
var otherWords = map[string][]string{
	"accounts": {"account list"}, "users": {"account list"}, "ledgers": {"ledger list"}, "holds": {"hold list"},
	"grants": {"grant list"}, "budget": {"account budget", "account cap"}, "plan": {"allowance set", "cluster plan"},
	"deposit": {"credit"}, "add": {"credit"}, "withdraw": {"debit"}, "charge": {"debit"}, "pay": {"debit", "transfer"}, "send": {"transfer"},
	"move": {"transfer"}, "reserve": {"hold create"}, "authorize": {"hold create"}, "undo": {"reverse"},
	"history": {"account activity", "statement"}, "entries": {"statement"}, "search": {"find"}, "health": {"status"}, "info": {"status"},
}

// usualVerbs are suggested to people who leave out the verb, as in "ballast hold alice 5".
var usualVerbs = map[string]string{
	"hold": "hold create", "account": "account get", "operation": "operation get", "grant": "grant create", "allowance": "allowance set",
}

func addAliases(cmd *cobra.Command) {
	for _, child := range cmd.Commands() {
		child.Aliases = append(child.Aliases, aliases[child.Name()]...)
		addAliases(child)
	}
}

// hidden hides a command from the help, because it is another name for a listed one.
func hidden(cmd *cobra.Command) *cobra.Command {
	cmd.Hidden = true
	return cmd
}

const (
	// completionTimeout limits how long a shell waits for the cluster.
	completionTimeout = time.Second
	// maxCompletions limits the offered accounts, because there may be millions.
	maxCompletions = 100
)

// completers look up the names that a shell can offer. The key is how the help names the value:
// ACCOUNT, or --to account.
var completers = map[string]func(ctx context.Context, c *client.Client, prefix string) []string{
	"account": accountNames, "from": accountNames, "to": accountNames,
	"ledger": ledgerNames,
	"member": memberNames, "old": memberNames,
	"period": periodNames,
}

// addCompletions makes shells offer accounts, ledgers and members for every argument and flag that
// takes one.
func addCompletions(a *app, cmd *cobra.Command) {
	for _, child := range cmd.Commands() {
		if names := argumentNames(child.Use); len(names) > 0 {
			child.ValidArgsFunction = func(_ *cobra.Command, given []string, prefix string) ([]string, cobra.ShellCompDirective) {
				if len(given) >= len(names) && !strings.Contains(child.Use, "...") {
					return nil, cobra.ShellCompDirectiveNoFileComp
				}
				return a.complete(names[min(len(given), len(names)-1)], prefix)
			}
		}
		child.LocalFlags().VisitAll(func(f *pflag.Flag) {
			name, _ := pflag.UnquoteUsage(f)
			if completers[name] == nil || !strings.HasPrefix(f.Value.Type(), "string") {
				return
			}
			// It fails only if the flag already has a completion.
			_ = child.RegisterFlagCompletionFunc(f.Name, func(_ *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
				return a.complete(name, prefix)
			})
		})
		addCompletions(a, child)
	}
}

var argumentName = regexp.MustCompile(`^\[?([A-Z][A-Z:|/=-]*)(?:\.\.\.)?\]?$`)

// argumentNames returns the names of a command's arguments in lower case. A word after a flag is
// the flag's value.
func argumentNames(use string) (names []string) {
	words := strings.Fields(use)
	for i, word := range words {
		if m := argumentName.FindStringSubmatch(word); m != nil && !strings.Contains(words[i-1], "--") {
			names = append(names, strings.ToLower(m[1]))
		}
	}
	return names
}

// complete offers nothing if the cluster does not answer in time.
func (a *app) complete(name, prefix string) ([]string, cobra.ShellCompDirective) {
	if strings.HasPrefix(name, "file") {
		return nil, cobra.ShellCompDirectiveDefault // the shell completes file names itself
	}
	look := completers[name]
	if look == nil {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	c, err := a.connect()
	if err != nil {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	ctx, cancel := context.WithTimeout(context.Background(), completionTimeout)
	defer cancel()
	return look(ctx, c, prefix), cobra.ShellCompDirectiveNoFileComp
}

func accountNames(ctx context.Context, c *client.Client, prefix string) (names []string) {
	for account, err := range c.ListAccounts(ctx, client.Filter{Prefix: prefix}, client.Stale(), client.WithPageSize(maxCompletions)) {
		if err != nil || len(names) == maxCompletions {
			break
		}
		names = append(names, account.GetId())
	}
	return names
}

func periodNames(context.Context, *client.Client, string) []string {
	return []string{"day", "week", "month", "year"}
}

func ledgerNames(ctx context.Context, c *client.Client, prefix string) (names []string) {
	ledgers, _ := c.Ledgers(ctx, client.Stale()) // without an answer there is nothing to offer
	for _, l := range ledgers {
		if strings.HasPrefix(l.GetName(), prefix) {
			names = append(names, l.GetName())
		}
	}
	return names
}

func memberNames(ctx context.Context, c *client.Client, prefix string) (names []string) {
	for _, m := range viewStatus(c.Operator().StatusOfAll(ctx)).Members {
		if strings.HasPrefix(m.Name, prefix) {
			names = append(names, m.Name)
		}
	}
	return names
}
