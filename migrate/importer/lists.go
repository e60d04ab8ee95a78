package importer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/big"
	"slices"

	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// A list of opening balances says what accounts have, so a newer list must not be added to an older
// one. This file compares each account's rows with its statement. Cash and grants are compared
// separately, because they may come in two lists. A statement does not say which list an entry came
// from, so the import only shows the differences, and never books them.

// ChangedBalance is an account that got another opening balance before. Amounts are decimals.
type ChangedBalance struct {
	Line    int    `json:"line"`
	Account string `json:"account"`
	Grants  bool   `json:"grants,omitempty"`
	// Before is empty if a part of the account's history has expired.
	Before string `json:"before"`
	Listed string `json:"listed"`
}

func (c ChangedBalance) text() string {
	what := quoted(c.Account)
	if c.Grants {
		what += " (grants)"
	}
	text := fmt.Sprintf("%s%s: %s before, %s in this file", Place(c.Line), what, cmp.Or(c.Before, "expired history"), c.Listed)
	if c.Before == c.Listed {
		text += ", under another id"
	}
	return text
}

type listKey struct {
	account string
	grants  bool
}

// listedBalance compares the cash or the grants of one account.
type listedBalance struct {
	// before is the sum of the entries, listed that of the rows, and unbooked that of the new rows.
	before, listed, unbooked big.Int
	line                     int // of the first row with an amount, or else of a row of 0
	hasAmount, hasNewRow     bool
	origin                   origin // of the entries in before
	expired                  bool   // entries may be missing
}

// origin says how sure it is that an entry came from a list. Only an account's surest ones count.
type origin int

const (
	noList       origin = iota
	possibleList        // any credit
	likelyList          // a grant without a mark, or an entry with an id such as a list gives it
	markedList          // an opening balance
)

// listComparison has the accounts of the file that may have an opening balance already.
type listComparison struct {
	*run
	balances map[listKey]*listedBalance
	booked   lines // the rows that have an entry
}

// readsBalances reports whether the column of the amounts has the name of a balance.
func (m Mapping) readsBalances() bool { return !m.twoColumns() && balanceLabels.Has(phrase(m.Amount)) }

// readEarlierLists compares the file with earlier lists, if the file is a list.
func (r *run) readEarlierLists(ctx context.Context) (*listComparison, error) {
	c := &listComparison{run: r, balances: map[listKey]*listedBalance{}}
	if !r.OpeningBalances && !r.readsBalances() || r.LabelsOnly || r.readsPlans() || r.Balances != nil || r.newest == 0 {
		return c, nil // also for plans, because the cluster refuses a second one
	}
	entries := newKeys(r.seed)
	defer entries.close()
	collector := func(account string) func(*ballastv1.Entry) error { return c.collector(account, entries) }
	for _, of := range []*accounts{r.plan.accounts, r.plan.empty} {
		if err := r.readStatements(ctx, of, r.newest, 0, collector); err != nil {
			return nil, err
		}
	}
	return c, errors.Join(r.plan.findBooked(entries, c.booked.add), c.addUpRows())
}

// originOf judges an entry of an account. layout is the tag of the file's columns.
func originOf(account string, e *ballastv1.Entry, layout string) origin {
	_, tag, fromContent := splitContentID(e.GetOperationId())
	isGrant := e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_GRANT_CREATED || e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_GRANT_SCHEDULED
	switch {
	case listedAmount(e) == 0, opensPlan(e), e.GetWriteOff():
		return noList
	case e.GetOpeningBalance():
		return markedList
	case isGrant, tag == layout, e.GetOperationId() == account:
		return likelyList
	case e.GetKind() != ballastv1.EntryKind_ENTRY_KIND_CREDIT:
		return noList
	case fromContent && e.GetEventTime() == 0:
		return likelyList
	}
	return possibleList
}

