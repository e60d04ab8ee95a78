package main

import (
	"cmp"
	"context"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func newAccountSetCommand(a *cli.App) *cobra.Command {
	var flags operationFlags
	var limits limitFlags
	cmd := &cobra.Command{
		Use:   "set ACCOUNT",
		Short: "Change the lowest or highest balance allowed, or the debt limit",
		Example: "  ballast account set alice --floor -250.00\n  ballast account set alice --debt-limit 50.00\n  ballast account set alice " +
			"--no-ceiling",
		Args: cli.Args("ACCOUNT"),
	}
	cmd.RunE = a.WithTimeout(func(ctx context.Context, c *client.Client, ids []string) error {
		if limits == (limitFlags{}) {
			return cli.Usagef("nothing to set: give --floor, --ceiling, --no-ceiling or --debt-limit")
		}
		if limits.ceiling != "" && limits.noCeiling {
			return cli.Usagef("--ceiling and --no-ceiling cannot be used together")
		}
		d, err := ofAccount(ctx, c, ids[0])
		if err != nil {
			return err
		}
		bounds, err := limits.limits(d)
		if err != nil {
			return err
		}
		debt, err := limits.debtOption(d)
		if err != nil {
			return err
		}
		op := client.NewSetLimits(ids[0], bounds, debt)
		if err := flags.apply(c, op); err != nil {
			return err
		}
		return submit(ctx, a, c, &flags, op, d)
	})
	limits.addFlags(cmd)
	cmd.Flags().BoolVar(&limits.noCeiling, "no-ceiling", false, "remove the ceiling")
	flags.addFlags(cmd.Flags())
	return cmd
}

// limitFlags are an account's limits as decimals.
type limitFlags struct {
	floor, ceiling, debt string
	noCeiling            bool
}

func (f *limitFlags) addFlags(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.floor, "floor", "", "lowest `balance` allowed, 0 or below, such as -100.00")
	cmd.Flags().StringVar(&f.ceiling, "ceiling", "", "highest `balance` allowed")
	cmd.Flags().StringVar(&f.debt, "debt-limit", "", "`amount` by which an overrun may exceed what is available")
}

// debtOption returns the option that sets the debt limit, if the user gave one.
func (f *limitFlags) debtOption(d denomination) (client.OpOption, error) {
	if f.debt == "" {
		return func(*ballastv1.Operation) {}, nil
	}
	units, err := d.parseNotNegative("--debt-limit", f.debt)
	return client.WithDebtLimit(units), err
}

// limits returns the limits that the user gave.
func (f *limitFlags) limits(d denomination) (client.Limits, error) {
	limits := client.Limits{NoCeiling: f.noCeiling}
	if f.floor != "" {
		units, err := d.parse("--floor", f.floor)
		if err != nil {
			return limits, err
		}
		if units > 0 {
			return limits, cli.Usagef("--floor %s: it must be 0 or below; -100 lets the balance fall to 100 below zero", f.floor)
		}
		limits.Floor = &units
	}
	if f.ceiling != "" {
		units, err := d.parse("--ceiling", f.ceiling)
		if err != nil {
			return limits, err
		}
		if units < 0 {
			return limits, cli.Usagef("--ceiling %s: it must be 0 or above", f.ceiling)
		}
		limits.Ceiling = &units
	}
	return limits, nil
}

func newAccountFreezeCommand(a *cli.App) *cobra.Command {
	var flags operationFlags
	var creditsToo, thaw bool
	cmd := &cobra.Command{
		Use:   "freeze ACCOUNT",
		Short: "Refuse debits until you unfreeze the account",
		Example: "  ballast account freeze alice\n" +
			"  ballast account freeze alice --credits-too",
		Args: cli.Args("ACCOUNT"),
	}
	cmd.RunE = a.WithTimeout(func(ctx context.Context, c *client.Client, ids []string) error {
		freeze := client.DebitsFrozen
		switch {
		case thaw && creditsToo:
			return cli.Usagef("--thaw and --credits-too cannot be used together: a thawed account accepts both credits and debits")
		case thaw:
			freeze = client.Thawed
		case creditsToo:
			freeze = client.FullyFrozen
		}
		return setFrozen(ctx, a, c, ids[0], freeze, &flags)
	})
	cmd.Flags().BoolVar(&creditsToo, "credits-too", false, "also refuse credits")
	cmd.Flags().BoolVar(&thaw, "thaw", false, "accept everything again, as account thaw does")
	_ = cmd.Flags().MarkHidden("thaw") // released; account unfreeze does it
	flags.addFlags(cmd.Flags())
	return cmd
}

