package sdk

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"sync/atomic"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// TestAPlainCallIsOneRequest counts what reaches the HTTP port. For Go, it counts traced calls.
func TestAPlainCallIsOneRequest(t *testing.T) {
	t.Parallel()
	s := openShop(t, testcluster.Options{Members: 1})
	member := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: s.cluster.Member(1).HTTPAddress})
	var requests atomic.Int32
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Ballast-Probe") == "" { // a library sends probes whenever the machine is busy
			requests.Add(1)
		}
		member.ServeHTTP(w, r)
	}))
	defer proxy.Close()
	for _, l := range withJava(t, libraries(t)) {
		p := s.newPlay(t, l, 1_00, "BALLAST_URL="+proxy.URL)
		rounded := call{Call: "finish", Job: "job", Amount: "0.20"}
		if l.hasRounding() {
			rounded.Amount, rounded.Rounding = "0.191", "up"
		}
		requests.Store(0)
		p.expect(call{Call: "begin", Job: "job", Amount: "0.50", Timeout: lasts, NoGrants: true}, done)
		p.expect(rounded, done)
		rounded.Call = "charge"
		p.expect(rounded, done)
		p.expect(call{Call: "debit", Amount: "0.10", Reference: "call"}, done)
		p.books(50, 0)
		if !l.speaksHTTP() {
			requests.Store(int32(p.stats().Traced))
		}
		p.equal("the requests of "+l.name, int(requests.Load()), 4)
	}
}
