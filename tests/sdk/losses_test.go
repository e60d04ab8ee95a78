package sdk

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// atBothVersions runs a test with and without the operation charge.
func atBothVersions(t *testing.T, test func(t *testing.T, version uint32)) {
	for name, version := range map[string]uint32{"in one operation": newestVersion, "in steps": beforeCharges} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, version)
		})
	}
}

// The hold has no_grants, so a charge that only names the hold would be refused.
func TestAnotherProcessRepeatsAPendingLoss(t *testing.T) {
	t.Parallel()
	atBothVersions(t, func(t *testing.T, version uint32) {
		s := openShopAt(t, testcluster.Options{Members: 1}, version)
		when := time.Now().UTC().Add(-48 * time.Hour).Truncate(time.Second)
		var plays []*play
		for _, l := range libraries(t) {
			p := &play{t: t, shop: s, title: l.name, account: l.name}
			p.start = func() *driver { return l.start(t, patience, s.env...) }
			p.worker = l.start(t, chargeTimeout, append(s.env, "BALLAST_SERVERLESS=1")...)
			s.open(t, p.account, "usd", 1_00, 0)
			p.expect(call{
				Call: "begin", Job: "job", ID: p.id("job"), Amount: "0.50", Timeout: lasts,
				NoGrants: true, Code: 7, EventTime: when.Format(time.RFC3339),
			}, done)
			plays = append(plays, p)
		}
		s.killAll(t)
		together(t, "during", plays, func(*play) func(*play) {
			return func(p *play) { p.expect(call{Call: "finish", Job: "job", Amount: "0.40"}, notDone, unknown, pending) }
		})
		must(t, s.cluster.StartAll())
		for _, p := range plays {
			p.t = t
			loss := p.expect(call{Call: "loss"}, done)
			p.equal("the loss", loss.Message, fmt.Sprint(p.id("job"), " 7 ", when.Format(time.DateOnly)))
			p.worker = p.start()
			p.expect(call{Call: "repeat", Request: "{}"}, notDone, "crash")
			for range 2 {
				p.blames(p.expect(call{Call: "repeat", Request: loss.Request}, done), "")
				p.books(60, 0)
			}
			p.equal("the event time", p.entry("job/charge").GetEventTime(), when.UnixNano())
			p.equal("the code", int(p.entry("job/charge").GetCode()), 7)
		}
	})
}

// Refusals are final, so the test records those of a busy account before the library asks.
func TestStepsBookAtLeastTheHeldMoney(t *testing.T) {
	t.Parallel()
	atBothVersions(t, func(t *testing.T, version uint32) {
		s := openShopAt(t, testcluster.Options{Members: 1}, version)
		for _, l := range libraries(t) {
			p := s.newPlay(t, l, 10_00)
			p.expect(call{Call: "begin", Job: "job", ID: p.id("job"), Amount: "8.00", NoGrants: true}, done)
			asked := int64(11_00)
			for _, step := range []string{"job/charge", "job/part1", "job/part2"} {
				_, err := s.operator.Atomic(t.Context(), client.NewCapture(p.id("job"), asked, client.WithOverrun(), client.ID(p.id(step))))
				refusal, isRefused := errors.AsType[*client.RefusedError](err)
				if !isRefused {
					t.Fatalf("%s: %v", step, err)
				}
				asked = refusal.Available
				p.operate(s.operator.Debit(t.Context(), p.account, 50))
			}
			p.finish("job", "11.00", "3.00 uncharged")
			p.books(50, 0)

			// A chargeback takes the account far beyond its debt limit.
			p.operate(s.operator.Credit(t.Context(), p.account, 9_00, client.ID(p.id("payment"))))
			p.expect(call{Call: "begin", Job: "disputed", ID: p.id("disputed"), Amount: "2.00", NoGrants: true}, done)
			p.operate(s.operator.Debit(t.Context(), p.account, 7_50))
			p.operate(s.operator.Chargeback(t.Context(), client.Dispute{Payment: p.id("payment")}))
			p.finish("disputed", "3.00", "1.00 uncharged")
			p.books(-9_00, 0)
		}
	})
}

func TestStepsFindTheCaptureOfAnotherRun(t *testing.T) {
	t.Parallel()
	s := openShopAt(t, testcluster.Options{Members: 1}, beforeCharges)
	for _, l := range libraries(t) {
		p := s.newPlay(t, l, 1_00)
		p.begin("job", "0.50", lasts, done)
		p.finish("job", "0.30", done)
		p.blames(p.chargeHold("job", "0.30", done), "")
		p.chargeHold("job", "0.40", "0.40 uncharged")
		p.books(70, 0)
	}
}
