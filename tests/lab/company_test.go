//go:build lab

package lab

import (
	"crypto/hmac"
	"crypto/sha256"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
	"uuid"

	"github.com/ballastdb/ballast/internal/pki"
	"github.com/ballastdb/ballast/internal/testing/pgtest"
	"github.com/ballastdb/ballast/internal/testing/s3test"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

// company is what the guide's reader has already, at the gateway's address: an S3 store,
// PostgreSQL, and a service that takes webhooks and charges cards.
type company struct {
	l        *lab
	database string
	store    *s3test.Server
	// storeIsDown makes the hosts' requests to the store fail.
	storeIsDown atomic.Bool
	// secrets is the workstation's folder with the signing secrets.
	secrets string

	mu      sync.Mutex
	events  map[uint64]string // the kinds of entries, by sequence number
	repeats int
	charges map[string]bool // by the top-up's id
	// chargedBy has the number of requests for a charge by address.
	chargedBy map[string]int
	senders   map[string]int // the number of requests by address
}

func (l *lab) openCompany() *company {
	t := l.t
	t.Helper()
	co := &company{l: l, store: s3test.Start(t), events: map[uint64]string{}, charges: map[string]bool{}}
	co.secrets, co.senders, co.chargedBy = "plan/secrets", map[string]int{}, map[string]int{}
	const password = "a \"b\" $c \\d `e` %f #g" // all that a shell or systemd might take for syntax
	server := pgtest.Start(t)
	pair := l.trustedCertificate()
	server.Listen(t, gateway, pair.Certificate, pair.Key)
	pgtest.Do(t, server.Connect("postgres"), "CREATE ROLE ballast LOGIN PASSWORD '"+password+"'", "CREATE DATABASE billing OWNER ballast")
	co.database = server.Connect("billing")
	t.Setenv("DB_PASSWORD", password)
	for ours, theirs := range map[string]string{"S3_KEY": "AWS_ACCESS_KEY_ID", "S3_SECRET": "AWS_SECRET_ACCESS_KEY"} {
		value, _ := co.store.LookupEnv(theirs)
		t.Setenv(ours, value)
	}
	endpoint, _ := co.store.LookupEnv("AWS_ENDPOINT_URL")
	store, err := url.Parse(endpoint)
	must(t, err)
	certificate, err := tls.X509KeyPair(pair.Certificate, pair.Key)
	must(t, err)
	proxy := httputil.NewSingleHostReverseProxy(store)
	toStore := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if co.storeIsDown.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		proxy.ServeHTTP(w, r)
	})
	for port, handler := range map[string]http.Handler{"443": co, "9000": toStore} {
		listener, err := net.Listen("tcp", net.JoinHostPort(gateway, port))
		must(t, err)
		s := &httptest.Server{Listener: listener, Config: &http.Server{Handler: handler, ReadTimeout: time.Minute}}
		s.TLS = &tls.Config{Certificates: []tls.Certificate{certificate}}
		s.StartTLS()
		t.Cleanup(s.Close)
		t.Cleanup(s.CloseClientConnections)
	}
	return co
}

// trustedCertificate returns one for the gateway, from an authority that all machines trust.
func (l *lab) trustedCertificate() pki.Pair {
	l.t.Helper()
	id := tlsauth.Identity{Cluster: uuid.New(), Role: tlsauth.Member, Name: "company"}
	authority, err := pki.NewAuthority(id.Cluster, pki.DefaultLife, time.Now())
	must(l.t, err)
	pair, err := authority.Issue(pki.Request{Identity: id, Hosts: []string{gateway}, Life: pki.DefaultLife}, time.Now())
	must(l.t, err)
	for _, h := range l.hosts {
		l.on(h, "mkdir -p /etc/ssl/certs; echo '%s' > /etc/ssl/certs/company.pem", authority.Pair().Certificate)
	}
	l.t.Setenv("SSL_CERT_FILE", filepath.Join(l.hosts[0].root, "etc/ssl/certs/company.pem"))
	l.t.Setenv("AWS_CA_BUNDLE", "") // the machine's value would replace SSL_CERT_FILE for the store
	return pair
}

// ServeHTTP is the company's service.
func (co *company) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil { // the sender has lost its power
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	var request struct {
		Type string `json:"type"`
		Data struct {
			ID       string `json:"id"`
			Sequence uint64 `json:"sequence"`
		} `json:"data"`
	}
	if err := json.Unmarshal(body, &request); err != nil || !co.signed(r, body) {
		co.l.t.Errorf("%s got a request that is malformed, or not signed with the plan's secret: %s", r.URL.Path, body)
		return
	}
	co.mu.Lock()
	defer co.mu.Unlock()
	sender, _, _ := net.SplitHostPort(r.RemoteAddr)
	co.senders[sender]++
	switch r.URL.Path {
	case "/events":
		if co.events[request.Data.Sequence] != "" {
			co.repeats++
			co.l.t.Logf("entry %d has come again, from %s", request.Data.Sequence, sender)
		}
		co.events[request.Data.Sequence] = request.Type
		return
	case "/pay/charge":
		co.charges[request.Data.ID] = true
		co.chargedBy[sender]++
	}
	status := "not_found"
	if co.charges[request.Data.ID] {
		status = "succeeded"
	}
	_, _ = fmt.Fprintf(w, `{"id": %q, "status": %q}`, request.Data.ID, status) // a worker asks again
}

func (co *company) signed(r *http.Request, body []byte) bool {
	worker := "topup"
	if r.URL.Path == "/events" {
		worker = "webhook"
	}
	secret, err := os.ReadFile(filepath.Join(co.l.workstation, co.secrets, worker))
	if err != nil {
		return false
	}
	key, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(string(secret), "whsec_"))
	mac := hmac.New(sha256.New, key)
	mac.Write(fmt.Appendf(nil, "%s.%s.%s", r.Header.Get("Webhook-Id"), r.Header.Get("Webhook-Timestamp"), body))
	want := "v1," + base64.StdEncoding.EncodeToString(mac.Sum(nil))
	return err == nil && slices.Contains(strings.Fields(r.Header.Get("Webhook-Signature")), want)
}

// charged returns how many top-ups were paid.
func (co *company) charged() int {
	co.mu.Lock()
	defer co.mu.Unlock()
	return len(co.charges)
}
