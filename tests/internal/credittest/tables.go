package credittest

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/amount"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// Rows returns the sorted rows of a query. Values are separated by spaces, and nulls are empty.
func Rows(t testing.TB, connect, query string) (rows []string) {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), connect)
	must(t, err)
	defer func() { must(t, conn.Close(context.Background())) }()
	results, err := conn.PgConn().Exec(t.Context(), query).ReadAll()
	must(t, err)
	for _, row := range results[0].Rows {
		values := make([]string, len(row))
		for i := range row {
			values[i] = string(row[i])
		}
		rows = append(rows, strings.Join(values, " "))
	}
	slices.Sort(rows)
	return rows
}

// Same fails the test unless both lists have the same rows, in any order.
func Same(t testing.TB, what string, got, want []string) {
	t.Helper()
	if got, want = slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want)); !slices.Equal(got, want) {
		t.Fatalf("%s: got\n%s\nwant\n%s", what, strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

// Accounts returns all accounts, also the ledgers' own.
func Accounts(t testing.TB, c *client.Client) (all []*ballastv1.Account) {
	t.Helper()
	for a, err := range c.ListAccounts(t.Context(), client.Filter{System: true}) {
		must(t, err)
		all = append(all, a)
	}
	return all
}

func money(units int64) string { return amount.Format(units, 2) }

// moneyIn returns an empty text for nil.
func moneyIn(units *int64, currency string) string {
	if units == nil {
		return ""
	}
	return amount.Format(*units, activity.ScaleOf(currency, 2))
}

func row(values ...any) string { return strings.TrimSuffix(fmt.Sprintln(values...), "\n") }

// CheckBalances compares posted and held in the schema ballast with the cluster's.
func CheckBalances(t testing.TB, c *client.Client, connect string) {
	t.Helper()
	var want []string
	for _, a := range Accounts(t, c) {
		want = append(want, row(a.GetId(), money(a.GetPosted()), money(a.GetHeld())))
	}
	Same(t, "balances", Rows(t, connect, "SELECT id, posted, held FROM ballast.accounts"), want)
}

// CheckTables compares the schema ballast with what the cluster's reads say.
func CheckTables(t testing.TB, c *client.Client, connect string) {
	t.Helper()
	CheckBalances(t, c, connect)
	want := &expected{t: t, c: c}
	for _, a := range Accounts(t, c) {
		want.addAccount(a)
		if !a.GetSystem() && a.GetParent() == "" {
			want.addMoney(a.GetId())
		}
	}
	for _, table := range []struct {
		query string
		want  []string
	}{
		{`SELECT id, parent, coalesce(debt_limit, 0.00), system::text, (floor IS NULL)::text, last_sequence, restricted
			FROM ballast.accounts`, want.accounts},
		{`SELECT id, account, priority, free::text, amount, remaining, held, spent, expired, revoked, carried, origin,
			(extract(epoch FROM created) * 1e6)::bigint, coalesce((extract(epoch FROM expires) * 1e6)::bigint, 0), created_sequence, last_sequence,
			price, currency, CASE WHEN price IS NOT NULL THEN deferred END,
			array_to_string(only_codes, ','), allowance, coalesce((extract(epoch FROM starts) * 1e6)::bigint, 0), coalesce(waiting, 0.00)
			FROM ballast.grants WHERE remaining + held > 0 OR expires IS NULL OR created_sequence IN (0` + want.remembered + `)`, want.grants},
		{`SELECT account, off::text, amount, every, starts, timezone, rollover, coalesce(times, 0), free::text, price, currency,
			name, array_to_string(only_codes, ','), coalesce(alerts[1], 0)
			FROM ballast.allowances`, want.allowances},
		{`SELECT account, period, amount, starts, timezone, coalesce(alert_percent, 0), cardinality(alerts || '{}'), 0 FROM ballast.calendar_caps
			UNION ALL SELECT account, period, amount, starts, timezone, coalesce(alert_percent, 0), cardinality(alerts || '{}'), cardinality(codes)
			FROM ballast.code_caps`, want.caps},
		{"SELECT id, account, spender, remaining FROM ballast.holds WHERE state = 'open'", want.holds},
		{`SELECT a.id, e.sequence, e.kind, coalesce(e.due_time_ns, 0) FROM ballast.accounts a
			JOIN ballast.entries e ON a.id IN (e.debit_account, e.credit_account) OR a.id = ANY (e.spenders) WHERE NOT a.system`, want.statements},
	} {
		Same(t, table.query, Rows(t, connect, table.query), table.want)
	}
	Same(t, "parts", Rows(t, connect, "SELECT sequence, part, grant_sequence, amount, (effect = 'released')::text FROM ballast.grant_parts"),
		slices.Compact(slices.Sorted(slices.Values(want.parts))))
}

// expected has the rows that follow from the cluster's reads.
type expected struct {
	t testing.TB
	c *client.Client

	accounts, grants, allowances, caps, holds, statements, parts []string
	// remembered lists the first entries of grants, each after a comma. The cluster forgets a grant
	// some time after its end.
	remembered string
}

func (x *expected) addAccount(a *ballastv1.Account) {
	id := a.GetId()
	last := max(a.GetLastSequence(), 1) // the tables count the ledger's creation for both of its accounts
	x.accounts = append(x.accounts, row(id, a.GetParent(), money(a.GetDebtLimit()), a.GetSystem(), a.GetSystem(), last,
		moneyIn(a.Restricted, "")))
	for _, list := range activity.CapLists(a) {
		for _, use := range list.GetCalendarCaps() {
			c := use.GetCap()
			x.caps = append(x.caps, row(id, c.GetPeriod(), money(c.GetLimit()), c.GetFrom(), cmp.Or(c.GetTimezone(), "UTC"), c.GetAlertPercent(),
				len(activity.AlertsOf(c)), len(list.GetOnly())))
		}
	}
	if a.GetSystem() {
		return
	}
	for e, err := range x.c.Statement(x.t.Context(), id, 0) {
		must(x.t, err)
		kind := strings.ToLower(strings.TrimPrefix(e.GetKind().String(), "ENTRY_KIND_"))
		x.statements = append(x.statements, row(id, e.GetSequence(), kind, e.GetDueTime()))
		for i, p := range e.GetParts() {
			x.parts = append(x.parts, row(e.GetSequence(), i+1, p.GetFirstSequence(), money(p.GetAmount()), p.GetReleased()))
		}
	}
}

// addMoney adds the grants, holds and allowance of an account.
func (x *expected) addMoney(id string) {
	ctx := x.t.Context()
	for g, err := range x.c.ListGrants(ctx, id, true) {
		must(x.t, err)
		x.remembered += fmt.Sprint(", ", g.GetFirstSequence())
		origin := strings.ToLower(strings.TrimPrefix(g.GetOrigin().String(), "GRANT_ORIGIN_"))
		x.grants = append(x.grants, row(g.GetId(), id, g.GetPriority(), g.GetFree(), money(g.GetAmount()-g.GetWaiting()), money(g.GetLeft()),
			money(g.GetHeld()), money(g.GetSpent()), money(g.GetExpired()), money(g.GetRevoked()), money(g.GetCarried()), origin,
			g.GetCreated()/1000, g.GetExpiresAt()/1000, g.GetFirstSequence(), g.GetLastSequence(),
			moneyIn(g.Price, g.GetCurrency()), g.GetCurrency(), moneyIn(g.Deferred, g.GetCurrency()),
			strings.Join(g.GetOnly(), ","), g.GetAllowance(), g.GetStartsAt()/1000, money(g.GetWaiting())))
	}
	for h, err := range x.c.ListHolds(ctx, id) {
		must(x.t, err)
		x.holds = append(x.holds, row(h.GetId(), id, h.GetSpender(), money(h.GetRemaining())))
	}
	all, err := x.c.ListAllowances(ctx, id)
	must(x.t, err)
	for _, answer := range all {
		a := answer.GetAllowance()
		x.allowances = append(x.allowances, row(id, a.GetOff(), money(a.GetAmount()), a.GetEvery(), a.GetFrom(), cmp.Or(a.GetTimezone(), "UTC"),
			money(a.GetRollover()), a.GetTimes(), a.GetFree(), moneyIn(a.Price, a.GetCurrency()), a.GetCurrency(),
			a.GetName(), strings.Join(a.GetOnly(), ","), cmp.Or(a.GetAlerts()...)))
	}
}
