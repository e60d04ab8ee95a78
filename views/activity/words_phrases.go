package activity

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/ballastdb/ballast/internal/captext"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/quantity"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Money returns money for people, such as "80.00 EUR", or "80.00" in the ledger's asset.
func (s Style) Money(units int64, currency string, ledgerScale uint32) string {
	return spaced(s.Amount(units, ScaleOf(currency, ledgerScale)), currency)
}

// price returns "for" and a price, or nothing if the price is 0.
func (s Style) price(units int64, currency string, ledgerScale uint32) string {
	if units == 0 {
		return ""
	}
	return "for " + s.Money(units, currency, ledgerScale)
}

// until returns "until" and a time, or nothing if the time is 0.
func (s Style) until(at int64) string {
	if at == 0 {
		return ""
	}
	return "until " + s.Time(at)
}

// excess says what a capture took above its hold, or nothing.
func (s Style) excess(e *ballastv1.Entry) string {
	if e.GetExcess() == 0 {
		return ""
	}
	return "and " + s.Amount(e.GetExcess(), e.GetScale()) + " above the hold in the next entry"
}

// UnchargedInWords returns a comma and what an entry's charge could not book, or nothing.
func UnchargedInWords(e *ballastv1.Entry) string {
	if e.GetUncharged() == 0 {
		return ""
	}
	return ", " + ShortfallOf(e).Uncharged + " uncharged"
}

// Chargeback says how much money went back, and for which payment.
func (s Style) Chargeback(e *ballastv1.Entry) string {
	b := e.GetChargeback()
	text := fmt.Sprintf("%s of the payment in entry %d", s.Money(b.GetAmount(), b.GetCurrency(), e.GetScale()), b.GetPaymentSequence())
	if b.GetExpired() != 0 {
		text += ", of whose credit " + s.Amount(b.GetExpired(), e.GetScale()) + " had expired"
	}
	return text
}

// returned says how much money has gone back with a revocation, or nothing.
func (s Style) returned(e *ballastv1.Entry) string {
	switch money, currency := ReturnedBy(e); {
	case money > 0:
		return s.Money(money, currency, e.GetScale()) + " of the price returned"
	case money < 0:
		return s.Money(-money, currency, e.GetScale()) + " added to the price"
	}
	return ""
}

// grantTerms returns the price, the codes, the start and the end of a new grant.
func (s Style) grantTerms(g *ballastv1.GrantChange, scale uint32) string {
	start := ""
	if g.GetWaiting() != 0 {
		start = "from " + s.Time(g.GetStartsAt())
	}
	price := s.price(g.GetValue().GetPrice(), g.GetValue().GetCurrency(), scale)
	return spaced(price, onlyFor(g.GetOnly()), start, s.until(g.GetExpiresAt()))
}

func onlyFor(codes []string) string { return prefixed("only for ", strings.Join(codes, ",")) }

// ForCodes returns " for" and the codes that caps are for, or nothing if there are none.
func ForCodes(only []string) string { return prefixed(" for ", strings.Join(only, ",")) }

// Named returns the name of an allowance in brackets after a space, or nothing if it has none.
func Named(name string) string { return prefixed(" ", bracketed(name)) }

func bracketed(name string) string {
	if name == "" {
		return ""
	}
	return "(" + name + ")"
}

// allowanceAlert describes an alert, such as "16.00 spent of 20.00 (images), 80%".
func (s Style) allowanceAlert(a *ballastv1.AllowanceAlert, scale uint32) string {
	return fmt.Sprintf("%s spent of %s%s, %d%%", s.Amount(a.GetSpent(), scale), s.Amount(a.GetCredit(), scale),
		Named(a.GetName()), a.GetPercent())
}

// Allowance describes the terms of an allowance, such as "20.00 every month (Europe/Berlin),
// rollover up to 40.00".
func (s Style) Allowance(a *ballastv1.SetAllowance, scale uint32) string {
	text := spaced(s.Amount(a.GetAmount(), scale), "every", a.GetEvery(), bracketed(a.GetTimezone()),
		s.price(a.GetPrice(), a.GetCurrency(), scale), onlyFor(a.GetOnly()))
	if a.GetName() != "" {
		text += ", named " + a.GetName()
	}
	if a.GetProrate() {
		text += ", prorated"
	}
	if a.GetOpeningBalance() {
		text += ", an opening balance with " + s.Amount(a.GetLeft(), scale) + " left"
	}
	if len(a.GetAlerts()) > 0 {
		text += ", alert at " + limits.FormatAlerts(a.GetAlerts())
	}
	if a.GetRollover() != 0 {
		text += ", rollover up to " + s.Amount(a.GetRollover(), scale)
	}
	switch times := a.GetTimes(); {
	case times == 1:
		text += ", once"
	case times > 1:
		text += fmt.Sprintf(", %d times", times)
	}
	if a.GetFree() {
		text += ", free"
	}
	return text
}

