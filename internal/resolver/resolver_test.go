package resolver

import (
	"context"
	"errors"
	"maps"
	"net"
	"slices"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"go.uber.org/goleak"

	"github.com/ballastdb/ballast/internal/wait"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// nameServer gives every name the same answer after a delay. Without addresses it fails.
type nameServer struct {
	mu      sync.Mutex
	delay   time.Duration
	ips     []string
	lookups int
}

func (s *nameServer) set(delay time.Duration, ips ...string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.delay, s.ips = delay, ips
}

func (s *nameServer) lookUp(ctx context.Context, host string) (found []net.IPAddr, _ error) {
	s.mu.Lock()
	delay, ips := s.delay, s.ips
	s.lookups++
	s.mu.Unlock()
	if err := wait.For(ctx, delay); err != nil {
		return nil, err
	}
	for _, ip := range ips {
		found = append(found, net.IPAddr{IP: net.ParseIP(ip)})
	}
	if found == nil {
		return nil, &net.DNSError{Name: host, Err: "server misbehaving"}
	}
	return found, nil
}

func newResolver(saved map[string][]string) (*Resolver, *nameServer) {
	r, dns := New(saved, hclog.NewNullLogger()), &nameServer{}
	r.lookUp = dns.lookUp
	return r, dns
}

// expect checks the addresses of the name "a", and how long they took.
func expect(t *testing.T, r *Resolver, after time.Duration, want ...string) {
	t.Helper()
	began := time.Now()
	got, err := r.resolve(t.Context(), "a", slowLookup)
	if took := time.Since(began); err != nil || !slices.Equal(got, want) || took != after {
		t.Fatalf("got %v, %v after %s; want %v after %s", got, err, took, want, after)
	}
}

func TestDNSComesFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, dns := newResolver(map[string][]string{"a": {"10.0.0.1"}})
		dns.set(time.Millisecond, "10.0.0.2")
		expect(t, r, time.Millisecond, "10.0.0.2")
		dns.set(time.Millisecond)
		expect(t, r, time.Millisecond, "10.0.0.2")
	})
}

// With one dead name server of two, every lookup succeeds, but only after 5 s.
func TestASlowLookupDelaysOnceAndStillCounts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, dns := newResolver(map[string][]string{"a": {"10.0.0.1"}})
		dns.set(5*time.Second, "10.0.0.2")
		expect(t, r, slowLookup, "10.0.0.1")
		expect(t, r, 0, "10.0.0.1")
		time.Sleep(5 * time.Second)
		expect(t, r, slowLookup, "10.0.0.2")
		time.Sleep(5 * time.Second)
		synctest.Wait()
		if dns.lookups != 2 {
			t.Errorf("%d lookups, want 2", dns.lookups)
		}
	})
}

func TestAnUnknownNameWaitsForDNS(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, dns := newResolver(nil)
		var failure *net.DNSError
		if _, err := r.Listen("a:1"); !errors.As(err, &failure) {
			t.Fatalf("without DNS: %v", err)
		}
		dns.set(5*time.Second, "10.0.0.1")
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := r.Dial(ctx, "a:1"); !errors.As(err, &failure) || !errors.Is(err, context.DeadlineExceeded) {
			t.Fatalf("with slow DNS: %v", err)
		}
		expect(t, r, 4*time.Second, "10.0.0.1")
	})
}

// A listener keeps its address for the whole run, and the old address may still be on this machine.
func TestListenWaitsForASlowAnswerOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, dns := newResolver(map[string][]string{"a": {"::1"}})
		dns.set(5*time.Second, "127.0.0.1")
		for _, want := range []time.Duration{5 * time.Second, slowLookup} {
			began := time.Now()
			listener, err := r.Listen("a:0")
			if err != nil {
				t.Fatal(err)
			}
			listener.Close()
			if host, _, _ := net.SplitHostPort(listener.Addr().String()); host != "127.0.0.1" || time.Since(began) != want {
				t.Errorf("it listens at %s after %s, want the new address after %s", host, time.Since(began), want)
			}
		}
		time.Sleep(lookupTimeout)
	})
}

