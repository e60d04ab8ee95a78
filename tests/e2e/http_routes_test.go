package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// requests has the body or the query for each route of docs/openapi.json that needs one. They are
// about an account of ledger usd, its hold and its top-up.
var requests = map[string]string{
	"POST /v1/ledgers":                          `{"name": "chf", "asset": "CHF", "scale": 2}`,
	"POST /v1/accounts":                         `{"account": "new", "ledger": "usd"}`,
	"POST /v1/ledgers/{ledger}/limits":          `{"no_debt_limit": true}`,
	"POST /v1/ledgers/{ledger}/codes":           `{"code": 1, "name": "one"}`,
	"POST /v1/ledgers/{ledger}/codes/rename":    `{"name": "one", "new_name": "uno"}`,
	"GET /v1/accounts":                          "?ledger=usd",
	"POST /v1/accounts/{account}/labels":        `{"labels": {"plan": "pro"}}`,
	"POST /v1/accounts/{account}/limits":        `{"floor": "-1"}`,
	"POST /v1/accounts/{account}/frozen":        `{"frozen": false}`,
	"POST /v1/accounts/{account}/top-up-policy": `{"threshold": "10", "amount": "50", "back_off": "1h", "key_lifetime": "24h"}`,
	"POST /v1/accounts/{account}/caps":          `{"caps": []}`,
	"POST /v1/accounts/{account}/low-balance":   `{"threshold": "1"}`,
	"GET /v1/accounts/{account}/past-balance":   "?time=2200-01-01T00:00:00Z",
	"GET /v1/balances":                          "?ids=in-usd",
	"GET /v1/find":                              "?text=anything",
	"POST /v1/partial-debits":                   `{"debit_account": "in-usd", "amount": "1"}`,
	"POST /v1/bounded-changes":                  `{"account": "in-usd", "amount": "1", "bound": "100"}`,
	"POST /v1/credits":                          `{"account": "in-usd", "amount": "1"}`,
	"POST /v1/debits":                           `{"account": "in-usd", "amount": "1"}`,
	"POST /v1/charges":                          `{"account": "in-usd", "amount": "1", "hold": "never came"}`,
	"POST /v1/transfers":                        `{"debit_account": "in-usd", "credit_account": "to-usd", "amount": "1"}`,
	"POST /v1/reversals":                        `{"sequence": SEQUENCE}`,
	"POST /v1/accounts/{account}/caps/extra":    `{"period": "day", "amount": "1"}`,
	"POST /v1/payouts":                          `{"account": "in-usd", "amount": "1"}`,
	"POST /v1/write-offs":                       `{"account": "in-usd", "amount": "1"}`,
	"POST /v1/refunds":                          `{"charge": "CHARGE"}`,
	"POST /v1/chargebacks":                      `{"sequence": SEQUENCE}`,
	"POST /v1/groups":                           `{"operations": [{"credit": {"account": "in-usd", "amount": "1"}}]}`,
	"POST /v1/preview":                          `{"operations": [{"credit": {"account": "in-usd", "amount": "1"}}]}`,
	"POST /v1/holds":                            `{"account": "in-usd", "amount": "1", "timeout": "1h"}`,
	"POST /v1/holds/{hold}/capture":             `{"amount": "1"}`,
	"POST /v1/holds/{hold}/extend":              `{"timeout": "2h"}`,
	"POST /v1/top-ups/lease":                    `{"worker": "w", "limit": 1, "timeout": "1m"}`,
	"POST /v1/top-ups/{top_up}/settle":          `{"outcome": "unknown", "lease": 1}`,
	"POST /v1/clock/advance":                    `{"by": "1h"}`,
	"POST /v1/grants":                           `{"account": "in-usd", "amount": "1", "expires_in": "14d"}`,
	"POST /v1/grants/{grant}/extend":            `{"expires_in": "30d"}`,
	"POST /v1/accounts/{account}/allowance":     `{"amount": "1", "every": "month"}`,
	"GET /v1/feed":                              "?ledger=usd&heartbeat=nonsense", // which is looked at first

	"GET /v1/accounts/{account}/reference-total": "?reference=anything",

	"POST /v1/accounts/{account}/reference-refund":         `{"reference": "anything"}`,
	"POST /v1/accounts/{account}/reference-refund/preview": `{"reference": "anything"}`,
}

