package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/cmd/internal/durationflag"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/quantity"
	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const topUpPolicyHelp = `Show the rule for topping up an account, or set it with --below and --charge or --up-to.
A rule keeps the terms that you do not give.

When spending leaves less than --below available, the cluster opens a top-up for ballast topup worker to charge.
Taking a payment back pauses the rule until --resume. A final decline needs --retry-card, and a large debt --collect-debt.
After 8 declines in a row, a try also waits for new spending.`

// policyFlags are the settings of a policy.
type policyFlags struct {
	below, charge, upTo, roundTo, count, sum string
	policy                                   client.TopUpPolicy
	expires                                  time.Duration
	ignoreHolds, off, replace                bool
	resume, retryCard, collectDebt           bool
	paid                                     priceFlags
	// kept is set by operation: see keptOfWhole.
	kept []string
}

func (f *policyFlags) addFlags(flags *pflag.FlagSet) {
	flags.StringVar(&f.below, "below", "", "top up when less than this `amount` is left")
	flags.StringVar(&f.charge, "charge", "", "`amount` to credit, and to charge by default")
	flags.StringVar(&f.paid.price, "price", "", "`amount` to charge for the credit, or off")
	flags.StringVar(&f.paid.currency, "currency", "", "`currency` of --price, such as USD")
	flags.StringVar(&f.upTo, "up-to", "", "charge what is missing to this `amount`")
	flags.StringVar(&f.roundTo, "round-to", "", "charge multiples of this `amount`, or off (default: what the currency has, such as 0.01)")
	flags.StringVar(&f.policy.Source, "source", "", "`account` to debit after a successful charge (default: the ledger's own)")
	flags.StringVar(&f.count, "count", "", "at most `N/TIME` top-ups, or off (default 10/24h)")
	flags.StringVar(&f.sum, "sum", "", "at most `AMOUNT/TIME`, such as 200/30d; or off")
	durationflag.Var(flags, &f.policy.BackOff, "back-off", opinfo.DefaultBackOff, "first wait after a decline; it doubles, up to 7 days")
	durationflag.Var(flags, &f.policy.KeyLifetime, "key-lifetime", opinfo.DefaultKeyLifetime,
		"how long the payment processor remembers an idempotency key")
	flags.StringVar(&f.policy.Payment, "payment", "", "`text` that names the card; never its number")
	durationflag.Var(flags, &f.expires, "expires", 0, "buy a grant that lasts this long, such as 365d")
	cli.MarkLong(flags, "count", "sum", "expires")
	flags.BoolVar(&f.ignoreHolds, "ignore-holds", false, ignoreHoldsHelp)
	flags.BoolVar(&f.replace, "replace", false, "remove the terms that you do not give, except the price, or start a rule again that is off")
	flags.BoolVar(&f.resume, "resume", false, "end a pause or a back-off")
	flags.BoolVar(&f.retryCard, "retry-card", false, "try the card again after a final decline")
	flags.BoolVar(&f.collectDebt, "collect-debt", false, "let top-ups pay the present debt, however large")
	flags.BoolVar(&f.off, "off", false, "remove the rule; a running lease may finish")
}

// given reports whether the user wants to set a policy.
func (f *policyFlags) given(flags *pflag.FlagSet) bool {
	return slices.ContainsFunc([]string{
		"below", "charge", "up-to", "round-to", "source", "count", "sum", "back-off", "key-lifetime", "payment", "expires", "ignore-holds",
		"replace", "price", "currency",
	}, flags.Changed)
}

// endsObstacle reports whether the user wants to end something that holds top-ups back.
func (f *policyFlags) endsObstacle() bool { return f.resume || f.retryCard || f.collectDebt }

// presentPolicy returns the account's policy, which may be off, or nil. For a retry that is the one
// in its first entry.
func presentPolicy(ctx context.Context, c *client.Client, account string, first *ballastv1.Entry) (*ballastv1.SetTopUpPolicy, error) {
	answer, err := c.GetTopUpPolicy(ctx, account)
	if err != nil && !errors.Is(err, client.ErrNoTopUpPolicy) {
		return nil, err
	}
	return cmp.Or(first.GetTopUpPolicy(), answer.GetPolicy()), nil
}

