package laws

import (
	"fmt"

	"github.com/ballastdb/ballast/fsm/format"
)

// This file has the generator's choices about codes, later starts and several allowances.

func (g *generator) usesNew(option string) bool { return g.isNewest() && g.uses(option) }

func (g *generator) restrict(a *action) {
	if a.Terms.HasOnly = g.usesNew("restricted credit"); a.Terms.HasOnly {
		a.Terms.Only = format.NewCodeSet(pick(g, []uint32{1}, []uint32{1}, []uint32{2}, []uint32{1, 2}, []uint32{2, 3})...)
	}
}

// grantTimes may give a grant a start, which may be past, and a warning.
func (g *generator) grantTimes(a *action) {
	if g.usesNew("later starts") {
		a.Terms.Starts = g.pair.first.now + pick(g, g.duration(), int64(day), -int64(day))
	}
	if g.usesNew("warnings") && (a.Terms.Expires != 0 || a.Terms.Lifetime != 0) {
		a.Terms.Warn = g.duration()
	}
}

func (g *generator) allowanceName() string {
	if g.usesNew("several allowances") {
		return pick(g, "", "images", "video")
	}
	return ""
}

// planTerms adds the terms of an allowance that cluster version 3 lacks.
func (g *generator) planTerms(a *action) {
	t := a.Terms.Allowance
	g.restrict(a)
	if a.Terms.HasOnly && g.oneIn(5) {
		a.Terms.Only = format.CodeSet{}
	}
	if t.Prorate = g.usesNew("prorating"); t.Prorate {
		t.Now = false
	}
	if t.HasAlerts = g.usesNew("alerts of allowances"); t.HasAlerts {
		t.Alerts = pick(g, format.Alerts{}, format.NewAlerts(50), format.NewAlerts(20, 50, 80, 100))
	}
}

// manyAllowances returns operations that give an account more allowances than it can have.
func (g *generator) manyAllowances(account []byte) (ops []format.Operation) {
	for i := range format.MaxAllowances + 2 {
		terms := &format.AllowanceTerms{
			Name: fmt.Sprint("n", i), Amount: g.amount(), Period: format.PeriodDay,
			Rollover: g.amount(), Times: pick[uint32](g, 0, 0, 2),
		}
		ops = append(ops, format.Operation{Kind: format.KindSetAllowance, Credit: account, Terms: &format.Terms{Allowance: terms}})
	}
	return ops
}
