package main

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/render"
)

// spenderView is an account and what it spent, in JSON.
type spenderView struct {
	Account    string `json:"account"`
	Parent     string `json:"parent"`
	Spent      string `json:"spent"`
	SpentUnits string `json:"spent_units"`
}

type spenderList struct {
	Spenders []spenderView `json:"spenders"`
	// More means that --limit has left some out.
	More bool      `json:"more"`
	Read *readView `json:"read,omitempty"`
}

func newAccountSpendersCommand(a *cli.App) *cobra.Command {
	var read readFlags
	var when periodFlags
	var limit uint
	cmd := &cobra.Command{
		Use:   "spenders ACCOUNT",
		Short: "Rank the accounts below an account by what they spent",
		Long: "List the accounts at any depth below an account that have spent, the most first. Refunds are taken off. " +
			"Without a period, all time counts.",
		Example: "  ballast account spenders acme --month 2027-01 --limit 10",
		Args:    cli.Args("ACCOUNT"),
	}
	cmd.RunE = a.Connected(func(ctx context.Context, c *client.Client, args []string) error {
		p, err := when.period()
		if err != nil {
			return err
		}
		list := spenderList{Spenders: []spenderView{}}
		g := &render.Grid{Columns: []render.Column{{Name: "account"}, {Name: "parent"}, {Name: "spent", Right: true}}}
		for spender, err := range c.ListSpenders(ctx, args[0], p, read.options()...) {
			if err != nil {
				return accountError(err, args[0])
			}
			list.More = limit > 0 && uint(len(list.Spenders)) == limit
			if list.More {
				break
			}
			v := spenderView{Account: spender.GetAccount(), Parent: spender.GetParent()}
			v.Spent, v.SpentUnits = denomination{scale: spender.GetScale()}.withUnits(spender.GetSpent())
			g.Add(v.Account, v.Parent, v.Spent)
			list.Spenders = append(list.Spenders, v)
		}
		list.Read = read.viewIfStale()
		if err := read.write(a, g, list); err != nil || !list.More {
			return err
		}
		a.Note("More accounts have spent. To see all of them, leave out --limit.")
		return nil
	})
	when.addFlags(cmd.Flags(), "what was spent in")
	when.addBounds(cmd.Flags())
	cmd.Flags().UintVar(&limit, "limit", 0, "show at most this `number` of accounts (default: all)")
	read.addFlags(cmd.Flags())
	return cmd
}