func setFrozen(ctx context.Context, a *cli.App, c *client.Client, id string, freeze client.Freeze, flags *operationFlags) error {
	d, err := ofAccount(ctx, c, id)
	if err != nil {
		return err
	}
	op := client.NewSetFrozen(id, freeze)
	if err := flags.apply(c, op); err != nil {
		return err
	}
	return submit(ctx, a, c, flags, op, d)
}

func newAccountUnfreezeCommand(a *cli.App) *cobra.Command {
	var flags operationFlags
	cmd := &cobra.Command{
		Use:     "unfreeze ACCOUNT",
		Short:   "Accept debits and credits again",
		Example: "  ballast account unfreeze alice",
		Args:    cli.Args("ACCOUNT"),
	}
	cmd.RunE = a.WithTimeout(func(ctx context.Context, c *client.Client, ids []string) error {
		return setFrozen(ctx, a, c, ids[0], client.Thawed, &flags)
	})
	flags.addFlags(cmd.Flags())
	return cmd
}

// onOrOff refuses a command line that has neither a value nor --off, or has both. A forgotten value
// must not remove a setting.
func onOrOff(values []string, off bool, name, example string) error {
	switch {
	case len(values) == 0 && !off:
		return cli.Usagef("%s is missing, such as %s; to remove the setting, use --off", name, example)
	case len(values) > 0 && off:
		return cli.Usagef("%s and --off cannot be used together", name)
	}
	return nil
}

func newAccountLowCommand(a *cli.App) *cobra.Command {
	var flags operationFlags
	var off, ignoreHolds bool
	cmd := &cobra.Command{
		Use:   "low ACCOUNT AMOUNT | --off",
		Short: "Report when little money is left",
		Long: "Report in ballast watch when less than AMOUNT is available on an account. The next report comes only after the balance " +
			"has been back at AMOUNT or above.",
		Example: "  ballast account low alice 20.00\n" +
			"  ballast account low alice --off\n" +
			"  ballast watch --kind low_balance",
		Args: cli.Args("ACCOUNT", "[AMOUNT]"),
	}
	cmd.RunE = a.WithTimeout(func(ctx context.Context, c *client.Client, args []string) error {
		if err := cmp.Or(onOrOff(args[1:], off, "AMOUNT", "20.00"), cli.Excludes(cmd.Flags(), "off", "ignore-holds")); err != nil {
			return err
		}
		account, err := c.Account(ctx, args[0])
		if err != nil {
			return accountError(err, args[0])
		}
		d, threshold := of(account), int64(0)
		present := account.GetLowIgnoresHolds()
		if first := flags.firstEntry(ctx, c); first != nil {
			present = first.GetLowBalance().GetIgnoreHolds()
		}
		ignoreHolds = !off && cli.GivenOr(cmd.Flags(), "ignore-holds", ignoreHolds, present)
		if len(args) > 1 {
			if threshold, err = d.parsePositive("amount", args[1]); err != nil {
				return err
			}
		}
		op := client.NewSetLowBalance(args[0], threshold, optionIf(ignoreHolds, client.WithIgnoreHolds()))
		if err := flags.apply(c, op); err != nil {
			return err
		}
		return submit(ctx, a, c, &flags, op, d)
	})
	cmd.Flags().BoolVar(&off, "off", false, "stop reporting")
	cmd.Flags().BoolVar(&ignoreHolds, "ignore-holds", false, ignoreHoldsHelp)
	flags.addFlags(cmd.Flags())
	return cmd
}
