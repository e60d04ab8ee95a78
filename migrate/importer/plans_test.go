package importer

import (
	"strings"
	"testing"
	"time"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// saidOfPlan returns what a dry run says about one plan that has a further column.
func saidOfPlan(t *testing.T, column, cell string, flags ...func(*Options)) string {
	t.Helper()
	content := "id,account,amount,left,since,ends," + column + "\n1,a,10.00,0,2026-10-20,2099-01-20," + cell + "\n"
	return said(t, content, "USD", with(func(o *Options) {
		o.PlanColumns = PlanColumns{Left: "left", From: "since", PeriodEnds: "ends", EveryIs: "month"}
		o.OpeningBalances, o.DryRun = true, true
	}, with(flags...)))
}

func TestACancellationEndsAPlanOrStopsTheImport(t *testing.T) {
	const ends, renews = "1 row with a plan that ends with its period", ""
	for _, c := range []struct{ column, cell, want string }{
		{"cancel_at_period_end", "true", ends},
		{"Cancel At Period End", "1.0", ends},
		{"cancelAtPeriodEnd", "f", renews},
		{"CANCELATPERIODEND", "true", ends},
		{"cancel_at_period_end", "x", "--last-period 'cancel_at_period_end=x'"},
		{"cancel_at_period_end", "NaN", renews},
		{"canceledat", "2027-01-02", "--leave-out 'canceledat=any-date'"},
		{"auto_renew", "off", "--last-period 'auto_renew=off'"},
		{"is_paused", "true", "--last-period 'is_paused=true'"},
		{"state", "paused", "--last-period 'state=paused'"},
		{"state", "CA", renews},
		{"tax_status", "exempt", renews},
		{"email_status", "pending", renews},
		{"cancel_at", "4072550400", ends},
		{"Canceled At (UTC)", "2099-01-19 23:59:59", ends},
		{"cancel_at", "NULL", renews},
		{"cancel_at", "2099-02-20", "--last-period 'cancel_at=any-date'"},
		{"canceled_at", "2027-01-02", "--leave-out 'canceled_at=any-date'"},
		{"Ended At (UTC)", "2027-01-02", "--leave-out 'Ended At (UTC)=any-date'"},
		{"is_cancelled", "1", "--last-period 'is_cancelled=1'"},
		{"old_cancel_at_period_end", "t", "--last-period 'old_cancel_at_period_end=t'"},
		{"auto_renew", "false", "--last-period 'auto_renew=false'"},
		{"auto_renew", "true", renews},
		{"can_cancel", "true", renews},
		{"Cancellation Reason", "too expensive", renews},
		{"status", "canceled", "--last-period 'status=canceled'"},
		{"stripe_status", "non_renewing", "--last-period 'stripe_status=non_renewing'"},
		{"status", "active", renews},
		{"expires_at", "2099-01-20", "--last-period 'expires_at=any-date'"},
	} {
		text := saidOfPlan(t, c.column, c.cell)
		stops := strings.HasPrefix(c.want, "--")
		if !strings.Contains(text, c.want) || strings.Contains(text, "nothing was sent") != stops || strings.Contains(text, "warning") ||
			strings.Contains(text, ends) != (c.want == ends) {
			t.Errorf("%v:\n%s", c, text)
		}
		if !stops {
			continue
		}
		text = saidOfPlan(t, c.column, c.cell, func(o *Options) { o.LastPeriod = map[string][]string{c.column: {c.cell}} })
		if !strings.Contains(text, ends) || strings.Contains(text, "nothing was sent") {
			t.Errorf("%v with --last-period:\n%s", c, text)
		}
	}
	if text := said(t, "id,account,amount,cancel_at_period_end\n1,a,5.00,true\n", "USD", with()); strings.Contains(text, "period") {
		t.Errorf("cash does not renew:\n%s", text)
	}
}

func TestATrialStartsItsPlanWhenItEnds(t *testing.T) {
	const trial = "the rest of a trial for a plan of 10.00 every month"
	for _, c := range []struct{ column, cell, want string }{
		{"Status", "trialing", trial},
		{"Trial End (UTC)", "2099-01-20 00:00", trial},
		{"TRIALEND", "2099-01-20", trial},
		{"is_trial", "true", trial},
		{"on_trial", "1", trial},
		{"is_trial", "false", "the rest of a plan"},
		{"had_trial", "true", "the rest of a plan"},
		{"trial_period", "1", "the rest of a plan"},
		{"status,trial_end", "trialing,2099-01-12", "its trial ends on 12 January 2099"},
		{"trial_ends_at", "2026-10-20", "the rest of a plan"},
		{"trial_ends_at", "2099-02-20", "its trial ends on 20 February 2099"},
	} {
		if text := saidOfPlan(t, c.column, c.cell); !strings.Contains(text, c.want) || strings.Contains(text, "warning") {
			t.Errorf("%v:\n%s", c, text)
		}
	}
}

// A subscriber who signs up before her billing anchor pays for a short first period.
func TestAnActivePlanThatBeginsAtItsPeriodsEndIsNoTrial(t *testing.T) {
	anchored := func(o *Options) { o.From = "ends" }
	if text := saidOfPlan(t, "status,start", "active,2099-01-05", anchored); !strings.Contains(text, "give --period-starts") {
		t.Error(text)
	}
	text := saidOfPlan(t, "status,start", "active,2099-01-05", anchored, func(o *Options) { o.PeriodStarts = "start" })
	if !strings.Contains(text, "the rest of a plan") || !strings.Contains(text, "<nil>") {
		t.Error(text)
	}
}

func TestATrialThatAnOldClusterRefusesKeepsItsID(t *testing.T) {
	r := &run{Attempt: 1, plan: &plan{zone: time.UTC}, report: &Report{RefusedReasons: map[string]int64{}, attempt: 1}}
	r.lookupFailed = true
	trial := &row{perPeriod: 1, isTrial: true}
	r.recordRefusal(t.Context(), trial, &ballastv1.Result{Code: ballastv1.ResultCode_RESULT_CODE_CONFLICTING_TERMS})
	text := r.report.RefusedRows[0].Detail + ". " + r.report.RetryAdvice()
	if strings.Contains(text, "new id") || !strings.Contains(text, "raise-version") || !strings.Contains(text, "--attempt 2") {
		t.Error(text)
	}
}

func TestAPeriodOfSeveralIntervalsNeedsItsCount(t *testing.T) {
	counted := func(o *Options) { o.EveryCount = "interval_count" }
	for _, c := range []struct {
		column, cell string
		flags        func(*Options)
		want         string
	}{
		{"interval_count", "3", with(), "give --every-count 'interval_count'"},
		{"interval_count", "3", counted, "every 3months"},
		{"interval_count", "1", with(), "<nil>"},
		{"interval_count", "3", func(o *Options) { o.EveryIs = "3months" }, "<nil>"},
		{"interval_count", "3", func(o *Options) { o.EveryIs, o.From = "30d", "ends" }, "give --every-count 'interval_count'"},
		{"intervalcount", "3", with(), "give --every-count 'intervalcount'"},
		{"currentperiodstart", "2098-07-20", with(), "would have renewed on 20 August 2098"},
		{"interval_count", "0", counted, "it must be a whole number from 1"},
		{"interval_count", "24", counted, `period "24months", expected`},
		{"billing_interval", "yearly", with(), "give --every 'billing_interval'"},
		{"billing_interval", "monthly", with(), "<nil>"},
		{"current_period_start", "2098-07-20", with(), "would have renewed on 20 August 2098"},
		{"current_period_start", "2099-01-10", with(), "<nil>"},
		{"trial_period_start", "2098-07-20", with(), "<nil>"},
	} {
		if text := saidOfPlan(t, c.column, c.cell, c.flags); !strings.Contains(text, c.want) {
			t.Errorf("%s %s: want %q in:\n%s", c.column, c.cell, c.want, text)
		}
	}
}

func TestAnUnreadTermOfAPlanStopsTheImport(t *testing.T) {
	for column, flag := range map[string]string{
		"price": "--price", "price_cents": "--price", "priceInCents": "--price", "Price (USD)": "--price", "monthly_price": "--price",
		"rollover": "--rollover", "rollover_cap": "--rollover", "price_id": "", "price_tier": "", "unit": "",
	} {
		text := saidOfPlan(t, column, "900")
		stops := strings.Contains(text, "nothing was sent")
		if stops != (flag != "") || stops && !strings.Contains(text, "give "+flag+" '"+column+"'") {
			t.Errorf("%s:\n%s", column, text)
		}
	}
}

func TestAPeriodCanBeAnAdjective(t *testing.T) {
	for word, want := range map[string]string{
		"daily": "every day", "weekly": "every week", "Monthly": "every month", "quarterly": "every 3months",
		"yearly": "every year", "annual": "every year",
		"biweekly": `period "biweekly", expected`,
	} {
		if text := saidOfPlan(t, "interval", word, func(o *Options) { o.Every, o.From = "interval", "ends" }); !strings.Contains(text, want) {
			t.Errorf("%s:\n%s", word, text)
		}
	}
}
