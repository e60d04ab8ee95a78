package money_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/feature"
	"github.com/ballastdb/ballast/internal/limits"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

func chargeOf(hold string, cost int64) *ballastv1.Charge {
	return &ballastv1.Charge{Account: "ann", Amount: cost, Hold: hold}
}

func (s *shop) op(id string, kind any) *ballastv1.Operation { return s.Stamped(fakes.Op(id, kind)) }

func (s *shop) wantCharged(r *ballastv1.Result, amount, uncharged int64) {
	s.t.Helper()
	if r.GetAmount() != amount || r.GetUncharged() != uncharged {
		s.t.Errorf("%d booked and %d uncharged, want %d and %d", r.GetAmount(), r.GetUncharged(), amount, uncharged)
	}
}

func (s *shop) outcomeOf(id string) *ballastv1.GetOperationResponse {
	known, err := s.Money.GetOperation(s.t.Context(), &ballastv1.GetOperationRequest{Id: id})
	if err != nil {
		s.t.Fatal(err)
	}
	return known
}

// pauses are the ways in which a member may lose its memory of a job.
var pauses = map[string]func(*shop){
	"at once":             func(*shop) {},
	"after a restart":     func(s *shop) { s.Member = s.RestartOn(s.t, s.Dir) },
	"on a busy cluster":   func(s *shop) { s.busyFor(time.Minute) },
	"after the id window": func(s *shop) { s.Pass(s.t, 8*day) },
}

// forbidDebt gives the ledger a debt limit of 0, so that a cost beyond a balance stays uncharged.
func forbidDebt() *ballastv1.Operation {
	return fakes.Op("no debt", &ballastv1.SetLedgerLimits{Ledger: "usd", DebtLimit: new(int64(0))})
}

func TestChargeFollowsItsHold(t *testing.T) {
	for name, pause := range pauses {
		t.Run(name, func(t *testing.T) {
			s, long := newShop(t, feature.OldestServed), int64(30*day)
			s.do("APPLIED", "funds", &ballastv1.Credit{Account: "busy", Amount: 100})
			for _, id := range []string{"open", "voided", "captured"} {
				s.hold(id, 30*day)
			}
			s.hold("expired", time.Second)
			s.do("INSUFFICIENT_FUNDS", "refused", &ballastv1.Hold{Account: "ann", Amount: 5000, Timeout: long})
			s.do("APPLIED", "void", &ballastv1.VoidHold{Hold: "voided"})
			s.do("APPLIED", "capture", &ballastv1.CaptureHold{Hold: "captured"})
			s.do("APPLIED", "reserved", &ballastv1.Hold{Account: "ann", Amount: 1, Timeout: long, NoGrants: true})
			for state, timeout := range map[string]int64{"open": long, "ended": 1} {
				s.do("APPLIED", "other "+state, &ballastv1.Hold{Account: "busy", Amount: 1, Timeout: timeout})
				s.do("APPLIED", "parts "+state, &ballastv1.Hold{Account: "ann", Amount: 1, Timeout: timeout, InParts: true})
			}
			s.Pass(t, time.Minute)
			pause(s)

			for hold, refusal := range map[string]string{
				"captured": "HOLD_CAPTURED", "other open": "HOLD_MISMATCH", "other ended": "HOLD_MISMATCH",
				"parts open": "HOLD_IN_PARTS", "parts ended": "HOLD_IN_PARTS",
			} {
				s.do(refusal, "", chargeOf(hold, 10))
			}
			charged := []string{"open", "reserved", "voided", "expired", "refused", "never came"}
			for run := range 2 {
				for _, hold := range charged {
					s.wantCharged(s.do("APPLIED", fmt.Sprint("ignored-", run), chargeOf(hold, 120)), 120, 0)
					s.do("CONFLICT", "", chargeOf(hold, 121))
				}
				pause(s)
			}
			s.wantPosted(900 - 6*120)
			for _, hold := range charged {
				s.do("APPLIED", "refund of "+hold, &ballastv1.Refund{Charge: hold})
			}
			s.wantPosted(900)
		})
	}
}

