package laws

import (
	"errors"
	"math"
	"slices"
	"time"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/fsm/sums"
)

// This file has the reads of an extreme history. Their answers are not judged.

// readRefusals are the errors that a read of a sound member may return.
var readRefusals = []error{
	fsm.ErrUnknownAccount, fsm.ErrUnknownEntry, fsm.ErrExpired, fsm.ErrDue, sums.ErrOverflow, sums.ErrSystemAccount, sums.ErrNoRevenue,
}

// answered reports whether a read has an answer. It fails the test for an error that is no refusal.
func (m *member) answered(err error) bool {
	m.t.Helper()
	if !slices.ContainsFunc(readRefusals, func(refusal error) bool { return errors.Is(err, refusal) }) {
		m.must(err)
	}
	return err == nil
}

// readAll does every kind of read. After an outage, it first makes the accounts due.
func (g *generator) readAll() {
	m := g.pair.first.member
	if m.readings == nil {
		m.propose(proposal.EncodeCheckpoint(m.now, m.machine.ClusterVersion()))
	}
	if slices.ContainsFunc(m.entries, func(e format.Entry) bool { return e.Kind == format.EntryGrantStarted && e.Amount == -1 }) {
		m.must(m.state.CheckRestoredBooks())
	} else {
		m.must(m.state.CheckBooks())
	}
	later := m.state.At(m.now + pick(g, 0, g.duration()))
	g.readLists(later)
	for slot := range uint32(m.state.AccountCount()) {
		a, _ := later.AccountBySlot(slot)
		g.readAccount(later, &a)
		if !a.System || !m.state.HasDue() { // such a read would wait for a tick
			g.readHistory(a.ID)
		}
	}
	for range 4 {
		g.readID([]byte(g.someID()))
	}
	for _, l := range m.state.Ledgers() {
		g.readReports(l.Name)
	}
	feed := m.machine.OpenFeed()
	newest := m.state.Sequence()
	_, err := feed.ReadFor([]string{"a", "key"}[:g.IntN(3)], fsm.AllKinds, g.Uint64N(newest+1), newest, 1<<14)
	m.answered(err)
	m.must(feed.Close())
}

func (g *generator) filter() ledger.Filter {
	return pick(g,
		ledger.Filter{}, ledger.Filter{}, ledger.Filter{Prefix: "a", NoParent: true}, ledger.Filter{Status: ledger.Status(1 + g.IntN(4))},
		ledger.Filter{Labels: g.labels()}, ledger.Filter{Search: ledger.FoldCase(nil, []byte("PR")), Without: []string{"k1", "plan=free"}},
		ledger.Filter{HasBelow: true, Below: g.extremeAmount()}, ledger.Filter{ExpiresBefore: max(1, g.extremeTime()), NoRenewals: g.oneIn(2)},
	)
}

func (g *generator) period() sums.Period {
	bound := func() int64 { return pick(g, 0, g.extremeTime(), g.someInstant()) }
	p := sums.Period{From: bound(), Until: bound(), ByEvent: g.oneIn(3)}
	if p.Until != 0 && p.From > p.Until {
		p.From, p.Until = p.Until, p.From
	}
	return p
}

// someInstant returns an instant within the history.
func (g *generator) someInstant() int64 {
	return g.extreme.start + g.Int64N(g.pair.first.now-g.extreme.start+1)
}

func (g *generator) readLists(s *ledger.State) {
	search := ledger.NewSearch(ledger.AccountQuery{
		Filter: g.filter(), Ledger: pick(g, "", "usd"), After: pick(g, "", "b"), Limit: pick(g, 1, 100), IncludeSystem: g.oneIn(2),
		Count: g.oneIn(2),
	})
	for done := false; !done; {
		done = s.Step(search)
	}
	s.Page(search)
	s.TotalBalance(search)
	s.FullestLedger()
	s.SmallLedger("usd")
	s.DailyLimit("usd")
	s.HoldsDueBefore(g.extremeTime())
	s.DueTopUps(s.LogTime(), 10)
	s.TopUps(0, g.oneIn(2), pick(g, 1, 100))
	s.NewestErasure()
	s.RememberedIDs()
}