// hasTerms reports whether a policy was ever set. A chargeback also pauses an account that has
// none, and a read then returns a policy that is off and has no terms.
func hasTerms(p *ballastv1.SetTopUpPolicy) bool { return p.GetThreshold() != 0 }

// isWhole reports whether the flags give the terms that every policy needs.
func isWhole(flags *pflag.FlagSet) bool {
	return flags.Changed("below") && (flags.Changed("charge") || flags.Changed("up-to"))
}

// keep fills the flags that the user did not give with the present terms.
func (f *policyFlags) keep(flags *pflag.FlagSet, p *ballastv1.SetTopUpPolicy, d denomination) {
	money := func(units int64) string {
		if units == 0 {
			return ""
		}
		return d.format(units)
	}
	f.below = cli.GivenOr(flags, "below", f.below, money(p.GetThreshold()))
	if !flags.Changed("charge") && !flags.Changed("up-to") { // each replaces the other
		f.charge, f.upTo = money(p.GetAmount()), money(p.GetTarget())
	}
	f.roundTo = cli.GivenOr(flags, "round-to", f.roundTo, money(p.GetRoundTo()))
	if c := p.GetCountCap(); c != nil {
		f.count = cli.GivenOr(flags, "count", f.count, fmt.Sprintf("%d/%s", c.GetLimit(), quantity.Duration(time.Duration(c.GetWindow()))))
	}
	if c := p.GetSumCap(); c != nil {
		f.sum = cli.GivenOr(flags, "sum", f.sum, money(c.GetLimit())+"/"+quantity.Duration(time.Duration(c.GetWindow())))
	}
	if source := p.GetSourceAccount(); !strings.HasPrefix(source, "@") { // the ledger's own is not named
		f.policy.Source = cli.GivenOr(flags, "source", f.policy.Source, source)
	}
	f.policy.BackOff = cli.GivenOr(flags, "back-off", f.policy.BackOff, time.Duration(p.GetBackOff()))
	f.policy.KeyLifetime = cli.GivenOr(flags, "key-lifetime", f.policy.KeyLifetime, time.Duration(p.GetKeyLifetime()))
	f.policy.Payment = cli.GivenOr(flags, "payment", f.policy.Payment, p.GetPaymentReference())
	f.expires = cli.GivenOr(flags, "expires", f.expires, time.Duration(p.GetExpiresIn()))
	f.ignoreHolds = cli.GivenOr(flags, "ignore-holds", f.ignoreHolds, p.GetIgnoreHolds())
}

// keptOfWhole names the limits and the means of payment that stay, although the flags are a whole
// policy without them. The user may have meant to remove them.
func keptOfWhole(flags *pflag.FlagSet, p *ballastv1.SetTopUpPolicy) (kept []string) {
	if !isWhole(flags) {
		return nil
	}
	for name, isSet := range map[string]bool{
		"count": p.GetCountCap() != nil, "sum": p.GetSumCap() != nil, "round-to": p.GetRoundTo() != 0,
		"payment": p.GetPaymentReference() != "", "source": !strings.HasPrefix(p.GetSourceAccount(), "@"),
	} {
		if isSet && !flags.Changed(name) {
			kept = append(kept, "--"+name)
		}
	}
	slices.Sort(kept)
	return kept
}

// operation returns the operation that the flags ask for.
func (f *policyFlags) operation(
	ctx context.Context, c *client.Client, flags *pflag.FlagSet, account string, d denomination, first *ballastv1.Entry,
) (*ballastv1.Operation, error) {
	retry, collect := optionIf(f.retryCard, client.WithRetryCard()), optionIf(f.collectDebt, client.WithCollectDebt())
	switch {
	case f.off:
		return client.NewRemoveTopUpPolicy(account), nil
	case f.given(flags):
	case f.resume:
		return client.NewResumeTopUpPolicy(account, retry, collect), nil
	case f.retryCard:
		return client.NewRetryTopUpCard(account, collect), nil
	default:
		return client.NewCollectDebt(account), nil
	}
	present, err := presentPolicy(ctx, c, account, first)
	if err != nil {
		return nil, err
	}
	if present.GetOff() {
		if hasTerms(present) && !isWhole(flags) {
			return nil, cli.Usagef("the top-up policy of account %q is off, and stays off. To start it again, give --replace and all of "+
				"its terms, with --below and either --charge or --up-to", account)
		}
		present = nil
	}
	if present != nil && !f.replace {
		f.keep(flags, present, d)
		f.kept = keptOfWhole(flags, present)
	}
	p, err := f.read(d)
	if err != nil {
		return nil, err
	}
	op := client.NewSetTopUpPolicy(account, p,
		client.WithGrantLifetime(f.expires), optionIf(f.ignoreHolds, client.WithIgnoreHolds()), optionIf(f.resume, client.WithResume()),
		retry, collect, optionIf(f.replace, client.WithReplace()))
	return op, f.addPrice(flags, op, present.GetCurrency(), d)
}

