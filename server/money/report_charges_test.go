package money_test

import (
	"math"
	"testing"
	"time"

	"github.com/ballastdb/ballast/fsm/sums"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

func TestUnchargedChangesNoBalance(t *testing.T) {
	r := newReporting(t, sums.Config{SummaryEntries: 2})
	r.Open(t, "alice")
	r.Submit(t, "APPLIED", forbidDebt())
	hold := fakes.Op("job", &ballastv1.Hold{Account: "alice", Amount: 80, Timeout: int64(time.Hour)})
	hold.Code = 7
	r.Submit(t, "APPLIED APPLIED APPLIED APPLIED", fakes.Credit("pay", "alice", 100), hold,
		fakes.Op("job/charge", &ballastv1.Charge{Account: "alice", Amount: 130, Hold: "job"}),
		fakes.Op("unpaid", &ballastv1.Charge{Account: "alice", Amount: 5}))
	r.Now = r.Now.Add(time.Hour)
	period := &ballastv1.Period{Until: r.Now.UnixNano()}
	r.Submit(t, "APPLIED", r.Stamped(fakes.Op("later", &ballastv1.Charge{Account: "alice", Amount: 9})))

	want := &ballastv1.ReportTotals{
		Accounts: 1, Sums: &ballastv1.Sums{PaidIn: 100, Used: 100, Uncharged: new(int64(35))},
		Codes: []*ballastv1.CodeSums{
			{Sums: &ballastv1.Sums{PaidIn: 100, Uncharged: new(int64(5))}},
			{Code: 7, Sums: &ballastv1.Sums{Used: 100, Uncharged: new(int64(30))}},
		},
	}
	for range 2 { // from entries, and then from summaries
		for _, accounts := range [][]string{nil, {"alice"}} {
			q := &ballastv1.ExportReportRequest{Ledger: "usd", Period: period, Accounts: accounts}
			wantSame(t, q, r.mustReport(t, q).GetTotals(), want)
		}
		r.summarize(t)
	}
	r.wantRevenueOf(t, period, &ballastv1.Revenue{Sold: 100, Earned: 100})
}

func TestAbsurdCostsDoNotFailAReport(t *testing.T) {
	r := newReporting(t, sums.Config{})
	r.Open(t, "alice", "bob")
	r.Submit(t, "APPLIED", forbidDebt())
	for id, account := range map[string]string{"1": "alice", "2": "alice", "3": "bob"} {
		r.Submit(t, "APPLIED", fakes.Op(id, &ballastv1.Charge{Account: account, Amount: math.MaxInt64}))
	}
	q := &ballastv1.ExportReportRequest{Ledger: "usd", ByDay: true}
	wantSame(t, q, r.mustReport(t, q).GetTotals().GetSums(), &ballastv1.Sums{Uncharged: new(int64(math.MaxInt64))})
}
