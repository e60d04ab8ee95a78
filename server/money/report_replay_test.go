package money_test

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// replay computes reports from the feed in the slowest and plainest way. Unlike a member, it goes
// forward from the first entry, chooses columns by the kind of an entry, and finds free credit by
// keeping every grant's amount.
type replay struct {
	accounts []replayedAccount // in order of opening
	lines    []line

	entries   map[uint64]*ballastv1.Entry
	codes     map[uint64]uint32
	holdCodes map[string]uint32
	free      map[string]map[uint64]int64 // by account and grant

	holdReferences map[string]string
	// inGrants has what each grant has, and toGrants what each entry added to its account's grants.
	inGrants map[uint64]int64
	toGrants []line
}

type replayedAccount struct {
	id, ledger, parent string
	opened             int64
}

func (a replayedAccount) system() bool { return strings.HasPrefix(a.id, "@") }

// line is an amount in one column of one account.
type line struct {
	entry          *ballastv1.Entry
	account, child string
	code           uint32
	column         protoreflect.Name
	amount, free   int64
}

func (l line) at(p *ballastv1.Period) int64 {
	booked := cmp.Or(l.entry.GetDueTime(), l.entry.GetLogTime())
	if p.GetBy() == ballastv1.TimeBasis_TIME_BASIS_EVENT_TIME {
		return cmp.Or(l.entry.GetEventTime(), booked)
	}
	return booked
}

func before(t int64, p *ballastv1.Period) bool { return p.GetFrom() != 0 && t < p.GetFrom() }
func after(t int64, p *ballastv1.Period) bool  { return p.GetUntil() != 0 && t >= p.GetUntil() }

func replayFeed(entries []*ballastv1.Entry) *replay {
	r := &replay{
		entries: map[uint64]*ballastv1.Entry{}, codes: map[uint64]uint32{}, holdCodes: map[string]uint32{}, free: map[string]map[uint64]int64{},
		holdReferences: map[string]string{}, inGrants: map[uint64]int64{},
	}
	for _, e := range entries {
		r.entries[e.GetSequence()], r.codes[e.GetSequence()] = e, cmp.Or(e.GetCode(), r.inherited(e))
		switch e.GetKind() {
		case ballastv1.EntryKind_ENTRY_KIND_LEDGER_CREATED:
			for _, own := range []string{"/credits", "/debits"} {
				r.accounts = append(r.accounts, replayedAccount{"@" + e.GetLedger() + own, e.GetLedger(), "", e.GetLogTime()})
			}
		case ballastv1.EntryKind_ENTRY_KIND_ACCOUNT_CREATED:
			r.accounts = append(r.accounts, replayedAccount{e.GetCreditAccount(), e.GetLedger(), e.GetParent(), e.GetLogTime()})
		case ballastv1.EntryKind_ENTRY_KIND_HOLD_CREATED:
			r.holdCodes[e.GetHold().GetId()] = e.GetCode()
			r.holdReferences[e.GetHold().GetId()] = e.GetReference()
		}
		r.book(e)
	}
	return r
}

func (r *replay) inherited(e *ballastv1.Entry) uint32 {
	switch previous := r.entries[e.GetSequence()-1]; {
	case e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_HOLD_CAPTURED:
		return r.holdCodes[e.GetHold().GetId()]
	case previous.GetExcess() > 0:
		return r.codes[previous.GetSequence()]
	}
	return r.codes[e.GetReversedSequence()]
}

// columnsOf returns the columns of the debited and the credited account, if these are customers'.
func (r *replay) columnsOf(e *ballastv1.Entry) (out, in protoreflect.Name) {
	switch e.GetKind() {
	case ballastv1.EntryKind_ENTRY_KIND_GRANT_CREATED, ballastv1.EntryKind_ENTRY_KIND_ALLOWANCE_GRANTED,
		ballastv1.EntryKind_ENTRY_KIND_GRANT_CARRIED:
		return "", "granted"
	case ballastv1.EntryKind_ENTRY_KIND_GRANT_EXPIRED:
		return "expired", ""
	case ballastv1.EntryKind_ENTRY_KIND_GRANT_REVOKED:
		return "revoked", ""
	case ballastv1.EntryKind_ENTRY_KIND_REVERSAL:
		switch out, in := r.columnsOf(r.entries[e.GetReversedSequence()]); {
		case in == "paid_in":
			return "revoked", ""
		case out == "used":
			return "", "refunded"
		}
	default:
		if strings.HasPrefix(e.GetDebitAccount(), "@") {
			return "", "paid_in"
		}
		if strings.HasPrefix(e.GetCreditAccount(), "@") {
			return "used", ""
		}
	}
	return "transferred_out", "transferred_in"
}