func (g *generator) readAccount(s *ledger.State, a *ledger.Account) {
	id, limit := []byte(a.ID), pick(g, 1, 100)
	a.Spendable()
	s.SpendableFor(s.Levels(id), g.Uint32N(4))
	s.Children(id, 0, limit)
	s.Holds(id, ledger.HoldCursor{}, limit)
	s.ActiveGrants(id)
	if _, next, _ := s.AllGrants(id, 0, limit); next != 0 {
		s.AllGrants(id, next, limit)
	}
	s.Allowances(id)
	s.TopUpPolicy(id)
	s.NextTopUpIDs(id, 2)
	s.Refusals(id, 0, limit)
	s.FreeCredit(id)
	s.Unwritten(a.Slot)
}

func (g *generator) readHistory(id string) {
	m := g.pair.first.member
	ctx, p := m.t.Context(), g.period()
	q := fsm.StatementQuery{
		Account: []byte(id), From: p.From, Forward: g.oneIn(2), Limit: pick(g, 1, 50),
		Kinds: pick(g, 0, fsm.AllKinds|fsm.Incoming, fsm.KindOf(format.EntryDebit)),
	}
	if !m.state.HasDue() { // a range that has ended would wait for a tick
		q.Until = p.Until
	}
	_, err := m.machine.Statement(ctx, q)
	m.answered(err)
	_, err = m.machine.BalanceAt(ctx, []byte(id), pick(g, g.extremeTime(), g.someInstant()))
	m.answered(err)
	_, err = m.machine.BalanceAfter(ctx, []byte(id), pick(g, g.Uint64N(m.state.Sequence()+1), math.MaxUint64))
	m.answered(err)
	_, _, _, err = m.store.Spenders(ctx, id, p, sums.Page{}, 1)
	m.answered(err)
	p.Zone = pick(g, nil, time.UTC, pick(g, locations()...))
	_, _, err = m.store.Usage(ctx, id, p)
	m.answered(err)
}

func (g *generator) readID(id []byte) {
	m := g.pair.first.member
	m.state.Grant(id)
	m.state.TopUp(id)
	m.state.Operation(id)
	m.state.CauseOf(id)
	m.state.OutlivedGrant(id)
	m.state.OutlivedTopUp(id)
	m.state.RefusedFor(id, nil, g.IntN(64), 0, 10)
	_, _, err := m.machine.Hold(m.t.Context(), id)
	m.answered(err)
	_, _, err = m.machine.Lookup(m.t.Context(), id, nil, 0, 10)
	m.answered(err)
}

func (g *generator) readReports(name string) {
	m := g.pair.first.member
	working := func() error { return nil }
	for _, accounts := range [][]string{nil, {pick(g, "a", "a", "b", "key")}} {
		q := sums.Query{Ledger: name, Period: g.period(), Accounts: accounts, Filter: g.filter(), Preserve: 1 << 20}
		if revenue, err := m.store.OpenRevenue(q); m.answered(err) {
			_, err = revenue.Run(working)
			m.answered(err)
			m.must(revenue.Close())
		}
		q.System, q.Children, q.Totals, q.Top = g.oneIn(2), g.oneIn(2), g.oneIn(2), pick(g, 0, 0, 2)
		q.Period.Zone = pick(g, nil, pick(g, locations()...))
		if g.oneIn(4) {
			q.Period = sums.At(q.Period.Until, q.Period.ByEvent)
		}
		if report, err := m.store.OpenReport(q); m.answered(err) {
			if m.answered(report.Each(working, func(*sums.Row) error { return nil })) && q.Totals {
				_, _, err = report.Totals()
				m.answered(err)
			}
			m.must(report.Close())
		}
	}
}
