package report

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/period"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// The accounts of a journal. An accounting system maps them to its own when it imports the file.
const (
	clearingAccount   = "assets:payments clearing"
	receivableAccount = "assets:receivable"
	deferredAccount   = "liabilities:deferred revenue"
	transfersAccount  = "liabilities:other customers"
	openingAccount    = "equity:opening balances"
	earnedAccount     = "revenue:earned"
	breakageAccount   = "revenue:breakage"
	givenAccount      = "expenses:credit given"
	badDebtAccount    = "expenses:bad debt"
	// The next two always cancel out, so they show unpaid work and leave all totals as they are.
	unpaidAccount    = "assets:delivered and unpaid:face value"
	notEarnedAccount = "assets:delivered and unpaid:not earned"
)

// bookings turns each line of a revenue report into a debit and a credit. Together they take
// deferredAccount and receivableAccount from their opening to their close.
var bookings = []struct {
	description, debit, credit string
	of                         func(*ballastv1.Revenue) int64
}{
	{"credit sold", clearingAccount, deferredAccount, (*ballastv1.Revenue).GetSold},
	{"credit used", deferredAccount, earnedAccount, (*ballastv1.Revenue).GetEarned},
	{"credit expired", deferredAccount, breakageAccount, (*ballastv1.Revenue).GetBreakage},
	{"credit revoked", deferredAccount, clearingAccount, (*ballastv1.Revenue).GetRevoked},
	{"payouts", deferredAccount, clearingAccount, (*ballastv1.Revenue).GetPaidOut},
	{"chargebacks", deferredAccount, clearingAccount, (*ballastv1.Revenue).GetChargedBack},
	{"transfers", transfersAccount, deferredAccount, fromOtherCustomers},
	{"opening balances", openingAccount, deferredAccount, (*ballastv1.Revenue).GetOpeningBalances},
	{"grants spent on transfers or debts", givenAccount, deferredAccount, (*ballastv1.Revenue).GetAdded},
	{"change in receivable", receivableAccount, deferredAccount, receivableBeforeWriteOffs},
	{"debt written off", badDebtAccount, receivableAccount, (*ballastv1.Revenue).GetBadDebt},
	{"change in delivered and unpaid", unpaidAccount, notEarnedAccount, moreUnpaid},
}

func receivableBeforeWriteOffs(r *ballastv1.Revenue) int64 { return moreReceivable(r) + r.GetBadDebt() }

func moreUnpaid(r *ballastv1.Revenue) int64 { return r.GetClosingUnpaid() - r.GetOpeningUnpaid() }

func fromOtherCustomers(r *ballastv1.Revenue) int64 {
	return r.GetTransferredIn() - r.GetOpeningBalances() - r.GetTransferredOut()
}

// JournalOptions say which journal to write, and how.
type JournalOptions struct {
	// Currency is the only currency to write. Empty: all but credit that is counted in units.
	Currency string
	// Accounts are those that the report is limited to.
	Accounts []string
	// Prefix keeps the ids apart from those of another cluster's ledger with the same name.
	Prefix string
	// Rounded writes whole minor units of each currency, and ids of 21 characters, which is the
	// most that QuickBooks takes.
	Rounded bool
	// Raw leaves formulas unescaped.
	Raw bool
	// Standby says in each row's description that the ledger is on standby.
	Standby bool
}

// WriteJournal writes the report as debits and credits that balance, in CSV with a row for each.
// They are dated on the period's last day.
func (r *Revenue) WriteJournal(w io.Writer, o JournalOptions) error {
	rows := r.journal(o)
	if o.Standby {
		description := slices.Index(journalColumns, "description")
		for _, row := range rows {
			row[description] += " (ledger on standby: book the journal of the system that has its money)"
		}
	}
	return writeCSV(w, o.Raw, journalColumns, rows)
}

var journalColumns = []string{"journal", "date", "description", "account", "debit", "credit", "currency"}

