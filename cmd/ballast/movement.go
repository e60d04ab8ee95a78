package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func newCreditCommand(a *cli.App) *accountChange {
	var bound string
	var partial, opening, booked bool
	cmd := newAccountChange(a, &cobra.Command{
		Use:     "credit ACCOUNT AMOUNT",
		Short:   "Add money to an account",
		Example: "  ballast credit alice 100.00\n  ballast credit alice 100.00 --reference invoice-17 --event-time 2026-01-31",
		Args:    cli.Args("ACCOUNT", "AMOUNT"),
	})
	cmd.PreRunE = func(*cobra.Command, []string) error {
		return cmp.Or(cli.Excludes(cmd.Flags(), "opening-balance", "partial", "bound"),
			cli.Excludes(cmd.Flags(), "already-booked", "opening-balance", "partial", "bound"), needsID(cmd.Flags(), booked))
	}
	cmd.build = func(_ context.Context, _ *client.Client, t target) (*ballastv1.Operation, error) {
		d := of(t.account)
		switch units, err := d.parsePositive("amount", t.args[1]); {
		case err != nil:
			return nil, err
		case cmd.Flags().Changed("bound"):
			return boundedChange(t.args[0], units, bound, partial, d)
		case partial:
			return nil, cli.Usagef("--partial needs --bound, such as --bound 100.00")
		default:
			return client.NewCredit(t.args[0], units, optionIf(opening, client.AsOpeningBalance()), optionIf(booked, client.AsAlreadyBooked())), nil
		}
	}
	cmd.Flags().StringVar(&bound, "bound", "", "refuse if more than this `amount` would be available afterwards")
	cmd.Flags().BoolVar(&partial, "partial", false, "with --bound: add as much as fits")
	cmd.Flags().BoolVar(&opening, "opening-balance", false, "book a balance from another system, which is not a sale")
	cmd.Flags().BoolVar(&booked, "already-booked", false, "enter a payment that another system has booked; nothing moves")
	cli.MarkRare(cmd.Flags(), "docs/reference/cli.md", "bound", "partial", "opening-balance", "already-booked")
	return cmd
}

// needsID refuses a past payment with a made-up id, which no redelivery or dispute would name.
func needsID(flags *pflag.FlagSet, alreadyBooked bool) error {
	if alreadyBooked && !flags.Changed("id") {
		return cli.Usagef("--already-booked needs --id with the payment's own id, such as --id pi_123")
	}
	return nil
}

const partialHelp = "if less than AMOUNT is available, take what there is"

// boundedChange returns a credit, or for negative units a debit, with the flags --bound and
// --partial.
func boundedChange(account string, units int64, bound string, partial bool, d denomination) (*ballastv1.Operation, error) {
	available, err := d.parse("--bound", bound)
	if err != nil {
		return nil, err
	}
	if available < 0 {
		return nil, cli.Usagef("--bound %s: it must be 0 or more", bound)
	}
	return client.NewBoundedChange(account, units, client.Bound{Available: available, Partial: partial}), nil
}

func newDebitCommand(a *cli.App) *cobra.Command {
	var flags operationFlags
	var bound string
	var partial, overrun, opening bool
	cmd := &cobra.Command{
		Use:   "debit ACCOUNT AMOUNT",
		Short: "Take money from an account",
		Long:  "Take money from an account. If less is available, it is refused; with --partial it takes what there is.",
		Example: "  ballast debit alice 25.50 --reference call-4711\n" +
			"  ballast debit alice 25.50 --partial",
		Args: cli.Args("ACCOUNT", "AMOUNT"),
	}
	cmd.RunE = a.WithTimeout(func(ctx context.Context, c *client.Client, args []string) error {
		for _, flag := range []string{"overrun", "opening-balance"} {
			if err := cli.Excludes(cmd.Flags(), flag, "partial", "bound"); err != nil {
				return err
			}
		}
		d, err := ofAccount(ctx, c, args[0])
		if err != nil {
			return err
		}
		units, err := d.parsePositive("amount", args[1])
		if err != nil {
			return err
		}
		op := client.NewDebit(args[0], units, optionIf(overrun, client.WithOverrun()), optionIf(opening, client.AsOpeningBalance()))
		if cmd.Flags().Changed("bound") {
			if op, err = boundedChange(args[0], -units, bound, partial, d); err != nil {
				return err
			}
		} else if partial {
			op = client.NewTransferUpTo(args[0], "", units)
		}
		if err := flags.apply(c, op); err != nil {
			return err
		}
		return submit(ctx, a, c, &flags, op, d)
	})
	cmd.Flags().BoolVar(&partial, "partial", false, partialHelp)
	cmd.Flags().BoolVar(&overrun, "overrun", false, "pass the caps, down to a stated debt limit; for delivered work, use ballast charge")
	cmd.Flags().StringVar(&bound, "bound", "", "refuse if less than this `amount` would be available afterwards")
	cmd.Flags().BoolVar(&opening, "opening-balance", false, "lower a balance from another system, which is not usage")
	cli.MarkRare(cmd.Flags(), "docs/reference/cli.md", "bound", "opening-balance")
	flags.addFlags(cmd.Flags())
	return cmd
}

