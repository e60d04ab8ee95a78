package money

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/limits"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// This file converts caps, in both directions.

func (r *operationReader) setVelocity(v *ballastv1.SetVelocity) error {
	op := &r.op
	op.Kind, op.Credit = format.KindSetVelocity, r.bytes(v.GetAccount())
	if n := len(v.GetCaps()); n > format.MaxCaps {
		return &format.FieldError{Field: "caps", Problem: fmt.Sprintf("want at most %d, found %d", format.MaxCaps, n)}
	}
	for i, c := range v.GetCaps() {
		if c.GetWindow() == 0 { // it would mean "no cap"
			return &format.FieldError{Field: "caps", Problem: "want windows of 1 second to 400 days, found 0"}
		}
		op.Caps[i] = format.Cap{Window: c.GetWindow(), Limit: c.GetLimit()}
		r.addUsed(c.GetWindow(), 0, c.AlreadyUsed)
	}
	if n := len(v.GetCalendarCaps()); n > format.MaxAllCaps {
		return &format.FieldError{Field: "calendar_caps", Problem: fmt.Sprintf("want at most %d, found %d", format.MaxAllCaps, n)}
	}
	for _, c := range v.GetCalendarCaps() {
		if err := r.addCalendarCap(c); err != nil {
			return err
		}
	}
	if v.GetMerge() {
		r.terms.Keep = format.TermCaps
	}
	return cmp.Or(checkReplace(v), r.only(v.GetOnly(), false))
}

func (r *operationReader) addCalendarCap(p *ballastv1.CalendarCap) error {
	schedule, scheduleErr := r.windowsOf(p)
	alerts, alertsErr := alertsOf(p.GetAlerts())
	c := format.CalendarCap{Schedule: schedule, Limit: p.GetLimit(), HasAlerts: len(p.GetAlerts()) > 0, Alerts: alerts}
	if percent := p.GetAlertPercent(); !slices.Contains(p.GetAlerts(), percent) { // an answer that is sent back has both
		c.AlertPercent = narrow(percent)
	}
	r.terms.Caps = append(r.terms.Caps, c)
	r.addUsed(0, schedule.Period, p.AlreadyUsed)
	return cmp.Or(scheduleErr, alertsErr)
}

func (r *operationReader) addUsed(window int64, period format.Period, used *int64) {
	if used != nil {
		r.terms.UsedCaps = append(r.terms.UsedCaps, format.UsedCap{Window: window, Period: period, Used: *used})
	}
}

// fillUsed adds the counts with which caps start. calendar has the caps of t, in their order.
func fillUsed(t *format.Terms, rolling []*ballastv1.VelocityCap, calendar []*ballastv1.CalendarCap) {
	for _, c := range rolling {
		c.AlreadyUsed = t.AlreadyUsed(c.GetWindow(), 0)
	}
	for i, c := range calendar {
		c.AlreadyUsed = t.AlreadyUsed(0, t.Caps[i].Period)
	}
}

// windowsOf converts the schedule of a cap.
func (r *operationReader) windowsOf(p *ballastv1.CalendarCap) (format.Schedule, error) {
	if p.GetPeriod() != limits.Total {
		return r.schedule("period", p.GetPeriod(), p.GetFrom(), p.GetTimezone())
	}
	total := format.Schedule{Period: format.PeriodTotal}
	if limits.NamesCalendar(p.GetTimezone(), p.GetFrom()) {
		return total, format.ErrTotalWindow
	}
	return total, nil
}

func (r *operationReader) addExtra(p *ballastv1.AddExtra) error {
	r.op.Kind, r.op.Credit, r.op.Amount = format.KindAddExtra, r.bytes(p.GetAccount()), p.GetAmount()
	r.terms.Period = format.Period(max(0, slices.Index(format.PeriodNames[:], p.GetPeriod())))
	return r.only(p.GetOnly(), false)
}

