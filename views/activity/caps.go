package activity

import (
	"cmp"
	"context"
	"math"
	"strings"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/captext"
	"github.com/ballastdb/ballast/internal/quantity"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// CapInWords describes a calendar cap, such as "10.00/day (Asia/Tokyo)".
func CapInWords(c *ballastv1.CalendarCap, scale uint32) string {
	return amount.Format(c.GetLimit(), scale) + "/" + c.GetPeriod() + inBrackets(c.GetTimezone())
}

// CapsInWords lists the caps that an entry has set, such as "5.00/1h and 10.00/day". It is empty if
// there are none.
func CapsInWords(e *ballastv1.Entry, scale uint32) string {
	var caps []string
	for _, c := range e.GetCaps() {
		caps = append(caps, amount.Format(c.GetLimit(), scale)+"/"+quantity.Duration(time.Duration(c.GetWindow())))
	}
	for _, c := range e.GetCalendarCaps() {
		caps = append(caps, CapInWords(c, scale))
	}
	return strings.Join(caps, " and ")
}

// CodesFor reads the names of a ledger's codes, if a cap that has refused is for certain codes.
// For any other cap it returns nil.
func CodesFor(ctx context.Context, c *client.Client, ledger string, by *ballastv1.RefusingCap, options ...client.ReadOption) client.Codes {
	if by.GetCode() == 0 {
		return nil
	}
	names, _ := c.Codes(ctx, ledger, options...) // without them, a code is shown by its number
	return append(client.Codes{}, names...)
}

// CapOfRefusal names the cap that has refused, with the code that it refused, and says when it has
// room again.
func CapOfRefusal(c *ballastv1.RefusingCap, scale uint32, names client.Codes) string {
	return captext.RefusalFor(c, amount.Format(c.GetLimit(), scale), "code "+client.CodeLabel(c.GetCode(), names.Name(c.GetCode())))
}

// CapOfEntry describes the cap that an entry is about, such as "5.00/day + 2.00 extra for video".
func CapOfEntry(e *ballastv1.Entry, scale uint32) string {
	use := cmp.Or(e.GetAlert(), e.GetCap())
	text := CapInWords(use.GetCap(), scale)
	if c := e.GetRefusingCap(); c != nil {
		text = captext.Name(c, amount.Format(c.GetLimit(), scale))
	}
	if use.GetExtra() != 0 {
		text += " + " + amount.Format(use.GetExtra(), scale) + " extra"
	}
	return text + ForCodes(e.GetOnly())
}

// ForCodes returns " for" and the codes that caps are for, or nothing if there are none.
func ForCodes(only []string) string {
	if len(only) == 0 {
		return ""
	}
	return " for " + strings.Join(only, ",")
}

// AlertsOf returns the shares at which a cap has an alert.
func AlertsOf(c *ballastv1.CalendarCap) []uint32 {
	if len(c.GetAlerts()) == 0 && c.GetAlertPercent() != 0 {
		return []uint32{c.GetAlertPercent()}
	}
	return c.GetAlerts()
}

// CapLists returns all lists of an account's caps. The first is that for all charges.
func CapLists(a *ballastv1.Account) []*ballastv1.CodeCaps {
	return append([]*ballastv1.CodeCaps{{Caps: a.GetCaps(), CalendarCaps: a.GetCalendarCaps()}}, a.GetCodeCaps()...)
}

// ResetsAt returns when a calendar cap counts from 0 again, in Unix nanoseconds. It returns 0 for a
// total cap.
func ResetsAt(use *ballastv1.CalendarCapUse) int64 {
	if use.GetCap().GetPeriod() == string(client.Total) {
		return 0
	}
	return use.GetResetsAt()
}

// UntilReset returns " until" and the time at which a calendar cap resets, or nothing if it never
// does.
func UntilReset(use *ballastv1.CalendarCapUse, format func(int64) string) string {
	if at := ResetsAt(use); at != 0 {
		return " until " + format(at)
	}
	return ""
}

// Allowed returns the most that may count against a calendar cap in its present window.
func Allowed(use *ballastv1.CalendarCapUse) int64 {
	limit := use.GetCap().GetLimit()
	return limit + min(use.GetExtra(), math.MaxInt64-limit)
}
