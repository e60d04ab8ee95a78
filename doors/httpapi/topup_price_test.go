package httpapi_test

import (
	"fmt"
	"strings"
	"testing"
)

func TestATopUpWithAPrice(t *testing.T) {
	s := openAt(t, 11)
	s.funded("ann")
	const policy = "/v1/accounts/ann/top-up-policy"
	s.want(200, "POST", policy, `{"threshold": "9000", "amount": "55", "price": "7000", "currency": "JPY"}`)
	s.want(200, "POST", policy, `{"threshold": "9001", "amount": "55"}`)
	s.has(s.want(422, "POST", policy, `{"threshold": "9001", "amount": "56"}`), "code=conflicting_terms")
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
