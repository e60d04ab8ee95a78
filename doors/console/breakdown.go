package console

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/report"
)

// linesShown is the size of a page of a breakdown.
const linesShown = 20

// The values of the field "per", as in ballast usage.
const (
	perCode      = "code"
	perChild     = "child"
	perReference = "reference"
)

// breakdown is the table that divides what was used in a period.
type breakdown struct {
	// Per is what the lines tell apart.
	Per   string
	Lines []usageLine
	// Total is that of all pages.
	Total usageLine
	// More is the address of the next page, if there is one. Paged means that there are several.
	More     string
	Paged    bool
	Warnings []string
	// Problem says why there are no lines.
	Problem string
}

// usageLine is a line of a breakdown. Its amounts are in minor units.
type usageLine struct {
	Name, Link     string
	Used, Refunded int64
	// Account is set in a breakdown by subaccount.
	Account string
	// Reference is set in a breakdown by reference.
	Reference *ballastv1.ReferenceTotal
}

// Net returns what was used, less refunds.
func (l usageLine) Net() int64 { return l.Used - l.Refunded }

func lineOf(name, link string, sums *ballastv1.Sums) usageLine {
	return usageLine{Name: name, Link: link, Used: sums.GetUsed(), Refunded: sums.GetRefunded()}
}

// readBreakdown returns the breakdown that the address asks for, or nil. Dates ask for that by
// code.
func (v *pageRequest) readBreakdown(f filter, answer *ballastv1.GetUsageResponse) *breakdown {
	b := &breakdown{Per: v.r.FormValue("per"), Total: lineOf("Total", "", answer.GetSums())}
	if b.Per == "" && f.Dated() && f.Text == "" {
		b.Per = perCode
	}
	// A line leads to the entries that it adds up.
	entries := filter{account: f.account, Zone: f.Zone, days: f.summed()}
	page := v.r.FormValue("lines")
	b.Paged = page != ""
	switch b.Per {
	case perCode:
		b.Lines, page = cutLines(linesByCode(entries, answer), page)
	case perChild:
		b.Lines, page = cutLines(linesByChild(entries, answer), page)
	case perReference:
		page = v.readReferences(b, entries, page)
	default:
		return nil
	}
	if page != "" {
		b.More, b.Paged = f.breakdownAddress(b.Per, page), true
	}
	return b
}

func linesByCode(entries filter, answer *ballastv1.GetUsageResponse) (lines []usageLine) {
	entries.Kind = billedKind
	for _, code := range answer.GetCodes() {
		entries.Code = cmp.Or(code.GetCodeName(), strconv.FormatUint(uint64(code.GetCode()), 10))
		lines = append(lines, lineOf(codeLabel(code), entries.address(), code.GetSums()))
	}
	return lines
}

// linesByChild ends with what the account has spent itself.
func linesByChild(entries filter, answer *ballastv1.GetUsageResponse) (lines []usageLine) {
	own := lineOf(entries.account+" itself", "", answer.GetSums())
	for _, child := range answer.GetChildren() {
		line := lineOf(child.GetAccount(), entries.Of(child.GetAccount()), child.GetSums())
		line.Account = child.GetAccount()
		own.Used, own.Refunded = own.Used-line.Used, own.Refunded-line.Refunded
		lines = append(lines, line)
	}
	return append(lines, own)
}

// cutLines returns a page of the lines that have an amount, the largest first. A page is named by
// the number of lines before it.
func cutLines(lines []usageLine, page string) (_ []usageLine, next string) {
	lines = slices.DeleteFunc(lines, func(l usageLine) bool { return l.Used == 0 && l.Refunded == 0 })
	slices.SortStableFunc(lines, func(a, b usageLine) int { return cmp.Compare(b.Net(), a.Net()) })
	skip, _ := strconv.ParseUint(page, 10, 31) // anything but a number starts at the first
	if lines = lines[min(int(skip), len(lines)):]; len(lines) <= linesShown {
		return lines, ""
	}
	return lines[:linesShown], strconv.FormatUint(skip+linesShown, 10)
}

// readReferences fills a breakdown with a page of references, and returns the token of the next.
func (v *pageRequest) readReferences(b *breakdown, entries filter, token string) (next string) {
	options := v.read(client.WithPageSize(linesShown))
	answer, err := v.client.ReferenceTotalsPage(v.ctx, entries.account, entries.wirePeriod(), token, options...)
	if err != nil {
		b.Problem = whyNoSums(err)
		return ""
	}
	for _, total := range answer.GetTotals() {
		line := usageLine{Name: "No reference", Used: total.GetUsed(), Refunded: total.GetRefunded(), Reference: total}
		if entries.Text = total.GetReference(); entries.Text != "" {
			line.Name, line.Link = entries.Text, entries.address()
		}
		b.Lines = append(b.Lines, line)
	}
	b.Warnings = report.ExpiredReferences(answer.GetHead())
	return answer.GetNextPageToken()
}

// Breakdown returns the address of the first page of a breakdown.
func (f filter) Breakdown(per string) string { return f.breakdownAddress(per, "") }

func (f filter) breakdownAddress(per, page string) string {
	return address(customerPath, append(f.fields(), "q", f.account, "zone", f.Zone, "per", per, "lines", page)...) + "#breakdown"
}
