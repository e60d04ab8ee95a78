package money_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/fsm/sums"
	"github.com/ballastdb/ballast/internal/opid"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/servertest"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

func (r *reporting) historyPage(t *testing.T, q *ballastv1.ListHistoryRequest) *ballastv1.ListHistoryResponse {
	t.Helper()
	page, err := r.customers.ListHistory(fakes.Context(t), q)
	if err != nil {
		t.Fatalf("%v: %v", q, err)
	}
	return page
}

// wholeHistory reads all pages, and calls between after each of them.
func (r *reporting) wholeHistory(t *testing.T, q *ballastv1.ListHistoryRequest, between func()) (rows []*ballastv1.HistoryRow) {
	t.Helper()
	for {
		page := r.historyPage(t, q)
		rows = append(rows, page.GetRows()...)
		isLast, size := page.GetNextPageToken() == "", uint32(len(page.GetRows()))
		if size > q.GetPageSize() || !isLast && size < q.GetPageSize() || q.GetPageToken() != "" && size == 0 {
			t.Fatalf("%v: the page has %d rows", q, size)
		}
		if isLast {
			return rows
		}
		q.PageToken = page.GetNextPageToken()
		between()
	}
}

func kindOfRow(row *ballastv1.HistoryRow) string {
	return strings.ToLower(strings.TrimPrefix(row.GetKind().String(), "HISTORY_KIND_"))
}

func rowInWords(row *ballastv1.HistoryRow) string {
	text := fmt.Sprintf("%s %s %d", row.GetDate()[5:], kindOfRow(row), row.GetAmount())
	if row.GetCount() != 1 {
		text += fmt.Sprint(" in ", row.GetCount())
	}
	if row.GetReference() != "" {
		text += " of " + row.GetReference()
	}
	if row.Price != nil {
		text += fmt.Sprintf(" for %d%s", row.GetPrice(), row.GetCurrency())
	}
	if row.Origin != nil {
		text += " from " + strings.ToLower(strings.TrimPrefix(row.GetOrigin().String(), "CREDIT_ORIGIN_"))
	}
	if row.Spender != nil {
		text += " by " + row.GetSpender()
	}
	return text
}

