package httpapi_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/feature"
)

func TestATopUpWithAPrice(t *testing.T) {
	s := openAt(t, feature.OldestServed)
	s.funded("ann")
	const policy = "/v1/accounts/ann/top-up-policy"
	s.want(200, "POST", policy, `{"threshold": "150", "amount": "55", "price": "7000", "currency": "JPY"}`)
	s.want(200, "POST", policy, `{"threshold": "151", "amount": "55", "replace": true}`)
	s.has(s.want(422, "POST", policy, `{"threshold": "151", "amount": "56", "replace": true}`), "code=conflicting_terms")
	s.has(s.want(400, "POST", policy, `{"price": "0", "merge": true}`), "field=price")

	lease := func(body string) string { return fmt.Sprint(s.want(200, "POST", "/v1/top-ups/lease", body)) }
	if leased := lease(`{}`); strings.Contains(leased, "ann") {
		t.Errorf("a lease that does not ask for prices gets %s", leased)
	}
	if leased := lease(`{"priced": true}`); !strings.Contains(leased, "currency:JPY") || !strings.Contains(leased, "price:7000 ") {
		t.Errorf("a lease that asks for prices gets %s", leased)
	}
	s.want(200, "POST", policy, `{"remove": ["price"], "merge": true}`)
	if read := fmt.Sprint(s.want(200, "GET", policy, "")); strings.Contains(read, "price") {
		t.Errorf("after the removal, the policy is %s", read)
	}
}

func TestAPolicyThatIsSentBackKeepsWhatItsPriceBuys(t *testing.T) {
	s := openAt(t, feature.OldestServed)
	s.funded("ann")
	const path = "/v1/accounts/ann/top-up-policy"
	s.want(200, "POST", path, `{"threshold": "1", "amount": "55", "price": "7000", "currency": "JPY"}`)
	sendBack := func(status int, changes map[string]any) {
		t.Helper()
		policy := s.want(200, "GET", path, "")["policy"].(map[string]any)
		for field, value := range changes {
			policy[field] = value
			delete(policy, field+"_units")
		}
		body, err := json.Marshal(policy)
		if err != nil {
			t.Fatal(err)
		}
		if a := s.ask("POST", path, string(body)); a.status != status {
			t.Errorf("with %v, the answer is %d: %s", changes, a.status, a.body)
		}
	}
	sendBack(400, map[string]any{"amount": "5000"})
	sendBack(200, map[string]any{"threshold": "2"})
	sendBack(200, map[string]any{"price": "8000"})
	sendBack(200, map[string]any{"amount": "110", "price": "15000"})
	s.want(200, "POST", path, `{"threshold": "1", "amount": "120", "price": "15000", "currency": "JPY"}`)
	s.want(200, "POST", path, `{"off": true}`)
	sendBack(200, nil)
	sendBack(400, map[string]any{"off": false, "amount": "5000"})
}
