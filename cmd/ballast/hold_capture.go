package main

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
)

func newHoldCaptureCommand(a *app) *cobra.Command {
	var flags operationFlags
	var capture client.Capture
	cmd := &cobra.Command{
		Use:   "capture HOLD [AMOUNT]",
		Short: "Debit a hold, fully or in part",
		Long: "Debit all of a hold, or AMOUNT. That ends the hold and releases the rest. A hold that was created with --in-parts " +
			"stays open until --last, or until nothing is left.",
		Example: "  ballast hold capture ride-4711 45.50 --to taxi-17",
		Args:    args("HOLD", "[AMOUNT]"),
	}
	cmd.RunE = a.bounded(func(ctx context.Context, c *client.Client, args []string) error {
		_, d, err := ofHold(ctx, c, args[0])
		if d, err = flags.ofRepeat(ctx, c, d, err); err != nil {
			return err
		}
		if len(args) > 1 {
			if capture.Amount, err = d.parsePositive("amount", args[1]); err != nil {
				return err
			}
		}
		op := client.NewCaptureHold(args[0], capture)
		if err := flags.apply(c, op); err != nil {
			return err
		}
		return a.submit(ctx, c, &flags, op, d)
	})
	cmd.Flags().StringVar(&capture.To, "to", "", "`account` to credit (default: the money leaves the ledger)")
	cmd.Flags().BoolVar(&capture.Last, "last", false, "end a hold in parts and release the rest")
	flags.addFlags(cmd.Flags())
	return cmd
}
