package laws

import (
	"fmt"
	"slices"
	"time"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
)

var capPeriods = []format.Period{format.PeriodDay, format.PeriodWeek, format.PeriodMonth, format.PeriodYear}

// codeSet returns some of the codes that charges have. The sets overlap.
func (g *generator) codeSet() format.CodeSet {
	return format.NewCodeSet(pick(g, []uint32{1}, []uint32{1}, []uint32{2}, []uint32{1, 2}, []uint32{2, 3})...)
}

// someList names one of the lists of the action's account.
func (g *generator) someList(a *action) ledger.CodeCaps {
	account, _ := g.pair.first.state.Account(a.Credit)
	list := pick(g, slices.Collect(listsOf(&account))...)
	a.Terms.HasOnly, a.Terms.Only = !list.Only.IsAll(), list.Only
	return list
}

func (g *generator) caps(a *action) bool {
	a.Credit = g.level(a)
	if list := g.someList(a); len(list.CalendarCaps) > 0 && g.oneIn(2) {
		for _, c := range list.CalendarCaps { // the same caps with more room
			c.Limit += 2 * g.amount()
			if c.HasAlerts = c.HasAlerts && g.oneIn(2); c.HasAlerts {
				c.AlertPercent = 0
			} else {
				c.Alerts = format.Alerts{}
			}
			a.Terms.Caps = append(a.Terms.Caps, c.CalendarCap)
		}
		return true
	}
	if g.isNewest() && g.uses("caps for codes") {
		a.Terms.HasOnly, a.Terms.Only = true, g.codeSet()
	}
	for i, window := range [...]time.Duration{day, 10 * day} {
		if !g.uses("rolling caps") {
			break
		}
		a.Caps[i] = format.Cap{Window: int64(window), Limit: 5 * g.amount()}
	}
	if g.oneIn(4) {
		a.Caps[0], a.Caps[1] = a.Caps[1], a.Caps[0]
	}
	if g.follows(format.Version11) && g.uses("total caps") {
		a.Terms.Caps = append(a.Terms.Caps, g.calendarCap(format.PeriodTotal))
	}
	for _, period := range capPeriods {
		if g.uses(fmt.Sprint("caps of period ", period)) && len(a.Terms.Caps) < 2 {
			a.Terms.Caps = append(a.Terms.Caps, g.calendarCap(period))
		}
	}
	g.partUsed(a)
	return true
}

// partUsed may let some of an action's caps start with a count.
func (g *generator) partUsed(a *action) {
	if !g.follows(format.Version14) || !g.uses("part-used caps") {
		return
	}
	if window := a.Caps[0].Window; window != 0 {
		a.Terms.UsedCaps = append(a.Terms.UsedCaps, format.UsedCap{Window: window, Used: g.amount() - 1})
	}
	if len(a.Terms.Caps) > 0 {
		a.Terms.UsedCaps = append(a.Terms.UsedCaps, format.UsedCap{Period: pick(g, a.Terms.Caps...).Period, Used: g.amount() - 1})
	}
}

func (g *generator) calendarCap(period format.Period) format.CalendarCap {
	c := format.CalendarCap{Schedule: g.schedule(period), Limit: 3 * g.amount()}
	if period == format.PeriodTotal {
		c.Schedule = format.Schedule{Period: period}
	}
	share := func() uint8 { return pick[uint8](g, 0, 20, 50, 50, 80, 100) }
	if c.HasAlerts = g.isNewest() && g.uses("several alerts"); c.HasAlerts {
		c.Alerts = format.NewAlerts(share(), share(), share(), share())
	} else {
		c.AlertPercent = share()
	}
	return c
}

func (g *generator) extra(a *action) bool {
	a.Credit = g.level(a)
	a.Amount = g.amount() * pick[int64](g, 1, 1, 1, -1)
	a.Terms.Period = pick(g, capPeriods...)
	list := g.someList(a)
	if len(list.CalendarCaps) > 0 {
		a.Terms.Period = pick(g, list.CalendarCaps...).Period
	}
	return g.isNewest() && (len(list.CalendarCaps) > 0 || g.oneIn(10))
}
