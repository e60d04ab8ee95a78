package httpapi_test

import (
	"fmt"
	"strings"
	"testing"
)

func TestGrantsAndAllowances(t *testing.T) {
	s := open(t)
	const trial = `{"account": "alice", "amount": "5.00", "expires_in": "14d", "priority": 0, "free": true}`
	s.has(s.want(200, "POST", "/v1/grants", trial, "Idempotency-Key", `"trial"`), "operation=trial", "available=5.00")
	s.has(s.want(200, "POST", "/v1/grants", trial, "Idempotency-Key", "trial"), "replayed=true")
	s.want(200, "POST", "/v1/accounts/alice/allowance", `{"amount": "20.00", "every": "month", "rollover": "1.50", "timezone": "Asia/Tokyo"}`)
	s.has(s.want(200, "GET", "/v1/accounts/alice/allowance", "")["allowance"].(map[string]any), "rollover=1.50", "timezone=Asia/Tokyo")
	s.want(200, "POST", "/v1/debits", `{"account": "alice", "amount": "2.00"}`)
	grants := s.want(200, "GET", "/v1/accounts/alice/grants", "")["grants"].([]any)
	s.has(grants[0].(map[string]any), "id=trial", "left=3.00", "priority=0", "state=open")
	s.has(grants[1].(map[string]any), "origin=allowance", "left=20.00")

	s.want(200, "POST", "/v1/grants/trial/extend", `{"expires_at": "2200-01-01T00:00:00Z"}`)
	s.has(s.want(200, "GET", "/v1/grants/trial", "")["grant"].(map[string]any), "expires_at=2200-01-01T00:00:00Z")
	s.has(s.want(200, "POST", "/v1/grants/trial/revoke", ""), "amount=3.00", "available=20.00")
	s.has(s.want(422, "POST", "/v1/grants/trial/extend", `{"expires_in": "1d"}`), "code=grant_ended")
	s.has(s.want(404, "POST", "/v1/grants/other/revoke", ""), "code=unknown_grant")
	s.has(s.want(400, "POST", "/v1/accounts/alice/allowance", `{"amount": "1", "every": "month", "timezone": "Mars"}`), "field=timezone")
	s.has(s.want(400, "POST", "/v1/accounts/alice/allowance", `{"amount": "1", "every": "monthly", "timezone": "UTC"}`), "field=every")
	s.want(200, "POST", "/v1/accounts/alice/allowance", `{"off": true}`)

	group := s.want(200, "POST", "/v1/groups", `{"operations": [{"create_account": {"account": "bob", "ledger": "usd"}},
		{"create_grant": {"account": "bob", "amount": "1.25"}}, {"revoke_grant": {"grant": "bob/2"}}]}`, "Idempotency-Key", "bob")
	s.has(group["operations"].([]any)[2].(map[string]any), "amount=1.25")
}

func TestOverrunsAndRefundsInParts(t *testing.T) {
	s := open(t)
	s.want(200, "POST", "/v1/accounts/alice/limits", `{"debt_limit": "1.00"}`)
	charge := s.want(200, "POST", "/v1/debits", `{"account": "alice", "amount": "0.75", "overrun": true}`)
	s.has(charge, "available=-0.75")
	s.has(s.want(422, "POST", "/v1/holds", `{"account": "alice", "amount": "0.01"}`), "code=insufficient_funds",
		"page=docs/reference/results.md#insufficient_funds")
	refund := fmt.Sprintf(`{"sequence": %v, "amount": "0.30", "in_parts": true}`, charge["sequence"])
	s.want(200, "POST", "/v1/reversals", refund)
	s.want(200, "POST", "/v1/reversals", refund)
	s.has(s.want(422, "POST", "/v1/reversals", refund), "code=exceeds_entry", "available=0.15")
}

