package main

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

func newRefundCommand(a *cli.App) *cobra.Command {
	var flags reverseFlags
	var whole referenceRefundFlags
	cmd := &cobra.Command{
		Use:   "refund CHARGE [AMOUNT]",
		Short: "Give back a charge, fully or in part",
		Long: "Give back all that is left of a charge, or AMOUNT of it. CHARGE is the --hold or --id that you gave ballast charge, " +
			"or the id of a debit, a transfer, a capture or its hold. A capture comes back with its overrun. " +
			"With --ledger, this is ballast reverse, and takes a sequence number.\n\n" +
			"With --of-reference and --account instead of CHARGE, it gives back what is left of all charges with that reference. " +
			"A repeat with the same --id finishes an interrupted refund, and leaves newer charges alone.",
		Example: "  ballast refund order-17 12.00 --id return-1\n  ballast refund --of-reference run-97 --account ann --id ticket-1",
		Args: func(cmd *cobra.Command, args []string) error {
			if whole.isGiven() {
				return whole.check(cmd, args)
			}
			return cli.Args("CHARGE", "[AMOUNT]")(cmd, args)
		},
	}
	refundReference := a.Connected(func(ctx context.Context, c *client.Client, _ []string) error {
		return whole.refund(ctx, cmd, a, c, &flags.operationFlags)
	})
	refundCharge := a.WithTimeout(func(ctx context.Context, c *client.Client, args []string) error {
		if cmd.Flags().Changed("ledger") {
			return flags.reverse(ctx, a, c, args)
		}
		d, err := ofCharge(ctx, c, args[0])
		if d, err = flags.ofRepeat(ctx, c, d, err); err != nil {
			return err
		}
		op := client.NewRefund(args[0])
		if len(args) > 1 {
			units, err := d.parsePositive("amount", args[1])
			if err != nil {
				return err
			}
			op = client.NewRefundPart(args[0], units)
		}
		if err := applyAndSubmit(ctx, a, c, &flags.operationFlags, op, d); err != nil {
			return err
		}
		tellGroup(ctx, a, c, args[0])
		return nil
	})
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if whole.isGiven() {
			return refundReference(cmd, args)
		}
		return refundCharge(cmd, args)
	}
	whole.addFlags(cmd)
	flags.addFlags(cmd.Flags())
	for _, name := range []string{"ledger", "in-parts", "made-by"} {
		cmd.Flags().Lookup(name).Hidden = true
		cmd.Flags().Lookup(name).Usage = "only with a sequence number: see ballast help reverse"
	}
	return cmd
}

func ofCharge(ctx context.Context, c *client.Client, id string) (denomination, error) {
	e, expired, err := activity.EntryOfCharge(ctx, c, id)
	if expired {
		err = fmt.Errorf(activity.ChargeExpired, id) //nolint:staticcheck // HTTP shows the same sentences
	} else if e == nil && err == nil {
		err = noSuchCharge(ctx, c, id)
	}
	return denomination{ledger: e.GetLedger(), scale: e.GetScale()}, err
}

// noSuchCharge explains an id that is not a charge's.
func noSuchCharge(ctx context.Context, c *client.Client, id string) error {
	if g, _ := c.GetGrant(ctx, id); g.GetOrigin() == ballastv1.GrantOrigin_GRANT_ORIGIN_TOP_UP {
		return fmt.Errorf("%s is a top-up that has bought a grant. To refund it: ballast grant revoke %[1]s", id)
	}
	return missingf("unknown_entry", "nothing was charged under the id %q. To look for a reference: ballast find %s. "+
		"For the number of an entry, use ballast reverse", id, cli.ShellWord(id))
}
