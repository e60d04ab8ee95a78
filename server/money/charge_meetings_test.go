package money_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/feature"
	"github.com/ballastdb/ballast/internal/opid"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// These tests follow the table in fsm/ledger/charge.md.

// meeting is a job on an account of its own, which has 10.00, with a step and a charge for it.
type meeting struct {
	name, account string
	lacking       int64 // by how much the step is less than the cost
	step          func(amount int64) *ballastv1.Operation
	charge        func(cost int64) *ballastv1.Operation
}

// afterCharge returns the answer to the step after a whole charge of 3.00.
func (m meeting) afterCharge() string {
	if strings.HasSuffix(m.name, "none, step JOB/part1") {
		return "CONFLICT"
	}
	return "posted 700, uncharged 0, replayed true"
}

// meetings returns a job for each step and each form of id.
func (s *shop) meetings() (all []meeting) {
	s.Pass(s.t, time.Hour)
	forms := map[string]func(n int) string{
		"own id":     func(n int) string { return fmt.Sprint("job-", n) },
		"UUID":       s.timedID,
		"upper case": func(n int) string { return strings.ToUpper(s.timedID(0xabc000 + n)) },
		"meter":      func(n int) string { return opid.Meter + s.timedID(n) },
		"249 bytes":  func(n int) string { return fmt.Sprintf("%0249d", n) },
		"255 bytes":  func(n int) string { return fmt.Sprintf("%0255d", n) },
	}
	steps := map[string][]string{
		"open": {"/charge", "/part1"}, "expired": {"/late", "/part3"}, "absent": {"", "/late", "/part2"}, "none": {"", "/part1"},
	}
	for form, idOf := range forms {
		for hold, suffixes := range steps {
			for _, suffix := range suffixes {
				if form == "255 bytes" && hold == "none" && suffix != "" {
					continue // see TestChargeBlocksItsHashedParts
				}
				m := s.meeting(fmt.Sprint("account-", len(all)), idOf(len(all)), hold, suffix)
				m.name = fmt.Sprintf("%s, hold %s, step JOB%s", form, hold, suffix)
				all = append(all, m)
			}
		}
	}
	s.Pass(s.t, time.Second)
	return all
}

func (s *shop) meeting(account, job, hold, suffix string) meeting {
	s.do("APPLIED", account, &ballastv1.CreateAccount{Account: account, Ledger: "usd"})
	s.do("APPLIED", account+"/funds", &ballastv1.Credit{Account: account, Amount: 1000})
	if timeout, made := map[string]int64{"open": int64(30 * day), "expired": 1}[hold]; made {
		s.do("APPLIED", job, &ballastv1.Hold{Account: account, Amount: 100, Timeout: timeout})
	}
	var lacking int64
	if strings.HasPrefix(suffix, "/part") {
		lacking = 50
	}
	return meeting{
		account: account, lacking: lacking,
		step: func(amount int64) *ballastv1.Operation {
			op := s.op(opid.OfCharge(job, suffix), overrun(account, amount))
			if hold == "open" {
				op = s.op(op.GetId(), &ballastv1.CaptureHold{Hold: job, Amount: new(amount), Overrun: true})
			}
			return op
		},
		charge: func(cost int64) *ballastv1.Operation {
			if hold == "none" {
				return s.op(strings.ToLower(job), &ballastv1.Charge{Account: account, Amount: cost})
			}
			return s.op("", &ballastv1.Charge{Account: account, Amount: cost, Hold: strings.ToLower(job)})
		},
	}
}

// answers submits operations in one request, and checks how the last one is answered.
func (s *shop) answers(m meeting, want string, ops ...*ballastv1.Operation) {
	s.t.Helper()
	response, err := s.Money.Submit(s.t.Context(), &ballastv1.SubmitRequest{Operations: ops})
	if err != nil {
		s.t.Fatalf("%s: %v", m.name, err)
	}
	r := response.GetResults()[len(ops)-1]
	got := strings.TrimPrefix(r.GetCode().String(), "RESULT_CODE_")
	if got == "APPLIED" {
		got = fmt.Sprintf("posted %d, uncharged %d, replayed %v", r.GetDebitPosted(), r.GetUncharged(), r.GetReplayed())
	}
	if got != want {
		s.t.Errorf("%s: %s, want %s", m.name, got, want)
	}
}

