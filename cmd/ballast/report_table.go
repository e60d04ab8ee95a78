package main

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/views/report"
)

// maxReportRows is how many accounts a table lists. It must hold them all to align its columns.
const maxReportRows = 1000

// writeReportTables writes a report for people: the rows that --per names, or else accounts and
// codes, and then the totals.
func writeReportTables(a *cli.App, r *report.Report, per string) error {
	tables := []report.Layout{reportTables[per]}
	if per == "" {
		tables = append(tables, report.Codes)
	}
	var grids []*render.Grid
	unlisted := 0
	for _, table := range tables {
		var rows []report.Row
		err := r.Each(table, func(row report.Row) error {
			if len(rows) == maxReportRows && table.Name == report.Accounts.Name {
				unlisted++
			} else {
				rows = append(rows, row)
			}
			return nil
		})
		if err != nil {
			return err
		}
		if onlyCode0 := len(rows) == 1 && rows[0].Keys[0] == "0"; len(rows) > 0 && !(onlyCode0 && len(grids) > 0) {
			grids = append(grids, rowsGrid(r.WithLabels(table), rows, r.Head.GetScale()))
		}
	}
	for i, grid := range append(grids, totalsGrid(r.Lines(), r.Head.GetScale())) {
		if i > 0 {
			fmt.Fprintln(a.Out)
		}
		if err := a.Write(grid, nil); err != nil {
			return err
		}
	}
	if unlisted > 0 {
		a.Note("The totals include %s. To get all, use -o csv or -o xlsx.",
			render.Count(unlisted, "more account that is not listed", "more accounts that are not listed"))
	}
	return nil
}

// rowsGrid leaves out the movements that no row has. It never drops another column, because the
// rest would not add up.
func rowsGrid(table report.Layout, rows []report.Row, scale uint32) *render.Grid {
	g := &render.Grid{Columns: []render.Column{{Name: table.Keys[0]}}}
	if table.Name == report.Accounts.Name {
		for _, label := range table.Keys[1:] {
			g.Columns = append(g.Columns, render.Column{Name: label, Shorten: true, Least: 20})
		}
	}
	keys, columns := len(g.Columns), table.Shown(rows...)
	for _, c := range columns {
		used := slices.ContainsFunc(rows, func(row report.Row) bool { return c.Of(row.All) != 0 })
		g.Columns = append(g.Columns, render.Column{Name: c.Name, Right: true, Wide: !used && !isBalance(c)})
	}
	for _, row := range rows {
		cells := slices.Clone(row.Keys[:keys])
		if table.Name == report.Codes.Name {
			cells[0] = codeLabel(row.Keys[0], row.Keys[1])
		}
		for _, c := range columns {
			cells = append(cells, amount.Format(c.Of(row.All), scale))
		}
		g.Add(cells...)
	}
	if slices.ContainsFunc(rows, func(row report.Row) bool { return report.Uncharged.Of(row.All) != 0 }) {
		addColumnIfUsed(g, render.Column{Name: report.Uncharged.Name, Right: true}, rows, func(row report.Row) string {
			return amount.Format(report.Uncharged.Of(row.All), scale)
		})
	}
	return g
}

// totalsGrid lists the totals from top to bottom, with the signs that make them add up.
func totalsGrid(lines []report.Line, scale uint32) *render.Grid {
	g := &render.Grid{Columns: []render.Column{
		{Name: "totals"}, {Name: "all", Right: true}, {Name: "paid_credit", Right: true}, {Name: "free_credit", Right: true},
	}}
	for _, line := range lines {
		cells := []string{line.Label, "", "", ""}
		for i, units := range line.Amounts {
			cells[1+i] = amount.Format(units, scale)
		}
		g.Add(cells...)
	}
	return g
}

func isBalance(c report.Column) bool { return c.Sign == report.Balance }

// codeLabel returns a code's name if it has one, and "none" for 0.
func codeLabel(code, name string) string {
	if code == "0" {
		return "(none)"
	}
	return cmp.Or(name, code)
}
