package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func newChargeCommand(a *cli.App) *cobra.Command {
	var flags operationFlags
	var hold string
	cmd := &cobra.Command{
		Use:   "charge ACCOUNT AMOUNT",
		Short: "Book the cost of delivered work",
		Long: "Book the cost of delivered work. What the account cannot pay becomes debt. " +
			"If a debt limit is stated, the cost beyond it stays uncharged. " +
			"A hold's work is charged once, even if the hold has expired or was voided. An AMOUNT of 0 only voids the hold.",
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
		return submitCharge(ctx, a, c, &flags, op, d)
	})
	cmd.Flags().StringVar(&hold, "hold", "", "`id` of the hold to end; it takes the place of --id")
	flags.addFlags(cmd.Flags())
	return cmd
}

func submitCharge(ctx context.Context, a *cli.App, c *client.Client, flags *operationFlags, op *ballastv1.Operation, d denomination) error {
	if err := flags.apply(c, op); err != nil {
		return err
	}
	stamp := op.GetIssuedAt()
	if flags.issuedAt == "" {
		op.IssuedAt = 0 // the client renews only a time that it has taken from the id
	}
	answer, err := send(ctx, a, c, op)
	op.IssuedAt = cmp.Or(op.GetIssuedAt(), stamp) // a preview sets no time
	if err := showOutcome(ctx, a, c, flags, op, d, answer, err); err != nil {
		return err
	}
	if hold := op.GetCharge().GetHold(); hold != "" {
		warnOfUnknownHold(ctx, a, c, hold, !answer.preview && answer.results[0].GetAmount() > 0)
	}
	return nil
}

// warnOfUnknownHold points out a hold's id that may be mistyped. The corrected command would be
// another job, so the customer would pay twice.
func warnOfUnknownHold(ctx context.Context, a *cli.App, c *client.Client, hold string, booked bool) {
	if _, err := c.GetHold(ctx, hold); !errors.Is(err, client.ErrUnknownHold) {
		return
	}
	a.Note("warning: no hold %q is known, so this charge ends no hold.", hold)
	if booked {
		a.Note("If the id is mistyped, undo this charge before you charge the right hold: ballast refund %s", cli.ShellWord(hold))
	}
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
			"The rest is never charged. To collect such costs in future, use --no-debt-limit with account set or ledger set.",
			v.Uncharged, d.format(booked), d.format(booked+uncharged))
	}
	return v
}

// tellShortfall points out an uncharged amount, because the command still succeeds.
func (v unchargedView) tellShortfall(a *cli.App, prefix string) {
	if v.shortfall != "" && a.Format != render.JSON {
		a.Note("%s%s", prefix, v.shortfall)
	}
}
