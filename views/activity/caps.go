package activity

import (
	"context"
	"math"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/captext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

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

// Allowed returns the most that may count against a calendar cap in its present window.
func Allowed(use *ballastv1.CalendarCapUse) int64 {
	limit := use.GetCap().GetLimit()
	return limit + min(use.GetExtra(), math.MaxInt64-limit)
}
