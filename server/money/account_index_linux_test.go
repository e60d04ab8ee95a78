package money_test

import (
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/ballastdb/ballast/fsm/sums"
	"github.com/ballastdb/ballast/internal/testing/long"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/servertest"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

// processReadBytes returns how many bytes this process has read.
func processReadBytes(t *testing.T) (bytes uint64) {
	t.Helper()
	b, err := os.ReadFile("/proc/self/io")
	if err != nil {
		t.Skip("this kernel does not count reads: ", err)
	}
	if _, err := fmt.Sscanf(string(b), "rchar: %d", &bytes); err != nil {
		t.Fatal(err)
	}
	return bytes
}

// Ann pays and makes 100 calls on the first day, and 40,000 calls later. A newcomer with a grant
// joins halfway. No question reads more than a twentieth of the journal's size.
func TestQuestionsReadLittleMoreThanTheirAnswersInBulk(t *testing.T) {
	long.Sweep(t)
	r := reportingOf(t, servertest.NewForBulk(t), sums.Config{SummaryEntries: 64})
	r.Open(t, "ann", "quiet")
	calls := 0
	charge := func(accounts ...string) {
		ops := make([]*ballastv1.Operation, 100)
		for i := range ops {
			calls++
			ops[i] = fakes.Debit(fmt.Sprint("call-", calls), accounts[i%len(accounts)], 1)
		}
		applied(r.Member, t, ops...)
	}
	applied(r.Member, t, fakes.Credit("invoice", "ann", 100_000))
	charge("ann")
	first := &ballastv1.Period{Until: r.Now.Add(time.Hour).UnixNano()}
	r.Pass(t, 24*time.Hour)
	for range 200 {
		charge("ann")
	}
	applied(r.Member, t, fakes.Op("join", &ballastv1.CreateAccount{Account: "newcomer", Ledger: "usd"}),
		fakes.Op("trial", &ballastv1.CreateGrant{Account: "newcomer", Amount: 100_000, Free: true}), fakes.Credit("gift", "quiet", 1))
	gift := r.Fsm.Head().Sequence
	for range 200 {
		charge("ann", "newcomer")
	}
	r.summarize(t)

	page := func(q *ballastv1.GetStatementRequest, kinds ...ballastv1.EntryKind) func() (int64, error) {
		return func() (int64, error) {
			filter := &ballastv1.FilterStatementRequest{Statement: q, Kinds: kinds}
			got, err := ballastv1.NewStatementServiceClient(r.Conn).FilterStatement(fakes.Context(t), filter)
			return int64(len(got.GetPage().GetEntries())), err
		}
	}
	const credit = ballastv1.EntryKind_ENTRY_KIND_CREDIT
	for name, c := range map[string]struct {
		want int64
		ask  func() (int64, error)
	}{
		"payments":               {1, page(&ballastv1.GetStatementRequest{Account: "ann"}, credit)},
		"payments, oldest first": {1, page(&ballastv1.GetStatementRequest{Account: "ann", Forward: true}, credit)},
		"oldest first":           {100, page(&ballastv1.GetStatementRequest{Account: "newcomer", Forward: true})},
		"since a date":           {100, page(&ballastv1.GetStatementRequest{Account: "newcomer", FromTime: first.GetUntil()})},
		"an empty period":        {0, page(&ballastv1.GetStatementRequest{Account: "newcomer", UntilTime: first.GetUntil()})},
		"a past balance": {99_900, func() (int64, error) {
			past, err := r.Fsm.BalanceAt(t.Context(), []byte("ann"), first.GetUntil())
			return past.Posted, err
		}},
		"usage": {100, func() (int64, error) {
			return r.mustUsage(t, &ballastv1.GetUsageRequest{Account: "ann", Period: first}).GetSums().GetUsed(), nil
		}},
		"a report": {99_900, func() (int64, error) {
			return r.mustReport(t, &ballastv1.ExportReportRequest{Ledger: "usd", Period: first}).GetTotals().GetSums().GetClosing(), nil
		}},
		"revenue": {99_900, func() (int64, error) {
			report, err := r.store.OpenRevenue(sums.Query{Ledger: "usd", Period: sums.Period{Until: first.GetUntil()}})
			if err != nil {
				return 0, err
			}
			defer report.Close()
			rows, err := report.Run(t.Context().Err)
			if err != nil {
				return 0, err
			}
			return rows[0].Closing.Deferred, nil
		}},
		"a watch": {2, func() (int64, error) {
			w := watch(r.Member, t, &ballastv1.WatchRequest{Filter: &ballastv1.WatchFilter{Accounts: []string{"quiet"}}})
			return int64(len(w.upTo(gift))), nil
		}},
	} {
		// Other goroutines may read too, so one cheap try is enough.
		fakes.Eventually(t, name+" reads little", func() bool {
			before := processReadBytes(t)
			if got, err := c.ask(); got != c.want || err != nil {
				t.Fatalf("%s: %d, %v, want %d", name, got, err, c.want)
			}
			read := processReadBytes(t) - before
			t.Logf("%s: %d of %d bytes", name, read, r.Fsm.JournalEnd().Bytes)
			return read <= r.Fsm.JournalEnd().Bytes/20
		})
	}
}
