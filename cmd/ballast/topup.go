package main

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/cmd/internal/durationflag"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/quantity"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/timetext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// ofTopUp returns a top-up and the denomination of its amount.
func ofTopUp(ctx context.Context, c *client.Client, id string) (*ballastv1.TopUpRecord, denomination, error) {
	t, err := c.GetTopUp(ctx, id)
	if err != nil {
		return nil, denomination{}, topUpError(err, id)
	}
	return t, denomination{ledger: t.GetLedger(), scale: t.GetScale()}, nil
}

// topUpError explains that the cluster does not remember a top-up.
func topUpError(err error, id string) error {
	if errors.Is(err, client.ErrUnknownTopUp) {
		return missingf("unknown_top_up", "no top-up %q is remembered: if it ended long ago, look for it in the account's statement", id)
	}
	return err
}

func newTopUpGetCommand(a *cli.App) *cobra.Command {
	var read readFlags
	cmd := &cobra.Command{
		Use:     "get TOP-UP",
		Short:   "Show a top-up, open or ended",
		Example: "  ballast topup get 6f1d2c3b-4a59-8e70-9b1c-0d2e4f6a8c1b -o json",
		Args:    cli.Args("TOP-UP"),
	}
	cmd.RunE = a.WithTimeout(func(ctx context.Context, c *client.Client, args []string) error {
		t, err := c.GetTopUp(ctx, args[0], read.options()...)
		if err != nil {
			return topUpError(err, args[0])
		}
		view := &topUpWithRead{topUpView: viewTopUp(t)}
		if read.stale {
			view.Read = read.view()
		}
		if err := a.Write(topUpGrid([]*topUpView{view.topUpView}), view); err != nil {
			return err
		}
		read.printAge(a)
		return nil
	})
	read.addFlags(cmd.Flags())
	return cmd
}

func newTopUpListCommand(a *cli.App) *cobra.Command {
	var read readFlags
	var ended bool
	var account, ledger string
	cmd := &cobra.Command{
		Use:     "list",
		Short:   "List open top-ups",
		Example: "  ballast topup list\n  ballast topup list --account alice --ended",
		Args:    cli.Args(),
	}
	cmd.RunE = a.Connected(func(ctx context.Context, c *client.Client, _ []string) error {
		if ledger != "" { // a misspelt ledger would seem to have no top-ups
			if _, err := ofLedger(ctx, c, ledger, read.options()...); err != nil {
				return err
			}
		}
		list := &topUpList{TopUps: []*topUpView{}}
		for t, err := range c.ListTopUps(ctx, ended, read.options()...) {
			if err != nil {
				return err
			}
			if (account == "" || t.GetAccount() == account) && (ledger == "" || t.GetLedger() == ledger) {
				list.TopUps = append(list.TopUps, viewTopUp(t))
			}
		}
		list.Read, list.EndedSince = read.viewIfStale(), timetext.Format(read.state.GetEndedSince())
		return read.write(a, topUpGrid(list.TopUps), list)
	})
	cmd.Flags().BoolVar(&ended, "ended", false, "include top-ups that ended within the id window")
	cmd.Flags().Var(cli.NotEmpty(&account), "account", "only top-ups of this `account`")
	cmd.Flags().Var(cli.NotEmpty(&ledger), "ledger", "only top-ups of this `ledger`")
	read.addFlags(cmd.Flags())
	return cmd
}

const topUpLeaseHelp = `Lease top-ups that are due, the oldest first. Charge each one before the lease ends, with its id
as the processor's idempotency key.
If it says lookup only, do not charge: look up what became of the earlier charge. If there is none, that is final only
after the top-up's charge_by. Then report the result with ballast topup settle.`