// hidden are the routes that tell a token of another ledger that there is no such ledger or entry.
var hidden = map[string]bool{
	"POST /v1/accounts": true, "POST /v1/reversals": true, "POST /v1/chargebacks": true, "GET /v1/entries/{sequence}": true,
	"GET /v1/ledgers/{ledger}/report": true, "GET /v1/ledgers/{ledger}/revenue": true, "POST /v1/ledgers/{ledger}/limits": true,
}

// forEveryLedger are the routes that a token of any ledger may read.
var forEveryLedger = map[string]bool{"GET /v1/ledgers": true, "GET /v1/find": true, "GET /v1/clock": true}

var inBraces = regexp.MustCompile(`\{\w+\}`)

// Every route, and every call by gRPC that depends on ledgers, with every kind of token: what a
// role or a ledger does not allow is refused, and so is a token that is not in force. The narrowest
// token that is allowed gets the whole answer.
func TestEveryRouteByToken(t *testing.T) {
	t.Parallel()
	w := openWeb(t)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	m := w.cluster.Member(2)
	short, _, err := w.operator.Operator().CreateToken(ctx, client.TokenTerms{
		Name: "short", Role: "writer", Expires: time.Now().Add(2 * time.Second),
	})
	must(t, err)
	tokens := map[string]client.Token{
		"reader": w.token(ctx, "reader", "reader"), "other ledger": w.token(ctx, "eur", "writer", "eur"),
		"writer":  w.token(ctx, "writer", "writer"),
		"revoked": w.token(ctx, "revoked", "writer"), "expired": short, "malformed": "not a token", "none": "",
	}
	must(t, w.operator.Operator().RevokeToken(ctx, "revoked"))
	do := func(path, body string) map[string]any {
		status, text := w.ask(ctx, m, tokens["writer"], "POST", path, body, client.NewID())
		var answer map[string]any
		if json.Unmarshal([]byte(text), &answer) != nil || status != 200 {
			t.Fatalf("%s: %d %s", path, status, text)
		}
		return answer
	}
	do("/v1/accounts", `{"account": "to-usd", "ledger": "usd"}`)
	do("/v1/credits", `{"account": "in-usd", "amount": "9"}`)
	moved := do("/v1/transfers", `{"debit_account": "in-usd", "credit_account": "to-usd", "amount": "1"}`)
	hold := do("/v1/holds", `{"account": "in-usd", "amount": "5", "timeout": "1h", "in_parts": true}`)["operation"].(string)
	grant := do("/v1/grants", requests["POST /v1/grants"])["operation"].(string)
	do("/v1/accounts/in-usd/allowance", requests["POST /v1/accounts/{account}/allowance"])
	do("/v1/accounts/in-usd/top-up-policy", requests["POST /v1/accounts/{account}/top-up-policy"])
	topUp := do("/v1/top-ups/lease", requests["POST /v1/top-ups/lease"])["top_ups"].([]any)[0].(map[string]any)["id"].(string)
	must(t, testcluster.Until(ctx, "the short token ends", func(ctx context.Context) error {
		if status, text := w.ask(ctx, m, short, "GET", "/v1/ledgers", "", ""); status != 401 {
			return fmt.Errorf("%d %s", status, text)
		}
		return nil
	}))

	leader, err := w.cluster.WaitLeader(ctx)
	must(t, err)
	w.tryEveryCall(ctx, leader, tokens["other ledger"], hold, grant, topUp)

	w.tryBatch(ctx, m, tokens["other ledger"], tokens["revoked"])

	var description struct{ Paths map[string]map[string]any }
	text, err := os.ReadFile("../../docs/openapi.json")
	must(t, err)
	must(t, json.Unmarshal(text, &description))
	var asking sync.WaitGroup // a member waits a moment before it refuses a token
	var routes []string
	turns := make(chan struct{}, 32) // hundreds of handshakes at once would starve a busy machine
	for path, methods := range description.Paths {
		for method := range methods {
			route := strings.ToUpper(method) + " " + path
			routes = append(routes, route)
			if path == "/v1/batch" { // its requests are refused one by one
				continue
			}
			body := requests[route]
			about := "in-usd"
			switch {
			case strings.Contains(path, "/holds/"), strings.Contains(path, "/operations/"):
				about = hold
			case strings.Contains(path, "/ledgers/"):
				about = "usd"
			case strings.Contains(path, "/grants/"):
				about = grant
			case strings.Contains(path, "/top-ups/"):
				about = topUp
			case strings.Contains(path, "/entries/"):
				about = fmt.Sprint(moved["sequence"])
			}
			url := inBraces.ReplaceAllLiteralString(path, about)
			body = strings.ReplaceAll(body, "CHARGE", hold)
			body = strings.ReplaceAll(body, "SEQUENCE", fmt.Sprint(moved["sequence"]))
			if method == "get" {
				url, body = url+body, ""
			}
			for who, token := range tokens {
				if who == "writer" { // who may do all of it
					continue
				}
				want := 401
				switch {
				case who == "reader" && method == "post", who == "other ledger" && !forEveryLedger[route]:
					want = 403
				case who == "reader" || who == "other ledger":
					want = 200
				}
				switch {
				case path == "/v1/feed" && want != 401:
					want = 400
				case who == "other ledger" && hidden[route]:
					want = 404
				}
				asking.Go(func() {
					turns <- struct{}{}
					defer func() { <-turns }()
					if status, text := w.ask(ctx, m, token, strings.ToUpper(method), url, body, client.NewID()); status != want {
						t.Errorf("%s with the token %s: %d %s, want %d", route, who, status, text, want)
					}
				})
			}
		}
	}
	asking.Wait()
	ctx, cancel = context.WithTimeout(t.Context(), patience)
	defer cancel()
	w.useEveryRoute(ctx, m, routes)
}

