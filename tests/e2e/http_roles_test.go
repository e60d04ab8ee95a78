package e2e

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// narrowestUses has every route, with the narrowest tokens that may use it, and a part of its
// answer. A request is a method, a path, and perhaps an idempotency key. SEQUENCE and TOP-UP stand
// for the last ones that an answer has named.
var narrowestUses = []struct{ tokens, request, body, says string }{
	{"writer-of-all", "POST /v1/ledgers", `{"name": "chf", "asset": "CHF", "scale": 2}`, `"result":"applied"`},
	{"reader charger", "GET /v1/ledgers", "", `"asset":"GBP"`},
	{"writer", "POST /v1/ledgers/gbp/limits", `{"no_debt_limit": true}`, `"result":"applied"`},
	{"writer", "POST /v1/ledgers/gbp/codes", `{"code": 1, "name": "talk"}`, `"name":"talk"`},
	{"writer", "POST /v1/ledgers/gbp/codes/rename", `{"name": "talk", "new_name": "chat"}`, `"name":"chat"`},
	{"reader charger", "GET /v1/ledgers/gbp/codes", "", `"name":"chat"`},
	{"writer", "POST /v1/accounts", `{"account": "ann", "ledger": "gbp"}`, `"result":"applied"`},
	{"writer", "POST /v1/accounts", `{"account": "bob", "ledger": "gbp"}`, `"result":"applied"`},
	{"writer", "POST /v1/accounts", `{"account": "key", "parent": "ann"}`, `"result":"applied"`},
	{"writer", "POST /v1/accounts/ann/labels", `{"labels": {"plan": "pro"}}`, `"result":"applied"`},
	{"writer", "POST /v1/accounts/ann/limits", `{"ceiling": "900"}`, `"result":"applied"`},
	{"writer", "POST /v1/accounts/ann/frozen", `{"frozen": false}`, `"result":"applied"`},
	{"writer", "POST /v1/accounts/ann/caps", `{"calendar_caps": [{"period": "month", "limit": "700"}]}`, `"result":"applied"`},
	{"writer", "POST /v1/accounts/ann/caps/extra", `{"period": "month", "amount": "1"}`, `"result":"applied"`},
	{"writer", "POST /v1/accounts/ann/low-balance", `{"threshold": "1"}`, `"result":"applied"`},

	{"writer", "POST /v1/credits", `{"account": "ann", "amount": "103"}`, `"posted":"103.00"`},
	{"writer", "POST /v1/chargebacks", `{"sequence": SEQUENCE, "amount": "1"}`, `"posted":"102.00"`},
	{"writer", "POST /v1/payouts", `{"account": "ann", "amount": "1"}`, `"posted":"101.00"`},
	{"writer", "POST /v1/transfers", `{"debit_account": "ann", "credit_account": "bob", "amount": "1"}`, `"posted":"100.00"`},
	{"charger", "POST /v1/debits sale", `{"account": "key", "amount": "5", "code": "chat"}`, `"posted":"95.00"`},
	{"reader charger", "GET /v1/entries/SEQUENCE", "", `"amount":"5.00"`},
	{"charger", "POST /v1/reversals", `{"sequence": SEQUENCE, "amount": "1"}`, `"available":"96.00"`},
	{"charger", "POST /v1/refunds", `{"charge": "sale", "amount": "1"}`, `"available":"97.00"`},
	{"charger", "POST /v1/charges", `{"account": "ann", "amount": "1", "hold": "lost"}`, `"posted":"96.00"`},
	{"charger", "POST /v1/partial-debits", `{"debit_account": "bob", "amount": "9"}`, `"posted":"0.00"`},
	{"charger", "POST /v1/bounded-changes", `{"account": "ann", "amount": "-1", "bound": "5"}`, `"available":"95.00"`},
	{"charger", "POST /v1/preview", `{"operations": [{"debit": {"account": "ann", "amount": "2"}}]}`, `"posted":"93.00"`},
	{"charger", "POST /v1/groups", `{"operations": [{"debit": {"account": "ann", "amount": "1"}}]}`, `"posted":"94.00"`},
	{"charger", "POST /v1/batch", `{"requests": [{"path": "/v1/debits", "key": "b", "body": {"account": "ann", "amount": "1"}}]}`, `"93.00"`},
	{"charger", "POST /v1/holds job", `{"account": "ann", "amount": "10", "timeout": "1h", "in_parts": true}`, `"available":"83.00"`},
	{"charger", "POST /v1/holds/job/extend", `{"timeout": "2h"}`, `"result":"applied"`},
	{"charger", "POST /v1/holds/job/capture", `{"amount": "3"}`, `"posted":"90.00"`},
	{"reader charger", "GET /v1/holds/job", "", `"remaining":"7.00"`},
	{"reader charger", "GET /v1/accounts/ann/holds", "", `"remaining":"7.00"`},
	{"charger", "POST /v1/holds/job/void", `{}`, `"available":"90.00"`},
	{"charger", "POST /v1/debits too-much", `{"account": "ann", "amount": "500"}`, `"available":"90.00"`},
	{"writer", "POST /v1/accounts/bob/close", `{}`, `"result":"applied"`},

	{"reader charger", "GET /v1/accounts?ledger=gbp", "", `"posted":"90.00"`},
	{"reader charger", "GET /v1/accounts/ann", "", `"ceiling":"900.00"`},
	{"reader", "GET /v1/accounts?ledger=gbp&label=plan%3Dpro", "", `"plan":"pro"`},
	{"reader charger", "GET /v1/balances?ids=ann", "", `"posted":"90.00"`},
	{"reader charger", "GET /v1/accounts/key/budget", "", `"limit":"700.00"`},
	{"reader charger", "GET /v1/accounts/ann/children", "", `"id":"key"`},
	{"reader charger", "GET /v1/accounts/ann/statement?code=chat", "", `"amount":"5.00"`},
	{"reader charger", "GET /v1/accounts/ann/past-balance?time=2200-01-01T00:00:00Z", "", `"posted":"90.00"`},
	{"reader charger", "GET /v1/accounts/ann/usage", "", `"used":"12.00"`},
	{"reader charger", "GET /v1/accounts/ann/spenders", "", `"spent":"3.00"`},
	{"reader charger", "GET /v1/accounts/ann/reference-total?reference=vm-7", "", `"used":"0.00"`},
	{"reader charger", "GET /v1/accounts/ann/reference-totals", "", `"charges":`},
	{"reader charger", "GET /v1/accounts/ann/history", "", `"kind":"charge"`},
	{"reader charger", "GET /v1/accounts/ann/activity", "", `"too-much"`},
	{"reader charger", "GET /v1/accounts/ann/refusals", "", `"too-much"`},
	{"reader charger", "GET /v1/operations/sale", "", `"available":"95.00"`},
	{"reader", "GET /v1/find?text=sale", "", `"amount":"5.00"`},
	{"reader", "GET /v1/ledgers/gbp/report", "", `"closing":"90.00"`},
	{"reader", "GET /v1/ledgers/gbp/revenue", "", `"90.00"`},
	{"reader", "GET /v1/feed?ledger=gbp&after_sequence=0", "", `"amount":"103.00"`},

	{"writer", "POST /v1/grants promo", `{"account": "ann", "amount": "4", "expires_in": "14d"}`, `"posted":"94.00"`},
	{"writer", "POST /v1/grants/promo/extend", `{"expires_in": "30d"}`, `"result":"applied"`},
	{"reader charger", "GET /v1/grants/promo", "", `"left":"4.00"`},
	{"reader charger", "GET /v1/accounts/ann/grants", "", `"left":"4.00"`},
	{"writer", "POST /v1/grants/promo/revoke", `{}`, `"posted":"90.00"`},
	{"writer", "POST /v1/accounts/ann/allowance", `{"amount": "6", "every": "month"}`, `"result":"applied"`},
	{"reader charger", "GET /v1/accounts/ann/allowance", "", `"amount":"6.00"`},
	{"reader charger", "GET /v1/accounts/ann/allowances", "", `"amount":"6.00"`},

	{"writer", "POST /v1/accounts/ann/top-up-policy", `{"threshold": "100", "amount": "47"}`, `"paused":true`}, // by the chargeback
	{"writer", "POST /v1/accounts/ann/top-up-policy", `{"resume": true}`, `"result":"applied"`},
	{"reader", "GET /v1/accounts/ann/top-up-policy", "", `"amount":"47.00"`},
	{"reader", "GET /v1/top-ups/TOP-UP", "", `"amount":"47.00"`},
	{"reader-of-all", "GET /v1/top-ups", "", `"amount":"47.00"`},
	{"writer-of-all", "POST /v1/top-ups/lease", `{"worker": "w", "limit": 9, "timeout": "10m"}`, `"amount":"47.00"`},
	{"writer", "POST /v1/top-ups/TOP-UP/settle", `{"outcome": "succeeded", "lease": 1}`, `"available":"143.00"`},
	{"charger", "POST /v1/debits", `{"account": "key", "amount": "2", "reference": "run-97"}`, `"available":"141.00"`},
	{"charger", "POST /v1/accounts/ann/reference-refund/preview", `{"reference": "run-97"}`, `"amount":"2.00"`},
	{"charger", "POST /v1/accounts/ann/reference-refund", `{"reference": "run-97"}`, `"available":"143.00"`},
	{"writer", "POST /v1/accounts", `{"account": "overran", "ledger": "gbp"}`, `"result":"applied"`},
	{"charger", "POST /v1/charges", `{"account": "overran", "amount": "5"}`, `"posted":"-5.00"`},
	{"writer", "POST /v1/write-offs", `{"account": "overran", "amount": "2"}`, `"available":"-3.00"`},
	{"reader charger", "GET /v1/clock", "", `"test_clock":false`},
	{"operator", "POST /v1/clock/advance", `{"by": "1h"}`, `no_test_clock`},
}

