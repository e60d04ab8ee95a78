package sdk

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// atBothVersions runs a test before and after the raise of an upgrade.
func atBothVersions(t *testing.T, test func(t *testing.T, version uint32)) {
	for name, version := range map[string]uint32{"raised": newestVersion, "before the raise": beforeRaise} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, version)
		})
	}
}

// The worker has no directory, and is killed after its charge.
func TestAnotherProcessRepeatsAPendingCharge(t *testing.T) {
	t.Parallel()
	atBothVersions(t, func(t *testing.T, version uint32) {
		s := openShopAt(t, testcluster.Options{Members: 1}, version)
		when := time.Now().UTC().Add(-48 * time.Hour).Truncate(time.Second)
		var plays []*play
		for _, l := range libraries(t) {
			p := &play{t: t, shop: s, title: l.name, account: l.name}
			p.start = func() *driver { return l.start(t, patience, s.env...) }
			p.worker = l.start(t, chargeTimeout, s.env...)
			s.open(t, p.account, "usd", 1_00, 0)
			p.expect(call{
				Call: "begin", Job: "job", ID: p.id("job"), Amount: "0.50", Timeout: lasts,
				NoGrants: true, Code: 7, EventTime: when.Format(time.RFC3339),
			}, done)
			plays = append(plays, p)
		}
		s.killAll(t)
		var requests sync.Map
		together(t, "during", plays, func(*play) func(*play) {
			return func(p *play) {
				raised := p.expect(call{Call: "finish", Job: "job", Amount: "0.40"}, pending)
				p.blames(raised, "PendingChargeError")
				if p.title == "python" || p.title == "typescript" { // a block reports its pending charge when it ends
					p.expect(call{Call: "leave", Job: "job"}, done)
				}
				loss := p.expect(call{Call: "loss"}, done)
				p.equal("the loss", loss.Message, fmt.Sprint(p.id("job"), " 7 ", when.Format(time.DateOnly)))
				p.equal("the loss's request", loss.Request, raised.Request)
				requests.Store(p, raised.Request)
				p.worker.kill(p.t)
			}
		})
		must(t, s.cluster.StartAll())
		for _, p := range plays {
			p.t = t
			request, _ := requests.Load(p)
			p.worker = p.start()
			p.expect(call{Call: "repeat", Request: "{}"}, notDone, "crash")
			for range 2 {
				p.blames(p.expect(call{Call: "repeat", Request: fmt.Sprint(request)}, done), "")
				p.books(60, 0)
			}
			p.equal("the event time", p.entry("job/charge").GetEventTime(), when.UnixNano())
			p.equal("the code", int(p.entry("job/charge").GetCode()), 7)
		}
	})
}

func TestAHoldWithoutGrantsIsChargedAndItsLossRecorded(t *testing.T) {
	t.Parallel()
	atBothVersions(t, func(t *testing.T, version uint32) {
		s := openShopAt(t, testcluster.Options{Members: 1}, version)
		for _, l := range withJava(t, libraries(t)) {
			p := s.newPlay(t, l, 1_00)
			p.expect(call{Call: "begin", Job: "job", ID: p.id("job"), Amount: "0.50", NoGrants: true}, done)
			p.finish("job", "3.00", "2.00 uncharged")
			p.books(0, 0)
			p.equal("what the entry records", int(p.entry("job/charge").GetUncharged()), 2_00)
			p.equal("the hold is captured", p.entry("job/charge").GetHold() != nil, true)
		}
	})
}
