package money_test

import (
	"fmt"
	"testing"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/internal/feature"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func monthlyPlan(amount int64) *ballastv1.SetAllowance {
	return &ballastv1.SetAllowance{Account: "ann", Amount: amount, Every: "month", Price: new(amount)}
}

func TestChargebackOfAPlansPaymentTakesOnlyItsPeriod(t *testing.T) {
	for _, version := range []uint32{feature.OldestServed, fsm.SupportedVersion} {
		t.Run(fmt.Sprint("version ", version), func(t *testing.T) {
			s := newShop(t, version)
			s.do("APPLIED", "subscription", monthlyPlan(500))
			s.do("APPLIED", "use", &ballastv1.Debit{Account: "ann", Amount: 120})
			s.busyFor(40 * day)
			s.wantPosted(1500)

			s.dispute("APPLIED", "subscription")
			s.wantPosted(1380) // she owes what she has spent in the first month
			s.dispute("APPLIED", "subscription")
			s.do("EXCEEDS_PAYMENT", "again", &ballastv1.Chargeback{Of: &ballastv1.Chargeback_Payment{Payment: "subscription"}})
			s.wantPosted(1380)
		})
	}
}

func TestChargebackOfAPlansTermsGuessesNoGrant(t *testing.T) {
	s := newShop(t, fsm.SupportedVersion)
	s.do("APPLIED", "subscription", monthlyPlan(500))
	s.do("APPLIED", "next-month", monthlyPlan(600))
	upgrade := monthlyPlan(800)
	upgrade.Now = true
	s.do("APPLIED", "upgrade", upgrade)
	yearly := monthlyPlan(9000)
	yearly.Every, yearly.Prorate = "year", new(true)

	s.dispute("NOT_A_PAYMENT", "next-month")
	s.dispute("APPLIED", "upgrade")
	s.wantPosted(1500)
	s.do("APPLIED", "yearly", yearly) // it also revokes the rest of the month
	s.dispute("NOT_A_PAYMENT", "yearly")
}