func newTopUpLeaseCommand(a *cli.App) *cobra.Command {
	var limit uint32
	var lease time.Duration
	var worker string
	var priced bool
	cmd := &cobra.Command{
		Use:     "lease",
		Short:   "Lease top-ups that are due",
		Long:    topUpLeaseHelp,
		Example: "  ballast topup lease --limit 10 --for 1m -o json",
		Args:    cli.Args(),
	}
	cmd.RunE = a.WithTimeout(func(ctx context.Context, c *client.Client, _ []string) error {
		if limit < 1 || limit > 100 {
			return cli.Usagef("--limit %d: it must be 1 to 100", limit)
		}
		if lease < time.Second || lease > time.Hour {
			return cli.Usagef("--for %s: it must be 1s to 1h", lease)
		}
		leaseTopUps := c.LeaseTopUps
		if priced {
			leaseTopUps = c.LeasePricedTopUps
		}
		leased, err := leaseTopUps(ctx, worker, limit, lease)
		if err != nil {
			return err
		}
		list := &topUpList{TopUps: []*topUpView{}}
		for _, t := range leased {
			list.TopUps = append(list.TopUps, viewTopUp(t))
		}
		return a.Write(topUpGrid(list.TopUps), list)
	})
	cmd.Flags().Uint32Var(&limit, "limit", opinfo.DefaultLeaseLimit, "at most this many, 1 to 100")
	durationflag.Var(cmd.Flags(), &lease, "for", opinfo.DefaultLeaseTimeout, "how long no other worker gets them, 1s to 1h")
	cmd.Flags().StringVar(&worker, "worker", "", "your `name`, for people")
	cmd.Flags().BoolVar(&priced, "priced", false, "also lease top-ups with a price; charge that price instead of the amount")
	return cmd
}

const topUpSettleHelp = `Report what became of the charge for a top-up: succeeded credits the account, declined closes the
top-up (the next one waits a while),
unknown leaves it open. While the account's top-ups are stopped, a worker's decline without --reference counts as unknown until the
top-up's charge_by. After a decline with --final, the card is not tried again until the policy has another card, or is set
with --retry-card.

Give --lease if you leased it. Without --lease this is an operator's decision: look the charge up at the processor first.`

func newTopUpSettleCommand(a *cli.App) *cobra.Command {
	var flags operationFlags
	var settlement client.Settlement
	cmd := &cobra.Command{
		Use:     "settle TOP-UP succeeded|declined|unknown",
		Short:   "Report what became of a charge",
		Long:    topUpSettleHelp,
		Example: "  ballast topup settle 6f1d2c3b-4a59-8e70-9b1c-0d2e4f6a8c1b declined --final",
		Args:    cli.Args("TOP-UP", "OUTCOME"),
	}
	cmd.RunE = a.WithTimeout(func(ctx context.Context, c *client.Client, args []string) error {
		outcome, ok := map[string]ballastv1.TopUpOutcome{
			"succeeded": ballastv1.TopUpOutcome_TOP_UP_OUTCOME_SUCCEEDED,
			"declined":  ballastv1.TopUpOutcome_TOP_UP_OUTCOME_DECLINED,
			"unknown":   ballastv1.TopUpOutcome_TOP_UP_OUTCOME_UNKNOWN,
		}[args[1]]
		if !ok {
			return cli.Usagef("outcome %q: it must be succeeded, declined or unknown", args[1])
		}
		if args[1] != "declined" && (settlement.Final || settlement.Reason != "") {
			return cli.Usagef("--final and --reason describe a decline, so the outcome must be declined")
		}
		_, d, err := ofTopUp(ctx, c, args[0])
		if d, err = flags.ofRepeat(ctx, c, d, err); err != nil {
			return err
		}
		settlement.Outcome = outcome
		op := client.NewSettleTopUp(args[0], settlement)
		if err := flags.apply(c, op); err != nil {
			return err
		}
		return submit(ctx, a, c, &flags, op, d)
	})
	cmd.Flags().BoolVar(&settlement.Final, "final", false, "the declined card must not be tried again")
	cmd.Flags().StringVar(&settlement.Reason, "reason", "", "short `text` that says why the card was declined")
	cmd.Flags().Uint32Var(&settlement.Lease, "lease", 0, "`number` of the lease under which you charged")
	flags.addFlags(cmd.Flags())
	return cmd
}

