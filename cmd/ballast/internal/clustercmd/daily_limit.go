package clustercmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/render"
)

// noLimit stands in place of an amount.
const noLimit = "none"

// NewDailyLimitCommand returns "ballast ledger staff-limit".
func NewDailyLimitCommand(a *cli.App) *cobra.Command {
	var wanted string
	cmd := &cobra.Command{
		Use:   "staff-limit LEDGER",
		Short: "Show or set the daily limit for goodwill, refunds and write-offs",
		Long: "Show or set the most that each person in the console may give in this ledger on one day in UTC. " +
			"Goodwill credit, refunds and write-offs count together, over all of the person's sessions.",
		Example: "  ballast ledger staff-limit usd --daily 500.00\n  ballast ledger staff-limit usd --daily none",
		Args:    cli.Args("LEDGER"),
	}
	cmd.Flags().StringVar(&wanted, "daily", "", "the new limit: an `amount`, or none")
	cmd.RunE = a.WithTimeout(func(ctx context.Context, c *client.Client, args []string) error {
		ledger, err := c.Ledger(ctx, args[0])
		if err != nil {
			return err
		}
		if cmd.Flags().Changed("daily") {
			limit, err := parseDailyLimit(wanted, ledger.GetScale())
			if err != nil {
				return err
			}
			if err := c.Operator().SetDailyLimit(ctx, args[0], limit); err != nil {
				return cli.OperatorError(err)
			}
		}
		limit, err := c.Operator().DailyLimit(ctx, args[0])
		if err != nil {
			return cli.OperatorError(err)
		}
		text := noLimit
		if limit != nil {
			text = amount.Format(*limit, ledger.GetScale())
		}
		if limit != nil && a.CA == "" {
			a.Note("Without TLS no person can prove a name, so this limit has no effect.")
		}
		g := &render.Grid{Columns: []render.Column{{Name: "ledger"}, {Name: "daily"}}}
		g.Add(args[0], text)
		return a.Write(g, map[string]string{"ledger": args[0], "daily": text})
	})
	return cmd
}

func parseDailyLimit(text string, scale uint32) (*int64, error) {
	if text == noLimit {
		return nil, nil
	}
	units, err := amount.Parse(text, scale)
	if err != nil || units < 0 {
		return nil, cli.Usagef("--daily %q: expected the word none, or an amount of 0 or more with at most %d decimals", text, scale)
	}
	return &units, nil
}
