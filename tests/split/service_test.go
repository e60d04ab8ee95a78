package split

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
)

// service is the shop's receiver of webhooks, and its payment processor. Each cluster's workers
// call it under their side's name. The processor has no idempotency keys, so every charge counts.
type service struct {
	t   *testing.T
	url string
	// answers lets the processor answer for a slow card.
	answers map[string]func()
	waits   map[string]chan struct{}

	mu            sync.Mutex
	switched      bool
	seen          map[string]bool   // the ids of events
	charges       map[string]string // the status of each top-up
	cards, events map[string][]string
}

func startService(t *testing.T) *service {
	s := &service{
		t: t, answers: map[string]func(){}, waits: map[string]chan struct{}{},
		seen: map[string]bool{}, charges: map[string]string{}, cards: map[string][]string{}, events: map[string][]string{},
	}
	mux := http.NewServeMux()
	mux.HandleFunc("POST /{side}/events", s.receive)
	mux.HandleFunc("POST /{side}/pay/{call}", s.pay)
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	s.url = server.URL
	for _, account := range []string{"eu-slow", "us-slow"} {
		wait := make(chan struct{})
		s.waits[account], s.answers[account] = wait, sync.OnceFunc(func() { close(wait) })
		t.Cleanup(s.answers[account])
	}
	return s
}

func (s *service) answer(account string) { s.answers[account]() }

func (s *service) noteSwitch() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.switched = true
}

// request has the fields of an event, and those of a top-up.
type request struct {
	Type string
	Data struct {
		ID, Ledger, Account, Amount string
		Credit                      string `json:"credit_account"`
		Debit                       string `json:"debit_account"`
	}
}

// read decodes a request, and expects it from the side that has its ledger.
func (s *service) read(r *http.Request) (body request) {
	if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
		s.t.Error(err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if hasMoved := s.switched && body.Data.Ledger == "eu"; hasMoved != (r.PathValue("side") == "new") {
		s.t.Errorf("the %s cluster has sent %+v", r.PathValue("side"), body)
	}
	return body
}

func (s *service) receive(_ http.ResponseWriter, r *http.Request) {
	event := s.read(r)
	account := event.Data.Credit
	if account == "" || strings.HasPrefix(account, "@") {
		account = event.Data.Debit
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if id := r.Header.Get("webhook-id"); !s.seen[id] {
		s.seen[id] = true
		s.events[account] = append(s.events[account], event.Type+" "+event.Data.Amount)
	}
}

func (s *service) pay(w http.ResponseWriter, r *http.Request) {
	topUp := s.read(r).Data
	if wait := s.waits[topUp.Account]; wait != nil {
		<-wait
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if r.PathValue("call") == "charge" {
		s.charges[topUp.ID] = "succeeded"
		if strings.HasSuffix(topUp.Account, declinedDigit) {
			s.charges[topUp.ID] = "declined"
		}
		s.cards[topUp.Account] = append(s.cards[topUp.Account], topUp.Amount+" "+s.charges[topUp.ID])
	}
	status, isKnown := s.charges[topUp.ID]
	if !isKnown {
		status = "not_found"
	}
	fmt.Fprintf(w, `{"id": %q, "status": %q, "reference": "pi"}`, topUp.ID, status)
}

// records returns copies of what each customer's card was charged, and of the events.
func (s *service) records() (cards, events map[string][]string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	cards, events = map[string][]string{}, map[string][]string{}
	for account, lines := range s.cards {
		cards[account] = slices.Clone(lines)
	}
	for account, lines := range s.events {
		events[account] = slices.Clone(lines)
	}
	return cards, events
}
