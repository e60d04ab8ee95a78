package console

import (
	"cmp"
	"iter"
	"net/http"
	"slices"
	"strconv"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// customer is the content of the page about a customer.
type customer struct {
	calendar
	credit
	history
	// mentioned has the subaccounts that the page's lists name.
	mentioned
	Account *ballastv1.Account
	// Asset is what its ledger counts, such as EUR.
	Asset string
	// Acts means that the page offers actions. Refunds means that it offers refunds, which go to
	// the account that pays, even if this one is closed.
	Acts, Refunds bool
	// Found is what led here, if the user did not search for the account's id.
	Found *matches
	Done  *receipt
	Usage *usage
	// TopUps is nil if the account that pays has never had a policy, and is not paused.
	TopUps *topUps
	Codes  client.Codes
	Holds  []openHold
	// MoreHolds is the address of the page with older holds, if there are any.
	MoreHolds string
}

// openHold is a hold with the reference of its first entry.
type openHold struct {
	*ballastv1.HoldRecord
	Reference string
}

func (v *pageRequest) customer(account *ballastv1.Account, found *matches) (err error) {
	page := &customer{
		calendar: v.calendar, Account: account, Asset: v.assetOf(account.GetLedger()), Found: found,
		Acts: v.Writer != "" && !account.GetSystem() && !account.GetClosed(),
	}
	v.warnOfStandby(account.GetLedger())
	if page.Codes, err = v.client.Codes(v.ctx, account.GetLedger(), v.read()...); err != nil {
		return err
	}
	if page.credit, err = v.readCredit(account); err != nil {
		return err
	}
	page.Refunds = v.Writer != "" && !account.GetSystem() && !page.Payer().GetClosed()
	if err := v.readHolds(page); err != nil {
		return err
	}
	if !account.GetSystem() {
		v.omit("The top-ups", v.readTopUps(page))
	}
	if page.Filter = v.readFilter(page); page.Filter.Narrowed() || page.Filter.Kind != "" || v.r.Form.Has("per") {
		defer v.allowSearch()()
	}
	if err := v.readReceipt(page); err != nil { // that of a reference comes with a filter
		return err
	}
	if err := v.readHistory(page); err != nil {
		return err
	}
	if !account.GetSystem() {
		page.Usage = v.readUsage(page)
	}
	page.mentioned = v.readMentioned(page.subaccounts())
	v.readFoundTotals(found)
	return v.render(http.StatusOK, "customer", cmp.Or(nameOf(account), account.GetId()), page)
}

// subaccounts returns the accounts that have spent in the page's lists.
func (c *customer) subaccounts() (ids []string) {
	for _, r := range c.Rows {
		ids = append(ids, r.Spender)
	}
	if c.Usage == nil {
		return ids
	}
	for _, spender := range c.Usage.Spenders {
		ids = append(ids, spender.GetAccount())
	}
	if b := c.Usage.Breakdown; b != nil {
		for _, line := range b.Lines {
			ids = append(ids, line.Account)
		}
	}
	return ids
}

func (v *pageRequest) readHolds(page *customer) error {
	if page.Payer().GetHeld() == 0 {
		return nil
	}
	part, err := readPart(v, "holds", func(options ...client.ReadOption) iter.Seq2[*ballastv1.HoldRecord, error] {
		return v.client.ListHolds(v.ctx, page.Account.GetId(), options...)
	})
	page.MoreHolds = part.Next
	for _, hold := range part.Items {
		page.Holds = append(page.Holds, openHold{hold, cmp.Or(v.referenceOf(hold), hold.GetId())})
	}
	return err
}

// referenceOf returns the reference of a hold's first entry. It is empty if that entry has expired.
func (v *pageRequest) referenceOf(hold *ballastv1.HoldRecord) string {
	first, err := v.entryIfShown(hold.GetFirstSequence())
	v.omit("The reference of a hold", err)
	return first.GetReference()
}

// Payer returns the account that has the money.
func (c *customer) Payer() *ballastv1.Account {
	if len(c.Ancestors) > 0 {
		return c.Root()
	}
	return c.Account
}

// Overdraft returns how far below zero the account may go, in minor units.
func (c *customer) Overdraft() int64 { return -c.Account.GetFloor() }

// Action returns the address of an action's form.
func (c *customer) Action(name string, fields ...string) string {
	return address(Path+name, append(fields, "account", c.Account.GetId())...)
}

// Release returns the address of the form that releases a hold.
func (c *customer) Release(h openHold) string {
	return address(Path+"release", "account", cmp.Or(h.GetSpender(), h.GetAccount()), "hold", h.GetId())
}

// shortcut is a link to a row that answers most questions.
type shortcut struct{ Text, Class, Anchor string }

// Marks returns links to the newest refusal and the newest likely duplicate on the page.
func (c *customer) Marks() (marks []shortcut) {
	mark := func(what, class string, is func(*row) bool) {
		if rows := slices.DeleteFunc(slices.Clone(c.Rows), func(r *row) bool { return !is(r) }); len(rows) > 0 {
			marks = append(marks, shortcut{plural(len(rows), what), class, rows[0].Anchor()})
		}
	}
	mark("refusal", "warn", (*row).Refused)
	mark("likely duplicate", "bad", (*row).Duplicate)
	return marks
}

// Asked reports whether the user searched for a row, or has just made it.
func (c *customer) Asked(r *row) bool {
	if r.Refused() {
		return len(c.Found.Refusals) > 0 && (r.Operation == c.Found.Query || r.Reference == c.Found.Query)
	}
	isFound := slices.ContainsFunc(c.Found.Entries, func(e *ballastv1.Entry) bool { return r.has(e.GetSequence()) })
	return isFound || c.Done != nil && r.has(c.Done.Sequence)
}

// Shows reports whether an entry is on the page.
func (c *customer) Shows(sequence uint64) bool {
	return slices.ContainsFunc(c.Rows, func(r *row) bool { return r.has(sequence) })
}

// AllShown reports whether the page shows all entries that were found.
func (c *customer) AllShown() bool {
	return !slices.ContainsFunc(c.Found.Entries, func(e *ballastv1.Entry) bool { return !c.Shows(e.GetSequence()) })
}

// Link returns the address of an entry's row.
func (c *customer) Link(sequence uint64) string {
	if i := slices.IndexFunc(c.Rows, func(r *row) bool { return r.has(sequence) }); i >= 0 {
		return "#" + c.Rows[i].Anchor()
	}
	return entryAddress(c.Account.GetId(), sequence)
}

// entryAddress returns the address of an account's activity from an entry back.
func entryAddress(account string, sequence uint64) string {
	return rowAddress(account, sequence, sequence)
}

// rowAddress is like entryAddress, for a row that stands for the entries from first to last.
func rowAddress(account string, first, last uint64) string {
	return address(customerPath, "q", account, "before", strconv.FormatUint(last+1, 10)) + "#entry-" + strconv.FormatUint(first, 10)
}