// meet runs first and then second for every job, with each pause and the raise between them.
func meet(t *testing.T, version uint32, first, second func(*shop, meeting)) {
	for name, pause := range pauses {
		t.Run(name, func(t *testing.T) {
			s := newShop(t, version)
			meetings := s.meetings()
			for _, m := range meetings {
				first(s, m)
			}
			if version < feature.OldestServed {
				s.RaiseVersion(t, feature.OldestServed)
			}
			pause(s)
			for _, m := range meetings {
				second(s, m)
			}
		})
	}
}

func TestChargeAfterAStep(t *testing.T) {
	meet(t, format.Version9, func(s *shop, m meeting) {
		s.answers(m, "posted 700, uncharged 0, replayed false", m.step(300))
	}, func(s *shop, m meeting) {
		s.answers(m, "CONFLICT", m.charge(200))
		s.answers(m, fmt.Sprintf("posted 700, uncharged %d, replayed true", m.lacking), m.charge(300+m.lacking))
		if m.lacking > 0 {
			s.answers(m, "CONFLICT", m.charge(300))
		}
	})
}

func TestChargeAfterARefusedStep(t *testing.T) {
	meet(t, format.Version9, func(s *shop, m meeting) {
		s.answers(m, "INSUFFICIENT_FUNDS", m.step(1500))
	}, func(s *shop, m meeting) {
		s.answers(m, "posted 0, uncharged 500, replayed false", m.charge(1500))
		s.do("APPLIED", m.account+"/more", &ballastv1.Credit{Account: m.account, Amount: 5000})
		again := m.step(1500)
		again.Attempt = 2
		s.answers(m, "CONFLICT", again)
	})
}

func TestStepAfterAWholeCharge(t *testing.T) {
	meet(t, format.Version10, func(s *shop, m meeting) {
		s.answers(m, "posted 700, uncharged 0, replayed false", m.charge(300))
	}, func(s *shop, m meeting) {
		s.answers(m, "CONFLICT", m.step(301))
		s.answers(m, m.afterCharge(), m.step(300-m.lacking))
	})
}

func TestStepAfterAPartialCharge(t *testing.T) {
	meet(t, format.Version10, func(s *shop, m meeting) {
		s.answers(m, "posted 0, uncharged 500, replayed false", m.charge(1500))
		s.do("APPLIED", m.account+"/more", &ballastv1.Credit{Account: m.account, Amount: 5000})
	}, func(s *shop, m meeting) {
		s.answers(m, "CONFLICT", m.step(1500))
		s.answers(m, "CONFLICT", m.step(1000))
	})
}

func TestChargeAndStepShareALogEntry(t *testing.T) {
	for _, stepFirst := range []bool{true, false} {
		s := newShop(t, feature.OldestServed)
		for _, m := range s.meetings() {
			first, second := m.charge(300), m.step(300-m.lacking)
			want := m.afterCharge()
			if strings.HasSuffix(m.name, "/charge") || strings.HasSuffix(m.name, "none, step JOB") {
				continue // one request cannot have an id twice
			}
			if stepFirst {
				first, second = second, first
				want = fmt.Sprintf("posted %d, uncharged %d, replayed true", 700+m.lacking, m.lacking)
			}
			first.Linked = true
			s.answers(m, "INVALID", first, second)
			first.Linked = false
			s.answers(m, want, first, second)
		}
	}
}

func TestHoldAfterItsChargeIsRefused(t *testing.T) {
	for name, pause := range pauses {
		t.Run(name, func(t *testing.T) {
			s := newShop(t, feature.OldestServed)
			s.Pass(t, time.Hour)
			for _, job := range []string{s.timedID(1), "job"} {
				s.do("APPLIED", "", chargeOf(job, 100))
				pause(s)
				s.do("CONFLICT", job, &ballastv1.Hold{Account: "ann", Amount: 1, Timeout: int64(day)})
				s.do("APPLIED", job, chargeOf("", 100))
			}
			s.wantPosted(800)
		})
	}
}

func TestChargeBlocksItsHashedParts(t *testing.T) {
	s, job := newShop(t, feature.OldestServed), strings.Repeat("j", 250)
	s.do("APPLIED", job, chargeOf("", 300))
	s.busyFor(time.Minute)
	s.do("CONFLICT", opid.OfCharge(job, "/part1"), overrun("ann", 100))
}

