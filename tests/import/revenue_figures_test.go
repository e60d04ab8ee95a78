package importtest

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// revenueOfReport returns the revenue report for all time, by names such as "sold JPY". The names
// for the ledger's asset have no currency.
func revenueOfReport(t *testing.T, c *client.Client) figures {
	report, err := c.ExportRevenue(t.Context(), "", &ballastv1.ExportRevenueRequest{Ledger: "usd"})
	noError(t, err)
	f := figures{}
	for i, r := range report.Currencies {
		currency := ""
		if i > 0 {
			currency = r.GetCurrency()
		}
		for line, units := range map[string]int64{
			"sold": r.GetSold(), "earned": r.GetEarned(), "breakage": r.GetBreakage(), "revoked": r.GetRevoked(), "paid_out": r.GetPaidOut(),
			"charged_back": r.GetChargedBack(), "transferred_in": r.GetTransferredIn(), "transferred_out": r.GetTransferredOut(),
			"added": r.GetAdded(), "closing": r.GetClosing(), "receivable": r.GetClosingReceivable(), "disputed": r.GetClosingDisputed(),
			"unpaid": r.GetClosingUnpaid(),
		} {
			f[line+" "+currency] = units
		}
	}
	return f
}

// revenueOf works the revenue report out from rows, as docs/reference/reports.md describes it.
func revenueOf(rows []warehouseRow) figures {
	f := figures{}
	plain, disputed, unpaid := map[string]int64{}, map[string]int64{}, map[string]int64{} // by account
	for _, r := range rows {
		for _, account := range []string{r.debit, r.credit} {
			if !isCustomer(account) || !r.hasValue() {
				continue
			}
			s := valued(r, account == r.debit)
			s.addLines(f)
			s.addGains(f, "closing", 1)
			plain[account] += s.toPlain
			if s.pays == slices.Contains([]string{"debit", "hold_captured", "chargeback"}, r.kind) {
				disputed[account] += r.rest.GetDisputed()
				unpaid[account] += r.rest.GetUnpaid()
			}
		}
	}
	for account, units := range plain {
		f["closing "] += max(0, units+disputed[account]+unpaid[account])
		f["receivable "] -= min(0, units+disputed[account]+unpaid[account])
		f["disputed "] += disputed[account]
		f["unpaid "] += unpaid[account]
	}
	earned := figures{} // what the other lines do not explain
	for name, units := range f {
		switch line, currency, _ := strings.Cut(name, " "); line {
		case "disputed", "unpaid":
		case "sold", "transferred_in", "added", "receivable":
			earned["earned "+currency] += units
		default:
			earned["earned "+currency] -= units
		}
	}
	maps.Copy(f, earned)
	return f
}

func isCustomer(account string) bool { return account != "" && !strings.HasPrefix(account, "@") }

func (r warehouseRow) hasValue() bool {
	value := cmp.Or(r.rest.GetGrant().GetValue(), &ballastv1.GrantValue{})
	return r.amount != 0 || r.rest.GetChargeback() != nil || r.rest.GetUnpaid() != 0 || value.GetChange() != 0 || value.Returned != nil ||
		slices.Contains([]string{"grant_carried", "debt_paid", "allowance_granted"}, r.kind)
}

func (r warehouseRow) addsToGrant() bool {
	return r.kind == "allowance_granted" && r.rest.GetGrant().GetFirstSequence() != r.sequence
}

// price returns what the customer has paid for the credit of a row that fills a grant.
func (r warehouseRow) price() int64 {
	switch g := r.rest.GetGrant(); {
	case g.GetValue() != nil:
		return g.GetValue().GetPrice()
	case g.GetFree():
		return 0
	case r.addsToGrant():
		return r.amount
	default:
		return g.GetAmount()
	}
}

// side is what a row means for one of its accounts.
type side struct {
	warehouseRow
	pays, hasParts bool
	toPlain        int64
	gains          figures // the value that its grants have gained, by currency
	// paidDebt is the value that a new grant has lost by paying debt.
	paidDebt int64
}

