package rediscmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/migrate/redismove"
)

func newUnfenceCommand(a *cli.App) *cobra.Command {
	var f serverFlags
	var dir string
	cmd := &cobra.Command{
		Use:   "unfence",
		Short: "Let Redis take writes after the move",
		Long: "Lift the fence on Redis and its replicas after the move is finished, also in their configuration files. Money that\n" +
			"a forgotten program then books in Redis never reaches Ballast.",
		Example: "  ballast redis move unfence --connect redis://old --ledger usd",
		Args:    cli.Args(),
	}
	f.add(cmd)
	addDirFlag(cmd, &dir)
	cmd.RunE = a.Connected(func(ctx context.Context, c *client.Client, _ []string) error {
		o, err := f.options(a, dir)
		if err != nil {
			return err
		}
		answer, err := redismove.Unfence(ctx, c, o)
		if err != nil {
			return err
		}
		return showOutcome(a, "unfenced: Redis takes writes, also to the old balances.", answer)
	})
	return cmd
}