func TestBudgets(t *testing.T) {
	s := open(t)
	s.want(200, "POST", "/v1/credits", `{"account": "alice", "amount": "100.00"}`)
	s.has(s.want(400, "POST", "/v1/accounts", `{"account": "key"}`), "field=ledger")
	s.has(s.want(404, "POST", "/v1/accounts", `{"account": "key", "parent": "nobody"}`), "code=unknown_account")
	s.has(s.want(200, "POST", "/v1/accounts", `{"account": "key", "parent": "alice"}`), "available=100.00")
	s.want(200, "POST", "/v1/accounts/alice/caps", `{"calendar_caps": [{"period": "year", "limit": "10.00"}]}`)
	refused := s.want(422, "POST", "/v1/debits", `{"account": "key", "amount": "10.01"}`)
	s.has(refused, "code=velocity_exceeded", "account=alice", "available=10.00")
	s.has(refused["cap"].(map[string]any), "limit=10.00", "period=year", "room_at=<nil>")
	if detail := refused["detail"].(string); !strings.Contains(detail, "above the cap of 10.00/year") {
		t.Error(detail)
	}
	s.has(s.want(200, "GET", "/v1/accounts/key/budget", ""), "spendable=10.00")
	s.has(s.want(200, "GET", "/v1/accounts/alice/children", "")["accounts"].([]any)[0].(map[string]any), "id=key", "parent=alice")
	s.has(s.want(422, "POST", "/v1/credits", `{"account": "key", "amount": "1"}`), "code=has_parent")
}

// A list of caps that is left out never removes caps.
func TestOmittedCapsAreNotRemoved(t *testing.T) {
	s := open(t)
	const path, rolling, daily = "/v1/accounts/alice/caps", `"caps": [{"limit": "1", "window": "1h"}]`, `"calendar_caps": [{"period": ` +
		`"day", "limit": "5"}]`
	s.has(s.want(400, "POST", path, `{}`), "field=caps")
	s.want(200, "POST", path, "{"+rolling+"}", "Idempotency-Key", "first")
	s.has(s.want(400, "POST", path, "{"+daily+"}"), "field=caps")
	s.want(200, "POST", path, "{"+rolling+","+daily+"}")
	s.has(s.want(400, "POST", path, "{"+rolling+"}"), "field=calendar_caps")
	s.has(s.want(200, "POST", path, "{"+rolling+"}", "Idempotency-Key", "first"), "replayed=true")
	s.want(200, "POST", path, `{"caps": [], "calendar_caps": []}`)
	s.has(s.want(200, "GET", "/v1/accounts/alice", ""), "caps=[]", "calendar_caps=[]")
}

// A new limit that leaves out the cap's zone or start must not set the count back to zero.
func TestOmittedTermsOfACapKeepItsCount(t *testing.T) {
	s := open(t)
	set := func(status int, terms string, headers ...string) map[string]any {
		t.Helper()
		return s.want(status, "POST", "/v1/accounts/alice/caps", `{"calendar_caps": [{"period": "year", `+terms+`}]}`, headers...)
	}
	set(200, `"limit": "1"`, "Idempotency-Key", "first")
	set(200, `"limit": "10", "timezone": "Asia/Tokyo", "from": "2020-03-01"`)
	s.want(200, "POST", "/v1/credits", `{"account": "alice", "amount": "100.00"}`)
	s.want(200, "POST", "/v1/debits", `{"account": "alice", "amount": "10.00"}`)
	set(200, `"limit": "12", "from": "2020-03-01"`)
	set(200, `"limit": "12", "timezone": "Asia/Tokyo", "from": null`)
	s.has(set(200, `"limit": "1"`, "Idempotency-Key", "first"), "replayed=true")
	set(200, `"limit": "12", "timezone": "Asia/Tokyo", "from": "2020-03-01"`)
	s.has(s.want(200, "GET", "/v1/accounts/alice/budget", ""), "spendable=2.00")
	set(200, `"limit": "12", "timezone": "UTC", "from": "2001-01-01"`)
	s.has(s.want(200, "GET", "/v1/accounts/alice/budget", ""), "spendable=12.00")
}

// On the wire, an end of 0 means none. A program that computes 0 does not mean that.
func TestAnEndOfZeroMakesNoLastingGrant(t *testing.T) {
	s := open(t)
	s.has(s.want(400, "POST", "/v1/grants", `{"account": "alice", "amount": "5", "expires_in": "0s"}`), "field=expires_in")
	s.has(s.want(400, "POST", "/v1/grants", `{"account": "alice", "amount": "5", "expires_at": "1970-01-01T00:00:00Z"}`), "field=expires_at")
	s.has(s.want(200, "POST", "/v1/grants", `{"account": "alice", "amount": "5", "expires_in": null}`), "available=5.00")
}