// changeFree notes what the entry says of an account's free grants, and returns by how much their
// sum has changed.
func (r *replay) changeFree(account string, e *ballastv1.Entry) (change int64) {
	if r.free[account] == nil {
		r.free[account] = map[uint64]int64{}
	}
	set := func(grant uint64, free bool, amount int64) {
		r.toGrants = append(r.toGrants, line{entry: e, account: account, column: "granted", amount: amount - r.inGrants[grant]})
		r.inGrants[grant] = amount
		if free {
			change, r.free[account][grant] = change+amount-r.free[account][grant], amount
		}
	}
	for _, p := range e.GetParts() {
		set(p.GetFirstSequence(), p.GetFree(), p.GetLeft()+p.GetHeld())
	}
	set(e.GetGrant().GetFirstSequence(), e.GetGrant().GetFree(), e.GetGrant().GetLeft()+e.GetGrant().GetHeld())
	return change
}

func (r *replay) book(e *ballastv1.Entry) {
	out, in := r.columnsOf(e)
	debit := line{entry: e, account: e.GetDebitAccount(), code: r.codes[e.GetSequence()], column: out, amount: e.GetAmount()}
	credit := line{entry: e, account: e.GetCreditAccount(), code: debit.code, column: in, amount: e.GetAmount()}
	isNewGrant := e.GetGrant().GetFirstSequence() == e.GetSequence()
	payer, back := &debit, protoreflect.Name("transferred_in")
	if isNewGrant || e.GetReversedSequence() != 0 || debit.account == "" {
		payer, back = &credit, "transferred_out"
		credit.free = r.changeFree(credit.account, e)
	} else {
		debit.free = -r.changeFree(debit.account, e)
	}
	if e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_DEBT_PAID && credit.free < 0 { // usage counts as whatever finally paid it
		credit.column, credit.free = "used", -credit.free
	}
	if paidOff := e.GetAmount() - credit.free; isNewGrant && e.GetGrant().GetFree() && paidOff > 0 {
		credit.free += paidOff
		r.add(line{entry: e, account: credit.account, column: "used", free: paidOff - e.GetOtherDebt()},
			line{entry: e, account: credit.account, column: "transferred_out", free: e.GetOtherDebt()})
	}
	for _, spender := range e.GetSpenders() {
		spent, passed := *payer, *payer
		spent.account, passed.account, passed.column, passed.child = spender, spender, back, ""
		r.add(spent, passed)
		payer.child = spender
	}
	if strings.HasPrefix(debit.account, "@") {
		debit.column = "transferred_out"
	}
	if strings.HasPrefix(credit.account, "@") {
		credit.column = "transferred_in"
	}
	r.add(debit, credit)
}

func (r *replay) add(lines ...line) {
	r.lines = append(r.lines, slices.DeleteFunc(lines, func(l line) bool { return l.amount == 0 && l.free == 0 })...)
}

func (r *replay) linesOf(accounts ...string) []line {
	return slices.DeleteFunc(slices.Clone(r.lines), func(l line) bool { return !slices.Contains(accounts, l.account) })
}

// existed reports whether an account has a row.
func (r *replay) existed(a replayedAccount, p *ballastv1.Period) bool {
	return a.system() || !after(a.opened, p) ||
		slices.ContainsFunc(r.lines, func(l line) bool { return l.account == a.id && !after(l.at(p), p) })
}

// addUp returns the sums of a period. Without balances it leaves those 0.
func addUp(lines []line, p *ballastv1.Period, balances bool) (all, free *ballastv1.Sums) {
	all, free = &ballastv1.Sums{}, &ballastv1.Sums{}
	for _, l := range lines {
		for sums, amount := range map[*ballastv1.Sums]int64{all: l.amount, free: l.free} {
			change, m := amount, sums.ProtoReflect()
			if slices.Contains([]protoreflect.Name{"transferred_out", "used", "expired", "revoked"}, l.column) {
				change = -amount
			}
			if balances && !after(l.at(p), p) {
				sums.Closing += change
			}
			if balances && before(l.at(p), p) {
				sums.Opening += change
			}
			if column := m.Descriptor().Fields().ByName(l.column); !before(l.at(p), p) && !after(l.at(p), p) {
				m.Set(column, protoreflect.ValueOf(m.Get(column).Int()+amount))
			}
		}
	}
	if proto.Size(free) == 0 {
		free = nil
	}
	return all, free
}

// group groups the lines of a period, and returns the keys in order.
func group[K cmp.Ordered](lines []line, p *ballastv1.Period, key func(line) K) ([]K, map[K][]line) {
	groups := map[K][]line{}
	for _, l := range lines {
		if !before(l.at(p), p) && !after(l.at(p), p) {
			groups[key(l)] = append(groups[key(l)], l)
		}
	}
	return slices.Sorted(maps.Keys(groups)), groups
}

func byCode(lines []line, p *ballastv1.Period) (list []*ballastv1.CodeSums) {
	codes, groups := group(lines, p, func(l line) uint32 { return l.code })
	for _, code := range codes {
		all, free := addUp(groups[code], p, false)
		list = append(list, &ballastv1.CodeSums{Code: code, Sums: all, Free: free})
	}
	return list
}

func byChild(lines []line, p *ballastv1.Period) (list []*ballastv1.ChildSums) {
	children, groups := group(lines, p, func(l line) string { return l.child })
	for _, child := range children {
		if all, free := addUp(groups[child], p, false); child != "" {
			list = append(list, &ballastv1.ChildSums{Account: child, Sums: all, Free: free, Codes: byCode(groups[child], p)})
		}
	}
	return list
}