func newTransferCommand(a *cli.App) *cobra.Command {
	var flags operationFlags
	var partial, spendGrants bool
	cmd := &cobra.Command{
		Use:   "transfer FROM TO AMOUNT",
		Short: "Move money between two accounts of one ledger",
		Long: "Move money between two accounts of one ledger. If less is available, it is refused; with --partial it moves what there" +
			" is.",
		Example: "  ballast transfer alice bob 12.00",
		Args:    cli.Args("FROM", "TO", "AMOUNT"),
	}
	cmd.RunE = a.WithTimeout(func(ctx context.Context, c *client.Client, args []string) error {
		if args[0] == args[1] {
			return cli.Usagef("FROM and TO are the same account, %q", args[0])
		}
		d, err := ofAccount(ctx, c, args[0])
		if err != nil {
			return err
		}
		units, err := d.parsePositive("amount", args[2])
		if err != nil {
			return err
		}
		grants := optionIf(spendGrants, client.WithSpendGrants())
		op := client.NewTransfer(args[0], args[1], units, grants)
		if partial {
			op = client.NewTransferUpTo(args[0], args[1], units, grants)
		}
		if err := flags.apply(c, op); err != nil {
			return err
		}
		return submit(ctx, a, c, &flags, op, d)
	})
	cmd.Flags().BoolVar(&partial, "partial", false, partialHelp)
	cmd.Flags().BoolVar(&spendGrants, "spend-grants", false, spendGrantsHelp)
	flags.addFlags(cmd.Flags())
	return cmd
}

func newReverseCommand(a *cli.App) *cobra.Command {
	var flags reverseFlags
	cmd := &cobra.Command{
		Use:   "reverse SEQUENCE [AMOUNT] --ledger LEDGER",
		Short: "Undo an entry, fully or in part",
		Long: "Undo an entry: its money moves back, all of it or AMOUNT. SEQUENCE is the entry's number in ballast statement. An " +
			"entry can be undone once, or in several steps with --in-parts. Money goes back to the grants that paid.",
		Example: "  ballast reverse 4711 --ledger usd --reference complaint-12",
		Args:    cli.Args("SEQUENCE", "[AMOUNT]"),
	}
	cmd.RunE = a.WithTimeout(func(ctx context.Context, c *client.Client, args []string) error {
		return flags.reverse(ctx, a, c, args)
	})
	flags.addFlags(cmd.Flags())
	return cmd
}

const madeByHelp = "refuse unless the operation with this `id` made the entry"

type reverseFlags struct {
	operationFlags
	ledger, madeBy string
	inParts        bool
}

func (f *reverseFlags) addFlags(flags *pflag.FlagSet) {
	flags.StringVar(&f.ledger, "ledger", "", "`ledger` of the entry (required)")
	flags.StringVar(&f.madeBy, "made-by", "", madeByHelp)
	flags.BoolVar(&f.inParts, "in-parts", false, "allow it after earlier partial refunds, up to the entry's amount in total")
	f.operationFlags.addFlags(flags)
}

func (f *reverseFlags) reverse(ctx context.Context, a *cli.App, c *client.Client, args []string) error {
	sequence, err := strconv.ParseUint(args[0], 10, 64)
	if err != nil || sequence == 0 {
		return cli.Usagef("SEQUENCE %q: it must be an entry's number (1 or more), as shown in a statement. For the id of a charge, "+
			"use ballast refund without --ledger", args[0])
	}
	if f.ledger == "" {
		return cli.Usagef("--ledger is missing. It is required, so that a mistyped number cannot undo an entry of another ledger")
	}
	d, err := ofLedger(ctx, c, f.ledger)
	if err != nil {
		return err
	}
	if err := checkLedgerOf(ctx, c, sequence, f.ledger); err != nil {
		return err
	}
	op := client.NewReverseAll(sequence, optionIf(f.inParts, client.WithInParts()), client.WithMadeBy(f.madeBy))
	if op.GetReverse().Amount, err = d.parsePart(args[1:]); err != nil {
		return err
	}
	if err := applyAndSubmit(ctx, a, c, &f.operationFlags, op, d); err != nil {
		return err
	}
	tellOverrun(ctx, a, c, sequence, d)
	return nil
}

// checkLedgerOf refuses an entry of another ledger than the named one. Either the number is
// mistyped, or a partial amount would be read with the wrong decimals. If the entry has expired,
// the cluster decides, because it may know its reversal.
func checkLedgerOf(ctx context.Context, c *client.Client, sequence uint64, ledger string) error {
	entry, err := c.Entry(ctx, sequence)
	switch {
	case errors.Is(err, client.ErrExpired):
		return nil
	case errors.Is(err, client.ErrUnknownEntry):
		return missingf("unknown_entry", "there is no entry %d", sequence)
	case err != nil:
		return err
	case entry.GetLedger() != ledger:
		return fmt.Errorf("entry %d belongs to ledger %q, not to %q: nothing was done", sequence, entry.GetLedger(), ledger)
	}
	return nil
}
