package httpapi

import (
	"context"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/callfailures"
	"github.com/ballastdb/ballast/internal/fair"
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
