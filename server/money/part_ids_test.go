package money_test

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/opid"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/servertest"
)

func (s *shop) wantEndingRefused(ops ...*ballastv1.Operation) {
	s.t.Helper()
	_, err := s.Money.Submit(s.t.Context(), &ballastv1.SubmitRequest{Operations: ops})
	servertest.WantFailure(s.t, err, codes.InvalidArgument, "cannot end in /part", "choose another ending")
}

func TestNewChargeOrOverrunCannotEndLikeAPart(t *testing.T) {
	s := newShop(t, format.Version14)
	s.hold("job", time.Hour)
	for _, id := range []string{"job/part1", "job/part2", "job/part3", opid.OfCharge(strings.Repeat("j", 255), "/part1")} {
		s.wantEndingRefused(s.op(id, overrun("ann", 100)))
		s.wantEndingRefused(s.op(id, chargeOf("", 100)))
		s.wantEndingRefused(s.op(id, &ballastv1.CaptureHold{Hold: "job", Amount: new(int64(150)), Overrun: true}))
	}
	s.wantPosted(1000)
}

func TestOtherOperationsMayEndLikeAPart(t *testing.T) {
	s := newShop(t, format.Version14)
	s.do("APPLIED", "call/part1", &ballastv1.Debit{Account: "ann", Amount: 100})
	s.hold("call/part2", time.Hour)
	s.do("APPLIED", "", chargeOf("call/part2", 100))
	for _, id := range []string{"call/part-1", "call/part4", "call/part11", "call-part1", "other/late"} {
		s.do("APPLIED", id, overrun("ann", 100))
	}
	s.do("APPLIED", "call", chargeOf("", 100))
	s.wantPosted(200)
}

func TestStoredPartKeepsItsAnswerAfterTheRaise(t *testing.T) {
	for name, pause := range pauses {
		t.Run(name, func(t *testing.T) {
			s := newShop(t, format.Version13)
			s.do("APPLIED", "job/part1", overrun("ann", 100))
			s.RaiseVersion(t, format.Version14)
			pause(s)
			if !s.do("APPLIED", "job/part1", overrun("ann", 100)).GetReplayed() {
				t.Error("the retry was booked again")
			}
			s.do("CONFLICT", "job/part1", overrun("ann", 200))
			s.wantCharged(s.do("APPLIED", "job", chargeOf("", 300)), 100, 200)
			s.wantPosted(900)
			s.do("APPLIED", "back", &ballastv1.Refund{Charge: "job"})
			s.wantPosted(1000)
		})
	}
}

func TestRefusedPartKeepsItsAnswerButGetsNoOtherAttempt(t *testing.T) {
	s := newShop(t, format.Version13)
	s.do("UNKNOWN_ACCOUNT", "job/part1", overrun("bob", 100))
	s.RaiseVersion(t, format.Version14)
	s.do("UNKNOWN_ACCOUNT", "job/part1", overrun("bob", 100))
	second, next := s.op("job/part1", overrun("bob", 100)), s.op("job/part1", overrun("bob", 100))
	second.Attempt, next.RetryRefused = 2, true
	s.wantEndingRefused(second)
	s.wantEndingRefused(next)
}

func TestRestoreBringsAPartBack(t *testing.T) {
	s := newShop(t, format.Version14)
	part := s.op("job/part1", overrun("ann", 100))
	part.Restored, part.RetryRefused = true, true
	s.Submit(t, "APPLIED", part)
	s.wantCharged(s.do("APPLIED", "job", chargeOf("", 300)), 100, 200)
	s.wantPosted(900)
}

func TestCaptureOfAnotherHoldSwallowsNoCharge(t *testing.T) {
	for version, posted := range map[uint32]int64{format.Version13: 900, format.Version14: 600} {
		for _, id := range []string{"call/part1", "call/late"} {
			s := newShop(t, version)
			s.hold("intro", time.Hour)
			capture, charge := s.op(id, &ballastv1.CaptureHold{Hold: "intro"}), s.op("call", chargeOf("", 300))
			capture.Reference, charge.Reference = "order-7", "order-7"
			s.Submit(t, "APPLIED", capture)
			s.Submit(t, "APPLIED", charge)
			s.wantPosted(posted)
		}
	}
}
