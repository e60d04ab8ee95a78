//go:build lab

package containers

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
)

// shop receives events at /mail and /crm, and charges cards at /pay. Each has its own secret.
type shop struct {
	mu sync.Mutex
	// deliveries counts by receiver and id of the event, and charges by id of the top-up.
	deliveries map[string]map[string]int
	charges    map[string]int
	// customers have one top-up each.
	customers int
}

func keyOf(receiver string) []byte { return fmt.Appendf(nil, "%32s", receiver) }

func secretOf(receiver string) string {
	return "whsec_" + base64.StdEncoding.EncodeToString(keyOf(receiver))
}

// openShop listens on port 8099 of the sandbox.
func openShop(t *testing.T) *shop {
	t.Helper()
	s := &shop{deliveries: map[string]map[string]int{"mail": {}, "crm": {}}, charges: map[string]int{}}
	listener, err := net.Listen("tcp", ":8099")
	must(t, err)
	server := &http.Server{Handler: s, ReadHeaderTimeout: time.Minute}
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(func() { server.Close() })
	return s
}

func (s *shop) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	receiver, _, _ := strings.Cut(r.URL.Path[1:], "/")
	body, _ := io.ReadAll(r.Body) // a part of it fails the signature
	mac := hmac.New(sha256.New, keyOf(receiver))
	fmt.Fprintf(mac, "%s.%s.%s", r.Header.Get("webhook-id"), r.Header.Get("webhook-timestamp"), body)
	var request struct {
		Type string
		Data struct{ ID string }
	}
	if r.Header.Get("webhook-signature") != "v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil)) || json.Unmarshal(body, &request) != nil {
		w.WriteHeader(http.StatusUnauthorized)
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if receiver != "pay" {
		s.deliveries[receiver][r.Header.Get("webhook-id")]++
		return
	}
	if request.Type == "top_up.charge" {
		s.charges[request.Data.ID]++
	}
	status := map[bool]string{true: "succeeded", false: "not_found"}[s.charges[request.Data.ID] > 0]
	fmt.Fprintf(w, `{"id": %q, "status": %q}`, request.Data.ID, status)
}

// withTopUps gives a new customer a top-up four times a second while fault runs.
func (s *shop) withTopUps(t *testing.T, c *client.Client, fault func()) {
	t.Helper()
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer stop()
	running.Go(func() {
		for pace := time.Tick(250 * time.Millisecond); ctx.Err() == nil; <-pace {
			account := fmt.Sprint("customer-", s.customers)
			_, err := c.CreateAccount(t.Context(), account, "usd", client.Limits{})
			if err == nil {
				_, err = c.SetTopUpPolicy(t.Context(), account, client.TopUpPolicy{Threshold: 1, Amount: 5, Payment: "card"})
			}
			if err != nil {
				t.Errorf("%s: %v", account, err)
				return
			}
			s.customers++
		}
	})
	fault()
}

// check waits until a receiver has so many events, and every customer's card is charged. No
// card may be charged twice. A sink that stops gives up the request that it is sending, so each
// stop may repeat one event. A position that was not saved would repeat many more.
func (s *shop) check(t *testing.T, receiver string, events int) {
	t.Helper()
	until(t, "all has arrived", func(context.Context) error {
		s.mu.Lock()
		defer s.mu.Unlock()
		if len(s.deliveries[receiver]) != events || len(s.charges) != s.customers {
			return fmt.Errorf("%s has %d of %d events, and %d of %d cards are charged",
				receiver, len(s.deliveries[receiver]), events, len(s.charges), s.customers)
		}
		return nil
	})
	s.mu.Lock()
	defer s.mu.Unlock()
	const stops = 8
	if got := repeats(s.deliveries[receiver]); got > stops || repeats(s.charges) > 0 {
		t.Errorf("%d events and %d charges were repeated", got, repeats(s.charges))
	}
	t.Logf("%s has %d events with %d repeats, and %d cards are charged", receiver, events, repeats(s.deliveries[receiver]), s.customers)
}

func repeats(counts map[string]int) (sum int) {
	for _, times := range counts {
		sum += times - 1
	}
	return sum
}