// Cap describes a calendar cap, such as "10.00/day (Asia/Tokyo)".
func (s Style) Cap(c *ballastv1.CalendarCap, scale uint32) string {
	return spaced(s.Amount(c.GetLimit(), scale)+"/"+c.GetPeriod(), bracketed(c.GetTimezone()))
}

// capsSet lists the caps that an entry has set, such as "5.00/1h and 10.00/day". It is empty if
// there are none.
func (s Style) capsSet(e *ballastv1.Entry) string {
	var caps []string
	for _, c := range e.GetCaps() {
		caps = append(caps, s.Amount(c.GetLimit(), e.GetScale())+"/"+quantity.Duration(time.Duration(c.GetWindow())))
	}
	for _, c := range e.GetCalendarCaps() {
		caps = append(caps, s.Cap(c, e.GetScale()))
	}
	return strings.Join(caps, " and ")
}

// capOfEntry describes the cap that an entry is about, such as "5.00/day + 2.00 extra for video".
func (s Style) capOfEntry(e *ballastv1.Entry) string {
	use, scale := cmp.Or(e.GetAlert(), e.GetCap()), e.GetScale()
	text := s.Cap(use.GetCap(), scale)
	if c := e.GetRefusingCap(); c != nil {
		text = captext.Name(c, s.Amount(c.GetLimit(), scale))
	}
	if use.GetExtra() != 0 {
		text += " + " + s.Amount(use.GetExtra(), scale) + " extra"
	}
	return text + ForCodes(e.GetOnly())
}

// capUntilReset describes the cap that an entry has given extra room, and says when that room ends.
func (s Style) capUntilReset(e *ballastv1.Entry) string {
	return spaced(s.capOfEntry(e), s.until(ResetsAt(e.GetCap())))
}

// TopUp returns the amount of a top-up with its price, such as "1000 (price 10.00 USD)".
func (s Style) TopUp(t TopUp, scale uint32) string {
	text := s.Amount(t.GetAmount(), scale)
	if t.GetPrice() == 0 {
		return text
	}
	return text + " (price " + s.Money(t.GetPrice(), t.GetCurrency(), scale) + ")"
}

// decline gives the reason for a decline, and says what follows from it.
func (s Style) decline(declined *ballastv1.TopUpChange) string {
	reason := ""
	if declined.GetReason() != "" {
		reason = fmt.Sprintf("reason %q", declined.GetReason())
	}
	return join(", ", reason, s.nextTry(declined))
}

// nextTry says what the top-up after a declined one waits for. It returns nothing if the decline
// has started no wait.
func (s Style) nextTry(declined *ballastv1.TopUpChange) string {
	if declined.GetFinal() {
		return "this card is not tried again"
	}
	if declined.GetUntil() == 0 {
		return ""
	}
	text := "waits at least " + s.until(declined.GetUntil())
	if declined.GetNeedsCharge() {
		text += " and until the customer spends again"
	}
	return text
}

// waitsFor completes "waits for" with each obstacle that an entry can name.
var waitsFor = map[ballastv1.TopUpObstacle]string{
	ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_COUNT_CAP: "the limit on the number of top-ups",
	ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_SUM_CAP:   "the limit on the sum of top-ups",
	ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_BACK_OFF:  "the back-off after a charge that was not found",
	ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_CEILING:   "room below the ceiling",
	ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_GRANTS:    "room for another grant",
	ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_DEBT:      "a payment or a refund, because the debt exceeds three top-ups",
}

// heldBack says what a top-up waits for, and until when.
func (s Style) heldBack(h *ballastv1.TopUpHeldBack) string {
	return spaced("waits for", waitsFor[h.GetObstacle()], s.until(h.GetUntil()))
}

// LabelKeysInWords names the labels that an entry has changed, such as "set name, plan; removed
// trial". It is empty if there are none.
func LabelKeysInWords(keys *ballastv1.LabelKeys) string {
	var parts []string
	if set := keys.GetSet(); len(set) > 0 {
		parts = append(parts, "set "+strings.Join(set, ", "))
	}
	if removed := keys.GetRemoved(); len(removed) > 0 {
		parts = append(parts, "removed "+strings.Join(removed, ", "))
	}
	return strings.Join(parts, "; ")
}