func byDay(lines []line, p *ballastv1.Period, zone *time.Location, children bool) (list []*ballastv1.DaySums) {
	dateOf := func(t int64) string { return time.Unix(0, t).In(zone).Format(time.DateOnly) }
	dates, groups := group(lines, p, func(l line) string { return dateOf(l.at(p)) })
	const step = int64(15 * time.Minute) // every offset of today's zones is a multiple
	for _, date := range dates {
		start := groups[date][0].at(p) / step * step
		end := start
		for dateOf(start-step) == date {
			start -= step
		}
		for dateOf(end) == date {
			end += step
		}
		day := &ballastv1.DaySums{Date: date, Start: start, Codes: byCode(groups[date], p)}
		within := &ballastv1.Period{From: max(start, p.GetFrom()), Until: min(end, cmp.Or(p.GetUntil(), end)), By: p.GetBy()}
		if day.Sums, day.Free = addUp(lines, within, true); children {
			day.Children = byChild(groups[date], p)
		}
		list = append(list, day)
	}
	return list
}

func (r *replay) usage(account string, p *ballastv1.Period, zone *time.Location) *ballastv1.GetUsageResponse {
	lines := r.linesOf(account)
	u := &ballastv1.GetUsageResponse{Account: account, Codes: byCode(lines, p), Children: byChild(lines, p), Days: byDay(lines, p, zone, true)}
	if u.Sums, u.Free = addUp(lines, p, true); !strings.HasPrefix(account, "@") {
		r.addOwed(u.Sums, u.Sums, account, p)
	}
	return u
}

// addOwed adds to sums what a customer's account owes, given its own.
func (r *replay) addOwed(sums, of *ballastv1.Sums, account string, p *ballastv1.Period) {
	grants, _ := addUp(slices.DeleteFunc(slices.Clone(r.toGrants), func(l line) bool { return l.account != account }), p, true)
	if debt := max(0, grants.GetOpening()-of.GetOpening()); debt > 0 {
		sums.OpeningDebt = new(sums.GetOpeningDebt() + debt)
	}
	if debt := max(0, grants.GetClosing()-of.GetClosing()); debt > 0 {
		sums.ClosingDebt = new(sums.GetClosingDebt() + debt)
	}
	if of.GetOpening() < 0 {
		sums.OpeningOwed = new(sums.GetOpeningOwed() - of.GetOpening())
	}
	if of.GetClosing() < 0 {
		sums.ClosingOwed = new(sums.GetClosingOwed() - of.GetClosing())
	}
}

// report returns a whole report as one message.
func (r *replay) report(q *ballastv1.ExportReportRequest, zone *time.Location) *ballastv1.ExportReportResponse {
	var customers []string
	whole, p, owed := &ballastv1.ExportReportResponse{}, q.GetPeriod(), &ballastv1.Sums{}
	for _, a := range r.accounts {
		selected := (q.GetIncludeSystem() || !a.system()) && (q.GetIncludeChildren() || a.parent == "")
		if len(q.GetAccounts()) > 0 {
			selected = slices.Contains(q.GetAccounts(), a.id)
		}
		if !selected || a.ledger != q.GetLedger() || !r.existed(a, p) {
			continue
		}
		all, free := addUp(r.linesOf(a.id), p, true)
		if !q.GetTotalsOnly() {
			row := &ballastv1.AccountSums{Account: a.id, Parent: a.parent, System: a.system(), Sums: all, Free: free}
			whole.Accounts = append(whole.Accounts, row)
		}
		if !a.system() && a.parent == "" {
			customers = append(customers, a.id)
			r.addOwed(all, all, a.id, p)
			r.addOwed(owed, all, a.id, p)
		}
	}
	lines := r.linesOf(customers...)
	whole.Rows = new(uint64(len(whole.Accounts)))
	whole.Totals = &ballastv1.ReportTotals{Codes: byCode(lines, p), Accounts: uint64(len(customers))}
	if whole.Totals.Sums, whole.Totals.Free = addUp(lines, p, true); q.GetByDay() {
		whole.Totals.Days = byDay(lines, p, zone, false)
	}
	proto.Merge(whole.GetTotals().GetSums(), owed)
	return whole
}

// balances returns the balances of all ledgers as one message.
func (r *replay) balances(p *ballastv1.Period) *ballastv1.ExportBalancesResponse {
	whole := &ballastv1.ExportBalancesResponse{}
	for _, a := range r.accounts {
		if all, free := addUp(r.linesOf(a.id), p, true); r.existed(a, p) {
			whole.Balances = append(whole.Balances, &ballastv1.AccountBalance{
				Account: a.id, Ledger: a.ledger, Scale: 2, Parent: a.parent, System: a.system(), Posted: all.GetClosing(), Free: free.GetClosing(),
			})
		}
	}
	whole.Rows = new(uint64(len(whole.Balances)))
	return whole
}