// topUpView is a top-up in JSON.
type topUpView struct {
	ID          string `json:"id"`
	Account     string `json:"account"`
	Ledger      string `json:"ledger"`
	State       string `json:"state"`
	Amount      string `json:"amount"`
	AmountUnits string `json:"amount_units"`
	priceView
	Payment     string `json:"payment"`
	Lease       uint32 `json:"lease"`
	Holder      string `json:"holder,omitempty"`
	LeasedUntil string `json:"leased_until"` // empty: never leased
	// ChargeBy is the deadline for charging it. LookupOnly means that it must not be charged under
	// the newest lease.
	ChargeBy   string `json:"charge_by"`
	LookupOnly bool   `json:"lookup_only"`
	// Unknown means that an earlier lease holder could not find out the outcome of the charge.
	Unknown       bool   `json:"unknown"`
	Created       string `json:"created"`
	Ended         string `json:"ended,omitempty"`
	FirstSequence uint64 `json:"first_sequence"`
	LastSequence  uint64 `json:"last_sequence"`
}

type topUpList struct {
	TopUps     []*topUpView `json:"top_ups"`
	EndedSince string       `json:"ended_since,omitempty"`
	Read       *readView    `json:"read,omitempty"`
}

// topUpWithRead is one top-up in JSON. After a stale read it also says how old the answer is.
type topUpWithRead struct {
	*topUpView
	Read *readView `json:"read,omitempty"`
}

func viewTopUp(t *ballastv1.TopUpRecord) *topUpView {
	d := denomination{ledger: t.GetLedger(), scale: t.GetScale()}
	leasedUntil := ""
	if t.GetLease() > 0 {
		leasedUntil = timetext.Format(t.GetLeasedUntil())
	}
	return &topUpView{
		ID: t.GetId(), Account: t.GetAccount(), Ledger: t.GetLedger(),
		State:  strings.ToLower(strings.TrimPrefix(t.GetState().String(), "TOP_UP_STATE_")),
		Amount: d.format(t.GetAmount()), AmountUnits: strconv.FormatInt(t.GetAmount(), 10), Payment: t.GetPaymentReference(),
		Lease: t.GetLease(), Holder: t.GetHolder(), LeasedUntil: leasedUntil, ChargeBy: timetext.Format(t.GetChargeBy()),
		LookupOnly: t.GetLookupOnly(), Unknown: t.GetUnknown(), Created: timetext.Format(t.GetCreated()), Ended: timetext.Format(t.GetEnded()),
		FirstSequence: t.GetFirstSequence(), LastSequence: t.GetLastSequence(), priceView: viewPrice(t.GetPrice(), t.GetCurrency(), d),
	}
}

// topUpGrid never omits what a worker must know, however narrow the table is.
func topUpGrid(topUps []*topUpView) *render.Grid {
	isLeased := func(v *topUpView) bool { return v.Lease > 0 && v.Ended == "" }
	unlessLeased := func(drop int) int {
		if slices.ContainsFunc(topUps, isLeased) {
			return 0
		}
		return drop
	}
	g := &render.Grid{Columns: []render.Column{
		{Name: "id"},
		{Name: "account"},
		{Name: "ledger", Wide: true},
		{Name: "state"},
		{Name: "amount", Right: true},
		{Name: "amount_units", Wide: true},
		{Name: "payment", Drop: unlessLeased(5)},
		{Name: "lease", Right: true, Drop: unlessLeased(2)},
		{Name: "holder", Wide: true},
		{Name: "leased_until", Drop: unlessLeased(4), Time: true},
		{Name: "charge_by", Wide: true, Time: true},
		{Name: "lookup_only"},
		{Name: "unknown", Drop: 1},
		{Name: "created", Wide: true, Time: true},
		{Name: "ended", Drop: 3, Time: true},
		{Name: "last_sequence", Wide: true},
	}}
	hasPrices := slices.ContainsFunc(topUps, func(v *topUpView) bool { return v.Price != "" })
	if hasPrices {
		g.Columns = append(g.Columns, render.Column{Name: "price", Right: true}, render.Column{Name: "currency"})
	}
	for _, v := range topUps {
		cells := []string{
			v.ID, v.Account, v.Ledger, v.State, v.Amount, v.AmountUnits, v.Payment, strconv.FormatUint(uint64(v.Lease), 10), v.Holder,
			v.LeasedUntil, v.ChargeBy, strconv.FormatBool(v.LookupOnly), strconv.FormatBool(v.Unknown), v.Created, v.Ended,
			strconv.FormatUint(v.LastSequence, 10), v.Price, v.Currency,
		}
		g.Add(cells[:len(g.Columns)]...)
	}
	return g
}

