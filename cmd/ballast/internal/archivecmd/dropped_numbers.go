package archivecmd

import (
	"context"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func newDroppedNumbersCommand(a *cli.App) *cobra.Command {
	var after uint64
	cmd := &cobra.Command{
		Use:   "numbers HIGHEST",
		Short: "State the old history's last entry, after a planned move",
		Long: "After a restore or a recovery, a reversal by a new entry's number needs made_by, because callers may have the same " +
			"number from the lost history. If you know that history's last entry, give it as HIGHEST: higher numbers then work alone. " +
			"Never guess it. The guard may stay on for good (" + droppedPage + ").",
		Example: "  ballast dropped numbers 81233",
		Args:    cli.Args("HIGHEST"),
	}
	cmd.Flags().Uint64Var(&after, "after", 0, "for a history that was given up: the last `entry` that both have")
	cmd.RunE = a.Connected(func(ctx context.Context, c *client.Client, args []string) error {
		highest, err := strconv.ParseUint(args[0], 10, 64)
		if err != nil {
			return cli.Usagef("HIGHEST %q: it must be a sequence number", args[0])
		}
		request := &ballastv1.SetLostNumbersRequest{Highest: highest}
		if cmd.Flags().Changed("after") {
			request.After = &after
		}
		if _, err := c.CommittedIndex(ctx); err != nil { // it waits for members that have just started
			return err
		}
		if err := c.Operator().SetLostNumbers(ctx, request); err != nil {
			return cli.OperatorError(err)
		}
		a.Note("Entries after %d can be reversed by their number alone.", highest)
		g := &render.Grid{Columns: []render.Column{{Name: "highest", Right: true}}}
		g.Add(fmt.Sprint(highest))
		return a.Write(g, map[string]uint64{"highest": highest})
	})
	return cmd
}
