package format

import (
	"cmp"
	"slices"

	"github.com/ballastdb/ballast/internal/limits"
)

// MaxCaps is the largest number of velocity caps on an account. Their windows must differ.
const MaxCaps = limits.Caps

// Cap limits the sum of an account's debits within any period of the window's length, in log time.
// The zero value means no cap.
type Cap struct {
	Window int64 // nanoseconds, MinCapWindow to MaxCapWindow
	Limit  int64 // minor units, at least 0
}

func validateSetVelocity(op *Operation) *FieldError {
	a, b := op.Caps[0], op.Caps[1]
	gap := a.Window == 0 && a != b || b.Window == 0 && b.Limit != 0
	twice := a.Window == b.Window && a.Window != 0
	switch {
	case gap, twice, !isWindow(a.Window), !isWindow(b.Window):
		return errWindow
	case a.Limit < 0 || b.Limit < 0:
		return errLimit
	}
	return cmp.Or(validateAccount(op), validateCalendarCaps(op), validateUsedCaps(op), validateOnly(op.GetTerms()))
}

func validateAddExtra(op *Operation) *FieldError {
	switch t := op.GetTerms(); {
	case !t.Period.IsForCaps():
		return errExtraPeriod
	case op.Amount == 0:
		return errExtraAmount
	}
	return cmp.Or(validateAccount(op), validateOnly(op.GetTerms()))
}

// validateOnly checks the codes of a list of caps.
func validateOnly(t *Terms) *FieldError {
	if t.HasOnly == t.Only.IsAll() || t.Only != (CodeSet{}) && !t.Only.Valid() {
		return errOnly
	}
	return nil
}

func isWindow(w int64) bool { return w == 0 || w >= MinCapWindow && w <= MaxCapWindow }

const (
	// MaxAllCaps is the most caps in a list, rolling and calendar caps together. An account has a
	// list for all charges, and one for each set of codes.
	MaxAllCaps = limits.AllCaps
	// MaxAccountCaps is the most caps in all lists of an account.
	MaxAccountCaps = limits.AccountCaps
)

// CalendarCap limits what an account and those below it spend in a day, a week, a month or a year,
// or in total. No job resets it: the first operation after the end of a window finds a new one.
type CalendarCap struct {
	// Schedule gives the windows. Without From they begin at midnight, on Monday, on the 1st, or on
	// 1 January. But an operation without From keeps that of the cap with the same period.
	Schedule
	Limit int64 // minor units, at least 0
	// AlertPercent is the share of the limit at which an EntryCapAlert is written.
	// 0: none is.
	AlertPercent uint8
	// Alerts are all such shares, if HasAlerts is set. An operation without it keeps the shares
	// that the cap has beside AlertPercent. A read sets it if there are such further shares. It
	// needs cluster version 4.
	HasAlerts bool
	Alerts    Alerts
}

// Levels returns all shares at which the cap has an alert.
func (v *CalendarCap) Levels() Alerts {
	if v.HasAlerts {
		return v.Alerts
	}
	return Alerts{v.AlertPercent}
}

// CalendarCapUse is a calendar cap with what counts against it in one window.
type CalendarCapUse struct {
	CalendarCap
	Used       int64
	Start, End int64 // of the window, in Unix nanoseconds
	Extra      int64 // room beyond the limit in this window
}

// RefusingCap is the cap that an EntryCapRefused is about.
type RefusingCap struct {
	Limit int64
	// A rolling cap has a Window, and a calendar cap a Period and a Zone.
	Window int64
	Period Period
	Zone   string
	// RoomAt is when the cap has room for the amount again, in Unix nanoseconds, unless more is
	// spent. 0: the amount is above the limit, so waiting does not help.
	RoomAt int64
}

func (v *RefusingCap) code(c *coder) {
	c.ints(&v.Limit, &v.Window, &v.RoomAt)
	codeUint(c, &v.Period)
	c.text(&v.Zone)
	c.require(v.Period == 0 || v.Period.IsForCaps())
}

func (v *CalendarCap) code(c *coder) {
	v.Schedule.code(c)
	c.ints(&v.Limit)
	codeUint(c, &v.AlertPercent)
}

// codeAlerts codes what cluster version 4 added to the caps of a list.
func codeAlerts(c *coder, caps []CalendarCap) {
	for i := range caps {
		if c.flags(&caps[i].HasAlerts); caps[i].HasAlerts {
			caps[i].Alerts.code(c)
		}
	}
	c.require(haveAlerts(caps))
}

func haveAlerts(caps []CalendarCap) bool {
	return slices.ContainsFunc(caps, func(c CalendarCap) bool { return c.HasAlerts })
}

// ErrTotalWindow is the error for a total cap with a time zone or a start.
var ErrTotalWindow = &FieldError{"calendar_caps", "want no timezone and no from for a total cap: it counts from when it is set"}

var (
	errCapAlerts    = &FieldError{"alerts", "want up to 4 percentages from 1 to 100, and not together with alert_percent"}
	errExtraPeriod  = &FieldError{"period", "want day, week, month, year or total: a rolling cap has no window to add to"}
	errExtraAmount  = &FieldError{"amount", "must not be 0"}
	errCapCount     = &FieldError{"calendar_caps", "want at most 4 caps in all, rolling ones included, and at most one for each period"}
	errCapLimit     = &FieldError{"calendar_caps", "want limits of at least 0 minor units"}
	errAlertPercent = &FieldError{"alert_percent", "want 1 to 100, or 0 for no alert"}
)

// CapCount returns how many caps a KindSetVelocity sets, rolling and calendar caps together.
func (op *Operation) CapCount() int {
	return len(op.GetTerms().Caps) + int(bit(op.Caps[0].Window != 0)+bit(op.Caps[1].Window != 0))
}

// namesTotalCap reports whether an operation sets a total cap, or adds room to one.
func (t *Terms) namesTotalCap() bool {
	return t.Period == PeriodTotal || slices.ContainsFunc(t.Caps, func(c CalendarCap) bool { return c.Period == PeriodTotal })
}

func (v *CalendarCap) validateWindows() *FieldError {
	switch {
	case v.Schedule == Schedule{Period: PeriodTotal}:
		return nil
	case v.Period == PeriodTotal:
		return ErrTotalWindow
	case v.Length != 0:
		return cmp.Or(v.Validate(), errPeriod)
	}
	return v.Validate()
}

func validateCalendarCaps(op *Operation) *FieldError {
	caps := op.GetTerms().Caps
	if op.CapCount() > MaxAllCaps {
		return errCapCount
	}
	var seen [len(PeriodNames)]bool
	for i := range caps {
		switch c, e := &caps[i], caps[i].validateWindows(); {
		case e != nil:
			return e
		case seen[c.Period]:
			return errCapCount
		case c.Limit < 0:
			return errCapLimit
		case c.AlertPercent > 100:
			return errAlertPercent
		case !c.Alerts.Valid(), c.HasAlerts && c.AlertPercent != 0, !c.HasAlerts && c.Alerts != Alerts{}:
			return errCapAlerts
		}
		seen[caps[i].Period] = true
	}
	return nil
}