// policyView is a policy in JSON. It omits fields that are not set.
type policyView struct {
	Account        string `json:"account"`
	Ledger         string `json:"ledger"`
	On             bool   `json:"on"`
	Below          string `json:"below"`
	BelowUnits     string `json:"below_units"`
	Charge         string `json:"charge,omitempty"`
	ChargeUnits    string `json:"charge_units,omitempty"`
	UpTo           string `json:"up_to,omitempty"`
	UpToUnits      string `json:"up_to_units,omitempty"`
	RoundTo        string `json:"round_to,omitempty"`
	RoundToUnits   string `json:"round_to_units,omitempty"`
	Source         string `json:"source"`
	CountCap       int64  `json:"count_cap,omitempty"`
	CountWindow    string `json:"count_window,omitempty"`
	Counted        int64  `json:"counted,omitempty"`
	SumCap         string `json:"sum_cap,omitempty"`
	SumCapUnits    string `json:"sum_cap_units,omitempty"`
	SumWindow      string `json:"sum_window,omitempty"`
	Summed         string `json:"summed,omitempty"`
	SummedUnits    string `json:"summed_units,omitempty"`
	BackOff        string `json:"back_off"`
	KeyLifetime    string `json:"key_lifetime"`
	Payment        string `json:"payment"`
	Expires        string `json:"expires,omitempty"`
	IgnoreHolds    bool   `json:"ignore_holds,omitempty"`
	Paused         bool   `json:"paused"`
	PausedAt       string `json:"paused_at,omitempty"`
	PausedBy       string `json:"paused_by,omitempty"`
	FinalDecline   bool   `json:"final_decline,omitempty"`
	DeclineReason  string `json:"decline_reason,omitempty"`
	HeldBack       string `json:"held_back,omitempty"`
	OpenTopUp      string `json:"open_top_up,omitempty"`
	Made           uint64 `json:"made"`
	DeclinedInARow uint32 `json:"declined_in_a_row"`
	RestsUntil     string `json:"rests_until,omitempty"`
	LooksAt        string `json:"looks_at,omitempty"`
	priceView

	Obstacles []string  `json:"obstacles,omitempty"`
	Read      *readView `json:"read,omitempty"`
}

