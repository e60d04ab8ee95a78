package money_test

import (
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/sums"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/servertest"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

func reportingAt(t *testing.T, version uint32) *reporting {
	t.Helper()
	r := reportingOf(t, servertest.NewForOldData(t, version), sums.Config{})
	r.Open(t, "alice")
	return r
}

// runningPlan returns a plan of 10.00 for 8.00, whose period ends in ten days.
func (r *reporting) runningPlan(left int64) *ballastv1.SetAllowance {
	end := r.Now.UTC().Add(10 * revenueDay).Truncate(time.Second)
	return &ballastv1.SetAllowance{
		Account: "alice", Amount: 1000, Price: new(int64(800)), Every: "30d", From: end.Add(-30 * revenueDay).Format("2006-01-02T15:04:05"),
		OpeningBalance: new(true), Left: &left, PeriodEndsAt: new(end.UnixNano()),
	}
}

func TestAPlanThatMovedInTakesAChargebackByItsID(t *testing.T) {
	for _, left := range []int64{0, 400, 1000} {
		r := reportingAt(t, format.Version14)
		r.Submit(t, "APPLIED", fakes.Op("plan", r.runningPlan(left)))
		if got := r.Submit(t, "APPLIED", chargeBack("dispute", "plan"))[0].GetDebitPosted(); got != left-1000 {
			t.Errorf("with %d left, the chargeback leaves %d", left, got)
		}
	}
}

func TestATrialIsNoPayment(t *testing.T) {
	for version, want := range map[uint32]string{format.Version13: "CONFLICTING_TERMS", format.Version14: "APPLIED"} {
		r := reportingAt(t, version)
		trial := r.runningPlan(400)
		trial.From = time.Unix(0, trial.GetPeriodEndsAt()).UTC().Format("2006-01-02T15:04:05")
		if r.Submit(t, want, fakes.Op("trial", trial)); version == format.Version14 {
			r.Submit(t, "NOT_A_PAYMENT", chargeBack("dispute", "trial"))
		}
	}
}

func TestAPeriodThatWasPaidElsewhereNamesNoPriceToCharge(t *testing.T) {
	for version, want := range map[uint32]int64{format.Version13: 800, format.Version14: 0} {
		r := reportingAt(t, version)
		r.Submit(t, "APPLIED", fakes.Op("plan", r.runningPlan(1000)))
		statement, err := r.Money.GetStatement(fakes.Context(t), &ballastv1.GetStatementRequest{Account: "alice"})
		if err != nil {
			t.Fatal(err)
		}
		value := statement.GetEntries()[0].GetGrant().GetValue()
		if value.Price == nil || value.GetPrice() != want || value.GetDeferred() != 800 {
			t.Errorf("at version %d, the period has %v", version, value)
		}
	}
}

// Version 13 counts the difference between a grant's price and the debt that it pays as added.
func TestADebtAndAGrantGiveTheSameBooksInAnyOrder(t *testing.T) {
	for name, credit := range map[string]func(*reporting) any{
		"plan": func(r *reporting) any { return r.runningPlan(400) },
		"pack": func(*reporting) any {
			return &ballastv1.CreateGrant{Account: "alice", Amount: 1000, Price: new(int64(777)), Currency: "EUR", OpeningBalance: true}
		},
		"gift": func(*reporting) any {
			return &ballastv1.CreateGrant{Account: "alice", Amount: 1000, Free: true, OpeningBalance: true}
		},
	} {
		for _, version := range []uint32{format.Version13, format.Version14} {
			var books [2]*ballastv1.ExportRevenueResponse
			var usage [2]*ballastv1.GetUsageResponse
			for i := range books {
				r := reportingAt(t, version)
				r.Submit(t, "APPLIED", fakes.Op("limit", &ballastv1.SetLimits{Account: "alice", DebtLimit: new(int64(800))}))
				ops := []*ballastv1.Operation{
					fakes.Op("credit", credit(r)), fakes.Op("debt", &ballastv1.Debit{Account: "alice", Amount: 800, Overrun: true, OpeningBalance: true}),
				}
				r.Submit(t, "APPLIED APPLIED", ops[i], ops[1-i])
				revenue, err := merged(r.revenue.ExportRevenue(fakes.Context(t), &ballastv1.ExportRevenueRequest{Ledger: "usd"}))
				if err != nil {
					t.Fatal(err)
				}
				books[i] = &ballastv1.ExportRevenueResponse{Currencies: revenue.GetCurrencies()}
				usage[i] = r.mustUsage(t, &ballastv1.GetUsageRequest{Account: "alice"})
			}
			if same := proto.Equal(books[0], books[1]) && proto.Equal(usage[0], usage[1]); same != (version == format.Version14) {
				t.Errorf("a %s at version %d gives %v and %v", name, version, books, usage)
			}
		}
	}
}
