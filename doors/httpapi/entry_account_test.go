package httpapi_test

import (
	"bufio"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"testing"
)

type feedEntry struct {
	Kind, Account string
	DueTime       string `json:"due_time"`
	Grant         struct {
		ExpiresAt string `json:"expires_at"`
	}
}

// feedUntil reads the feed from its beginning, until it has so many entries of a kind.
func (s *site) feedUntil(n int, kind string) (entries []feedEntry) {
	s.t.Helper()
	request, err := http.NewRequestWithContext(s.t.Context(), http.MethodGet, s.url+"/v1/feed", nil)
	must(s.t, err)
	response, err := s.own.Do(request)
	must(s.t, err)
	defer response.Body.Close()
	for lines := bufio.NewReader(response.Body); n > 0; {
		line, err := lines.ReadBytes('\n')
		must(s.t, err)
		var part struct{ Entries []feedEntry }
		must(s.t, json.Unmarshal(line, &part))
		for _, e := range part.Entries {
			entries = append(entries, e)
			if e.Kind == kind {
				n--
			}
		}
	}
	return entries
}

// FuzzWebhookEvent shows that webhooks and brokers get the same entries as the feed.
func TestOneFieldNamesTheAccountOfEveryEntry(t *testing.T) {
	s := open(t)
	post := func(path, body string, headers ...string) { s.want(200, "POST", "/v1/"+path, body, headers...) }
	s.funded("source")
	post("accounts", `{"account": "ann", "ledger": "usd"}`)
	post("accounts", `{"account": "key", "parent": "ann"}`)
	post("accounts/key/caps", `{"calendar_caps": [{"period": "total", "limit": "2.00", "alerts": [50]}]}`)
	post("accounts/ann/allowance", `{"amount": "2.00", "every": "30d", "alerts": [50]}`)
	post("accounts/ann/low-balance", `{"threshold": "1.00"}`)
	post("holds", `{"account": "key", "amount": "2.00"}`, "Idempotency-Key", "job")
	post("holds/job/capture", `{}`, "Idempotency-Key", "capture")
	post("accounts/ann/top-up-policy", `{"threshold": "1.00", "amount": "5.00", "source_account": "source"}`)
	leased := s.want(200, "POST", "/v1/top-ups/lease", `{"worker": "w"}`)["top_ups"].([]any)[0].(map[string]any)
	post(fmt.Sprint("top-ups/", leased["id"], "/settle"), `{"outcome": "succeeded", "lease": 1, "reference": "payment"}`)
	dispute := s.want(200, "POST", "/v1/chargebacks", fmt.Sprintf(`{"payment": %q, "amount": "1.00"}`, leased["id"]))
	post("reversals", fmt.Sprintf(`{"sequence": %v}`, dispute["sequence"]))
	post("refunds", `{"charge": "capture"}`)
	post("transfers", `{"debit_account": "ann", "credit_account": "source", "amount": "1.00"}`)
	post("grants", `{"account": "ann", "amount": "3.00", "free": true, "expires_in": "2s", "warn": "1h"}`)
	post("debits", `{"account": "ann", "amount": "1.00"}`, "Idempotency-Key", "early")
	s.feedUntil(1, "grant_expired")
	post("refunds", `{"charge": "early"}`)

	kinds := map[string][]string{}
	var endsGrant []bool
	for _, e := range s.feedUntil(2, "grant_expired") {
		if !slices.Contains(kinds[e.Account], e.Kind) {
			kinds[e.Account] = append(kinds[e.Account], e.Kind)
		}
		if e.Kind == "grant_expired" {
			endsGrant = append(endsGrant, e.DueTime == e.Grant.ExpiresAt)
		}
	}
	want := map[string]string{
		"@usd/credits": "[ledger_created]", "@usd/expired": "[account_created]", "alice": "[account_created]",
		"source": "[account_created credit]",
		"key":    "[account_created velocity_set hold_created hold_captured cap_alert reversal]",
		"ann": "[account_created allowance_set allowance_granted low_balance_set low_balance allowance_alert top_up_policy_set top_up_opened " +
			"top_up_leased top_up_succeeded balance_recovered chargeback reversal transfer grant_created grant_ending debit grant_expired]",
	}
	if !maps.EqualFunc(kinds, want, func(got []string, want string) bool { return fmt.Sprint(got) == want }) {
		t.Errorf("the kinds of entries by account are %v", kinds)
	}
	// The manual tells the end of a trial from a late refund in this way.
	if !slices.Equal(endsGrant, []bool{true, false}) {
		t.Errorf("due_time is the grant's end: %v", endsGrant)
	}
}
