package main

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/report"
)

const usageHelp = `Show what an account and those below it used in a period. Net is what was used, less refunds. Paid and free say
which credit that came from. The total of a reference needs no period.`

func newUsageCommand(a *cli.App) *cobra.Command {
	var read readFlags
	var when periodFlags
	var per []string
	var reference string
	cmd := &cobra.Command{
		Use:   "usage ACCOUNT --month MONTH",
		Short: "Show what an account used, by day, code, child or reference",
		Long:  usageHelp,
		Example: "  ballast usage acme --month 2026-11 --timezone Europe/Berlin\n" +
			"  ballast usage acme --month 2026-11 --per child,code -o csv\n" +
			"  ballast usage acme --reference machine-7",
		Args: cli.Args("ACCOUNT"),
	}
	cmd.RunE = a.WithTimeout(func(ctx context.Context, c *client.Client, args []string) error {
		if reference != "" || slices.Contains(per, perReference) {
			if cmd.Flags().Changed("per") && !slices.Equal(per, []string{perReference}) {
				return cli.Usagef("References cannot be divided by day, code or child. Use --per reference alone, or --reference without --per.")
			}
			p, err := when.period()
			if err != nil {
				return err
			}
			return referenceUsage{account: args[0], reference: reference, period: p, read: &read}.show(ctx, a, c)
		}
		p, err := when.required()
		if err != nil {
			return err
		}
		group, err := parseUsageGroup(per)
		if err != nil {
			return err
		}
		answer, err := c.Usage(ctx, args[0], p, read.options()...)
		if err != nil {
			return accountError(err, args[0])
		}
		view := viewUsage(answer, group)
		view.Read = read.viewIfStale()
		if err := a.Write(view.grid(group, a.Format == render.Table), view); err != nil {
			return err
		}
		a.Note("%s", caption("Usage of "+view.Account, answer.GetHead().GetPeriod(), view.Sequence))
		printWarnings(a, view.Warnings)
		read.printAge(a)
		return nil
	})
	flags := cmd.Flags()
	when.addFlags(flags, "the usage of")
	when.addBounds(flags)
	flags.StringSliceVar(&per, "per", []string{"day", "code"}, "a row for each day, code or child, a `list` of them, or for each reference")
	flags.Var(cli.NotEmpty(&reference), "reference", "only the total of the charges with this `text` as their reference")
	read.addFlags(flags)
	return cmd
}

// usageGroup says what the rows of usage tell apart.
type usageGroup struct{ day, child, code bool }

func parseUsageGroup(per []string) (g usageGroup, err error) {
	chosen := map[string]*bool{"day": &g.day, "child": &g.child, "account": &g.child, "code": &g.code}
	for _, name := range per {
		if chosen[name] == nil {
			return g, cli.Usagef("--per %q: it must be day, code or child, or several of them with commas, or else reference", name)
		}
		*chosen[name] = true
	}
	if len(per) == 0 {
		return g, cli.Usagef("--per is empty: it must be day, code or child, or several of them with commas")
	}
	return g, nil
}

// usageKey identifies a row. What the group does not tell apart is empty.
type usageKey struct {
	date, child string
	code        uint32
	codeName    string
}

// usageSums are minor units. free is the part of used less refunded that was free credit.
type usageSums struct{ used, refunded, free, uncharged int64 }

func usageOfSums(all, free *ballastv1.Sums) usageSums {
	return usageSums{all.GetUsed(), all.GetRefunded(), free.GetUsed() - free.GetRefunded(), all.GetUncharged()}
}

// groupUsage adds up the rows. What an account spent itself is what is left of a day's sums without
// those of its children, and has no child in its key.
func groupUsage(answer *ballastv1.GetUsageResponse, g usageGroup) map[usageKey]usageSums {
	rows := map[usageKey]usageSums{}
	add := func(date, child string, codes []*ballastv1.CodeSums, sign int64) {
		for _, c := range codes {
			key := usageKey{child: child}
			if g.day {
				key.date = date
			}
			if g.code {
				key.code, key.codeName = c.GetCode(), c.GetCodeName()
			}
			sums, more := rows[key], usageOfSums(c.GetSums(), c.GetFree())
			rows[key] = usageSums{
				sums.used + sign*more.used, sums.refunded + sign*more.refunded, sums.free + sign*more.free,
				max(0, sums.uncharged+min(sign*more.uncharged, math.MaxInt64-sums.uncharged)), // it saturates, as on the member
			}
		}
	}
	for _, day := range answer.GetDays() {
		add(day.GetDate(), "", day.GetCodes(), 1)
		if !g.child {
			continue
		}
		for _, child := range day.GetChildren() {
			add(day.GetDate(), child.GetAccount(), child.GetCodes(), 1)
			add(day.GetDate(), "", child.GetCodes(), -1)
		}
	}
	maps.DeleteFunc(rows, func(_ usageKey, sums usageSums) bool { return sums == usageSums{} })
	return rows
}