func TestChargeRecordsWhatStaysUncharged(t *testing.T) {
	s := newShop(t, feature.OldestServed)
	s.do("APPLIED", "limit", &ballastv1.SetLimits{Account: "ann", DebtLimit: new(int64(50))})
	s.hold("first", 30*day)
	s.hold("second", 30*day)
	s.do("APPLIED", "cap", &ballastv1.SetVelocity{Account: "ann", Caps: []*ballastv1.VelocityCap{{Window: int64(day), Limit: 1}}})
	for run := range 3 {
		for _, job := range []struct {
			hold   string
			booked int64
		}{{"first", 950}, {"second", 100}, {"third", 0}} {
			s.wantCharged(s.do("APPLIED", "", chargeOf(job.hold, 2000)), job.booked, 2000-job.booked)
			known := s.outcomeOf(job.hold + "/charge")
			s.wantCharged(known.GetResult(), job.booked, 2000-job.booked)
			if e := known.GetEntry(); e.GetAmount()+e.GetExcess() != job.booked || e.GetUncharged() != 2000-job.booked {
				t.Errorf("the entry of the %s job: %v", job.hold, e)
			}
		}
		s.do("APPLIED", "more", &ballastv1.Credit{Account: "ann", Amount: 9000})
		s.Pass(t, time.Duration(run)*8*day)
	}
	s.wantPosted(8950)
}

func TestChargeOfNothingOnlyVoids(t *testing.T) {
	s := newShop(t, feature.OldestServed)
	s.hold("job", time.Hour)
	for range 2 {
		r := s.do("APPLIED", "job/charge", chargeOf("job", 0))
		s.wantCharged(r, 0, 0)
		if r.GetAvailable() != 1000 {
			t.Errorf("the hold is not released: %v", r)
		}
		s.Pass(t, 8*day)
	}
	for _, hold := range []string{"never came", ""} {
		if r := s.do("APPLIED", "usage", chargeOf(hold, 0)); r.GetSequence() != 0 {
			t.Errorf("it made an entry: %v", r)
		}
	}
	for _, hold := range []string{"job", "never came", ""} {
		s.do("APPLIED", "usage", chargeOf(hold, 10))
	}
	s.wantPosted(970)
}

func TestRefusedChargeStaysRefusedAndBlocksNoOther(t *testing.T) {
	s := newShop(t, feature.OldestServed)
	s.do("APPLIED", "freeze", &ballastv1.SetFrozen{Account: "ann", Frozen: true}) // it stops charges whose holds never came
	s.do("UNKNOWN_HOLD", "job/charge", &ballastv1.CaptureHold{Hold: "job"})
	refuseAll := func() {
		s.Pass(t, time.Second) // each retry over HTTP is issued anew
		for attempt := range uint32(2) {
			again := s.op("", chargeOf("job", 10))
			again.Attempt = attempt + 1
			s.Submit(t, "ACCOUNT_FROZEN", again)
		}
		s.do("ACCOUNT_FROZEN", "", chargeOf("job", 20))
		s.do("ACCOUNT_FROZEN", "", chargeOf("other", 20))
	}
	refuseAll()
	s.do("APPLIED", "thaw", &ballastv1.SetFrozen{Account: "ann"})
	refuseAll()
	s.Member = s.RestartOn(t, s.Dir)
	refuseAll()
	again := s.op("", chargeOf("other", 20))
	again.RetryRefused = true
	s.Submit(t, "APPLIED", again)
	linked := s.op("", chargeOf("job", 30))
	linked.Linked = true
	s.Submit(t, "GROUP_REFUSED INSUFFICIENT_FUNDS", linked, s.op("fee", &ballastv1.Debit{Account: "ann", Amount: 5000}))
	s.do("APPLIED", "", chargeOf("job", 30))
	s.wantPosted(950)
}

// One log entry expires only 1,000 holds.
func TestChargeTakesTheMoneyOfHoldsThatAreAboutToExpire(t *testing.T) {
	s := newShop(t, feature.OldestServed)
	s.do("APPLIED", "funds", &ballastv1.Credit{Account: "busy", Amount: 5000})
	var others ballastv1.SubmitRequest
	for i := range 2500 {
		others.Operations = append(others.Operations, s.op(fmt.Sprint(i), &ballastv1.Hold{Account: "busy", Amount: 1, Timeout: 1e9}))
	}
	if _, err := s.Money.Submit(t.Context(), &others); err != nil {
		t.Fatal(err)
	}
	s.hold("job", time.Minute)
	s.Now = s.Now.Add(time.Hour)
	s.wantCharged(s.do("APPLIED", "", chargeOf("job", 1000)), 1000, 0)
}