func viewPolicy(r *ballastv1.GetTopUpPolicyResponse) *policyView {
	p, d := r.GetPolicy(), denomination{ledger: r.GetLedger(), scale: r.GetScale()}
	v := &policyView{
		Account: p.GetAccount(), Ledger: r.GetLedger(), On: !p.GetOff(), Source: p.GetSourceAccount(),
		BackOff: time.Duration(p.GetBackOff()).String(), KeyLifetime: time.Duration(p.GetKeyLifetime()).String(),
		Payment: p.GetPaymentReference(), Paused: r.GetPaused(), HeldBack: opinfo.ObstacleName(r.GetHeldBack()),
		OpenTopUp: r.GetOpenTopUp(), Made: r.GetMade(), DeclinedInARow: r.GetDeclines(),
		RestsUntil: timetext.Format(r.GetRestsUntil()), LooksAt: timetext.Format(r.GetLooksAt()),
		PausedAt: timetext.Format(r.GetPausedAt()), PausedBy: r.GetPausedBy(), FinalDecline: r.GetFinalDecline(),
		DeclineReason: r.GetDeclineReason(), Obstacles: r.GetObstacles(), priceView: viewPrice(p.GetPrice(), p.GetCurrency(), d),
	}
	show := func(units int64, text, digits *string) {
		*text, *digits = d.format(units), strconv.FormatInt(units, 10)
	}
	if v.IgnoreHolds = p.GetIgnoreHolds(); p.GetExpiresIn() != 0 {
		v.Expires = quantity.LongDuration(time.Duration(p.GetExpiresIn()))
	}
	show(p.GetThreshold(), &v.Below, &v.BelowUnits)
	if p.GetTarget() != 0 {
		show(p.GetTarget(), &v.UpTo, &v.UpToUnits)
	} else {
		show(p.GetAmount(), &v.Charge, &v.ChargeUnits)
	}
	if p.GetRoundTo() != 0 {
		show(p.GetRoundTo(), &v.RoundTo, &v.RoundToUnits)
	}
	if c := p.GetCountCap(); c != nil {
		v.CountCap, v.CountWindow, v.Counted = c.GetLimit(), time.Duration(c.GetWindow()).String(), r.GetCounted()
	}
	if c := p.GetSumCap(); c != nil {
		show(c.GetLimit(), &v.SumCap, &v.SumCapUnits)
		show(r.GetSummed(), &v.Summed, &v.SummedUnits)
		v.SumWindow = time.Duration(c.GetWindow()).String()
	}
	return v
}

// grid has a line for each field, because a policy is shown alone.
func (v *policyView) grid() *render.Grid {
	g := &render.Grid{Columns: []render.Column{{Name: "field"}, {Name: "value"}}}
	for _, f := range []struct{ name, value string }{
		{"account", v.Account},
		{"on", strconv.FormatBool(v.On)},
		{"below", v.Below},
		{"charge", v.Charge},
		{"up_to", v.UpTo},
		{"round_to", v.RoundTo},
		{"source", v.Source},
		{"count_cap", perWindow(strconv.FormatInt(v.Counted, 10), strconv.FormatInt(v.CountCap, 10), v.CountWindow)},
		{"sum_cap", perWindow(v.Summed, v.SumCap, v.SumWindow)},
		{"back_off", v.BackOff},
		{"key_lifetime", v.KeyLifetime},
		{"payment", v.Payment},
		{"open_top_up", v.OpenTopUp},
		{"made", strconv.FormatUint(v.Made, 10)},
		{"declined_in_a_row", strconv.FormatUint(uint64(v.DeclinedInARow), 10)},
		{"rests_until", v.RestsUntil},
		{"looks_at", v.LooksAt},
		{"expires", v.Expires},
		{"ignore_holds", strconv.FormatBool(v.IgnoreHolds)},
		{"paused", strconv.FormatBool(v.Paused)},
		{"held_back", v.HeldBack},
	} {
		g.Add(f.name, f.value)
		if f.name == "charge" && v.Price != "" {
			g.Add(v.fields()...)
		}
	}
	if v.Paused {
		g.Add("paused_at", v.PausedAt)
		g.Add("paused_by", v.PausedBy)
	}
	if v.FinalDecline || v.DeclineReason != "" {
		g.Add("final_decline", strconv.FormatBool(v.FinalDecline))
		g.Add("decline_reason", v.DeclineReason)
	}
	return g
}

// perWindow says how much of a cap is used; empty if there is none.
func perWindow(used, limit, window string) string {
	if window == "" {
		return ""
	}
	return used + " of " + limit + " in " + window
}
