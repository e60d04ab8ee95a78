package httpapi_test

import (
	"fmt"
	"strings"
	"testing"
)

func TestMoneyMovesOnlyWithAKey(t *testing.T) {
	s := open(t)
	s.want(200, "POST", "/v1/accounts", `{"account": "bob", "ledger": "usd"}`, noKey...)
	s.want(200, "POST", "/v1/credits", `{"account": "alice", "amount": "10"}`, "Idempotency-Key", "paid")
	s.want(200, "POST", "/v1/debits", `{"account": "alice", "amount": "1", "reference": "run"}`, "Idempotency-Key", "used")
	s.want(200, "POST", "/v1/holds", `{"account": "alice", "amount": "2"}`, "Idempotency-Key", "job")
	s.want(200, "POST", "/v1/grants", `{"account": "bob", "amount": "2"}`, "Idempotency-Key", "pack")
	const one = `{"account": "alice", "amount": "1"}`
	const group = `{"operations": [{"create_account": {"account": "cid", "ledger": "usd"}}, {"debit": ` + one + `}]}`
	for path, body := range map[string]string{
		"/v1/credits": one, "/v1/debits": one, "/v1/charges": one, "/v1/holds": one, "/v1/grants": one, "/v1/payouts": one,
		"/v1/write-offs":                      one,
		"/v1/groups":                          group,
		"/v1/transfers":                       `{"debit_account": "alice", "credit_account": "bob", "amount": "1"}`,
		"/v1/partial-debits":                  `{"debit_account": "alice", "amount": "1"}`,
		"/v1/bounded-changes":                 `{"account": "alice", "amount": "1", "bound": "100"}`,
		"/v1/refunds":                         `{"charge": "used"}`,
		"/v1/reversals":                       `{"sequence": 5}`,
		"/v1/chargebacks":                     `{"payment": "paid"}`,
		"/v1/holds/job/capture":               `{}`,
		"/v1/grants/pack/revoke":              `{}`,
		"/v1/accounts/alice/allowance":        `{"amount": "1", "every": "month"}`,
		"/v1/accounts/alice/caps/extra":       `{"amount": "1", "period": "month"}`,
		"/v1/accounts/alice/reference-refund": `{"reference": "run"}`,
	} {
		for _, headers := range [][]string{noKey, {"Idempotency-Key", ""}, {"Idempotency-Key", `""`}} {
			s.has(s.want(400, "POST", path, body, headers...), "field=Idempotency-Key")
		}
	}
	s.has(s.want(200, "GET", "/v1/accounts/alice", ""), "posted=9.00", "held=2.00")

	s.want(400, "POST", "/v1/holds/job/void", `{}`, "Idempotency-Key", "")
	s.want(200, "POST", "/v1/preview", group, noKey...)
	s.want(200, "POST", "/v1/accounts/alice/reference-refund/preview", `{"reference": "run"}`, noKey...)
	for range 2 { // the hold gives the charge its id
		s.want(200, "POST", "/v1/charges", `{"account": "alice", "amount": "1", "hold": "job"}`, noKey...)
	}
	s.has(s.want(200, "GET", "/v1/accounts/alice", ""), "posted=8.00")
}

func TestALongDurationMustNotLookLikeMonths(t *testing.T) {
	s := open(t)
	s.want(200, "POST", "/v1/grants", `{"account": "alice", "amount": "1", "expires_in": "1m0s"}`, "Idempotency-Key", "pack")
	const policy, terms = "/v1/accounts/alice/top-up-policy", `{"threshold": "1", "amount": "5", "merge": true, `
	for _, c := range []struct{ path, body string }{
		{"/v1/grants", `{"account": "alice", "amount": "1", "expires_in": "%s"}`},
		{"/v1/groups", `{"operations": [{"create_grant": {"account": "alice", "amount": "1", "expires_in": "%s"}}]}`},
		{"/v1/grants/pack/extend", `{"expires_in": "%s"}`},
		{policy, terms + `"expires_in": "%s"}`},
		{policy, terms + `"count_cap": {"limit": 3, "window": "%s"}}`},
		{policy, terms + `"sum_cap": {"limit": "300", "window": "%s"}}`},
	} {
		refused := s.want(400, "POST", c.path, fmt.Sprintf(c.body, "6m"))
		if !strings.Contains(fmt.Sprint(refused["detail"]), "180d for months, or 6m0s for minutes") {
			t.Errorf("%s: %v", c.body, refused)
		}
		s.want(200, "POST", c.path, fmt.Sprintf(c.body, "6m0s"))
	}
	retry := s.want(200, "POST", "/v1/grants", `{"account": "alice", "amount": "1", "expires_in": "1m"}`, "Idempotency-Key", "pack")
	s.has(retry, "replayed=true")
	s.want(200, "POST", "/v1/holds", `{"account": "alice", "amount": "1", "timeout": "6m"}`)
	s.want(200, "POST", "/v1/accounts/alice/caps", `{"caps": [{"limit": "5", "window": "1m"}]}`)
}