func signed(units int64, positive bool) int64 {
	if positive {
		return units
	}
	return -units
}

func valued(r warehouseRow, pays bool) *side {
	s := &side{warehouseRow: r, pays: pays, toPlain: signed(r.amount, !pays), gains: figures{}}
	s.hasParts = len(r.rest.GetParts()) > 0 && pays == (r.debit != "" && r.kind != "reversal")
	if s.hasParts {
		for _, p := range r.rest.GetParts() {
			credit := signed(p.GetAmount(), r.kind == "reversal")
			if p.GetReleased() {
				credit = 0
			}
			s.gain(credit, p.GetFree(), p.GetValue())
		}
	}
	g := r.rest.GetGrant()
	isNew := g.GetFirstSequence() == r.sequence || r.kind == "grant_started"
	switch {
	case g == nil, pays == (isNew || r.addsToGrant()):
	case isNew:
		s.paidDebt = -s.gain(g.GetLeft(), g.GetFree(), g.GetValue())
		if r.kind != "grant_started" {
			s.paidDebt += r.price()
		}
	default:
		s.gain(signed(r.amount, !pays), g.GetFree(), g.GetValue())
	}
	return s
}

// gain counts credit that a grant has gained, and returns its value.
func (s *side) gain(credit int64, free bool, value *ballastv1.GrantValue) (worth int64) {
	worth = value.GetChange()
	if value == nil && !free {
		worth = credit
	}
	s.toPlain -= credit
	s.gains[value.GetCurrency()] += worth
	return worth
}

func (s *side) addGains(f figures, line string, sign int64) {
	for currency, worth := range s.gains {
		f[line+" "+currency] += sign * worth
	}
}

// addLines counts all lines but the one for what was earned.
func (s *side) addLines(f figures) {
	other := s.debit
	if s.pays {
		other = s.credit
	}
	if g := s.rest.GetGrant(); s.otherDebt > 0 && !s.pays {
		f["added "] += s.otherDebt
		f["added "+g.GetValue().GetCurrency()] -= s.paidDebt * s.otherDebt / (s.amount - g.GetLeft())
	}
	switch {
	case s.kind == "grant_carried", other == "@usd/expired":
		s.addGains(f, "breakage", -1)
	case s.kind == "grant_scheduled":
		s.addGains(f, "sold", 1)
	case s.otherDebt < 0:
		s.addGains(f, "added", 1)
		f["added "] += s.otherDebt
	case s.debit == "", s.kind == "grant_started":
	case s.rest.GetOpeningBalance():
		s.addGains(f, "transferred_in", 1)
		f["transferred_in "] += s.toPlain
	case s.rest.GetChargeback() != nil:
		b := s.rest.GetChargeback()
		f["charged_back "+b.GetCurrency()] += signed(b.GetAmount(), s.pays)
		f["breakage "+b.GetCurrency()] -= signed(b.GetBreakage(), s.pays)
	case isCustomer(other):
		f[map[bool]string{true: "transferred_out ", false: "transferred_in "}[s.pays]] += s.amount
		if s.hasParts {
			s.addGains(f, "added", 1)
			f["added "] += s.toPlain - signed(s.amount, !s.pays)
		}
	case other == "@usd/credits":
		s.addPayment(f)
	}
}

func (s *side) addPayment(f figures) {
	switch g, value := s.rest.GetGrant(), cmp.Or(s.rest.GetGrant().GetValue(), &ballastv1.GrantValue{}); {
	case s.kind == "payout", s.rest.GetReversesPayout():
		f["paid_out "] += signed(s.amount, s.pays)
	case g == nil:
		f[map[bool]string{true: "revoked ", false: "sold "}[s.pays]] += s.amount
	case !s.pays:
		f["sold "+value.GetCurrency()] += s.price()
	case value.Returned != nil:
		f["revoked "+value.GetCurrency()] += value.GetReturned()
		f["breakage "+value.GetCurrency()] += value.GetForfeited()
	default:
		s.addGains(f, "revoked", -1)
	}
}