// narrowTokens returns a token of each role for one ledger, and those for all ledgers.
func (w *web) narrowTokens(ctx context.Context, ledger string) map[string]client.Token {
	prefix := "narrow-" + ledger + "-"
	tokens := map[string]client.Token{"operator": w.token(ctx, prefix+"operator", "operator")}
	for _, role := range []string{"reader", "charger", "writer"} {
		tokens[role] = w.token(ctx, prefix+role, role, ledger)
		tokens[role+"-of-all"] = w.token(ctx, prefix+role+"-of-all", role)
	}
	return tokens
}

// useEveryRoute sends narrowestUses. It fails if they leave out one of the routes.
func (w *web) useEveryRoute(ctx context.Context, m *testcluster.Member, routes []string) {
	_, err := w.operator.CreateLedger(ctx, "gbp", "GBP", 2)
	must(w.t, err)
	tokens := w.narrowTokens(ctx, "gbp")
	var last struct {
		Sequence json.Number
		TopUp    string `json:"open_top_up"`
	}
	for _, use := range narrowestUses {
		filled := strings.NewReplacer("SEQUENCE", last.Sequence.String(), "TOP-UP", last.TopUp)
		method, rest, _ := strings.Cut(filled.Replace(use.request), " ")
		url, key, _ := strings.Cut(rest, " ")
		key = cmp.Or(key, client.NewID())
		for name := range strings.FieldsSeq(use.tokens) {
			must(w.t, testcluster.Until(ctx, use.request+" is decided", func(ctx context.Context) error {
				status, text := w.askAndRead(ctx, m, tokens[name], method, url, filled.Replace(use.body), key, linesUpTo(use.says))
				if status == 0 || status == 401 || status > 501 { // an election, or a member that lacks the new token
					return fmt.Errorf("%d %s", status, text)
				}
				if !strings.Contains(text, use.says) {
					w.t.Errorf("%s as %s: %d %s, want %s", use.request, name, status, text, use.says)
				}
				_ = json.Unmarshal([]byte(text), &last) // the feed is not one JSON value
				return nil
			}))
		}
		routes = slices.DeleteFunc(routes, func(route string) bool {
			return regexp.MustCompile("^" + inBraces.ReplaceAllString(route, "[^/]+") + `(\?|$)`).MatchString(method + " " + url)
		})
	}
	if len(routes) > 0 {
		w.t.Errorf("narrowestUses lacks %q", routes)
	}
	for _, member := range w.cluster.Members {
		log, err := os.ReadFile(member.LogPath())
		must(w.t, err)
		if line := refusedNarrowCall.Find(log); line != nil {
			w.t.Errorf("a route needs a call that its token may not make: %s", line)
		}
	}
}

// refusedNarrowCall leaves out the tokens for usd, which tryEveryCall has denied on purpose.
var refusedNarrowCall = regexp.MustCompile(`a call was refused.*narrow-gbp-.*`)

// linesUpTo stops reading after the line that has a text, because the feed has no end.
func linesUpTo(text string) func(io.Reader) ([]byte, error) {
	return func(r io.Reader) (read []byte, _ error) {
		lines := bufio.NewScanner(r)
		for !strings.Contains(string(read), text) && lines.Scan() {
			read = append(read, lines.Bytes()...)
		}
		return read, lines.Err()
	}
}