// addPrice adds the price that the user gave, or its removal. Otherwise the cluster keeps the
// price, even with --replace. currency is that of a price that names none.
func (f *policyFlags) addPrice(flags *pflag.FlagSet, op *ballastv1.Operation, currency string, d denomination) error {
	p := op.GetSetTopUpPolicy()
	if f.paid.price == "off" && !flags.Changed("currency") {
		p.Remove = []string{"price"}
		return nil
	}
	price, err := f.paid.option(flags, d, currency)
	if err != nil {
		return err
	}
	switch price(op); {
	case p.Price == nil:
	case p.GetPrice() == 0:
		return cli.Usagef("--price must be more than 0. To remove the price, so that the card is charged the amount, give --price off")
	case p.GetTarget() != 0:
		return cli.Usagef("--price needs --charge instead of --up-to, because a price buys a fixed amount")
	case p.GetSourceAccount() != "":
		return cli.Usagef("--price cannot be used with a --source, because the ledger itself sells the credit. Give --source ''")
	}
	return nil
}

// read parses the amounts.
func (f *policyFlags) read(d denomination) (client.TopUpPolicy, error) {
	p := f.policy
	for _, text := range []*string{&f.roundTo, &f.count, &f.sum} {
		if *text == "off" {
			*text = ""
		}
	}
	if f.below == "" || (f.charge == "") == (f.upTo == "") {
		return p, cli.Usagef("a policy needs --below, and either --charge or --up-to")
	}
	if p.BackOff == 0 || p.KeyLifetime == 0 { // the client would take 0 for the default
		return p, cli.Usagef("--back-off and --key-lifetime must be more than 0")
	}
	for _, one := range []struct {
		flag, text string
		to         *int64
	}{
		{"--below", f.below, &p.Threshold},
		{"--charge", f.charge, &p.Amount},
		{"--up-to", f.upTo, &p.Target},
		{"--round-to", f.roundTo, &p.RoundTo},
	} {
		if one.text == "" {
			continue
		}
		units, err := d.parsePositive(one.flag, one.text)
		if err != nil {
			return p, err
		}
		*one.to = units
	}
	if f.count != "" {
		number, window, err := perTime("--count", f.count)
		if err != nil {
			return p, err
		}
		if p.MaxCount, err = strconv.ParseInt(number, 10, 64); err != nil {
			return p, cli.Usagef("--count %q: write a number and a duration, such as 3/24h", f.count)
		}
		p.CountWindow = window
	}
	if f.sum != "" {
		limit, window, err := perTime("--sum", f.sum)
		if err != nil {
			return p, err
		}
		if p.SumCap.Limit, err = d.parsePositive("--sum", limit); err != nil {
			return p, err
		}
		p.SumCap.Window = window
	}
	return p, f.checkAmounts(&p)
}

// checkAmounts says in the user's own words why the amounts and their unit do not fit together.
func (f *policyFlags) checkAmounts(p *client.TopUpPolicy) error {
	switch {
	case p.Target != 0 && p.Target < p.Threshold:
		return cli.Usagef("--up-to %s is less than --below %s", f.upTo, f.below)
	case p.SumCap.Limit != 0 && p.Amount > p.SumCap.Limit:
		return cli.Usagef("--charge %s is more than --sum %s allows. --sum counts what is credited, and not the price", f.charge, f.sum)
	case p.RoundTo == 0:
	case p.Amount%p.RoundTo != 0:
		return cli.Usagef("--charge %s is not a multiple of --round-to %s", f.charge, f.roundTo)
	case p.Target != 0 && p.RoundTo > p.Target:
		return cli.Usagef("--round-to %s is more than --up-to %s", f.roundTo, f.upTo)
	case p.SumCap.Limit != 0 && p.RoundTo > p.SumCap.Limit:
		return cli.Usagef("--round-to %s is more than --sum %s allows", f.roundTo, f.sum)
	}
	return nil
}

