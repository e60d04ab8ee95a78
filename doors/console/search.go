package console

import (
	"errors"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// matchesShown is the most entries, and the most refusals, on a page of what a search has found.
const matchesShown = 100

// largestPage is the most entries that a member sends at a time.
const largestPage = 1000

// If a page of matches has extensions of holds, which are not shown, up to refills more pages are
// read in their place.
const refills = 10

// matches is what a search has found.
type matches struct {
	calendar
	// mentioned has the accounts of Entries, and those that have paid them.
	mentioned
	Query string
	// Exact is the account whose id is the query, if the user has typed it.
	Exact *ballastv1.Account
	// Others are the accounts that match beside Exact and the entries. It is nil unless the user
	// has typed the query.
	Others *matches
	// Entries and Refusals have that id, reference or number.
	Entries  []*ballastv1.Entry
	Refusals []*ballastv1.Refusal
	// Totals are what the reference has cost the customers who have it several times, on all pages.
	// MoreTotals means that some customers are left out.
	Totals     []referenceTotal
	MoreTotals bool
	// Total adds up the charges and transfers among Entries, if there are several and this is the
	// only page.
	Total string
	// Job sums up Entries, if they have one charge and this is the only page.
	Job string
	// Acts means that the page offers refunds.
	Acts bool
	// Accounts have ids that start like the query. Similar means that only a part of it matches.
	Accounts []*ballastv1.Account
	Similar  bool
	// More is the address of the next page of any of these lists. It is empty on the last one.
	More string
	// Labelled are the first accounts that have the query in the value of a label. LabelsProblem
	// says why labels could not be searched.
	Labelled      []*ballastv1.Account
	MoreLabelled  bool
	LabelsProblem string
	// ByWord is set if no account matches all words of the query, the rarest word first.
	ByWord []wordMatches
	// Partly means that this member could not search its whole history.
	Partly bool
	// HistoryBegins is set if older entries have expired, Unix nanoseconds.
	HistoryBegins int64
	// Numbered is the entry whose number the query may be, if no entry has it as an id or a
	// reference.
	Numbered *ballastv1.Entry

	// payers are the customers for which the reference is to be added up.
	payers []string
	// outside has the charges that belong to a hold with the reference, but not to its total.
	outside map[uint64]bool
	// refunded has what was refunded of each charge, in minor units.
	refunded map[uint64]int64
}

// search finds an account by its id, an operation id, a reference, or an entry number such as #17.
// If all matches are of one account, it shows that customer's page. Otherwise it lists them, and
// the accounts with the text in a label or a similar id. Without a text, it shows the first page.
func (v *pageRequest) search() error {
	typed := v.r.FormValue("q")
	v.query = strings.TrimSpace(typed)
	v.fresh = v.r.Form.Has("done") || v.r.Form.Has("done-before")
	found := &matches{calendar: v.calendar, Query: v.query, Acts: v.Writer != ""}
	if typed != v.query { // blanks are dropped only if they are no part of an account's id
		account, err := v.client.Account(v.ctx, typed, v.read()...)
		if err == nil {
			v.query, found.Query = typed, typed
			return v.customer(account, found)
		}
		if !noAccount(err) {
			return err
		}
	}
	if v.query == "" {
		return v.showList(v.readAccounts)
	}
	if v.r.Form.Has("accounts") { // also if an account has the query as its id
		return v.showMatches(found, v.findAccounts(v.ctx, found))
	}
	account, err := v.client.Account(v.ctx, v.query, v.read()...)
	switch {
	case err == nil && !v.wasTyped():
		return v.customer(account, found)
	case err == nil:
		found.Exact = account
	case !noAccount(err):
		return err
	}
	if account, err = v.find(found); err != nil {
		return err
	}
	if v.wasTyped() && found.hasExactMatch() {
		found.Others = v.findOthers(found.Query)
	}
	// An id is a surer match than a part of a name, so its page only points to the others.
	if account == nil || found.Exact == nil && found.Others.firstBeside(account) != nil {
		return v.showMatches(found, nil)
	}
	return v.customer(account, found)
}

// wasTyped reports whether the query comes from the search box. A link means only one account.
func (v *pageRequest) wasTyped() bool { return v.r.Form.Has("typed") }

// hasExactMatch reports whether the query is a whole id or reference.
func (m *matches) hasExactMatch() bool {
	return m.Exact != nil || len(m.Entries)+len(m.Refusals) > 0 && !entryNumber.MatchString(m.Query)
}

// showMatches sends the page of a search that has not led to one customer, unless it has failed.
func (v *pageRequest) showMatches(found *matches, err error) error {
	if err != nil {
		return err
	}
	if label := trimLabel(found.Query); found.isEmpty() && found.LabelsProblem == "" {
		if exists, err := v.labelExists(label); err != nil {
			return err
		} else if exists {
			http.Redirect(v.w, v.r, address(customerPath, "label", label), http.StatusSeeOther)
			return nil
		}
	}
	ledgers := slices.Concat(ledgersOf(found.Entries), ledgersOf(found.allAccounts()))
	if found.Numbered != nil {
		ledgers = append(ledgers, found.Numbered.GetLedger())
	}
	v.warnOfStandby(ledgers...)
	v.readFoundTotals(found)
	return v.render(http.StatusOK, "search", v.query, found)
}

// allAccounts returns the accounts of all lists.
func (m *matches) allAccounts() []*ballastv1.Account {
	all := slices.Concat(m.Labelled, m.Accounts)
	if m.Exact != nil {
		all = append(all, m.Exact)
	}
	if m.Others != nil {
		all = append(all, m.Others.allAccounts()...)
	}
	for _, word := range m.ByWord {
		all = append(all, word.Accounts...)
	}
	return all
}

// ListsAccounts reports whether the page has a table of accounts.
func (m *matches) ListsAccounts() bool { return len(m.allAccounts()) > 0 }

// ExactAsList returns Exact for a table of accounts.
func (m *matches) ExactAsList() []*ballastv1.Account { return []*ballastv1.Account{m.Exact} }

// isEmpty reports whether nothing matches. Accounts with a similar id are no matches.
func (m *matches) isEmpty() bool {
	return len(m.Entries)+len(m.Refusals)+len(m.Labelled) == 0 && m.Numbered == nil && (len(m.Accounts) == 0 || m.Similar)
}

// noAccount reports whether a text names no account. A reference may be longer than an id can be.
func noAccount(err error) bool {
	return errors.Is(err, client.ErrUnknownAccount) || errors.Is(err, client.ErrInvalid)
}

// find searches for entries and refusals. It returns their account if they all have the same, and
// no other account has the query as its id.
func (v *pageRequest) find(found *matches) (*ballastv1.Account, error) {
	if err := v.findEntries(found); err != nil {
		return nil, err
	}
	paged := found.More != "" || v.r.Form.Has("page")
	found.payers = activity.PayersOf(found.Query, found.Entries, paged)
	charged, err := v.addChargesOfHolds(found)
	if err != nil {
		return nil, err
	}
	if !paged && !found.Partly {
		found.Job = v.jobOf(found.Entries)
		found.Total = v.totalOf(joinCharges(found.Entries))
	}
	found.Entries = slices.DeleteFunc(joinCharges(found.Entries), func(e *ballastv1.Entry) bool {
		return makesHold(e) && charged[e.GetHold().GetId()]
	})
	v.readDetails(found, found.Entries...)
	found.Refusals = slices.DeleteFunc(found.Refusals, found.hasCharged)
	var accounts []string
	if found.Exact != nil {
		accounts = append(accounts, found.Exact.GetId())
	}
	for _, e := range found.Entries {
		accounts = append(accounts, activity.AccountOf(e))
	}
	for _, refusal := range found.Refusals {
		accounts = append(accounts, activity.AccountOfRefusal(refusal))
	}
	switch accounts = slices.Compact(accounts); {
	case len(accounts) == 0:
		if found.Numbered, err = v.entryWithNumber(found.Query); err != nil {
			return nil, err
		}
		if found.Numbered != nil {
			v.readDetails(found, found.Numbered)
		}
		return nil, v.findAccounts(v.ctx, found)
	case len(accounts) > 1 || accounts[0] == "":
		return nil, nil // the matches are shown instead
	case found.Exact != nil:
		return found.Exact, nil
	}
	account, err := v.client.Account(v.ctx, accounts[0], v.read()...)
	if errors.Is(err, client.ErrUnknownAccount) {
		return nil, nil // the refusal says so
	}
	return account, err
}

// totalOf says what each account was charged, or returns "" if there are fewer than two charges.
func (v *pageRequest) totalOf(entries []*ballastv1.Entry) string {
	var totals totals
	charges := 0
	for _, e := range entries {
		if isCharge(e, e.GetDebitAccount()) {
			totals.add(e.GetDebitAccount(), e.GetAmount(), v.moneyOf(e))
			charges++
		}
	}
	if charges < 2 {
		return ""
	}
	return totals.join("%s to %s", ", ")
}

func (v *pageRequest) findEntries(found *matches) error {
	answer, err := v.client.FindPage(v.ctx, found.Query, v.r.FormValue("page"), v.read(client.WithPageSize(matchesShown))...)
	if err != nil {
		return err
	}
	found.Entries = withoutExtensions(answer.Entries)
	found.Refusals, found.Partly = answer.Refusals, !answer.Whole
	for range refills {
		if answer.Next == "" || len(found.Entries) >= matchesShown || !slices.ContainsFunc(answer.Entries, extendsHold) {
			break
		}
		if answer, err = v.client.FindPage(v.ctx, found.Query, answer.Next, v.read(client.WithPageSize(largestPage))...); err != nil {
			return err
		}
		found.Entries = withoutExtensions(append(found.Entries, answer.Entries...))
		found.Refusals = append(found.Refusals, answer.Refusals...)
		found.Partly = found.Partly || !answer.Whole
	}
	if answer.Next != "" {
		found.More = address(customerPath, "q", found.Query, "page", answer.Next)
		if found.Exact != nil { // a plain link would open that account
			found.More += "&typed="
		}
	}
	if !answer.HistoryBegins.IsZero() {
		found.HistoryBegins = answer.HistoryBegins.UnixNano()
	}
	number := entryNumber.FindStringSubmatch(found.Query)
	if number == nil {
		return nil
	}
	entry, err := v.entryWithNumber(number[1])
	if entry != nil {
		found.Entries = append(found.Entries, entry)
	}
	return err
}

// entryNumber matches "#17", and "entry #17" as the pages write it.
var entryNumber = regexp.MustCompile(`(?i)^(?:#|entry\s*#?)\s*(\d+)$`)

// entryWithNumber returns nil if the text is not the number of an entry that can be shown.
func (v *pageRequest) entryWithNumber(digits string) (*ballastv1.Entry, error) {
	if sequence, wrong := strconv.ParseUint(digits, 10, 63); wrong == nil && sequence != 0 {
		return v.entryIfShown(sequence)
	}
	return nil, nil
}

// readDetails reads the accounts of the entries that were found, and the refunds of their charges.
func (v *pageRequest) readDetails(found *matches, entries ...*ballastv1.Entry) {
	accounts := slices.Clone(found.payers)
	found.refunded = map[uint64]int64{}
	for _, e := range entries {
		accounts = append(accounts, activity.AccountOf(e))
		if isCharge(e, e.GetDebitAccount()) {
			accounts = append(accounts, e.GetDebitAccount())
		}
	}
	found.mentioned = v.readMentioned(accounts)
	v.omit("The refunds of the charges", v.readRefundsOf(found, entries))
}

func (v *pageRequest) readRefundsOf(found *matches, entries []*ballastv1.Entry) error {
	for _, e := range entries {
		if !isCharge(e, e.GetDebitAccount()) {
			continue
		}
		parts := []uint64{e.GetSequence()}
		if activity.BeginsCharge(e) && e.GetExcess() != 0 { // joinCharges has added the next entry
			parts = append(parts, e.GetSequence()+1)
		}
		for _, part := range parts {
			_, refunded, err := v.client.LastReversal(v.ctx, part, v.read()...)
			if err != nil {
				return err
			}
			found.refunded[e.GetSequence()] += refunded
		}
	}
	return nil
}

func (m *matches) isClosed(account string) bool { return m.mentioned[account].GetClosed() }

// Owner returns the account that an entry is about.
func (*matches) Owner(e *ballastv1.Entry) string { return activity.AccountOf(e) }

// Kind returns the kind of an entry in words.
func (*matches) Kind(e *ballastv1.Entry) string { return kindOf(e, activity.KindInWords(e)) }

// Time returns the instant from which an entry counts.
func (*matches) Time(e *ballastv1.Entry) int64 { return activity.EffectiveTime(e) }

// Amount returns the amount of an entry as the page of its account shows it.
func (*matches) Amount(e *ballastv1.Entry) shownAmount { return amountOf(e, activity.AccountOf(e)) }

// Link returns the address of the customer's activity from an entry back.
func (*matches) Link(e *ballastv1.Entry) string {
	if activity.BeginsCharge(e) && e.GetExcess() != 0 { // its row needs the next entry too
		return rowAddress(activity.AccountOf(e), e.GetSequence(), e.GetSequence()+1)
	}
	return entryAddress(activity.AccountOf(e), e.GetSequence())
}

// Refund returns the address of the form that refunds an entry, or "" if there can be no refund.
func (m *matches) Refund(e *ballastv1.Entry) string {
	if !isCharge(e, e.GetDebitAccount()) || m.isClosed(e.GetDebitAccount()) || m.refunded[e.GetSequence()] >= e.GetAmount() {
		return ""
	}
	return address(Path+"refund", "entry", strconv.FormatUint(e.GetSequence(), 10), "account", activity.AccountOf(e))
}

// Refunded returns the tag of a charge that was refunded, or "".
func (m *matches) Refunded(e *ballastv1.Entry) string {
	switch refunded := m.refunded[e.GetSequence()]; {
	case refunded == 0:
		return ""
	case refunded < e.GetAmount():
		return amountText(refunded, e.GetScale()) + " of it refunded"
	}
	return "Refunded"
}

// Outside reports whether a charge of a hold with the reference does not count in its total.
func (m *matches) Outside(e *ballastv1.Entry) bool { return m.outside[e.GetSequence()] }

// HasOutside reports whether any charge is Outside.
func (m *matches) HasOutside() bool { return slices.ContainsFunc(m.Entries, m.Outside) }

// Reason returns in words why an operation was refused.
func (*matches) Reason(r *ballastv1.Refusal) string {
	return opinfo.CodeInWords(r.GetResult().GetCode())
}