func TestRefreshSavesNamesThatWereNeverDialled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, dns := newResolver(map[string][]string{"removed": {"10.0.0.9"}})
		dns.set(0, "10.0.0.1")
		saves := make(chan map[string][]string)
		full := true
		go r.Refresh(t.Context(), func() []string { return []string{"a:1", "10.0.0.7:1", ":1", ""} }, func(known map[string][]string) error {
			if full {
				full = false
				return syscall.ENOSPC
			}
			saves <- known
			return nil
		})
		expectSaved := func(want map[string][]string) {
			t.Helper()
			if got := <-saves; !maps.EqualFunc(got, want, slices.Equal) {
				t.Fatalf("saved %v, want %v", got, want)
			}
		}
		expectSaved(map[string][]string{"a": {"10.0.0.1"}, "removed": {"10.0.0.9"}})
		dns.set(0, "10.0.0.2")
		expectSaved(map[string][]string{"a": {"10.0.0.2"}, "removed": {"10.0.0.9"}})
		dns.set(0)
		expectSaved(map[string][]string{"a": {"10.0.0.2"}})
	})
}

func TestTheAddressThatWorkedOutlastsAWrongAnswer(t *testing.T) {
	r, dns := newResolver(nil)
	dns.set(0, "::1", "127.0.0.1")
	listener, err := r.Listen("own:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	_, port, _ := net.SplitHostPort(listener.Addr().String())
	dial := func() error {
		conn, err := r.Dial(t.Context(), "a:"+port)
		<-r.names["a"].latest.done
		if err == nil {
			conn.Close()
		}
		return err
	}
	if err := dial(); err != nil {
		t.Fatalf("the second address was not tried: %v", err)
	}
	dns.set(0, "::1")
	_ = dial() // it passes only if this machine is too busy to answer the lookup in time
	dns.set(0)
	if err := dial(); err != nil {
		t.Fatalf("the address that worked was not tried: %v", err)
	}

	// An early election starts only on this error.
	listener.Close()
	r, _ = newResolver(map[string][]string{"a": {"127.0.0.1"}})
	if err := dial(); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Fatalf("a closed port: %v", err)
	}
}

func TestWithoutMemoryOnlyACurrentAnswerIsUsed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, dns := NewWithoutMemory(), &nameServer{}
		r.lookUp = dns.lookUp
		dns.set(5*time.Second, "10.0.0.1")
		ctx, cancel := context.WithTimeout(t.Context(), 4900*time.Millisecond)
		defer cancel()
		if got, err := r.resolve(ctx, "a", slowLookup); err == nil {
			t.Fatalf("got %v before the answer", got)
		}
		time.Sleep(500 * time.Millisecond) // the answer arrives between two attempts
		expect(t, r, slowLookup, "10.0.0.1")
		r.CancelLookups()

		r.names["a"].worked = "10.0.0.1"
		time.Sleep(freshFor)
		dns.set(0)
		if got, err := r.resolve(t.Context(), "a", slowLookup); err == nil {
			t.Fatalf("the old addresses %v are used", got)
		}
	})
}

func TestTheNextNameServerIsAskedIfTheFirstIsSlow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, first := newResolver(nil)
		second := &nameServer{}
		r.lookUp, r.forgets = hedged(first.lookUp, second.lookUp), true
		first.set(nextServerAfter/2, "10.0.0.1")
		second.set(0, "10.0.0.2")
		expect(t, r, nextServerAfter/2, "10.0.0.1")

		time.Sleep(time.Minute)
		first.set(5*time.Second, "10.0.0.1")
		expect(t, r, nextServerAfter, "10.0.0.2")

		time.Sleep(time.Minute)
		second.set(0)
		expect(t, r, 5*time.Second, "10.0.0.1")
	})
}

func TestAddressFamiliesTakeTurns(t *testing.T) {
	ips := []string{"fd00::1", "fd00::2", "fd00::3", "10.0.0.1", "10.0.0.2"}
	if got := alternateFamilies(ips); !slices.Equal(got, []string{"fd00::1", "10.0.0.1", "fd00::2", "10.0.0.2", "fd00::3"}) {
		t.Errorf("the order is %v", got)
	}
	if got := alternateFamilies(ips[3:]); !slices.Equal(got, ips[3:]) {
		t.Errorf("the order of one family is %v", got)
	}
}

// With "options rotate", each question begins at another name server.
func TestEachNameServerGetsOneLookupInAnyOrder(t *testing.T) {
	var servers nameServers
	var asked []string
	for lookup, order := range [][]string{{"b", "c", "a"}, {"a", "b", "c"}, {"c", "a", "b"}} {
		for _, server := range order {
			if servers.number(server) == lookup {
				asked = append(asked, server)
			}
		}
	}
	if !slices.Equal(asked, []string{"b", "c", "a"}) {
		t.Errorf("the lookups asked %v", asked)
	}
}