func TestReplayedChargeDoesNotDecideAgain(t *testing.T) {
	s := newShop(t, feature.OldestServed)
	s.Submit(t, "APPLIED", s.Stamped(forbidDebt()))
	replay := func(hold string, uncharged int64) *ballastv1.Charge {
		return &ballastv1.Charge{Account: "ann", Amount: 2000, Hold: hold, LeaveUncharged: &uncharged}
	}
	s.hold("held", time.Hour)
	for _, hold := range []string{"held", "late"} {
		s.wantCharged(s.do("APPLIED", "", replay(hold, 1700)), 300, 1700)
		s.wantCharged(s.do("APPLIED", "", chargeOf(hold, 2000)), 300, 1700)
	}
	s.do("INSUFFICIENT_FUNDS", "", replay("dear", 1))
	s.Pass(t, time.Second)
	s.wantCharged(s.do("APPLIED", "", chargeOf("dear", 2000)), 400, 1600)
}

func TestLateChargeHasTheCodeOfItsHold(t *testing.T) {
	for name, pause := range pauses {
		t.Run(name, func(t *testing.T) {
			s := newShop(t, feature.OldestServed)
			s.do("APPLIED", "pack", &ballastv1.CreateGrant{Account: "ann", Amount: 500, Only: []string{"7"}})
			hold := s.op("job", &ballastv1.Hold{Account: "ann", Amount: 100, Timeout: 1})
			hold.Code = 7
			s.Submit(t, "APPLIED", hold)
			s.Pass(t, time.Second)
			pause(s)
			s.wantCharged(s.do("APPLIED", "", chargeOf("job", 1500)), 1500, 0)
			if code := s.outcomeOf("job/charge").GetEntry().GetCode(); code != 7 {
				t.Errorf("the debit has the code %d, want 7", code)
			}
		})
	}
}

// The state has the hold during the search, and frees it before the charge is applied.
func TestChargeAtTheEndOfTheIDWindowLearnsOfTheCapture(t *testing.T) {
	s := newShop(t, feature.OldestServed)
	s.hold("job", time.Hour)
	s.do("APPLIED", "capture", &ballastv1.CaptureHold{Hold: "job"})
	s.Pass(t, 7*day-time.Minute)
	s.Now = s.Now.Add(2 * time.Minute)
	s.do("HOLD_CAPTURED", "", chargeOf("job", 100))
}

// The account is empty, so the charge would move nothing, and only record a loss.
func TestFreezeAndStandbyRefuseAChargeWithoutAHold(t *testing.T) {
	for _, frozen := range []string{"busy", limits.StandbyAccount("usd")} {
		s := newShop(t, feature.OldestServed)
		standby := s.op("standby", &ballastv1.CreateAccount{Account: limits.StandbyAccount("usd"), Ledger: "usd"})
		standby.Reference = limits.StandbyReference
		s.Submit(t, "APPLIED", standby)
		s.do("APPLIED", "freeze", &ballastv1.SetFrozen{Account: frozen, Frozen: true, CreditsToo: true})
		s.do("ACCOUNT_FROZEN", "usage", &ballastv1.Charge{Account: "busy", Amount: 100})
	}
}

func TestChargeWithAWrongCodeIsListedAndBlocksNoOther(t *testing.T) {
	s := newShop(t, feature.OldestServed)
	s.do("APPLIED", "pack", &ballastv1.CreateGrant{Account: "ann", Amount: 500, Only: []string{"7"}})
	hold, wrong := s.op("job", &ballastv1.Hold{Account: "ann", Amount: 100, Timeout: int64(day)}), s.op("", chargeOf("job", 50))
	hold.Code = 7
	wrong.Code = 8
	s.Submit(t, "APPLIED RESTRICTED_CREDIT", hold, wrong)
	s.Fsm.Read(func(state *ledger.State) {
		if list := state.Refusals([]byte("ann"), 0, 10); len(list) != 1 {
			t.Errorf("Ann's refusals: %v", list)
		}
	})
	for _, code := range []uint32{8, 7} { // the refusal of the fee is final
		wrong.Code = code
		wrong.Linked = true
		s.Pass(t, time.Second)
		s.Submit(t, "RESTRICTED_CREDIT GROUP_REFUSED", s.Stamped(wrong), s.op("fee", &ballastv1.Debit{Account: "ann", Amount: 1}))
	}
	s.do("APPLIED", "", chargeOf("job", 50))
}
