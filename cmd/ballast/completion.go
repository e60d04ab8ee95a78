package main

import (
	"context"
	"regexp"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/client"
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
	"member": memberNames, "old": memberNames,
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
