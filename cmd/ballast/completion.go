package main

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/cmd/ballast/internal/clustercmd"
)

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
	"member": clustercmd.MemberNames, "old": clustercmd.MemberNames,
	"period": periodNames,
}

// asksForCompletions reports whether a shell may have sent a command line. Other commands skip
// addCompletions, which takes longer than building all commands.
func asksForCompletions(args []string) bool {
	return slices.Contains(args, cobra.ShellCompRequestCmd) || slices.Contains(args, cobra.ShellCompNoDescRequestCmd)
}

// addCompletions makes shells offer accounts, ledgers and members for every argument and flag that
// takes one.
func addCompletions(a *cli.App, cmd *cobra.Command) {
	for _, child := range cmd.Commands() {
		if names := argumentNames(child.Use); len(names) > 0 {
			child.ValidArgsFunction = func(_ *cobra.Command, given []string, prefix string) ([]string, cobra.ShellCompDirective) {
				if len(given) >= len(names) && !strings.Contains(child.Use, "...") {
					return nil, cobra.ShellCompDirectiveNoFileComp
				}
				return complete(a, names[min(len(given), len(names)-1)], prefix)
			}
		}
		child.LocalFlags().VisitAll(func(f *pflag.Flag) {
			name, _ := pflag.UnquoteUsage(f)
			if completers[name] == nil || !strings.HasPrefix(f.Value.Type(), "string") {
				return
			}
			// It fails only if the flag already has a completion.
			_ = child.RegisterFlagCompletionFunc(f.Name, func(_ *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
				return complete(a, name, prefix)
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
func complete(a *cli.App, name, prefix string) ([]string, cobra.ShellCompDirective) {
	if strings.HasPrefix(name, "file") {
		return nil, cobra.ShellCompDirectiveDefault // the shell completes file names itself
	}
	look := completers[name]
	if look == nil {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	c, err := a.Connect()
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

// addCompletion adds cobra's own completion command. For an unknown shell, cobra only shows the
// help; addCompletion makes it report the mistake, like the other commands.
func addCompletion(root *cobra.Command) {
	root.SetCompletionCommandGroupID("Cluster")
	root.InitDefaultCompletionCmd()
	for _, child := range root.Commands() {
		if child.Name() == "completion" {
			child.Args, child.RunE, child.Short, child.Long = cobra.ArbitraryArgs, cli.ChooseVerb, "Complete commands and names in your shell", ""
		}
	}
}