// usageRow is a row in JSON. It has only the keys that --per names.
type usageRow struct {
	Date string `json:"date,omitempty"`
	// Child is a direct child, or the account itself for what it spent without one.
	Child    string  `json:"child,omitempty"`
	Code     *uint32 `json:"code,omitempty"`
	CodeName string  `json:"code_name,omitempty"`
	Used     string  `json:"used"`
	Refunded string  `json:"refunded"`
	Net      string  `json:"net"`
	Paid     string  `json:"paid"`
	Free     string  `json:"free"`
	// Uncharged is set in all rows if anything of the period stayed uncharged.
	Uncharged string `json:"uncharged,omitempty"`
}

type usageView struct {
	Account string `json:"account"`
	report.HeadView
	Rows     []usageRow `json:"rows"`
	Total    usageRow   `json:"total"`
	Warnings []string   `json:"warnings"`
	Read     *readView  `json:"read,omitempty"`
}

func viewUsage(answer *ballastv1.GetUsageResponse, g usageGroup) *usageView {
	head := answer.GetHead()
	money := func(units int64) string { return amount.Format(units, head.GetScale()) }
	amounts := func(s usageSums) usageRow {
		net := s.used - s.refunded
		row := usageRow{Used: money(s.used), Refunded: money(s.refunded), Net: money(net), Paid: money(net - s.free), Free: money(s.free)}
		if answer.GetSums().GetUncharged() != 0 {
			row.Uncharged = money(s.uncharged)
		}
		return row
	}
	v := &usageView{
		Account: answer.GetAccount(), HeadView: report.ViewHead(head), Rows: []usageRow{},
		Total: amounts(usageOfSums(answer.GetSums(), answer.GetFree())), Warnings: report.Warnings(head, answer.GetUnknownCodes()),
	}
	rows := groupUsage(answer, g)
	for _, key := range slices.SortedFunc(maps.Keys(rows), func(a, b usageKey) int {
		return cmp.Or(cmp.Compare(a.date, b.date), cmp.Compare(a.child, b.child), cmp.Compare(a.code, b.code))
	}) {
		row := amounts(rows[key])
		row.Date = key.date
		if g.child {
			row.Child = cmp.Or(key.child, v.Account)
		}
		if g.code {
			row.Code, row.CodeName = &key.code, key.codeName
		}
		v.Rows = append(v.Rows, row)
	}
	return v
}

// grid returns the rows. A table has one column for a code's number or name, and ends with the
// total. Files have no total, so that their columns can be added up.
func (v *usageView) grid(group usageGroup, table bool) *render.Grid {
	code := func(r usageRow) string { return strconv.FormatUint(uint64(*r.Code), 10) }
	g := &render.Grid{}
	var keys []func(usageRow) string
	for _, key := range []struct {
		name  string
		shown bool
		of    func(usageRow) string
	}{
		{"date", group.day, func(r usageRow) string { return r.Date }},
		{"child", group.child, func(r usageRow) string { return r.Child }},
		{"code", group.code && table, func(r usageRow) string { return codeLabel(code(r), r.CodeName) }},
		{"code", group.code && !table, code},
		{"code_name", group.code && !table, func(r usageRow) string { return r.CodeName }},
	} {
		if key.shown {
			g.Columns, keys = append(g.Columns, render.Column{Name: key.name}), append(keys, key.of)
		}
	}
	for _, name := range []string{"used", "refunded", "net", "paid", "free"} {
		g.Columns = append(g.Columns, render.Column{Name: name, Right: true})
	}
	var added []usageRow
	add := func(cells []string, r usageRow) {
		g.Add(append(cells, r.Used, r.Refunded, r.Net, r.Paid, r.Free)...)
		added = append(added, r)
	}
	for _, row := range v.Rows {
		var cells []string
		for _, of := range keys {
			cells = append(cells, of(row))
		}
		add(cells, row)
	}
	if table && len(v.Rows) > 1 {
		add(append([]string{"total"}, slices.Repeat([]string{" "}, len(keys)-1)...), v.Total)
	}
	addColumnIfUsed(g, render.Column{Name: "uncharged", Right: true}, added, func(r usageRow) string { return r.Uncharged })
	return g
}
