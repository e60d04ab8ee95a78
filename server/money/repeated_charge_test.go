package money_test

import (
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/fsm/format"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

// charge charges Ann without a hold, in a worker of its own.
func (s *shop) charge(id string, cost int64) client.Charge {
	worker, err := client.New([]string{s.Listen(s.t)})
	if err != nil {
		s.t.Fatal(err)
	}
	defer worker.Close()
	if _, err := worker.Submit(s.t.Context(), s.Stamped(fakes.Credit("time", "busy", 1))); err != nil { // it learns the time
		s.t.Fatal(err)
	}
	charge, err := worker.Charge(s.t.Context(), "ann", cost, client.ID(id))
	if err != nil {
		s.t.Fatal(err)
	}
	return charge
}

func overrun(account string, amount int64) *ballastv1.Debit {
	return &ballastv1.Debit{Account: account, Amount: amount, Overrun: true}
}

func TestChargeIsNotBookedAgainAfterTheIDWindow(t *testing.T) {
	s := newShop(t, format.Version8)
	s.do("INSUFFICIENT_FUNDS", "outage", &ballastv1.Hold{Account: "ann", Amount: 2000, Timeout: int64(time.Hour)})
	s.do("APPLIED", "outage/late", overrun("ann", 600))
	for range 2 {
		if charge := s.charge("usage", 1000); charge.Uncharged != 600 {
			t.Fatalf("within the window: %+v", charge)
		}
	}
	s.do("APPLIED", "more", &ballastv1.Credit{Account: "ann", Amount: 5000})
	s.Pass(t, 8*day)

	for range 2 {
		if repeat := s.charge("usage", 1000); repeat.Uncharged != 600 || repeat.Pending {
			t.Errorf("the charge that was booked in part: %+v", repeat)
		}
	}
	if repeat := s.charge("outage", 600); repeat.Uncharged != 0 || repeat.Err != nil {
		t.Errorf("the charge that was booked late: %+v", repeat)
	}
	s.Pass(t, 8*day)
	if repeat := s.work("outage")(600); repeat.Uncharged != 0 || repeat.Err != nil {
		t.Errorf("the same job with a hold: %+v", repeat)
	}
	s.wantPosted(5000)
}

func TestCallersOwnPartsDoNotStopACharge(t *testing.T) {
	s := newShop(t, format.Version8)
	s.do("APPLIED", "funds", &ballastv1.Credit{Account: "busy", Amount: 100})
	s.do("APPLIED", "other/part1", overrun("busy", 100))
	s.do("APPLIED", "plain/part1", &ballastv1.Debit{Account: "ann", Amount: 100})
	for _, id := range []string{"other", "plain", "order/part2", "order/part1"} {
		s.do("APPLIED", id, overrun("ann", 100))
	}
}

// The state remembers the refusal during the search, and forgets it before the repeat is applied.
func TestRepeatAtTheEndOfTheIDWindowIsSearchedAgain(t *testing.T) {
	s := newShop(t, format.Version8)
	s.do("INSUFFICIENT_FUNDS", "usage", overrun("ann", 1500))
	s.do("APPLIED", "usage/part1", overrun("ann", 1000))
	s.Pass(t, 7*day-time.Minute)
	s.do("APPLIED", "more", &ballastv1.Credit{Account: "ann", Amount: 5000})
	s.Now = s.Now.Add(2 * time.Minute)
	s.do("CONFLICT", "usage", overrun("ann", 1500))
	s.wantPosted(5000)
}
