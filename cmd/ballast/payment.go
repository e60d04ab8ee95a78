package main

import (
	"context"
	"errors"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// This file has prices, and the commands for money that goes back to a customer.

// parseCurrency reads --currency, in any letter case.
func parseCurrency(text string) (string, error) {
	currency := strings.ToUpper(text)
	if _, ok := client.CurrencyScale(currency); !ok && currency != "" {
		return "", cli.Usagef("--currency %q: write an ISO 4217 currency code, such as USD", text)
	}
	return currency, nil
}

// parseMoney reads an amount of at least 0 in a currency, or in the ledger's asset if that is
// empty.
func (d denomination) parseMoney(what, text, currency string) (int64, error) {
	d.scale = activity.ScaleOf(currency, d.scale)
	if _, err := amount.Parse(text, d.scale); errors.Is(err, amount.ErrTooManyDecimals) && currency != "" {
		return 0, cli.Usagef("%s %s has too many decimals: %s counts in steps of %s and nothing is rounded", what, text, currency, d.format(1))
	}
	return d.parseNotNegative(what, text)
}

// priceFlags say what a customer paid.
type priceFlags struct{ price, currency string }

func (f *priceFlags) addFlags(flags *pflag.FlagSet, help string) {
	flags.StringVar(&f.price, "price", "", help)
	flags.StringVar(&f.currency, "currency", "",
		"`currency` of --price, such as USD (default: the ledger's asset; an allowance keeps its own)")
}

// option returns what the flags add to an operation. kept is the currency that applies if they name
// none.
func (f *priceFlags) option(flags *pflag.FlagSet, d denomination, kept string) (client.OpOption, error) {
	if !flags.Changed("price") {
		if flags.Changed("currency") {
			return nil, cli.Usagef("--currency needs --price")
		}
		return optionIf(false, nil), nil
	}
	currency, err := parseCurrency(cli.GivenOr(flags, "currency", f.currency, kept))
	if err != nil {
		return nil, err
	}
	price, err := d.parseMoney("--price", f.price, currency)
	if price == 0 {
		currency = ""
	}
	return client.WithPrice(price, currency), err
}

// priceView is a price in JSON.
type priceView struct {
	Price      string `json:"price,omitempty"`
	PriceUnits string `json:"price_units,omitempty"`
	// Currency is empty for the ledger's asset.
	Currency string `json:"currency,omitempty"`
}

// viewPrice takes 0 for no price.
func viewPrice(price int64, currency string, d denomination) priceView {
	if price == 0 {
		return priceView{}
	}
	return viewAnyPrice(price, currency, d)
}

func viewAnyPrice(price int64, currency string, d denomination) (v priceView) {
	d.scale = activity.ScaleOf(currency, d.scale)
	v.Price, v.PriceUnits = d.withUnits(price)
	v.Currency = currency
	return v
}

// fields returns the price for fieldGrid, or nothing if there is none.
func (v priceView) fields() []string {
	if v.Price == "" {
		return nil
	}
	return []string{"price", v.inWords()}
}

// inWords returns the price with its currency, or "" if there is none.
func (v priceView) inWords() string { return strings.TrimSpace(v.Price + " " + v.Currency) }

func newPayoutCommand(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "payout ACCOUNT AMOUNT | --all",
		Short: "Return cash to a customer",
		Long: "Take cash from an account because you pay it back. Only plain balance that is not held can be paid out: no grant, and " +
			"no overdraft. It does not count as usage.",
		Example: "  ballast payout alice 85.00 --reference re_3Nk\n  ballast payout alice --all",
	}
	return withAmountOrAll(a, cmd, "pay out all that can be paid out", func(account string, units int64) *ballastv1.Operation {
		if units == 0 {
			return client.NewPayoutAll(account)
		}
		return client.NewPayout(account, units)
	})
}

func newWriteOffCommand(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "write-off ACCOUNT AMOUNT | --all",
		Short: "Give up what a customer owes",
		Long: "Write off an account's debt. It is no sale and no gift, and it leaves what was earned as it is. If you refund an earlier " +
			"charge or win an earlier dispute, that money cancels the write-off first. If the customer pays after all, credit the " +
			"payment, and then reverse the write-off with ballast reverse.",
		Example: "  ballast write-off bob 15.00 --id write-off-bob\n  ballast write-off bob --all",
	}
	return withAmountOrAll(a, cmd, "write off all that the account owes", func(account string, units int64) *ballastv1.Operation {
		if units == 0 {
			return client.NewWriteOffAll(account)
		}
		return client.NewWriteOff(account, units)
	})
}