// perTime splits LIMIT/TIME.
func perTime(what, text string) (limit string, window time.Duration, err error) {
	limit, rest, _ := strings.Cut(text, "/")
	if window, err = quantity.ParseDuration(rest); err != nil {
		return "", 0, cli.Usagef("%s %q: write a limit and a duration, such as 100/24h. For a month, write 30d", what, text)
	}
	return limit, window, nil
}

func newTopUpPolicyCommand(a *cli.App) *cobra.Command {
	var flags operationFlags
	var policy policyFlags
	var read readFlags
	cmd := &cobra.Command{
		Use:   "policy ACCOUNT",
		Short: "Show, set or remove the rule for topping up an account",
		Long:  topUpPolicyHelp,
		Example: "  ballast topup policy alice --below 10.00 --charge 50.00 --count 3/24h\n" +
			"  ballast topup policy bob --below 50 --charge 900 --price 9.00 --currency USD\n" +
			"  ballast topup policy alice --payment card-8 --resume\n  ballast topup policy alice",
		Args: cli.Args("ACCOUNT"),
	}
	cmd.RunE = a.WithTimeout(func(ctx context.Context, c *client.Client, args []string) error {
		set := policy.given(cmd.Flags()) || policy.endsObstacle()
		switch {
		case set && policy.off:
			return cli.Usagef("--off cannot be used with other flags of the policy")
		case !set && !policy.off:
			return showPolicy(ctx, a, c, args[0], &read)
		}
		d, err := ofAccount(ctx, c, args[0])
		if err != nil {
			return err
		}
		op, err := policy.operation(ctx, c, cmd.Flags(), args[0], d, flags.firstEntry(ctx, c))
		if err != nil {
			return err
		}
		if policy.given(cmd.Flags()) && !policy.replace {
			err = submitTerms(ctx, a, c, &flags, policyTerms.merge(op, cmd.Flags()), op, d)
		} else {
			err = applyAndSubmit(ctx, a, c, &flags, op, d)
		}
		if err != nil {
			return err
		}
		if len(policy.kept) > 0 && a.Format == render.Table {
			a.Note("The policy keeps its %s. To remove the terms that you do not give, add --replace.", strings.Join(policy.kept, ", "))
		}
		if policy.paid.price == "off" {
			warnOfChargedCredits(ctx, a, c, d.ledger)
		}
		return nil
	})
	policy.addFlags(cmd.Flags())
	flags.addFlags(cmd.Flags())
	read.addFlags(cmd.Flags())
	cli.MarkRare(cmd.Flags(), "docs/concepts/topups.md", "back-off", "key-lifetime", "round-to", "source", "expires", "ignore-holds",
		"replace", "retry-card", "collect-debt")
	cli.MarkRare(cmd.Flags(), "docs/reference/cli.md", "code", "event-time", "stale")
	return cmd
}

// warnOfChargedCredits says what a policy without a price charges in a ledger of credits.
func warnOfChargedCredits(ctx context.Context, a *cli.App, c *client.Client, ledger string) {
	d, err := ofLedger(ctx, c, ledger)
	if _, isCurrency := client.CurrencyScale(strings.ToUpper(d.asset)); err == nil && !isCurrency {
		a.Note("Without a price, workers are asked to charge the card in %q, which is not a currency. To stop the top-ups, use --off.",
			d.asset)
	}
}

func showPolicy(ctx context.Context, a *cli.App, c *client.Client, account string, read *readFlags) error {
	p, err := c.GetTopUpPolicy(ctx, account, read.options()...)
	if errors.Is(err, client.ErrNoTopUpPolicy) {
		if _, err := ofAccount(ctx, c, account); err != nil {
			return err
		}
		return fmt.Errorf("account %q has no top-up policy; set one with --below and either --charge or --up-to", account)
	}
	if err != nil {
		return err
	}
	view := viewPolicy(p)
	if read.stale {
		view.Read = read.view()
	}
	if err := a.Write(view.grid(), view); err != nil {
		return err
	}
	if a.Format == render.Table {
		sayObstacles(ctx, c, a.Note, p)
	}
	read.printAge(a)
	return nil
}