// setVelocityProto is the reverse of setVelocity.
func setVelocityProto(o *format.Operation, t *format.Terms) *ballastv1.SetVelocity {
	p := &ballastv1.SetVelocity{Account: string(o.Credit), Only: codeTexts(&t.Only), Merge: unlessZero(t.Keep != 0)}
	for _, c := range o.Caps {
		if c.Window != 0 {
			p.Caps = append(p.Caps, capProto(c))
		}
	}
	for i := range t.Caps {
		c := calendarCapProto(&t.Caps[i])
		c.From = fromAsSent(&t.Caps[i].Schedule)
		p.CalendarCaps = append(p.CalendarCaps, c)
	}
	fillUsed(t, p.GetCaps(), p.GetCalendarCaps())
	return p
}

func capProto(c format.Cap) *ballastv1.VelocityCap {
	return &ballastv1.VelocityCap{Window: c.Window, Limit: c.Limit}
}

func calendarCapProto(c *format.CalendarCap) *ballastv1.CalendarCap {
	p := &ballastv1.CalendarCap{Limit: c.Limit, Timezone: c.Zone, AlertPercent: uint32(c.AlertPercent), Alerts: alertLevels(&c.Alerts)}
	p.Period, p.From = scheduleTexts(&c.Schedule)
	if c.HasAlerts && len(p.GetAlerts()) == 0 {
		p.Alerts = []uint32{0}
	}
	return p
}

func calendarUseProto(u *format.CalendarCapUse) *ballastv1.CalendarCapUse {
	return &ballastv1.CalendarCapUse{
		Cap: calendarCapProto(&u.CalendarCap), Used: u.Used, StartedAt: u.Start, ResetsAt: u.End, Extra: unlessZero(u.Extra),
	}
}

func capUsesProto(
	rolling *[format.MaxCaps]ledger.CapUse, calendar []format.CalendarCapUse,
) (caps []*ballastv1.CapUse, calendarCaps []*ballastv1.CalendarCapUse) {
	for _, c := range rolling {
		if c.Window != 0 {
			caps = append(caps, &ballastv1.CapUse{Cap: capProto(c.Cap), Counted: c.Counted})
		}
	}
	for i := range calendar {
		calendarCaps = append(calendarCaps, calendarUseProto(&calendar[i]))
	}
	return caps, calendarCaps
}

// nameCodesOf names the codes of the accounts' caps. It locks the state.
func nameCodesOf(store CodeStore, accounts []*ballastv1.Account) {
	for _, a := range accounts {
		for _, list := range a.GetCodeCaps() {
			nameCodesBy(func(code uint32) string { return store.CodeName(a.GetLedger(), code) }, list.GetOnly())
		}
	}
}

// refusingCapProto converts the cap that refused, which may be nil. code is 0 unless the cap is for
// certain codes.
func refusingCapProto(c *format.RefusingCap, code uint32) *ballastv1.RefusingCap {
	if c == nil {
		return nil
	}
	return &ballastv1.RefusingCap{
		Limit: c.Limit, Period: format.PeriodNames[c.Period], Timezone: c.Zone, Window: c.Window, RoomAt: c.RoomAt, Code: unlessZero(code),
	}
}

// fillCaps adds what an entry's extension says about caps.
func fillCaps(p *ballastv1.Entry, e *fsm.StatementEntry) {
	x, refusedCode := e.Extension, uint32(0)
	if t := x.Terms; t != nil && t.Allowance == nil {
		for i := range t.Caps {
			p.CalendarCaps = append(p.CalendarCaps, calendarCapProto(&t.Caps[i]))
		}
		fillUsed(t, p.GetCaps(), p.GetCalendarCaps())
		if t.HasOnly {
			p.Only, p.OnlyNumbers, refusedCode = namedCodes(e, &t.Only), slices.Clone(t.Only.List()), e.Code
		}
	}
	p.RefusingCap = refusingCapProto(x.Refusing, refusedCode)
	switch {
	case x.Alert == nil:
	case e.Kind == format.EntryCapExtraAdded:
		p.Cap = calendarUseProto(x.Alert)
	default:
		p.Alert = calendarUseProto(x.Alert)
	}
}
