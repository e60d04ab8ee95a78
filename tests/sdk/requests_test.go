package sdk

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"sync"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// TestAPlainCallIsOneRequest counts what reaches the HTTP port. For Go, it counts traced calls.
func TestAPlainCallIsOneRequest(t *testing.T) {
	t.Parallel()
	s := openShop(t, testcluster.Options{Members: 1})
	member := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: s.cluster.Member(1).HTTPAddress})
	var requests sync.Map // a retry counts once
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // a library repeats a request that was cut off
		r.Body = io.NopCloser(bytes.NewReader(body))
		if r.Header.Get("Ballast-Probe") == "" { // a library sends probes whenever the machine is busy
			requests.Store(fmt.Sprint(r.URL, r.Header.Get("Idempotency-Key"), string(body)), true)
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
		requests.Clear()
		p.expect(call{Call: "begin", Job: "job", Amount: "0.50", Timeout: lasts, NoGrants: true}, done)
		p.expect(rounded, done)
		rounded.Call = "charge"
		p.expect(rounded, done)
		p.expect(call{Call: "debit", Amount: "0.10", Reference: "call"}, done)
		p.books(50, 0)
		if !l.speaksHTTP() {
			p.equal("Go's calls", p.stats().Traced, 4)
		} else if sent := maps.Collect(requests.Range); len(sent) != 4 {
			t.Errorf("%s has sent %v, want 4 requests", l.name, sent)
		}
	}
}
