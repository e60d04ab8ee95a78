package main

import (
	"context"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/timetext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// historyRow is a row of a customer's history, in JSON.
type historyRow struct {
	Kind        string `json:"kind"`
	Date        string `json:"date"`
	Time        string `json:"time"`
	Amount      string `json:"amount"`
	AmountUnits string `json:"amount_units"`
	Reference   string `json:"reference"`
	Count       uint32 `json:"count"`
	Price       string `json:"price,omitempty"`
	PriceUnits  string `json:"price_units,omitempty"`
	Currency    string `json:"currency,omitempty"`
	Spender     string `json:"spender,omitempty"`
	Origin      string `json:"origin,omitempty"`
}

func viewHistoryRow(r *ballastv1.HistoryRow, scale uint32) historyRow {
	row := historyRow{
		Kind: strings.ToLower(strings.TrimPrefix(r.GetKind().String(), "HISTORY_KIND_")), Date: r.GetDate(), Time: timetext.Format(r.GetTime()),
		Reference: r.GetReference(), Count: r.GetCount(), Currency: r.GetCurrency(), Spender: r.GetSpender(),
	}
	row.Amount, row.AmountUnits = denomination{scale: scale}.withUnits(r.GetAmount())
	if r.Origin != nil {
		row.Origin = strings.ToLower(strings.TrimPrefix(r.GetOrigin().String(), "CREDIT_ORIGIN_"))
	}
	if r.Price != nil {
		row.Price = amount.Format(r.GetPrice(), activity.ScaleOf(r.GetCurrency(), scale))
		row.PriceUnits = strconv.FormatInt(r.GetPrice(), 10)
	}
	return row
}

type historyView struct {
	Rows []historyRow `json:"rows"`
	// More means that --limit has left older rows out. Truncated means that older entries have
	// expired.
	More      bool      `json:"more"`
	Truncated bool      `json:"truncated"`
	Read      *readView `json:"read,omitempty"`
}

// historyFlags are the flags of ballast account history.
type historyFlags struct {
	timezone string
	limit    uint
	read     readFlags
}

func newAccountHistoryCommand(a *cli.App) *cobra.Command {
	var f historyFlags
	cmd := &cobra.Command{
		Use:   "history ACCOUNT",
		Short: "Show an account's history as its customer should see it",
		Long: "List what changed an account's balance, newest first. The charges with one reference on one day are one row, " +
			"and so are their refunds. For one key's charges, name that subaccount. " +
			"To see holds, settings and refusals too, use ballast account activity.",
		Example: "  ballast account history alice --timezone Europe/Berlin",
		Args:    cli.Args("ACCOUNT"),
	}
	cmd.RunE = a.Connected(func(ctx context.Context, c *client.Client, args []string) error {
		view, err := f.list(ctx, c, args[0])
		if err != nil {
			return accountError(err, args[0])
		}
		if err := f.read.write(a, view.grid(), view); err != nil {
			return err
		}
		if account, err := c.Account(ctx, args[0], f.read.choice()...); err == nil {
			tellStandby(ctx, a, c, []*ballastv1.Account{account}, &f.read)
		}
		if view.More {
			a.Note("There are older rows. To see all of them, use --limit 0.")
		}
		if view.Truncated {
			a.Note("Older history has expired, so these rows do not add up to the balance.")
		}
		return nil
	})
	cmd.Flags().StringVar(&f.timezone, "timezone", "", "IANA time `zone` in which days begin (default: UTC)")
	cmd.Flags().UintVar(&f.limit, "limit", 50, "show at most this `number` of rows, or all with 0")
	f.read.addFlags(cmd.Flags())
	return cmd
}

// list reads pages until the limit is reached.
func (f *historyFlags) list(ctx context.Context, c *client.Client, account string) (*historyView, error) {
	const largestPage = 1000
	view := &historyView{Rows: []historyRow{}}
	for token := ""; ; {
		size := uint(largestPage)
		if f.limit != 0 {
			size = min(size, f.limit-uint(len(view.Rows)))
		}
		page, err := c.HistoryPage(ctx, account, f.timezone, token, append(f.read.options(), client.WithPageSize(uint32(size)))...)
		if err != nil {
			return nil, err
		}
		for _, row := range page.GetRows() {
			view.Rows = append(view.Rows, viewHistoryRow(row, page.GetScale()))
		}
		token = page.GetNextPageToken()
		if token == "" || uint(len(view.Rows)) == f.limit {
			view.More, view.Truncated, view.Read = token != "", page.GetTruncated(), f.read.viewIfStale()
			return view, nil
		}
	}
}

func (v *historyView) grid() *render.Grid {
	g := &render.Grid{Columns: []render.Column{
		{Name: "date"},
		{Name: "kind"},
		{Name: "reference", Shorten: true, Least: 20},
		{Name: "count", Right: true},
		{Name: "amount", Right: true},
	}}
	for _, r := range v.Rows {
		g.Add(r.Date, r.Kind, r.Reference, strconv.FormatUint(uint64(r.Count), 10), r.Amount)
	}
	addColumnIfUsed(g, render.Column{Name: "price", Right: true}, v.Rows, func(r historyRow) string { return r.Price })
	addColumnIfUsed(g, render.Column{Name: "currency"}, v.Rows, func(r historyRow) string { return r.Currency })
	addColumnIfUsed(g, render.Column{Name: "origin"}, v.Rows, func(r historyRow) string { return r.Origin })
	addColumnIfUsed(g, render.Column{Name: "spender"}, v.Rows, func(r historyRow) string { return r.Spender })
	return g
}
