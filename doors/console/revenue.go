package console

import (
	"io"
	"strings"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
	"github.com/ballastdb/ballast/views/report"
)

// revenueView is the value of view in the address of the books that asks for the revenue.
const revenueView = "revenue"

// revenue is the revenue report, as the page about the books shows it.
type revenue struct {
	Head       *ballastv1.ReportHead
	Warnings   []string
	Currencies []string
	Lines      []revenueLine
	// HasUnits means that a column counts credit without a price.
	HasUnits bool
}

// revenueLine has an amount for each currency.
type revenueLine struct {
	// Sign is set only for a movement, and so are its Parts.
	Sign, Name, Meaning string
	Amounts             []string
	Parts               []revenueLine
	// IsClose marks the line that those above it add up to.
	IsClose bool
}

var revenueMeanings = map[string]string{
	"deferred at opening":      "what customers had paid for their credit at the start",
	"sold":                     "what they paid for credits, top-ups, grants and allowances",
	"earned":                   "the value of what they used, less refunds",
	"breakage":                 "the value of what expired",
	"returned":                 "money that went back to them",
	"transferred in":           "money from other customers, and balances from another system",
	"added by spending grants": "free or discounted credit that paid for a transfer, or for debt that no charge made",
	"change in receivable":     "use on credit and debt brought over, less what was paid of it",
	"deferred at close":        "what customers had paid for their credit at the end",
	"receivable at close":      "what customers owe on their overdrafts, and older debt; already earned",
	"owed for chargebacks":     "what customers owe for disputed payments; earned when it is paid",
	"delivered and unpaid":     "what customers owe for work beyond their overdrafts; earned when it is paid",
	"bad debt":                 "receivable debt that was written off; an expense",
	"written off":              "all debt that was given up, whether it was earned or not",
}

func (v *pageRequest) askRevenue(page *books) (*report.Revenue, error) {
	answer, err := v.client.ExportRevenue(v.ctx, "", &ballastv1.ExportRevenueRequest{Ledger: page.Ledger.GetName(), Period: page.wirePeriod()})
	return (*report.Revenue)(answer), err
}

func (v *pageRequest) readRevenue(page *books) (*revenue, error) {
	r, err := v.askRevenue(page)
	if err != nil {
		return nil, err
	}
	currencies, rows := r.Table(false)
	shown := &revenue{Head: r.Head, Warnings: r.Warnings(), Currencies: currencies, HasUnits: r.Currencies[0].GetUnits()}
	for _, row := range rows {
		name := strings.TrimLeft(row[0], "+- ")
		sign := strings.TrimSpace(strings.TrimSuffix(row[0], name))
		list := &shown.Lines
		if row[0][0] == ' ' {
			list = &shown.Lines[len(shown.Lines)-1].Parts
		}
		*list = append(*list, revenueLine{
			Sign: strings.Replace(sign, "-", "−", 1), Name: capitalized(name), Meaning: revenueMeanings[name], Amounts: row[1:],
			IsClose: name == "deferred at close",
		})
	}
	return shown, nil
}

// journal sends the file of ballast report --journal.
func (v *pageRequest) journal() error { return v.sendJournal("-journal.csv", report.JournalOptions{}) }

func (v *pageRequest) roundedJournal() error {
	return v.sendJournal("-journal-rounded.csv", report.JournalOptions{Rounded: true})
}

func (v *pageRequest) sendJournal(suffix string, options report.JournalOptions) error {
	return v.sendFile("journal", suffix, csvType, func(page *books, to io.Writer) error {
		r, err := v.askRevenue(page)
		if err != nil {
			return err
		}
		options.Standby = len(v.standby) > 0
		return r.WriteJournal(to, options)
	})
}

// BalancesAddress returns the address of the same period's balances.
func (b *books) BalancesAddress() string { return b.addressOf("", booksPath, b.At()) }

// RevenueAddress returns the address of the same period's revenue.
func (b *books) RevenueAddress() string { return b.addressOf(revenueView, booksPath, b.At()) }

// Journal returns the address of the journal.
func (b *books) Journal() string { return b.address(journalPath, b.At()) }

// RoundedJournal returns the address of the journal in whole cents.
func (b *books) RoundedJournal() string { return b.address(roundedPath, b.At()) }

// Final reports whether the figures of the page are fixed for good.
func (b *books) Final() bool {
	if b.OfRevenue {
		return b.Revenue.Head.GetFinal()
	}
	return b.Head.GetFinal()
}

// GrantPrice returns what a grant has cost and what is deferred of that, or "" if it has no price.
func (credit) GrantPrice(g *ballastv1.GrantRecord) string {
	if g.Price == nil {
		return ""
	}
	style := activity.Style{Amount: amountText}
	inWords := func(units int64) string { return style.Money(units, g.GetCurrency(), g.GetScale()) }
	return "bought for " + inWords(g.GetPrice()) + ", of which " + inWords(g.GetDeferred()) + " is deferred"
}