func (r *Revenue) journal(o JournalOptions) (rows [][]string) {
	p := r.Head.GetPeriod()
	date := time.Unix(0, cmp.Or(p.GetUntil(), r.Head.GetLogTime()+1)-1).In(ZoneOf(p)).Format(time.DateOnly)
	for _, c := range r.Currencies {
		if o.Currency == "" && !c.GetUnits() || strings.EqualFold(o.Currency, c.GetCurrency()) {
			journal := fmt.Sprintf("%s-%s-%s%s", r.Head.GetLedger(), date, c.GetCurrency(), r.journalSuffix(o.Accounts))
			if o.Prefix != "" {
				journal = o.Prefix + "-" + journal
			}
			if o.Rounded {
				hash := sha256.Sum256([]byte(journal))
				journal = fmt.Sprintf("%s-%x", strings.ReplaceAll(date, "-", ""), hash[:6])
				c = inWholeCoins(c)
			}
			rows = appendBookings(rows, c, journal, date)
		}
	}
	return rows
}

// inWholeCoins rounds a report to its currency's decimals. What was earned takes the difference. So
// each journal leads from the rounded opening to the rounded close, and no error adds up over time.
func inWholeCoins(r *ballastv1.Revenue) *ballastv1.Revenue {
	decimals, isCurrency := limits.CurrencyDecimals(r.GetCurrency())
	if !isCurrency || r.GetScale() <= uint32(decimals) {
		return r
	}
	coin := int64(math.Pow10(int(r.GetScale()) - int(decimals)))
	round := func(units int64) int64 { return units/coin + units%coin*2/coin }
	openingBalances := round(r.GetOpeningBalances())
	v := &ballastv1.Revenue{
		Currency: r.GetCurrency(), Scale: uint32(decimals), Sold: round(r.GetSold()), Breakage: round(r.GetBreakage()),
		Revoked: round(r.GetRevoked()), PaidOut: round(r.GetPaidOut()), ChargedBack: round(r.GetChargedBack()),
		TransferredIn: round(fromOtherCustomers(r)) + openingBalances, OpeningBalances: &openingBalances, Added: round(r.GetAdded()),
		OpeningReceivable: round(r.GetOpeningReceivable()), ClosingReceivable: round(r.GetClosingReceivable()),
		OpeningUnpaid: new(round(r.GetOpeningUnpaid())), ClosingUnpaid: new(round(r.GetClosingUnpaid())), BadDebt: new(round(r.GetBadDebt())),
	}
	earned := round(r.GetOpening()) - round(r.GetClosing())
	for _, b := range bookings {
		switch deferredAccount {
		case b.credit:
			earned += b.of(v)
		case b.debit:
			earned -= b.of(v)
		}
	}
	v.Earned = earned
	return v
}

// journalSuffix tells journals with one date apart, so that an accounting system takes only the
// same one for a duplicate. It is empty for the usual journal: a final month of all accounts.
func (r *Revenue) journalSuffix(accounts []string) string {
	p := r.Head.GetPeriod()
	span := period.Period{From: time.Unix(0, p.GetFrom()).In(ZoneOf(p)), Until: time.Unix(0, p.GetUntil())}
	if r.Head.GetFinal() && span.IsMonth() && len(accounts) == 0 {
		return ""
	}
	asOf := r.Head.GetSequence()
	if hasEnded(r.Head) {
		asOf = 0
	}
	accounts = slices.Compact(slices.Sorted(slices.Values(accounts)))
	hash := sha256.Sum256(fmt.Appendf(nil, "%d %d %d %t %q", p.GetFrom(), p.GetUntil(), asOf, IsByEventTime(p), accounts))
	return fmt.Sprintf("-%x", hash[:6])
}

// appendBookings appends the journal of one currency. A line below 0 changes sides.
func appendBookings(rows [][]string, r *ballastv1.Revenue, journal, date string) [][]string {
	for _, b := range bookings {
		units, debit, credit := b.of(r), b.debit, b.credit
		if units < 0 {
			debit, credit = credit, debit
		}
		if text := strings.TrimPrefix(amount.Format(units, r.GetScale()), "-"); units != 0 {
			rows = append(rows,
				[]string{journal, date, b.description, debit, text, "", r.GetCurrency()},
				[]string{journal, date, b.description, credit, "", text, r.GetCurrency()})
		}
	}
	return rows
}
