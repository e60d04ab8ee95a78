package sdk

import (
	"context"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
	"uuid"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testbalancer"
	"github.com/ballastdb/ballast/internal/testing/testbuild"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/tlsauth"
	"github.com/ballastdb/ballast/tests/internal/fixture"
)

// idleTime is how long idle clients get to learn new members. They ask every 3 s, and nothing shows
// what they know before a member fails.
const idleTime = 8 * time.Second

// payer is a driver that debits an account of its own.
type payer struct {
	*driver
	account string
}

// newPayers starts a payer for each library, with only these two addresses. Each has made a call.
func (s *shop) newPayers(t *testing.T, all []library, name string, timeout time.Duration, url, endpoint string) (payers []payer) {
	for _, l := range all {
		env := slices.Concat(s.env, []string{"BALLAST_URL=" + url, "BALLAST_ENDPOINTS=" + endpoint})
		payers = append(payers, payer{l.start(t, timeout, env...), name + "-" + l.name})
	}
	for _, p := range payers {
		s.open(t, p.account, "usd", 1_000_00, 0)
		must(t, until(t, p.account+" reaches the cluster", func(context.Context) error {
			return p.do(call{Call: "balance", Account: p.account}).is(done)
		}))
	}
	return payers
}

// debitAll lets all payers debit at once, and checks how each call ends.
func debitAll(t *testing.T, when string, payers []payer, outcomes ...string) {
	var calls sync.WaitGroup
	for _, p := range payers {
		calls.Go(func() {
			begun := time.Now()
			a := p.do(call{Call: "debit", Account: p.account, Amount: "1.00", Reference: "call"})
			t.Logf("%s: %s is %s after %v", when, p.account, a.Outcome, time.Since(begun).Round(time.Millisecond))
			if err := a.is(outcomes...); err != nil {
				t.Errorf("%s: %s: %v", when, p.account, err)
			}
		})
	}
	calls.Wait()
}

// TestCallersOutliveTheFirstHost gives callers and workers the address of a cluster's only member,
// with TLS and narrow credentials. The cluster grows while they are idle.
func TestCallersOutliveTheFirstHost(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	all := withJava(t, libraries(t))
	s := openShop(t, testcluster.Options{Idle: 2, TLS: true, SharedHosts: testbalancer.SharedHosts()})
	first := s.cluster.Member(1)
	balancer, err := testbalancer.Start(t.Context(), testbalancer.Options{Kind: testbalancer.TCP, Members: s.cluster.Members[:1]})
	must(t, err)
	t.Cleanup(func() { must(t, balancer.Close()) })
	direct := s.newPayers(t, all, "direct", 30*time.Second, "https://"+first.HTTPAddress, first.ClientAddress)
	balanced := s.newPayers(t, all, "balanced", 5*time.Second, "https://"+balancer.HTTPAddress, balancer.ClientAddress)
	awaitWorkers := s.startWorkers(t, first.ClientAddress)
	awaitWorkers()

	for _, m := range s.cluster.Members[1:] {
		must(t, s.cluster.Join(t.Context(), m, true))
	}
	time.Sleep(idleTime)
	must(t, first.Pause())
	debitAll(t, "the first host hangs", direct, done)
	awaitWorkers() // the first host has always led, so it has named no other leader
	must(t, first.Resume())
	time.Sleep(idleTime) // the callers return to the first host
	must(t, first.Kill())
	debitAll(t, "the first host is dead", direct, done)
	awaitWorkers()
	debitAll(t, "the balancer's only host is dead", balanced, notDone, unknown)
	for i := range all {
		s.awaitBalance(t, direct[i].account, "998.00")
		s.awaitBalance(t, balanced[i].account, "1000.00")
	}
}