// listedAmount returns the amount that a list's row would have for an entry. A grant that starts
// later counts when it is made.
func listedAmount(e *ballastv1.Entry) int64 {
	switch e.GetKind() {
	case ballastv1.EntryKind_ENTRY_KIND_GRANT_SCHEDULED:
		return e.GetGrant().GetAmount()
	case ballastv1.EntryKind_ENTRY_KIND_GRANT_STARTED:
		return 0
	}
	return e.GetAmount()
}

// collector returns the function that adds up the entries of one account, newest first.
func (c *listComparison) collector(account string, entries *keys) func(*ballastv1.Entry) error {
	of := func(grants bool) *listedBalance {
		key := listKey{account, grants}
		if c.balances[key] == nil {
			c.balances[key] = &listedBalance{}
		}
		return c.balances[key]
	}
	layout := c.plan.layout.tag()
	return func(e *ballastv1.Entry) error {
		of(false).expired = e.GetKind() != ballastv1.EntryKind_ENTRY_KIND_ACCOUNT_CREATED
		from := originOf(account, e, layout)
		if from == noList {
			return nil
		}
		b, made := of(e.GetGrant() != nil), rowOf(account, e)
		made.units = listedAmount(e)
		if from > b.origin {
			b.origin = from
			b.before.SetInt64(0)
		}
		if from == b.origin {
			b.before.Add(&b.before, big.NewInt(made.signedUnits()))
		}
		return entries.add(bookingKey(made, made.id), 0)
	}
}

// eachListed calls do with each row whose account is compared.
func (c *listComparison) eachListed(do func(*row, *listedBalance)) error {
	return c.plan.spool.each(false, func(next *row) error {
		if b := c.balances[listKey{next.account, next.isGrant}]; b != nil && !c.plan.badLines.has(next.line) {
			do(next, b)
		}
		return nil
	})
}

// addUpRows keeps only the balances about which both the file and the statement may say something.
func (c *listComparison) addUpRows() error {
	p := c.plan
	err := c.eachListed(func(next *row, b *listedBalance) {
		b.listed.Add(&b.listed, big.NewInt(next.signedUnits()))
		b.line, b.hasAmount = cmp.Or(b.line, next.line), true
	})
	onlyGrants := c.readsGrants() && p.summary.Grants == p.rows
	err = errors.Join(err, p.empty.each(func(a account) error {
		if b := c.balances[listKey{a.name, onlyGrants || p.zeroGrants.has(a.line)}]; b != nil && !p.badLines.has(a.line) {
			b.line = cmp.Or(b.line, a.line)
		}
		return nil
	}))
	maps.DeleteFunc(c.balances, func(_ listKey, b *listedBalance) bool { return b.line == 0 || b.origin == noList && !b.expired })
	return err
}

func (c *listComparison) inOrderOfLines() []listKey {
	return slices.SortedFunc(maps.Keys(c.balances), func(a, b listKey) int { return c.balances[a].line - c.balances[b].line })
}

