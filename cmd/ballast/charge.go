package main

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/render"
)

func newChargeCommand(a *cli.App) *cobra.Command {
	var flags operationFlags
	var hold string
	cmd := &cobra.Command{
		Use:   "charge ACCOUNT AMOUNT",
		Short: "Book the cost of delivered work",
		Long: "Book the cost of delivered work, as far as the debt limit allows. The rest is recorded as uncharged. " +
			"A hold's work is charged once, even if the hold has expired. An AMOUNT of 0 only voids the hold.",
		Example: "  ballast charge alice 45.50 --hold ride-4711\n  ballast charge alice 0.30 --id sms-17",
		Args:    cli.Args("ACCOUNT", "AMOUNT"),
	}
	cmd.RunE = a.WithTimeout(func(ctx context.Context, c *client.Client, args []string) error {
		if hold == "" && cmd.Flags().Changed("hold") {
			return cli.Usagef("--hold is empty: give the hold's id, or leave the flag out")
		}
		d, err := ofAccount(ctx, c, args[0])
		if err != nil {
			return err
		}
		cost, err := d.parseNotNegative("amount", args[1])
		if err != nil {
			return err
		}
		op := client.NewCharge(args[0], cost, optionIf(hold != "", client.WithHold(hold)))
		if opinfo.DeriveID(op) {
			if flags.id != "" && flags.id != op.GetId() {
				a.Note("--id is ignored, because the charge of this hold always has the id %s.", cli.ShellWord(op.GetId()))
			}
			flags.id = op.GetId()
		}
		return applyAndSubmit(ctx, a, c, &flags, op, d)
	})
	cmd.Flags().StringVar(&hold, "hold", "", "`id` of the hold to end; it takes the place of --id")
	flags.addFlags(cmd.Flags())
	return cmd
}

// unchargedView is the part of a charge's cost that was not booked, in JSON. Every charge that took
// effect has it, even if it is 0.
type unchargedView struct {
	Uncharged      string `json:"uncharged,omitempty"`
	UnchargedUnits string `json:"uncharged_units,omitempty"`
	// shortfall says it in words. It is empty if the whole cost was booked.
	shortfall string
}

func viewUncharged(booked, uncharged int64, d denomination) (v unchargedView) {
	v.Uncharged, v.UnchargedUnits = d.withUnits(uncharged)
	if uncharged > 0 {
		v.shortfall = fmt.Sprintf("%s stays uncharged: the balance and the debt limit cover only %s of %s.\n"+
			"To collect the rest later, debit it with a new id.", v.Uncharged, d.format(booked), d.format(booked+uncharged))
	}
	return v
}

// tellShortfall points out an uncharged amount, because the command still succeeds.
func (v unchargedView) tellShortfall(a *cli.App, prefix string) {
	if v.shortfall != "" && a.Format != render.JSON {
		a.Note("%s%s", prefix, v.shortfall)
	}
}