// startWorkers starts a top-up worker, a webhook sink and an archiver with one endpoint. await
// gives them work, and waits until they have done it.
func (s *shop) startWorkers(t *testing.T, endpoint string) (await func()) {
	var received sync.Map
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // a worker repeats a request that was cut off
		received.Store(r.URL.Path+string(body), true)
		var event struct{ Data struct{ ID string } }
		_ = json.Unmarshal(body, &event) // only a top-up's answer is read
		fmt.Fprintf(w, `{"id": %q, "status": "succeeded"}`, event.Data.ID)
	}))
	t.Cleanup(service.Close)
	const secret = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"
	archive, ballast := t.TempDir(), filepath.Join(testbuild.Programs(t, "ballast", "ballastd"), "ballast")
	for role, args := range map[tlsauth.Role][]string{
		tlsauth.Writer:   {"topup", "worker", "--processor", service.URL},
		tlsauth.Reader:   {"sink", "webhook", "--url", service.URL + "/events", "--name", "events", "--kind=account_created", "--after=0"},
		tlsauth.Archiver: {"archive", "run", archive},
	} {
		files, err := s.cluster.Issue(role, args[0])
		must(t, err)
		env := append(fixture.CertificateEnv(files), "BALLAST_ENDPOINTS="+endpoint,
			"BALLAST_WEBHOOK_SECRET="+secret, "BALLAST_PROCESSOR_SECRET="+secret)
		fixture.Start(t, childproc.Spec{Path: ballast, Args: args, Env: env})
	}
	return func() {
		account := uuid.New().String()
		s.open(t, account, "usd", 1_00, 0)
		_, err := s.operator.SetTopUpPolicy(t.Context(), account, client.TopUpPolicy{Threshold: 5_00, Amount: 10_00})
		must(t, err)
		s.awaitBalance(t, account, "11.00")
		must(t, until(t, "the webhook arrives", func(context.Context) error {
			for request := range received.Range {
				if text := request.(string); strings.HasPrefix(text, "/events") && strings.Contains(text, account) {
					return nil
				}
			}
			return os.ErrNotExist
		}))
		before := newShell(t).run(".", ballast, "archive", "list", archive, "-o", "json")
		s.open(t, uuid.New().String(), "usd", 1_00, 0)
		must(t, until(t, "the archive grows", func(context.Context) error {
			if newShell(t).run(".", ballast, "archive", "list", archive, "-o", "json") == before {
				return os.ErrNotExist
			}
			return nil
		}))
	}
}

// standIn imitates a member's HTTP port. Every account has its number as the balance.
type standIn struct {
	*httptest.Server
	requests atomic.Int32
	// status is that of its answers, and others the members that it names.
	status atomic.Int32
	others atomic.Value
}

func newStandIn(t *testing.T, number int, secure bool) *standIn {
	m := &standIn{}
	m.status.Store(http.StatusOK)
	m.Server = httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		m.requests.Add(1)
		status := int(m.status.Load())
		if status != http.StatusOK {
			w.Header().Set("Content-Type", "application/problem+json")
			w.WriteHeader(status)
			code := map[int]string{http.StatusServiceUnavailable: "unavailable", http.StatusNotFound: "no_such_path"}[status]
			fmt.Fprintf(w, `{"status": %d, "code": %q, "detail": "scripted"}`, status, code)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Ballast-Other-Members", m.others.Load().(string))
		fmt.Fprintf(w, `{"available": "%d.00"}`, number)
	}))
	m.Config.ErrorLog = log.New(io.Discard, "", 0) // handshakes fail on purpose
	if secure {
		m.StartTLS()
	} else {
		m.Start()
	}
	t.Cleanup(m.Close)
	return m
}

// TestFallbacksAreTheLastChoice follows the libraries that speak HTTP from member to member.
func TestFallbacksAreTheLastChoice(t *testing.T) {
	t.Parallel()
	for _, l := range withJava(t, libraries(t)) {
		if !l.speaksHTTP() {
			continue
		}
		t.Run(l.name, func(t *testing.T) {
			t.Parallel()
			own, second, third := newStandIn(t, 1, true), newStandIn(t, 2, true), newStandIn(t, 3, true)
			plain, misnamed := newStandIn(t, 4, false), newStandIn(t, 5, true)
			others := []string{plain.URL, strings.Replace(misnamed.URL, "127.0.0.1", "localhost", 1), second.URL, third.URL}
			for _, m := range []*standIn{own, second, third, plain, misnamed} {
				m.others.Store(strings.Join(others, ","))
			}
			folder := t.TempDir()
			write(t, folder, "ca.crt", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: own.Certificate().Raw})))
			ca := filepath.Join(folder, "ca.crt")
			d := l.start(t, patience, "BALLAST_URL="+own.URL, "BALLAST_TOKEN=secret", "BALLAST_CA="+ca, "NODE_EXTRA_CA_CERTS="+ca)
			answeredBy := func(want string) error {
				if a := d.do(call{Call: "balance", Account: "ann"}); a.Available != want {
					return fmt.Errorf("got %+v, want %s", a, want)
				}
				return nil
			}
			must(t, answeredBy("1.00"))

			third.status.Store(http.StatusServiceUnavailable)
			own.status.Store(http.StatusServiceUnavailable)
			must(t, answeredBy("2.00"))
			third.status.Store(http.StatusOK)
			second.status.Store(http.StatusNotFound) // as the previous release answers a learned URL
			must(t, answeredBy("3.00"))
			own.status.Store(http.StatusOK)
			must(t, until(t, "the calls return", func(context.Context) error { return answeredBy("1.00") }))
			if plain.requests.Load()+misnamed.requests.Load() > 0 {
				t.Error("the token went to a host without TLS, or with the wrong certificate")
			}
		})
	}
}
