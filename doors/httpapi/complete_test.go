package httpapi_test

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/doors/httpapi"
)

// Everything that the command line can do to money can be done over HTTP.
func TestEverythingHasARoute(t *testing.T) {
	s := open(t)
	t.Run("caps, thresholds and closing", s.sub(testSettings))
	t.Run("partial and bounded", s.sub(testPartialAndBounded))
	t.Run("the past", s.sub(testPast))
	t.Run("usage", s.sub(testUsage))
	t.Run("a group uses what it makes", s.sub(testGroupUsesWhatItMakes))
	t.Run("defaults", s.sub(testDefaults))
	t.Run("a batch answers as single requests do", s.sub(testBatchIsLikeSingleRequests))
	t.Run("one key twice in a batch", s.sub(testBatchWithOneKeyTwice))
	t.Run("a batch whose results are lost", s.sub(testBatchWithLostResults))
	t.Run("a batch that was shed is not submitted again", s.sub(testShedBatch))
	t.Run("wrong batches", s.sub(testWrongBatches))
}

// funded opens an account with a balance of 100.00.
func (s *site) funded(id string) {
	s.t.Helper()
	s.account(id)
	s.want(200, "POST", "/v1/credits", `{"account": "`+id+`", "amount": "100"}`)
}

// inside returns the object at a path of names and list positions in an answer.
func inside(value any, path ...any) map[string]any {
	for _, step := range path {
		if name, is := step.(string); is {
			value = value.(map[string]any)[name]
		} else {
			value = value.([]any)[step.(int)]
		}
	}
	return value.(map[string]any)
}

func testSettings(s *site) {
	s.funded("capped")
	const path = "/v1/accounts/capped"
	s.want(200, "POST", path+"/caps", `{"caps": [{"limit": "5.00", "window": "1d"}]}`)
	s.has(inside(s.want(200, "GET", path, ""), "caps", 0, "cap"), "limit=5.00", "window=24h0m0s")
	s.has(s.want(422, "POST", "/v1/debits", `{"account": "capped", "amount": "6"}`), "code=velocity_exceeded", "available=5.00")
	s.has(s.want(400, "POST", path+"/caps", `{}`), "field=caps")
	s.has(s.want(400, "POST", path+"/caps", `{"caps": [{"window": "1d"}]}`), "field=caps[0].limit")
	s.want(200, "POST", path+"/caps", `{"caps": []}`)

	s.has(s.want(400, "POST", path+"/low-balance", `{}`), "field=threshold")
	s.want(200, "POST", path+"/low-balance", `{"threshold": "20"}`)
	s.has(s.want(422, "POST", path+"/close", ""), "code=not_empty")
	s.want(200, "POST", "/v1/debits", `{"account": "capped", "amount": "100"}`)
	s.has(s.want(200, "GET", path, ""), "low_balance=20.00", "low=true")
	s.want(200, "POST", path+"/low-balance", `{"threshold": "0"}`)
	s.want(200, "POST", path+"/close", "")
	s.has(s.want(200, "GET", path, ""), "low_balance=0.00", "closed=true")
}

func testPartialAndBounded(s *site) {
	s.funded("metered")
	bounded := func(status int, fields string) map[string]any {
		return s.want(status, "POST", "/v1/bounded-changes", `{"account": "metered", `+fields+`}`)
	}
	s.has(bounded(422, `"amount": "-98", "bound": "5"`), "code=bound_exceeded", "asked=98.00", "available=95.00")
	s.has(bounded(200, `"amount": "-98", "bound": "5", "partial": true`), "amount=95.00", "available=5.00")
	s.has(bounded(200, `"amount": "50", "bound": "30", "partial": true`), "amount=25.00", "available=30.00", "posted=<nil>")
	s.has(bounded(400, `"amount": "0", "bound": "30"`), "field=amount")
	s.has(bounded(400, `"amount": "-1"`), "field=bound")
	s.has(s.want(200, "POST", "/v1/partial-debits", `{"debit_account": "metered", "amount": "40"}`), "amount=30.00", "posted=0.00")
	s.says(s.want(400, "POST", "/v1/debits", `{"account": "metered", "amount": "40", "partial": true}`), "/v1/partial-debits")
}