// withAmountOrAll completes a command that takes an account, and either an amount or --all. For
// --all, operation gets 0 units.
func withAmountOrAll(
	a *cli.App, cmd *cobra.Command, allUsage string, operation func(account string, units int64) *ballastv1.Operation,
) *cobra.Command {
	var flags operationFlags
	var all bool
	cmd.Args = cli.Args("ACCOUNT", "[AMOUNT]")
	cmd.RunE = a.WithTimeout(func(ctx context.Context, c *client.Client, args []string) error {
		if all == (len(args) > 1) {
			return cli.Usagef("give either AMOUNT, such as 85.00, or --all")
		}
		d, err := ofAccount(ctx, c, args[0])
		if err != nil {
			return err
		}
		var units int64
		if !all {
			if units, err = d.parsePositive("amount", args[1]); err != nil {
				return err
			}
		}
		return applyAndSubmit(ctx, a, c, &flags, operation(args[0], units), d)
	})
	cmd.Flags().BoolVar(&all, "all", false, allUsage)
	flags.addFlags(cmd.Flags())
	return cmd
}

func newChargebackCommand(a *cli.App) *cobra.Command {
	var flags operationFlags
	var ledger, currency, madeBy string
	cmd := &cobra.Command{
		Use:   "chargeback PAYMENT [AMOUNT]",
		Short: "Take back what a disputed payment bought",
		Long: "Take back the credit that a disputed payment bought. Credit that is already spent becomes debt. PAYMENT is the id of a " +
			"credit, a paid grant or a top-up. With --ledger it is the sequence number of its entry. AMOUNT is the money that went " +
			"back. If you win the dispute, reverse the chargeback.",
		Example: "  ballast chargeback pack-1 --id dp_1Nq\n  ballast chargeback 4711 50.00 --ledger usd",
		Args:    cli.Args("PAYMENT", "[AMOUNT]"),
	}
	cmd.RunE = a.WithTimeout(func(ctx context.Context, c *client.Client, args []string) error {
		p, err := findPayment(ctx, c, args[0], ledger)
		if err != nil {
			return err
		}
		if err := p.takeAmount(args[1:], currency); err != nil {
			return err
		}
		op := client.NewChargeback(p.Dispute, client.WithMadeBy(madeBy), optionIf(len(args) > 1, client.WithDisputed(p.disputed)))
		return applyAndSubmit(ctx, a, c, &flags, op, p.denomination)
	})
	cmd.Flags().StringVar(&madeBy, "made-by", "", madeByHelp)
	cmd.Flags().StringVar(&ledger, "ledger", "", "PAYMENT is the sequence number of an entry of this `ledger`")
	cmd.Flags().StringVar(&currency, "currency", "", "`currency` of AMOUNT, which must match the payment's (default: the payment's)")
	flags.addFlags(cmd.Flags())
	return cmd
}

// payment is what a chargeback names. Until takeAmount, Currency is that of its price.
type payment struct {
	client.Dispute
	denomination
	disputed int64
}

// findPayment reads PAYMENT. A number is an id like any other, unless a ledger is named.
func findPayment(ctx context.Context, c *client.Client, text, ledger string) (p payment, err error) {
	sequence, notNumber := strconv.ParseUint(text, 10, 64)
	if ledger == "" {
		p.Payment = text
		found, err := c.FindPayment(ctx, text)
		if errors.Is(err, client.ErrUnknownEntry) && notNumber == nil {
			return p, missingf("unknown_entry", "no payment has the id %s: if you meant the sequence number of an entry, add --ledger", text)
		}
		if errors.Is(err, client.ErrUnknownEntry) {
			return p, missingf("unknown_entry", "no credit, grant or top-up %q is known. A paid top-up's id is forgotten after 400 days "+
				"(sooner before cluster version 8): look up its "+
				"top_up_succeeded entry with ballast find REFERENCE, and run ballast chargeback SEQUENCE AMOUNT --ledger LEDGER", text)
		}
		p.Currency, p.denomination = found.Currency, denomination{ledger: found.Ledger, scale: found.Scale}
		return p, err
	}
	if notNumber != nil || sequence == 0 {
		return p, cli.Usagef("PAYMENT %q: with --ledger it must be an entry's number (1 or more), as shown in a statement", text)
	}
	if p.denomination, err = ofLedger(ctx, c, ledger); err != nil {
		return p, err
	}
	p.Sequence = sequence
	entry, _ := c.Entry(ctx, sequence) // checkLedgerOf reports a failure
	p.Currency = entry.GetGrant().GetValue().GetCurrency()
	return p, checkLedgerOf(ctx, c, sequence, ledger)
}

// takeAmount reads the optional AMOUNT, and --currency.
func (p *payment) takeAmount(args []string, currency string) (err error) {
	if currency != "" || len(args) == 0 {
		if p.Currency, err = parseCurrency(currency); err != nil || len(args) == 0 {
			return err
		}
	}
	if p.disputed, err = p.parseMoney("amount", args[0], p.Currency); err == nil && p.disputed == 0 {
		return cli.Usagef("amount %s must be positive: leave it out to charge back all of the payment", args[0])
	}
	return err
}