// tryBatch expects that a request that a token may not make does not harm the others of its batch.
func (w *web) tryBatch(ctx context.Context, m *testcluster.Member, ofEUR, revoked client.Token) {
	const batch = `{"requests": [
		{"path": "/v1/credits", "key": "allowed", "body": {"account": "in-eur", "amount": "1"}},
		{"path": "/v1/credits", "key": "denied", "body": {"account": "in-usd", "amount": "1"}},
		{"path": "/v1/transfers", "key": "half", "body": {"debit_account": "in-eur", "credit_account": "in-usd", "amount": "1"}},
		{"path": "/v1/transfers", "key": "whole", "body": {"debit_account": "in-eur", "credit_account": "to-eur", "amount": "1"}}]}`
	w.ask(ctx, m, ofEUR, "POST", "/v1/accounts", `{"account": "to-eur", "ledger": "eur"}`, "open-to-eur")
	w.ask(ctx, m, ofEUR, "POST", "/v1/credits", `{"account": "in-eur", "amount": "1"}`, "fund-in-eur")
	_, text := w.ask(ctx, m, ofEUR, "POST", "/v1/batch", batch, "")
	var got struct{ Answers []struct{ Status int } }
	if json.Unmarshal([]byte(text), &got) != nil || fmt.Sprint(got.Answers) != "[{200} {403} {403} {200}]" {
		w.t.Errorf("a batch with the token of one ledger: %s", text)
	}
	if status, text := w.ask(ctx, m, revoked, "POST", "/v1/batch", batch, ""); status != 401 {
		w.t.Errorf("a batch with a revoked token: %d %s", status, text)
	}
}