func testPast(s *site) {
	s.funded("past")
	first := s.want(200, "POST", "/v1/debits", `{"account": "past", "amount": "10", "reference": "order-9"}`)
	s.want(200, "POST", "/v1/debits", `{"account": "past", "amount": "10"}`)
	s.want(422, "POST", "/v1/debits", `{"account": "past", "amount": "500", "reference": "order-9"}`)
	sequence := fmt.Sprint(first["sequence"])
	entry := inside(s.want(200, "GET", "/v1/entries/"+sequence, ""), "entry")
	s.has(entry, "kind=debit", "amount=10.00", "reference=order-9")
	s.want(404, "GET", "/v1/entries/1000000", "")

	const path = "/v1/accounts/past/past-balance?"
	s.has(s.want(200, "GET", path+"sequence="+sequence, ""), "posted=90.00")
	s.has(s.want(200, "GET", path+"time=2200-01-01T00:00:00Z", ""), "posted=80.00", "final=false")
	s.says(s.want(400, "GET", path+"time=2200-01-01T00:00:00Z&sequence="+sequence, ""), "not both")

	found := s.want(200, "GET", "/v1/find?text=order-9", "")
	s.has(inside(found, "entries", 0), "sequence="+sequence)
	s.has(inside(found, "refusals", 0, "result"), "code=insufficient_funds", "asked=500.00")
	s.has(inside(s.want(200, "GET", "/v1/accounts/past/refusals", ""), "refusals", 0), "reference=order-9")
	several := s.want(200, "GET", "/v1/balances?ids=past&ids=nobody", "")
	s.has(several, "unknown=[nobody]")
	s.has(inside(several, "accounts", 0), "posted=80.00")
}

func testGroupUsesWhatItMakes(s *site) {
	const signUp = `{"operations": [
		{"create_ledger": {"name": "mills", "asset": "USD", "scale": 3}},
		{"create_account": {"account": "new", "ledger": "mills", "floor": "-0.001"}},
		{"credit": {"account": "new", "amount": "1.005"}},
		{"hold": {"account": "new", "amount": "1"}},
		{"capture_hold": {"hold": "sign-up/4", "amount": "0.25"}}]}`
	for _, replayed := range []string{"false", "true"} {
		done := s.want(200, "POST", "/v1/groups", signUp, "Idempotency-Key", "sign-up")
		s.has(inside(done, "operations", 4), "amount_units=250", "posted=0.755", "replayed="+replayed)
	}
	const wrongOrder = `{"operations": [{"credit": {"account": "later", "amount": "1"}}, {"create_account": {"account": "later", ` +
		`"ledger": "usd"}}]}`
	s.has(s.want(404, "POST", "/v1/groups", wrongOrder), "code=unknown_account")

	// The scale of an account that a refused group would have made is not kept.
	s.want(422, "POST", "/v1/groups",
		`{"operations": [{"create_account": {"account": "later", "ledger": "mills"}}, {"debit": {"account": "later", "amount": "1"}}]}`)
	s.account("later")
	s.has(s.want(200, "POST", "/v1/credits", `{"account": "later", "amount": "1"}`), "amount_units=100")
}

// What the command line lets a person leave out may be left out here too.
func testDefaults(s *site) {
	s.account("default")
	const policy = "/v1/accounts/default/top-up-policy"
	s.want(200, "POST", policy, `{"threshold": "2", "amount": "10"}`)
	s.has(inside(s.want(200, "GET", policy, ""), "policy"), "back_off=1h0m0s", "key_lifetime=23h0m0s")
	s.has(s.want(400, "POST", policy, `{"threshold": "2", "amount": "10", "back_off": "0s"}`), "field=back_off")
	s.has(inside(s.want(200, "POST", "/v1/top-ups/lease", ""), "top_ups", 0), "account=default")
	s.want(200, "POST", policy, `{"off": true}`)

	s.funded("held")
	s.want(200, "POST", "/v1/holds", `{"account": "held", "amount": "1", "timeout": "2d"}`, "Idempotency-Key", "two-days")
	s.want(200, "POST", "/v1/holds/two-days/extend", "")
}

// Every property and parameter has a description, and none gives the units of the wire.
func TestEveryFieldIsDescribed(t *testing.T) {
	wireUnits := regexp.MustCompile(`(?i)unix|nanoseconds|minor units|2\^63`)
	count := 0
	check := func(at string, field map[string]any) {
		count++
		text, _ := field["description"].(string)
		if field["$ref"] == nil && (len(text) < 5 || text[0] == ' ') {
			t.Errorf("%s has no description", at)
		}
		if wireUnits.MatchString(text) && !strings.HasSuffix(at, "_units") {
			t.Errorf("%s: %q: reword the comment in the proto file, or add to jsonUnits or ownDescriptions", at, text)
		}
	}
	var walk func(at string, value any)
	walk = func(at string, value any) {
		switch v := value.(type) {
		case []any:
			for _, element := range v {
				if strings.HasSuffix(at, ".parameters") {
					check(fmt.Sprint(at, ".", inside(element)["name"]), inside(element))
				}
				walk(at, element)
			}
		case map[string]any:
			for name, child := range v {
				if strings.HasSuffix(at, ".properties") || strings.HasSuffix(at, ".schemas") {
					check(at+"."+name, inside(child))
				}
				walk(at+"."+name, child)
			}
		}
	}
	var all any
	must(t, json.Unmarshal(httpapi.Description(), &all))
	if walk("", all); count < 500 {
		t.Errorf("only %d fields were looked at", count)
	}
}
