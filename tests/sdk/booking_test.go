package sdk

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// newPlay starts a worker for a new customer, who has no debt limit.
func (s *shop) newPlay(t *testing.T, l library, balance int64, env ...string) *play {
	s.open(t, l.name, "usd", balance, 0)
	return &play{t: t, shop: s, account: l.name, worker: l.start(t, patience, append(s.env, env...)...)}
}

func TestBusyAccountPaysAtLeastItsHold(t *testing.T) {
	t.Parallel()
	s := openShop(t, testcluster.Options{Members: 1})
	for _, l := range withJava(t, libraries(t)) {
		p := s.newPlay(t, l, 10_000_00)
		p.begin("job", "8000.00", lasts, done)
		ctx, stop := context.WithCancel(t.Context())
		var others sync.WaitGroup
		for range 4 {
			others.Go(func() {
				for ctx.Err() == nil {
					_, _ = s.operator.Debit(ctx, p.account, 1) // it is refused after the charge
				}
			})
		}
		p.blames(p.worker.do(call{Call: "finish", Account: p.account, Job: p.id("job"), Amount: "11000.00"}), "InsufficientFundsError")
		stop()
		others.Wait()
		entry := p.entry("job/charge")
		p.equal(l.name+" has captured", int(entry.GetAmount()), 8_000_00)
		p.equal("the rest of the cost", int(entry.GetExcess()+entry.GetUncharged()), 3_000_00)
		s.awaitBalance(t, p.account, "0.00")
	}
}

func TestWriterChargesOnlyItsOwnHoldWithoutGrants(t *testing.T) {
	t.Parallel()
	s := openShop(t, testcluster.Options{Members: 1})
	for _, l := range libraries(t) {
		p := s.newPlay(t, l, 1_00)
		p.expect(call{Call: "begin", Job: "job", ID: p.id("job"), Amount: "0.50", NoGrants: true}, done)
		p.chargeHold("job", "0.00", done)
		p.chargeHold("job", "0.20", "0.20 uncharged")
		p.finish("job", "0.30", done)
		s.awaitBalance(t, p.account, "0.70")
	}
}

// TestChargesAcrossTheRaise has workers that still take the cluster for an older one.
func TestChargesAcrossTheRaise(t *testing.T) {
	t.Parallel()
	s := openShopAt(t, testcluster.Options{Members: 1}, beforeCharges)
	var plays []*play
	for _, l := range libraries(t) {
		p := s.newPlay(t, l, 1_00)
		p.charge("early", "0.10", done)
		p.begin("job", "0.50", lasts, done)
		plays = append(plays, p)
	}
	s.raise(t, newestVersion)
	for _, p := range plays {
		p.charge("early", "0.10", done)
		p.finish("job", "0.30", done)
		_, err := s.operator.Atomic(t.Context(), client.NewCharge(p.account, 1_00, client.ID(p.id("dear"))))
		must(t, err)
		p.charge("dear", "1.00", "0.40 uncharged")
		s.awaitBalance(t, p.account, "0.00")
	}
}

// TestMemberWithoutChargesIsAskedOnce begins with a single charge, and with a batch.
func TestMemberWithoutChargesIsAskedOnce(t *testing.T) {
	t.Parallel()
	all := libraries(t)
	for _, atOnce := range []int{1, 50} {
		s := openShop(t, testcluster.Options{Members: 1})
		address, asked := s.withoutCharges(t)
		for _, l := range all {
			if !l.speaksHTTP() {
				continue
			}
			p := s.newPlay(t, l, int64(atOnce)+10, "BALLAST_URL="+address)
			var charges sync.WaitGroup
			for n := range atOnce {
				charges.Go(func() {
					p.blames(p.worker.do(call{Call: "charge", Account: p.account, ID: p.id(fmt.Sprint(n)), Amount: "0.01"}), "")
				})
			}
			charges.Wait()
			if asked.Swap(0) == 0 {
				t.Errorf("%s has not tried a charge", l.name)
			}
			p.charge("later", "0.10", done)
			p.equal("further tries", int(asked.Load()), 0)
			s.awaitBalance(t, p.account, "0.00")
		}
	}
}

// withoutCharges returns the URL of a proxy that misspells the route of charges, so that the member
// answers as an older one does. It counts these requests.
func (s *shop) withoutCharges(t *testing.T) (string, *atomic.Int64) {
	const route, misspelt = "/v1/charges", "/v1/unknown"
	var asked atomic.Int64
	server := httptest.NewServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(&url.URL{Scheme: "http", Host: s.cluster.Member(1).HTTPAddress})
		body, _ := io.ReadAll(r.In.Body) // the member refuses a body that is cut
		asked.Add(int64(strings.Count(r.In.URL.Path+string(body), route)))
		r.Out.URL.Path = strings.ReplaceAll(r.Out.URL.Path, route, misspelt)
		r.Out.Body = io.NopCloser(bytes.NewReader(bytes.ReplaceAll(body, []byte(route), []byte(misspelt))))
	}})
	t.Cleanup(server.Close)
	return server.URL, &asked
}
