package httpapi

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/callfailures"
	"github.com/ballastdb/ballast/internal/connlimit"
	"github.com/ballastdb/ballast/internal/fair"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
)

func TestABatchWaitsForItsTurnWhileItsCallerHasTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var causes []callfailures.Cause
		s := New(Config{
			Connect: func(string) (*client.Client, error) { return client.New([]string{"127.0.0.1:1"}) }, // never dialed
			Failed:  func(_ *http.Request, cause callfailures.Cause) { causes = append(causes, cause) },
			Logger:  hclog.NewNullLogger(),
		})
		defer s.Close(t.Context())
		s.places.batches.Turns = fair.New(fair.Limits{Size: 1, Reserve: 1, Share: 1})
		endTurn, _ := s.places.batches.Turns.TryTake("busy ", 1)
		post := func(host string, patience time.Duration, status int, after time.Duration) {
			t.Helper()
			ctx, cancel := context.WithCancel(t.Context())
			defer time.AfterFunc(patience, cancel).Stop()
			r := httptest.NewRequestWithContext(ctx, http.MethodPost, "/v1/batch", strings.NewReader("{}"))
			r.RemoteAddr = host + ":1"
			w, began := httptest.NewRecorder(), time.Now()
			if s.mux.ServeHTTP(w, r); w.Code != status || time.Since(began) != after {
				t.Errorf("got %d after %v, want %d after %v: %s", w.Code, time.Since(began), status, after, w.Body)
			}
		}
		const decoded, shed = http.StatusBadRequest, http.StatusTooManyRequests
		post("busy", time.Hour, shed, 5*time.Second)
		if !slices.Equal(causes, []callfailures.Cause{callfailures.Overloaded}) {
			t.Errorf("counted as %v", causes)
		}
		post("quiet", time.Hour, decoded, 0)
		for range 8 { // the door learns this timeout
			post("busy", 4*time.Second, shed, 4*time.Second)
		}
		post("busy", 4*time.Second, shed, 2*time.Second)
		time.Sleep(time.Minute) // and forgets it
		time.AfterFunc(3*time.Second, endTurn)
		post("busy", time.Hour, decoded, 3*time.Second)
	})
}

// newSingleTurnServer returns a door that decodes one batch at a time.
func newSingleTurnServer(t *testing.T) (*Server, *fair.Pool) {
	s := New(Config{
		Connect: func(string) (*client.Client, error) { return client.New([]string{"127.0.0.1:1"}) }, // never dialed
		Logger:  hclog.NewNullLogger(),
	})
	t.Cleanup(func() { _ = s.Close(context.Background()) })
	s.places.batches.Turns = fair.New(fair.Limits{Size: 1})
	return s, s.places.batches.Turns
}

// postBatch sends a batch that is answered without a cluster.
func postBatch(ctx context.Context, s *Server, host string) {
	r := httptest.NewRequestWithContext(ctx, http.MethodPost, "/v1/batch", strings.NewReader(`{"requests": [{}]}`))
	r.RemoteAddr = host + ":1"
	s.mux.ServeHTTP(httptest.NewRecorder(), r)
}

// If fewer batches were answered than decoded, their callers would time out after the work is done.
func TestEachRoundOfTurnsAnswersABatchOfEachHost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, turns := newSingleTurnServer(t)
		var answered atomic.Int64
		endTurn, _ := turns.TryTake("test", 1)
		for _, host := range []string{"a", "b", "c"} {
			go func() {
				postBatch(t.Context(), s, host)
				answered.Add(1)
			}()
		}
		for round, want := range []int64{0, 3} {
			synctest.Wait()
			time.AfterFunc(time.Millisecond, endTurn)
			endTurn, _ = turns.Take(t.Context(), "test")
			if synctest.Wait(); answered.Load() != want {
				t.Errorf("%d batches are answered after round %d, want %d", answered.Load(), round, want)
			}
		}
		endTurn()
	})
}

// pipes is a listener that accepts the connections in its channel.
type pipes struct {
	net.Listener
	next chan net.Conn
}

func (p pipes) Accept() (net.Conn, error) {
	if conn, open := <-p.next; open {
		return conn, nil
	}
	return nil, net.ErrClosed
}

func (p pipes) Close() error {
	close(p.next)
	return nil
}

func TestAHostWhoseBatchesWaitGetsNoNewConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, turns := newSingleTurnServer(t)
		incoming := pipes{next: make(chan net.Conn, 1)}
		port := connlimit.New(incoming, "http", 100, hclog.NewNullLogger())
		port.EnableQueue(func(_, _ string) {})
		defer port.Close()
		connect := func() net.Addr {
			_, far := net.Pipe()
			incoming.next <- far
			conn, err := port.Accept()
			testcheck.Must(t, err)
			return conn.LocalAddr()
		}
		for range 20 {
			connect()
		}
		for _, waits := range []time.Duration{0, time.Second} {
			endTurn, _ := turns.TryTake("test", 1)
			time.AfterFunc(waits, endTurn)
			postBatch(context.WithValue(t.Context(), http.LocalAddrContextKey, connect()), s, "a")
			began := time.Now()
			if connect(); (time.Since(began) > 0) != (waits > 0) {
				t.Errorf("a batch has waited for %v, and a new connection for %v", waits, time.Since(began))
			}
		}
	})
}
