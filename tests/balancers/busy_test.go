package balancers

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/testbalancer"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// fakes are three members whose load the test decides.
type fakes struct {
	members []*testcluster.Member
	// busy makes the callers' ports drop all handshakes.
	busy       atomic.Bool
	handshakes atomic.Int64 // at all ports
	// A POST is counted in held, and is answered after release.
	held    atomic.Int64
	release func()
}

func startFakes(t *testing.T) *fakes {
	released, release := context.WithCancel(t.Context())
	f := &fakes{release: release}
	files := certify(t, testbalancer.SharedHosts()...)
	pair, err := tls.LoadX509KeyPair(files.Certificate, files.Key)
	must(t, err)
	listen := func(forCallers bool) string {
		s := httptest.NewUnstartedServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodPost {
				f.held.Add(1)
				<-released.Done()
			}
		}))
		s.Config.ErrorLog = log.New(io.Discard, "", 0)
		s.TLS = &tls.Config{Certificates: []tls.Certificate{pair}, GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
			f.handshakes.Add(1)
			if forCallers && f.busy.Load() {
				return nil, errors.New("busy")
			}
			return nil, nil
		}}
		s.StartTLS()
		t.Cleanup(s.Close)
		return s.Listener.Addr().String()
	}
	for range 3 {
		f.members = append(f.members, &testcluster.Member{
			TLS: files, OperatorAddress: listen(false), HTTPAddress: listen(true), ClientAddress: listen(true), RedisAddress: listen(true),
		})
	}
	return f
}

func awaitCount(t *testing.T, what string, count *atomic.Int64, want int64) {
	t.Helper()
	until(t, what, func(context.Context) error {
		if got := count.Load(); got < want {
			return fmt.Errorf("%d of %d", got, want)
		}
		return nil
	})
}

func TestBusyMembersAreNotRemoved(t *testing.T) {
	eachKind(t, func(t *testing.T, kind string) {
		f := startFakes(t)
		f.busy.Store(true)
		b := start(t, kind, f.members)
		if kind == testbalancer.HAProxy {
			awaitCount(t, "each member is checked twice", &f.handshakes, 6)
		}
		for range f.members {
			// 429 would promise that nothing was done, and nginx cannot know that after it has
			// tried a member.
			if err := b.ready(t.Context()); err == nil || strings.HasPrefix(err.Error(), "429") {
				t.Fatalf("a call whose handshake was dropped: %v", err)
			}
		}
		f.busy.Store(false)
		must(t, b.ready(t.Context()))
	})
}

func TestConnectionsAreBounded(t *testing.T) {
	const limit = 3 * 2
	smaller := map[string][]string{testbalancer.HAProxy: {"maxconn 2000", "maxconn 2"}, testbalancer.Nginx: {"max_conns=128", "max_conns=1"}}
	eachKind(t, func(t *testing.T, kind string) {
		f := startFakes(t)
		b := start(t, kind, f.members, smaller[kind]...)
		var calls sync.WaitGroup
		defer calls.Wait()
		defer f.release()
		for range limit {
			calls.Go(func() {
				if _, err := b.call(t.Context(), http.MethodPost, "/v1/debits", "{}"); err != nil {
					t.Errorf("a call within the limit: %v", err)
				}
			})
		}
		awaitCount(t, "the members have the calls", &f.held, limit)
		answer, err := b.call(t.Context(), http.MethodPost, "/v1/debits", "{}")
		if err == nil || errors.Is(err, context.DeadlineExceeded) || f.held.Load() != limit {
			t.Fatalf("the members have %d calls, and the last call returns %v", f.held.Load(), err)
		}
		shed := strings.HasPrefix(err.Error(), `429 Too Many Requests, Retry-After "1"`) && strings.Contains(answer, `"code":"busy"`)
		if kind == testbalancer.Nginx && !shed {
			t.Errorf("want the answer of a busy member, got %v", err)
		}
	})
}

func TestLogsKeepNoLabel(t *testing.T) {
	eachKind(t, func(t *testing.T, kind string) {
		f := startFakes(t)
		f.busy.Store(true)
		b := start(t, kind, f.members)
		for _, path := range []string{"/v1/accounts?label=name=Annabel", "/console/?q=Annabel", "/readyz"} {
			if _, err := b.call(t.Context(), http.MethodGet, path, ""); err == nil {
				t.Fatalf("%s has succeeded", path)
			}
		}
		logged := read(t, filepath.Join(b.dir, "log"))
		if strings.Contains(logged, "Annabel") || kind == testbalancer.Nginx && !strings.Contains(logged, "GET /readyz") {
			t.Errorf("want no label, and nginx's reason for /readyz, in\n%s", logged)
		}
	})
}