// check stops the import if an account would end with another opening balance than the file's. It
// runs after the search for duplicates.
func (c *listComparison) check() error {
	if len(c.balances) == 0 {
		return nil
	}
	err := c.eachListed(func(next *row, b *listedBalance) {
		if !c.booked.has(next.line) && !c.plan.duplicates.has(next.line) {
			b.unbooked.Add(&b.unbooked, big.NewInt(next.signedUnits()))
			b.hasNewRow = true
		}
	})
	isRepeat, _ := wasImported(c.StateFile, c.plan.sum) // findEarlier reports an error
	for _, b := range c.balances {
		isRepeat = isRepeat && !b.hasNewRow
	}
	if err != nil || isRepeat { // a row of 0 has no entry that could show this
		return err
	}
	onlyIDsDiffer := true
	for _, key := range c.inOrderOfLines() {
		if b := c.balances[key]; b.differs() {
			c.show(key)
			onlyIDsDiffer = onlyIDsDiffer && !b.expired && b.before.Cmp(&b.listed) == 0
		}
	}
	const areAdded = "these amounts are to be added to the earlier ones"
	switch differing := c.plan.summary.Changed; {
	case differing == 0:
	case onlyIDsDiffer:
		c.plan.report(evidence{
			topic:   aboutBalance,
			finding: render.Count(differing, "opening balance was", "opening balances were") + " imported already, under other ids",
			advice:  "Give the same --id and --id-prefix as before, or leave those rows out",
			unless:  areAdded,
		}, c.Accept)
	default:
		c.plan.report(evidence{
			topic:   aboutBalance,
			finding: render.Count(differing, "opening balance does", "opening balances do") + " not match what was booked before",
			advice: "An import only adds. If this file is a newer list, correct those accounts with ballast reverse, ballast credit " +
				"--opening-balance or ballast grant create --opening-balance, and import only the other rows, with --opening-balances. " +
				"ballast reconcile also finds the accounts that the list omits",
			unless: areAdded,
		}, c.Accept)
	}
	return nil
}

func (b *listedBalance) differs() bool {
	switch {
	case !b.hasNewRow && (b.hasAmount || b.origin == possibleList): // nothing is added
		return false
	case b.expired && b.hasNewRow:
		return true
	}
	return new(big.Int).Add(&b.before, &b.unbooked).Cmp(&b.listed) != 0
}

// show adds a difference to the summary.
func (c *listComparison) show(key listKey) {
	s, b := c.plan.summary, c.balances[key]
	format := func(units *big.Int) string {
		if !units.IsInt64() {
			return units.String() + " minor units"
		}
		return amount.Format(units.Int64(), c.scale)
	}
	changed := ChangedBalance{Line: b.line, Account: key.account, Grants: key.grants, Listed: format(&b.listed)}
	if !b.expired {
		changed.Before = format(&b.before)
	}
	s.Changed++
	if b.listed.Sign() == 0 {
		s.ChangedToZero++
	}
	if len(s.ChangedRows) < maxListed {
		s.ChangedRows = append(s.ChangedRows, changed)
	}
}

// checkRepeatedRows stops the import if a list has two balances for an account, or a row twice.
// With times, a file of opening balances may be a history of movements, so only copies count.
func (r *run) checkRepeatedRows() (err error) {
	p := r.plan
	if !r.readsBalances() && !r.OpeningBalances {
		return nil
	}
	again := slices.Clone(p.copies)
	if r.readsBalances() || !p.layout.timed {
		err = r.findSecondBalances(again.add)
	}
	if err != nil || len(again) == 0 {
		return err
	}
	var repeated tally
	note := func(next *row) error {
		if again.has(next.line) && !p.zeroGrants.has(next.line) {
			repeated.add(next, next.account)
		}
		return nil
	}
	err = errors.Join(p.spool.each(false, note), p.empty.list.each(false, note))
	if repeated.rows > 0 {
		p.report(evidence{
			topic:   aboutRepeats,
			finding: fmt.Sprintf("the list has account %q more than once (%s), and its balances would be added up", repeated.text, repeated.where()),
			advice:  "Remove the rows that are copies or out of date",
			unless:  "all rows count",
		}, r.Accept)
	}
	return err
}

// findSecondBalances calls found with each row, even one of 0, whose account has cash in another.
func (r *run) findSecondBalances(found func(line int)) error {
	p, cash := r.plan, newKeys(r.seed)
	defer cash.close()
	err := p.spool.each(false, func(next *row) error {
		if next.isGrant || p.badLines.has(next.line) {
			return nil
		}
		return cash.add(next.account, next.line)
	})
	if err == nil && !r.Total { // the rows of 0 are parts of a sum
		err = p.empty.rows.intersect(cash, found)
	}
	if err != nil {
		return err
	}
	return cash.repeated(func(_, line, _ int) error {
		found(line)
		return nil
	})
}