// wantHistory compares an account's rows, oldest first, in pages of several sizes.
func (r *reporting) wantHistory(t *testing.T, account, zone string, want ...string) {
	t.Helper()
	for _, size := range []uint32{1000, 2, 1} {
		var got []string
		q := &ballastv1.ListHistoryRequest{Account: account, Timezone: zone, PageSize: size}
		for _, row := range slices.Backward(r.wholeHistory(t, q, func() {})) {
			got = append(got, rowInWords(row))
		}
		if !slices.Equal(got, want) {
			t.Fatalf("%s in pages of %d:\n%s\nwant:\n%s", account, size, strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
	}
}

// newCustomers returns a member with the accounts ann and bob, at noon on 8 March.
func newCustomers(t *testing.T, cfg sums.Config) *reporting {
	t.Helper()
	r := newReporting(t, cfg)
	r.RaiseVersion(t, fsm.SupportedVersion)
	r.Open(t, "ann", "bob")
	r.Now = time.Date(2027, time.March, 8, 12, 0, 0, 0, time.UTC)
	return r
}

func (r *reporting) apply(t *testing.T, ops ...*ballastv1.Operation) {
	t.Helper()
	for _, op := range ops {
		applied(r.Member, t, r.Stamped(op))
	}
}

func TestHistoryHasARowForEachRunAndDay(t *testing.T) {
	r := newCustomers(t, sums.Config{})
	r.apply(t, fakes.Credit("pay", "ann", 1000),
		fakes.Op("open-1", &ballastv1.CreateAccount{Account: "key-1", Parent: "ann"}),
		fakes.Op("open-2", &ballastv1.CreateAccount{Account: "key-2", Parent: "ann"}),
		withReference("run-1", fakes.Op("step-1", &ballastv1.Hold{Account: "key-1", Amount: 10, Timeout: format.MaxHoldTimeout})),
		withReference("run-2", fakes.Debit("step-2", "key-1", 7)),
		fakes.Op("above-hold", &ballastv1.Charge{Account: "key-1", Hold: "step-1", Amount: 15}),
		withReference("run-2", fakes.Debit("step-3", "key-2", 8)),
		fakes.Debit("plain-1", "ann", 1), fakes.Debit("plain-2", "ann", 2),
		fakes.Op("warn", &ballastv1.SetLowBalance{Account: "ann", Threshold: 5000}))
	r.Pass(t, 4*time.Hour) // it is 9 March in Tokyo
	r.apply(t, withReference("run-1", fakes.Debit("step-4", "key-1", 20)),
		withReference("ticket-7", fakes.Op("sorry-1", &ballastv1.Refund{Charge: "step-1"})),
		fakes.Op("sorry-2", &ballastv1.Refund{Charge: "step-4", Amount: new(int64(5))}))

	r.wantHistory(t, "ann", "", "03-08 purchase 1000 for 1000", "03-08 charge -15 in 2 of run-2", "03-08 charge -3 in 2",
		"03-08 charge -35 in 2 of run-1 by key-1", "03-08 refund 20 in 2 of run-1 by key-1")
	r.wantHistory(t, "ann", "Asia/Tokyo", "03-08 purchase 1000 for 1000", "03-08 charge -15 of run-1 by key-1",
		"03-08 charge -15 in 2 of run-2", "03-08 charge -3 in 2", "03-09 charge -20 of run-1 by key-1",
		"03-09 refund 20 in 2 of run-1 by key-1")
	r.wantHistory(t, "key-2", "", "03-08 charge -8 of run-2")
	r.wantHistory(t, "bob", "")

	r.apply(t, fakes.Op("limit", &ballastv1.SetLimits{Account: "bob", DebtLimit: new(int64(0))}),
		withReference("run-3", fakes.Op("unpaid", &ballastv1.Charge{Account: "bob", Amount: 5})))
	r.wantHistory(t, "bob", "", "03-08 charge 0 of run-3")
}

func TestHistoryHasKindsAndPrices(t *testing.T) {
	r := newCustomers(t, sums.Config{})
	pack := func(id string, startsAt int64) *ballastv1.Operation {
		return fakes.Op(id, &ballastv1.CreateGrant{Account: "ann", Amount: 500, Price: new(int64(400)), Currency: "EUR", StartsAt: startsAt})
	}
	r.apply(t, fakes.Op("old", &ballastv1.Credit{Account: "ann", Amount: 70, OpeningBalance: true}),
		fakes.Op("old-pack", &ballastv1.CreateGrant{Account: "ann", Amount: 80, Price: new(int64(60)), Currency: "EUR", OpeningBalance: true}),
		fakes.Op("trial", &ballastv1.CreateGrant{Account: "ann", Amount: 200, Free: true, ExpiresIn: int64(24 * time.Hour)}),
		withReference("invoice-1", pack("pack-1", 0)), pack("pack-2", 0), pack("pack-3", 0),
		pack("later", r.Now.Add(48*time.Hour).UnixNano()),
		fakes.Op("return", &ballastv1.RevokeGrant{Grant: "pack-1", Amount: new(int64(250))}),
		fakes.Op("refund", &ballastv1.RevokeGrant{Grant: "pack-2", Refund: new(int64(100)), Currency: new("EUR"), Forfeit: new(true)}),
		fakes.Op("dispute", &ballastv1.Chargeback{Of: &ballastv1.Chargeback_Payment{Payment: "pack-3"}}))
	r.apply(t, fakes.Op("won", &ballastv1.Reverse{Sequence: r.Fsm.Head().Sequence}),
		fakes.Op("move", &ballastv1.Transfer{DebitAccount: "ann", CreditAccount: "bob", Amount: 30}),
		fakes.Op("cash", &ballastv1.Payout{Account: "ann", Amount: 40}),
		fakes.Op("plan", &ballastv1.SetAllowance{Account: "bob", Amount: 90, Every: "month", Price: new(int64(60)), Currency: new("JPY")}))
	policy := topUpPolicy("bob")
	policy.Threshold, policy.Amount, policy.Price, policy.Currency = 130, 50, new(int64(45)), new("EUR")
	r.apply(t, fakes.Op("policy", policy))
	leased, err := r.Money.LeaseTopUps(fakes.Context(t), &ballastv1.LeaseTopUpsRequest{Limit: 1, Timeout: int64(time.Minute), Priced: true})
	if err != nil {
		t.Fatal(err)
	}
	top := leased.GetTopUps()[0]
	r.apply(t, fakes.Op("paid", &ballastv1.SettleTopUp{
		TopUp: top.GetId(), Lease: top.GetLease(), Outcome: ballastv1.TopUpOutcome_TOP_UP_OUTCOME_SUCCEEDED,
	}))
	r.Pass(t, 72*time.Hour)

	r.wantHistory(t, "ann", "", "03-08 adjustment 70", "03-08 adjustment 80 from pack", "03-08 gift 200 from pack",
		"03-08 purchase 500 of invoice-1 for 400EUR from pack", "03-08 purchase 500 for 400EUR from pack",
		"03-08 purchase 500 for 400EUR from pack", "03-08 purchase 0 for 400EUR from pack", "03-08 adjustment -250 for -200EUR from pack",
		"03-08 adjustment -500 for -100EUR from pack", "03-08 adjustment -500 for -400EUR from pack", "03-08 adjustment 500 for 400EUR from pack",
		"03-08 transfer -30", "03-08 adjustment -40 for -40", "03-09 expiry -200 from pack", "03-10 purchase 500 from pack")
	r.wantHistory(t, "bob", "", "03-08 transfer 30", "03-08 purchase 90 for 60JPY from plan", "03-08 purchase 50 for 45EUR from top_up")
}

func TestHistoryHasMoneyThatMovesNoCredit(t *testing.T) {
	r := newCustomers(t, sums.Config{})
	pack := func(id string, lasts time.Duration, startsAt int64) *ballastv1.Operation {
		return fakes.Op(id, &ballastv1.CreateGrant{
			Account: "ann", Amount: 500, Price: new(int64(400)), Currency: "EUR", ExpiresIn: int64(lasts), StartsAt: startsAt,
		})
	}
	refund := func(grant string) *ballastv1.Operation {
		return fakes.Op(grant+"/back", &ballastv1.RevokeGrant{Grant: grant, Refund: new(int64(400)), Currency: new("EUR")})
	}
	plan := func(id string, amount, price int64) *ballastv1.Operation {
		return fakes.Op(id, &ballastv1.SetAllowance{
			Account: "bob", Amount: amount, Every: "1d", Price: &price, Currency: new("EUR"), Prorate: new(true),
		})
	}
	r.apply(t, pack("used", 0, 0), fakes.Debit("job", "ann", 500), pack("lapsed", time.Hour, 0), pack("disputed", time.Hour, 0),
		pack("later", 0, r.Now.Add(48*time.Hour).UnixNano()),
		plan("small", 1000, 2000), fakes.Debit("all", "bob", 1000), plan("smaller", 500, 1000), plan("dearer", 1000, 3000))
	r.Pass(t, 2*time.Hour)
	r.apply(t, refund("used"), refund("lapsed"), refund("later"),
		fakes.Op("dispute", &ballastv1.Chargeback{Of: &ballastv1.Chargeback_Payment{Payment: "disputed"}}))

	bought, expired := "03-08 purchase 500 for 400EUR from pack", "03-08 expiry -500 from pack"
	back := "03-08 adjustment 0 for -400EUR from pack"
	r.wantHistory(t, "ann", "", bought, "03-08 charge -500", bought, bought, "03-08 purchase 0 for 400EUR from pack", expired, expired,
		back, back, back, back)
	r.wantHistory(t, "bob", "", "03-08 purchase 1000 for 2000EUR from plan", "03-08 charge -1000", "03-08 purchase 0 for 1000EUR from plan")
}

// Face value is no money unless the ledger counts a currency.
func TestHistoryOfCreditsHasOnlyStatedPrices(t *testing.T) {
	r := newCustomers(t, sums.Config{})
	r.apply(t, fakes.Op("new-ledger", &ballastv1.CreateLedger{Name: "credits", Asset: "credits"}),
		fakes.Op("open", &ballastv1.CreateAccount{Account: "cy", Ledger: "credits"}), fakes.Credit("plain", "cy", 70),
		fakes.Op("pack", &ballastv1.CreateGrant{Account: "cy", Amount: 500, Price: new(int64(400)), Currency: "EUR"}),
		fakes.Op("dispute", &ballastv1.Chargeback{Of: &ballastv1.Chargeback_Payment{Payment: "plain"}}))
	r.wantHistory(t, "cy", "", "03-08 purchase 70", "03-08 purchase 500 for 400EUR from pack", "03-08 adjustment -70")
}

// The smaller plan takes each refunded step back at once.
func TestHistoryHasOneRowForRefundsIntoAReducedPlan(t *testing.T) {
	r := newCustomers(t, sums.Config{})
	plan := func(id string, amount, price int64) *ballastv1.Operation {
		return fakes.Op(id, &ballastv1.SetAllowance{
			Account: "ann", Amount: amount, Every: "1d", Price: &price, Currency: new("EUR"), Prorate: new(true),
		})
	}
	r.apply(t, plan("large", 40, 400))
	for step := range 40 {
		r.apply(t, withReference("run-1", fakes.Debit(fmt.Sprint("step-", step), "ann", 1)))
	}
	r.apply(t, plan("small", 10, 100))
	request := &ballastv1.RefundReferenceRequest{Account: "ann", Reference: "run-1", Id: "ticket"}
	if _, err := ballastv1.NewCustomerServiceClient(r.Conn).RefundReference(fakes.Context(t), request); err != nil {
		t.Fatal(err)
	}
	r.wantHistory(t, "ann", "", "03-08 purchase 40 for 400EUR from plan", "03-08 charge -40 in 40 of run-1",
		"03-08 adjustment -30 in 30 for -300EUR from plan", "03-08 refund 40 in 40 of run-1")
}

// Each refunded step expires at once. A grant's own end keeps its row.
func TestHistoryHasOneRowForRefundsIntoExpiredCredit(t *testing.T) {
	r := newCustomers(t, sums.Config{})
	trial := func(id string, amount int64) *ballastv1.Operation {
		return fakes.Op(id, &ballastv1.CreateGrant{Account: "ann", Amount: amount, Free: true, ExpiresIn: int64(time.Hour)})
	}
	r.apply(t, trial("first", 100), trial("second", 7))
	for _, step := range []string{"step-1", "step-2", "step-3"} {
		r.apply(t, withReference("run-1", fakes.Op(step, &ballastv1.Hold{Account: "ann", Amount: 10, Timeout: format.MaxHoldTimeout})),
			fakes.Op(step+"/end", &ballastv1.Charge{Account: "ann", Hold: step, Amount: 15}))
	}
	r.Pass(t, 2*time.Hour)
	request := &ballastv1.RefundReferenceRequest{Account: "ann", Reference: "run-1", Id: "ticket"}
	if _, err := ballastv1.NewCustomerServiceClient(r.Conn).RefundReference(fakes.Context(t), request); err != nil {
		t.Fatal(err)
	}
	r.wantHistory(t, "ann", "", "03-08 gift 100 from pack", "03-08 gift 7 from pack", "03-08 charge -45 in 3 of run-1",
		"03-08 expiry -55 from pack", "03-08 expiry -7 from pack", "03-08 refund 45 in 3 of run-1", "03-08 expiry -45 in 6 from pack")
}

// topUpFromBob lets bob pay for a top-up of 50 for ann, and returns its id. With a lifetime, the
// top-up buys a grant.
func (r *reporting) topUpFromBob(t *testing.T, lifetime time.Duration) string {
	t.Helper()
	policy := topUpPolicy("ann")
	policy.Threshold, policy.Amount, policy.SourceAccount, policy.ExpiresIn = 10, 50, "bob", int64(lifetime)
	r.apply(t, fakes.Credit("funds", "bob", 100), fakes.Op("policy", policy))
	leased, err := r.Money.LeaseTopUps(fakes.Context(t), &ballastv1.LeaseTopUpsRequest{Limit: 1, Timeout: int64(time.Minute)})
	if err != nil {
		t.Fatal(err)
	}
	top := leased.GetTopUps()[0]
	r.apply(t, fakes.Op("paid", &ballastv1.SettleTopUp{
		TopUp: top.GetId(), Lease: top.GetLease(), Outcome: ballastv1.TopUpOutcome_TOP_UP_OUTCOME_SUCCEEDED,
	}))
	return top.GetId()
}

// A top-up from a source is a transfer in the books, and so is its chargeback.
func TestHistoryOfATopUpFromASourceHasNoPrices(t *testing.T) {
	r := newCustomers(t, sums.Config{})
	topUp := r.topUpFromBob(t, 0)
	r.apply(t, fakes.Op("dispute", &ballastv1.Chargeback{Of: &ballastv1.Chargeback_Payment{Payment: topUp}, Amount: new(int64(20))}))
	r.apply(t, fakes.Op("won", &ballastv1.Reverse{Sequence: r.Fsm.Head().Sequence}))

	r.wantHistory(t, "ann", "", "03-08 purchase 50 from top_up", "03-08 adjustment -20 from top_up", "03-08 adjustment 20 from top_up")
	r.wantHistory(t, "bob", "", "03-08 purchase 100 for 100", "03-08 transfer -50", "03-08 adjustment 20 from top_up",
		"03-08 adjustment -20 from top_up")
}

func TestHistoryOfASourceHasNoPurchaseOfCreditThatReturns(t *testing.T) {
	r := newCustomers(t, sums.Config{})
	topUp := r.topUpFromBob(t, 24*time.Hour)
	r.apply(t, fakes.Debit("step-1", "ann", 5), fakes.Debit("step-2", "ann", 7), fakes.Op("end", &ballastv1.RevokeGrant{Grant: topUp}),
		fakes.Op("sorry-1", &ballastv1.Refund{Charge: "step-1"}), fakes.Op("sorry-2", &ballastv1.Refund{Charge: "step-2"}))
	r.wantHistory(t, "bob", "", "03-08 purchase 100 for 100", "03-08 transfer -50", "03-08 transfer 38", "03-08 adjustment 12 in 2 for 12")
}

func TestHistoryHidesWhatStaffWrote(t *testing.T) {
	r := newCustomers(t, sums.Config{})
	byConsole := func(letter string, kind any) *ballastv1.Operation {
		return withReference("maria: difficult customer", fakes.Op("console-"+strings.Repeat(letter, 26), kind))
	}
	r.apply(t, byConsole("a", &ballastv1.CreateGrant{Account: "ann", Amount: 50, Free: true, ExpiresIn: int64(time.Hour)}),
		withReference("run-1", fakes.Debit("step", "ann", 20)), byConsole("b", &ballastv1.Refund{Charge: "step"}),
		withReference("order-7", fakes.Credit("console-game", "ann", 5)))
	r.Pass(t, time.Hour)
	r.wantHistory(t, "ann", "", "03-08 gift 50 from pack", "03-08 charge -20 of run-1", "03-08 refund 20 of run-1",
		"03-08 purchase 5 of order-7 for 5", "03-08 expiry -50 from pack")
}

// When many grants end at once, the balance changes before the entries are written.
func TestHistoryHasEntriesThatAreNotWrittenYet(t *testing.T) {
	r := newCustomers(t, sums.Config{})
	var ops []*ballastv1.Operation
	trial := func(id, account string, lasts time.Duration) *ballastv1.Operation {
		return r.Stamped(fakes.Op(id, &ballastv1.CreateGrant{Account: account, Amount: 9, Free: true, ExpiresIn: int64(lasts)}))
	}
	for i := range 1000 {
		account := fmt.Sprint("other-", i)
		ops = append(ops, r.Stamped(fakes.Op(account, &ballastv1.CreateAccount{Account: account, Ledger: "usd"})))
		ops = append(ops, trial(account+"/trial", account, time.Hour))
	}
	applied(r.Member, t, append(ops, trial("one", "ann", 2*time.Hour), trial("two", "ann", 24*time.Hour))...)
	r.Pass(t, 48*time.Hour)
	r.Fsm.Read(func(s *ledger.State) {
		if ann, _ := s.Account([]byte("ann")); len(s.Unwritten(ann.Slot)) != 2 {
			t.Error("ann's entries are written already")
		}
	})
	const want = "[03-09 expiry -9 from pack 03-08 expiry -9 from pack 03-08 gift 9 from pack 03-08 gift 9 from pack]"
	inWords := func(rows []*ballastv1.HistoryRow) (words []string) {
		for _, row := range rows {
			words = append(words, rowInWords(row))
		}
		return words
	}
	first := r.historyPage(t, &ballastv1.ListHistoryRequest{Account: "ann", PageSize: 2})

	// A page without room for both entries waits until they are written.
	short := make(chan *ballastv1.ListHistoryResponse, 1)
	go func() {
		page, _ := r.customers.ListHistory(fakes.Context(t), &ballastv1.ListHistoryRequest{Account: "ann", PageSize: 1})
		short <- page
	}()
	fakes.Eventually(t, "the short page is answered", func() bool {
		r.Pass(t, time.Second)
		return len(short) == 1
	})
	for _, page := range []*ballastv1.ListHistoryResponse{first, <-short} {
		rest := r.historyPage(t, &ballastv1.ListHistoryRequest{Account: "ann", PageToken: page.GetNextPageToken()})
		if got := fmt.Sprint(inWords(append(page.GetRows(), rest.GetRows()...))); got != want {
			t.Errorf("after a page of %d rows: %s", len(page.GetRows()), got)
		}
	}
}

func TestHistorySaysThatOlderEntriesHaveExpired(t *testing.T) {
	m, _ := shortened(t)
	r := reportingOf(t, m, sums.Config{})
	for account, want := range map[string]bool{"early": true, "still": true, "late": false} {
		if page := r.historyPage(t, &ballastv1.ListHistoryRequest{Account: account}); page.GetTruncated() != want {
			t.Errorf("%s: %v", account, page)
		}
	}
}

func TestHistoryRefusesBadRequests(t *testing.T) {
	r := newCustomers(t, sums.Config{DayRows: 1})
	r.apply(t, fakes.Credit("pay", "ann", 100), fakes.Credit("pay-too", "bob", 100))
	for _, run := range []string{"run-1", "run-2", "run-3"} {
		r.apply(t, withReference(run, fakes.Debit(run, "ann", 1)))
	}
	r.apply(t, fakes.Debit("last", "bob", 1))
	after := func(rows uint32) string {
		return r.historyPage(t, &ballastv1.ListHistoryRequest{Account: "ann", PageSize: rows}).GetNextPageToken()
	}
	for says, q := range map[string]*ballastv1.ListHistoryRequest{
		"account: want":                 {},
		"the ledger's own accounts":     {Account: "@usd/debits"},
		"timezone:":                     {Account: "ann", Timezone: "Mars/Olympus"},
		"page_size":                     {Account: "ann", PageSize: math.MaxUint32},
		"want the next_page_token":      {Account: "ann", PageToken: "h1.2.0"},
		"send the same timezone":        {Account: "ann", PageToken: after(1), Timezone: "Asia/Tokyo"},
		"belongs to another list":       {Account: "bob", PageToken: after(1)},
		"too many different references": {Account: "ann", PageToken: after(2)},
	} {
		_, err := r.customers.ListHistory(fakes.Context(t), q)
		servertest.WantFailure(t, err, codes.InvalidArgument, says)
	}
	_, err := r.customers.ListHistory(fakes.Context(t), &ballastv1.ListHistoryRequest{Account: "nobody"})
	servertest.WantFailure(t, err, codes.NotFound, "nobody")
	r.historyPage(t, &ballastv1.ListHistoryRequest{Account: "ann", PageToken: after(1), Timezone: "UTC"})
}

func TestHistoryShowsNoHoldAsAReference(t *testing.T) {
	long := strings.Repeat("x", format.MaxIDLen) // the id of its charge is a hash
	for _, version := range []uint32{format.Version13, fsm.SupportedVersion} {
		r := newReporting(t, sums.Config{})
		r.RaiseVersion(t, version)
		r.Open(t, "ann")
		r.Now = time.Date(2027, time.March, 8, 12, 0, 0, 0, time.UTC)
		charge := func(hold string) *ballastv1.Operation {
			return fakes.Op(opid.ChargeOf(hold), &ballastv1.Charge{Account: "ann", Amount: 10, Hold: hold})
		}
		r.apply(t, charge("gpu-7-job-1"), charge(long), withReference("run-1", charge("gpu-7-job-2")),
			fakes.Op("undo", &ballastv1.Refund{Charge: opid.ChargeOf("gpu-7-job-1")}))
		r.wantHistory(t, "ann", "", "03-08 charge -20 in 2", "03-08 charge -10 of run-1", "03-08 refund 10")
	}
}

func TestHistoryShowsAReferenceThatIsAlsoTheIDOfTheHold(t *testing.T) {
	r := newCustomers(t, sums.Config{})
	r.apply(t, withReference("job", fakes.Op(opid.ChargeOf("job"), &ballastv1.Charge{Account: "ann", Amount: 10, Hold: "job"})))
	r.wantHistory(t, "ann", "", "03-08 charge -10 of job")
}