func TestOtherWorkIsNoRivalOfACharge(t *testing.T) {
	s := newShop(t, feature.OldestServed)
	s.do("APPLIED", "funds", &ballastv1.Credit{Account: "busy", Amount: 100})
	s.do("APPLIED", "other/late", overrun("busy", 100))
	s.do("APPLIED", "plain/late", &ballastv1.Debit{Account: "ann", Amount: 100})
	s.do("APPLIED", "order/part1", overrun("ann", 100))
	s.do("APPLIED", "order/part2", overrun("ann", 100))
	for _, id := range []string{"other", "plain", "order", "video/part1", "video", "video/part2"} {
		s.do("APPLIED", id, chargeOf("", 100))
	}
	s.wantPosted(100)
}

func TestChargeWithoutAHoldConflictsWithWhatMayBeOtherWork(t *testing.T) {
	s := newShop(t, feature.OldestServed)
	part := s.op("video/part1", overrun("ann", 100))
	part.Reference = "trailer"
	s.Submit(t, "APPLIED APPLIED", part, s.op("usage", overrun("ann", 100)))
	s.do("CONFLICT", "video", chargeOf("", 300))
	s.do("CONFLICT", "usage", chargeOf("", 300))
}

func TestSpellingsOfOneChargeAreARepeat(t *testing.T) {
	s := newShop(t, feature.OldestServed)
	job := s.timedID(0xabc)
	s.do("APPLIED", "", chargeOf(strings.ToUpper(job), 100))
	again := s.op("", chargeOf(job, 100))
	again.Reference = "another process"
	again.Code = 7
	s.Submit(t, "APPLIED", again)
	if reference := s.outcomeOf(job + "/charge").GetEntry().GetReference(); reference != strings.ToUpper(job) {
		t.Errorf("the debit has the reference %q, want the hold's id", reference)
	}
	s.wantPosted(900)
}

func TestCallersOwnIDThatEndsInChargeNamesNoHold(t *testing.T) {
	s := newShop(t, feature.OldestServed)
	for _, id := range []string{"usage/charge", "usage"} {
		s.do("APPLIED", id, chargeOf("", 100))
	}
	s.wantPosted(800)
	s.do("APPLIED", "funds", &ballastv1.Credit{Account: "busy", Amount: 100})
	s.do("APPLIED", "job/charge", &ballastv1.Charge{Account: "busy", Amount: 100})
	s.hold("job", time.Hour)
	s.do("CONFLICT", "job/charge", &ballastv1.CaptureHold{Hold: "job", Amount: new(int64(100))})
}

func TestChargeUnderTheIDOfALateStepIsTheHoldsCharge(t *testing.T) {
	s := newShop(t, feature.OldestServed)
	s.do("APPLIED", "first/late", chargeOf("", 100))
	s.do("APPLIED", "", chargeOf("first", 100))
	s.do("APPLIED", "", chargeOf("second", 100))
	s.do("APPLIED", "second/late", chargeOf("", 100))
	s.do("CONFLICT", "second/part1", chargeOf("", 100))
	s.wantPosted(800)
}

func TestJobWhoseIDWasMadeByAFastClockIsChargedOnce(t *testing.T) {
	s := newShop(t, format.Version9)
	idAhead := func(by time.Duration) string {
		s.Now = s.Now.Add(by)
		defer func() { s.Now = s.Now.Add(-by) }()
		return s.timedID(1)
	}
	late, part := idAhead(2*time.Hour), idAhead(3*time.Hour)
	unheld := idAhead(4 * time.Hour)
	s.do("APPLIED", late+"/late", overrun("ann", 100))
	s.do("INSUFFICIENT_FUNDS", part, overrun("ann", 5000))
	s.do("APPLIED", part+"/part1", overrun("ann", 100))
	s.RaiseVersion(t, feature.OldestServed)
	s.do("APPLIED", "", chargeOf(unheld, 100))
	held := idAhead(time.Hour)
	s.do("APPLIED", held+"/late", overrun("ann", 100))
	s.busyFor(time.Minute)
	s.Pass(t, 4*time.Hour)
	s.do("APPLIED", "", chargeOf(late, 100))
	s.do("APPLIED", part, chargeOf("", 5000))
	s.do("CONFLICT", unheld, &ballastv1.Hold{Account: "ann", Amount: 1, Timeout: 1})
	s.do("APPLIED", unheld, overrun("ann", 100))
	s.do("APPLIED", unheld, chargeOf("", 100))
	s.hold(held, time.Hour)
	s.do("APPLIED", "", chargeOf(held, 100))
	s.wantPosted(600)
}
