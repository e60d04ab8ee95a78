package httpapi_test

import (
	"bufio"
	"encoding/json"
	"flag"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/doors/httpapi"
	"github.com/ballastdb/ballast/internal/limits"
)

var update = flag.Bool("update", false, "write docs/openapi.json anew")

// The description in the repository is the one that is served.
func TestDescription(t *testing.T) {
	const file = "../../docs/openapi.json"
	if *update {
		must(t, os.WriteFile(file, httpapi.Description(), 0o644))
	}
	text, err := os.ReadFile(file)
	must(t, err)
	if string(text) != string(httpapi.Description()) {
		t.Errorf("%s is not what is served: go test ./doors/httpapi -run TestDescription -update", file)
	}
}

func TestRequests(t *testing.T) {
	s := open(t)
	t.Run("money", s.sub(testMoney))
	t.Run("keys", s.sub(testKeys))
	t.Run("bad input", s.sub(testBadInput))
	t.Run("holds", s.sub(testHolds))
	t.Run("charges", s.sub(testCharges))
	t.Run("debt limits", s.sub(testDebtLimits))
	t.Run("repeated holds", s.sub(testRepeatedHolds))
	t.Run("round trips", s.sub(testEndingAJobNeedsNoConfirmedRead))
	t.Run("groups", s.sub(testGroups))
	t.Run("top-ups", s.sub(testTopUps))
	t.Run("activity", s.sub(testActivity))
	t.Run("feed", s.sub(testFeed))
	t.Run("browsers", s.sub(testBrowsers))
}

func (s *site) sub(test func(*site)) func(*testing.T) {
	return func(t *testing.T) {
		own := *s
		own.t = t
		test(&own)
	}
}

func (s *site) account(id string) {
	s.t.Helper()
	s.want(200, "POST", "/v1/accounts", `{"account": "`+id+`", "ledger": "usd"}`)
}

func testMoney(s *site) {
	s.has(s.want(200, "POST", "/v1/credits", `{"account": "alice", "amount": "100.00", "reference": "r-1", "code": 7}`),
		"result=applied", "amount=100.00", "amount_units=10000", "posted=100.00", "available=100.00", "replayed=false")
	s.has(s.want(422, "POST", "/v1/debits", `{"account": "alice", "amount": "100.01"}`),
		"code=insufficient_funds", "account=alice", "asked=100.01", "available=100.00", "available_units=10000")
	s.has(s.want(404, "POST", "/v1/debits", `{"account": "nobody", "amount": "1"}`), "code=unknown_account",
		"page=docs/reference/results.md#unknown_account")
	s.account("bob")
	moved := s.want(200, "POST", "/v1/transfers", `{"debit_account": "alice", "credit_account": "bob", "amount": "0.05"}`)
	s.has(moved, "posted=99.95", "credit_posted=0.05")
	sequence, err := json.Marshal(moved["sequence"])
	must(s.t, err)
	s.has(s.want(200, "POST", "/v1/reversals", `{"sequence": `+string(sequence)+`}`), "amount=0.05", "posted=<nil>")
	s.has(s.want(422, "POST", "/v1/reversals", `{"sequence": `+string(sequence)+`}`), "code=already_reversed")
	s.has(s.want(404, "POST", "/v1/reversals", `{"sequence": 1000000}`), "code=unknown_entry")

	s.has(s.want(200, "POST", "/v1/accounts/bob/limits", `{"floor": "-5"}`), "available=5.00")
	s.want(200, "POST", "/v1/accounts/bob/frozen", `{"frozen": true}`)
	s.has(s.want(422, "POST", "/v1/debits", `{"account": "bob", "amount": "1"}`), "code=account_frozen")
	s.has(s.want(200, "GET", "/v1/accounts/bob", ""), "floor=-5.00", "floor_units=-500", "frozen=true", "posted=0.00",
		"held=0.00", "ledger=usd")
	s.has(s.want(404, "GET", "/v1/accounts/nobody", ""), "code=unknown_account", "page=docs/reference/results.md#unknown_account")
	s.want(200, "GET", "/v1/accounts/bob?consistency=stale", "")

	first := s.want(200, "GET", "/v1/accounts?ledger=usd&page_size=1", "")
	second := s.want(200, "GET", "/v1/accounts?ledger=usd&page_size=1&page_token="+first["next_page_token"].(string), "")
	if a, b := first["accounts"].([]any)[0].(map[string]any)["id"], second["accounts"].([]any)[0].(map[string]any)["id"]; a != "alice" ||
		b != "bob" {
		s.t.Errorf("the first two accounts are %v and %v", a, b)
	}
	entries := s.want(200, "GET", "/v1/accounts/alice/statement?page_size=10&forward=true", "")["entries"].([]any)
	s.has(entries[1].(map[string]any), "kind=credit", "amount=100.00", "reference=r-1", "code=7", "credit_posted=100.00")
	if ledgers := s.want(200, "GET", "/v1/ledgers", "")["ledgers"].([]any); len(ledgers) != 1 {
		s.t.Errorf("there are ledgers %v", ledgers)
	}
}

// A request that is repeated with its key gets the same answer, and takes effect once.
func testKeys(s *site) {
	s.account("carol")
	for _, replayed := range []string{"false", "true"} {
		s.has(s.want(200, "POST", "/v1/credits", `{"account": "alice", "amount": "5.00"}`, "Idempotency-Key", "invoice-90"), "replayed="+replayed)
	}
	key := client.NewID()
	first := s.ask("POST", "/v1/credits", `{"account": "carol", "amount": "5.00"}`, "Idempotency-Key", key)
	again := s.ask("POST", "/v1/credits", `{"amount": "5", "account": "carol"}`, "Idempotency-Key", key)
	if first.status != 200 || first.header.Get("Idempotent-Replayed") != "" || first.header.Get("Idempotency-Key") != key {
		s.t.Errorf("the first answer: %+v", first)
	}
	if again.header.Get("Idempotent-Replayed") != "true" ||
		strings.Replace(again.body, `"replayed":true`, `"replayed":false`, 1) != first.body {
		s.t.Errorf("the second answer: %+v, want %s", again, first.body)
	}
	s.has(s.want(409, "POST", "/v1/credits", `{"account": "carol", "amount": "6.00"}`, "Idempotency-Key", key), "code=conflict",
		"ask=/v1/operations/"+key)
	if a := s.ask("POST", "/v1/debits", `{"account": "carol", "amount": "1"}`,
		"Idempotency-Key", key); !strings.Contains(a.body, "credit of 5.00") {
		s.t.Errorf("the conflict does not say what the key was used for: %s", a.body)
	}
	s.has(s.want(200, "GET", "/v1/accounts/carol", ""), "posted=5.00")
	known := s.want(200, "GET", "/v1/operations/"+key, "")
	s.has(known, "known=true")
	s.has(known["result"].(map[string]any), "code=applied", "amount=5.00")
	s.has(known["entry"].(map[string]any), "kind=credit", "amount=5.00", "credit_account=carol")
	s.has(s.want(200, "GET", "/v1/operations/"+client.NewID(), ""), "known=false")

	key = client.NewID()
	for range 2 {
		s.has(s.want(422, "POST", "/v1/debits", `{"account": "carol", "amount": "7"}`, "Idempotency-Key", key), "attempt=1")
	}
	s.want(200, "POST", "/v1/credits", `{"account": "carol", "amount": "5"}`)
	s.want(422, "POST", "/v1/debits", `{"account": "carol", "amount": "7"}`, "Idempotency-Key", key)
	s.has(s.want(200, "POST", "/v1/debits", `{"account": "carol", "amount": "7"}`, "Idempotency-Key", key, "Idempotency-Attempt", "2"),
		"posted=3.00", "attempt=2")
	s.has(s.want(400, "POST", "/v1/debits", `{"account": "carol", "amount": "7"}`, "Idempotency-Key", key, "Idempotency-Attempt", "0"),
		"field=Idempotency-Attempt")

	key = client.NewID()
	next := func(status int) map[string]any {
		return s.want(status, "POST", "/v1/debits", `{"account": "carol", "amount": "7"}`, "Idempotency-Key", key, "Idempotency-Attempt", "next")
	}
	s.has(next(422), "attempt=1")
	s.has(next(422), "attempt=2")
	s.want(200, "POST", "/v1/credits", `{"account": "carol", "amount": "14"}`)
	s.has(next(200), "attempt=3", "posted=10.00")
	s.has(next(200), "replayed=true", "posted=10.00")
}

func testBadInput(s *site) {
	for _, test := range []struct{ body, field, says string }{
		{`{"account": "alice", "amount": 5}`, "amount", "as text"},
		{`{"account": "alice", "amount": "5.001"}`, "amount", "steps of 0.01"},
		{`{"account": "alice", "amount": "5,00"}`, "amount", "digits and a point"},
		{`{"account": "alice", "amount": "99999999999999999"}`, "amount", "at most 92233720368547758.07"},
		{`{"account": "alice", "amount": "0"}`, "amount", "more than 0"},
		{`{"account": "alice", "amount": "-5"}`, "amount", "more than 0"},
		{`{"account": "alice"}`, "amount", "missing"},
		{`{"amount": "5"}`, "account", "missing"},
		{`{"account": "alice", "amount": "5", "amount": "500"}`, "amount", "twice"},
		{`{"account": "alice", "amout": "5"}`, "amout", "the fields are: account, amount, opening_balance, already_booked, reference"},
		{`{"account": 5, "amount": "5"}`, "account", "a text"},
		{`{"account": "alice", "amount": "5", "event_time": "yesterday"}`, "event_time", "2026-01-31"},
		{`{"account": "alice", "amount": "5"`, "<nil>", "not JSON"},
		{`{"account": "alice", "amount": "5"} {}`, "<nil>", "extra text"},
		{`{"account": "alice", "amount": "5", "id": "invoice-17"}`, "id", "header Idempotency-Key"},
		{`{"account": "alice", "amount": "5", "attempt": 2}`, "attempt", "header Idempotency-Attempt"},
		{`[]`, "<nil>", "a JSON object"},
		{"{\"account\": \"al\xffce\"}", "<nil>", "UTF-8"},
	} {
		found := s.want(400, "POST", "/v1/credits", test.body)
		s.has(found, "field="+test.field, "code=invalid")
		if !strings.Contains(found["detail"].(string), test.says) {
			s.t.Errorf("%s: %v, want %q", test.body, found["detail"], test.says)
		}
	}
	for path, needs := range map[string][2]string{
		"/v1/ledgers":               {`{"name": "jpy", "asset": "JPY"}`, "scale"}, // which nobody can change later
		"/v1/accounts/alice/frozen": {`{}`, "frozen"},
		"/v1/reversals":             {`{"sequence": null}`, "sequence"},
		"/v1/groups":                {`{"operations": [{"debit": {"account": "alice"}}]}`, "operations[0].debit.amount"},
		"/v1/accounts/alice/limits": {`{"floor": "5.00"}`, "floor"},
	} {
		s.has(s.want(400, "POST", path, needs[0]), "field="+needs[1], "code=invalid")
	}
	if found := s.want(400, "POST", "/v1/accounts/alice/limits",
		`{"account": "alice", "floor": "0"}`); !strings.Contains(found["detail"].(string), "already in the path of the request") {
		s.t.Errorf("an account that the path has: %v", found)
	}
	s.has(s.want(413, "POST", "/v1/credits", `{"account": "`+strings.Repeat("x", 20_000)+`"}`), "code=too_large")
	s.has(s.want(400, "GET", "/v1/accounts?page_size=many", ""), "field=page_size")
	s.has(s.want(400, "GET", "/v1/accounts?ledger=usd&ledger=eur", ""), "field=ledger")
	for path, field := range map[string]string{
		"/v1/accounts?page_size=1001": "page_size", "/v1/feed?ledger=U%20S": "ledger", "/v1/operations/" + strings.Repeat("x", 256): "id",
	} {
		s.has(s.want(400, "GET", path, ""), "field="+field)
	}
	s.has(s.want(404, "GET", "/v1/members", ""), "code=no_such_path")
}

func testHolds(s *site) {
	s.account("dave")
	s.want(200, "POST", "/v1/credits", `{"account": "dave", "amount": "10"}`)
	hold := s.want(200, "POST", "/v1/holds", `{"account": "dave", "amount": "6", "timeout": "15m", "in_parts": true}`)
	s.has(hold, "amount=6.00", "posted=10.00", "available=4.00")
	path := "/v1/holds/" + hold["operation"].(string)
	s.has(s.want(200, "POST", path+"/capture", `{"amount": "1.5"}`), "amount=1.50", "posted=8.50")
	s.has(s.want(422, "POST", path+"/capture", `{"amount": "5"}`), "code=exceeds_hold")
	s.want(400, "POST", path+"/capture", `{"amount": "0.00"}`)
	s.want(200, "POST", path+"/extend", `{"timeout": "1h"}`)
	s.has(s.want(200, "GET", path, "")["hold"].(map[string]any), "state=open", "remaining=4.50", "captured=1.50")
	if open := s.want(200, "GET", "/v1/accounts/dave/holds", "")["holds"].([]any); len(open) != 1 {
		s.t.Errorf("dave has holds %v", open)
	}
	s.has(s.want(200, "POST", path+"/void", ""), "amount=4.50", "available=8.50")
	s.has(s.want(404, "POST", "/v1/holds/none/void", ""), "code=unknown_hold", "page=docs/reference/results.md#unknown_hold")
}

// What the command line shows of an account, a page at a time.
func testActivity(s *site) {
	s.account("grace")
	s.want(200, "POST", "/v1/accounts/grace/top-up-policy", `{"threshold": "1", "amount": "50", "back_off": "1h", "key_lifetime": "24h"}`)
	s.want(200, "POST", "/v1/credits", `{"account": "grace", "amount": "20"}`)
	for range 2 {
		s.want(200, "POST", "/v1/debits", `{"account": "grace", "amount": "5", "reference": "call-7"}`)
	}
	s.want(200, "POST", "/v1/holds", `{"account": "grace", "amount": "3"}`)
	s.want(422, "POST", "/v1/debits", `{"account": "grace", "amount": "7.50"}`)

	all := s.want(200, "GET", "/v1/accounts/grace/activity", "")
	s.has(all["account"].(map[string]any), "id=grace", "posted=10.00", "held=3.00", "available=7.00")
	s.has(all, "next_page_token=", "refusals_missing=false")
	var what []string
	events := all["events"].([]any)
	for _, e := range events {
		what = append(what, fmt.Sprint(e.(map[string]any)["what"]))
	}
	if got := strings.Join(what, " "); got != "refused hold_created debit debit credit top_up_opened top_up_policy_set account_created" {
		s.t.Errorf("what happened is %s", got)
	}
	s.has(events[1].(map[string]any), "amount=3.00", "amount_units=300")
	refused, again, first := events[0].(map[string]any), events[2].(map[string]any), events[3].(map[string]any)
	s.has(refused, "amount=7.50", "available=7.00", "available_units=700", "reason=debit: insufficient funds")
	s.has(again, "amount=-5.00", "balance=10.00", "balance_units=1000", "reference=call-7", "twice_of="+fmt.Sprint(first["sequence"]))

	var paged []any
	for token, pages := "", 0; token != "" || pages == 0; pages++ {
		page := s.want(200, "GET", "/v1/accounts/grace/activity?page_size=2&consistency=stale&page_token="+token, "")
		paged, token = append(paged, page["events"].([]any)...), page["next_page_token"].(string)
	}
	if fmt.Sprint(paged) != fmt.Sprint(events) {
		s.t.Errorf("in pages: %v\nwant %v", paged, events)
	}
	s.has(s.want(404, "GET", "/v1/accounts/nobody/activity", ""), "code=unknown_account")
	s.has(s.want(400, "GET", "/v1/accounts/grace/activity?page_size=1001", ""), "field=page_size")
	s.has(s.want(400, "GET", "/v1/accounts/grace/activity?page_token=7", ""), "field=page_token")
}

func testGroups(s *site) {
	s.account("erin")
	key := client.NewID()
	body := `{"operations": [{"credit": {"account": "erin", "amount": "5"}}, {"debit": {"account": "erin", "amount": "2", ` +
		`"reference": "fee"}}]}`
	for range 2 {
		done := s.want(200, "POST", "/v1/groups", body, "Idempotency-Key", key)["operations"].([]any)
		s.has(done[1].(map[string]any), "posted=3.00", "operation="+key+"/2")
	}
	s.has(s.want(422, "POST", "/v1/groups", `{"operations": [{"credit": {"account": "erin", "amount": "5"}}, {"debit": {"account": "erin", `+
		`"amount": "20"}}]}`),
		"field=operations[1]", "code=insufficient_funds", "available=8.00")
	s.has(s.want(400, "POST", "/v1/groups", `{"operations": [{"credit": {"account": "erin", "amount": 5}}]}`),
		"field=operations[0].credit.amount")
	for _, test := range []struct{ body, field, says string }{
		{
			`{"operations": [{"credit": {"account": "erin", "amount": "5"}, "reference": "fee"}]}`, "operations[0].reference",
			`move it into "credit": {"credit": {..., "reference": "fee"}}`,
		},
		{
			`{"operations": [{"if_version": 3, "credit": {"account": "erin", "amount": "5"}}]}`, "operations[0].if_version", `move it into "credit"`,
		},
		{
			`{"operations": [{"credit": {"account": "erin", "amount": "5"}}], "reference": "fee"}`, "reference",
			`{"operations": [{"credit": {..., "reference": "fee"}}]}`,
		},
		{`{"operations": [{"account": "erin", "amount": "5"}]}`, "operations[0]", `such as {"credit": {"account": "alice", "amount": "5.00"}}`},
		{
			`{"operations": [{"credit": {"account": "erin", "amount": "5"}, "debit": {"account": "erin", "amount": "5"}}]}`,
			"operations[0]", "one operation in each",
		},
		{`{"operations": [{"credit": {"account": "erin", "amount": "5"}, "note": "fee"}]}`, "operations[0].note", "there is no such field"},
		{`{"operations": [{"credit": {"account": "erin", "amount": "5"}, "id": "fee"}]}`, "operations[0].id", "header Idempotency-Key"},
		{`{"operations": [{"credit": {"account": "erin", "amount": "5", "id": "fee"}}]}`, "operations[0].credit.id", "header Idempotency-Key"},
		{`{"operations": [{"credit": {"account": "erin", "amount": "5"}}], "id": "fee"}`, "id", "header Idempotency-Key"},
		{`{"reference": "fee"}`, "operations", `expected {"operations"`},
	} {
		found := s.want(400, "POST", "/v1/groups", test.body)
		s.has(found, "field="+test.field, "code=invalid")
		if !strings.Contains(found["detail"].(string), test.says) {
			s.t.Errorf("%s: %v, want %q", test.body, found["detail"], test.says)
		}
	}
	many := strings.Repeat(`, {"credit": {"account": "erin", "amount": "5"}}`, limits.Group+1)
	for _, body := range []string{`{"operations": []}`, `{"operations": [` + many[1:] + `]}`} {
		s.has(s.want(400, "POST", "/v1/groups", body), "field=operations")
	}
	s.has(s.want(200, "GET", "/v1/accounts/erin", ""), "posted=3.00")
}

func testTopUps(s *site) {
	s.account("frank")
	s.want(200, "POST", "/v1/accounts/frank/top-up-policy",
		`{"threshold": "10", "amount": "50", "back_off": "1h", "key_lifetime": "24h", "payment_reference": "card-1"}`)
	policy := s.want(200, "GET", "/v1/accounts/frank/top-up-policy", "")
	s.has(policy["policy"].(map[string]any), "threshold=10.00", "amount=50.00", "back_off=1h0m0s")
	s.account("rounded")
	s.want(200, "POST", "/v1/accounts/rounded/top-up-policy",
		`{"threshold": "10", "target": "42", "round_to": "5", "back_off": "1h", "key_lifetime": "24h"}`)
	rounded := s.want(200, "GET", "/v1/accounts/rounded/top-up-policy", "")
	s.has(rounded["policy"].(map[string]any), "round_to=5.00")
	s.has(s.want(200, "GET", "/v1/top-ups/"+rounded["open_top_up"].(string), "")["top_up"].(map[string]any), "amount=45.00")
	s.want(200, "POST", "/v1/accounts/rounded/top-up-policy", `{"off": true}`) // which takes the top-up back
	due := s.want(200, "POST", "/v1/top-ups/lease", `{"worker": "w", "limit": 5, "timeout": "1m"}`)["top_ups"].([]any)
	if len(due) != 1 {
		s.t.Fatalf("leased %v", due)
	}
	path := "/v1/top-ups/" + due[0].(map[string]any)["id"].(string)
	s.has(s.want(200, "POST", path+"/settle", `{"outcome": "succeeded", "lease": 1, "reference": "ch_1"}`), "amount=50.00", "available=50.00")
	s.has(s.want(200, "GET", path, "")["top_up"].(map[string]any), "state=succeeded")
	if all := s.want(200, "GET", "/v1/top-ups?include_ended=true", "")["top_ups"].([]any); len(all) != 2 {
		s.t.Errorf("there are top-ups %v", all)
	}
}

// The feed is resumed behind the last event, and has nothing twice.
func testFeed(s *site) {
	read := func(accept, last, until string) (before string, form string) {
		s.t.Helper()
		request, err := http.NewRequestWithContext(s.t.Context(), "GET",
			s.url+"/v1/feed?kinds=ledger_created&kinds=top_up_opened&heartbeat=100ms", nil)
		must(s.t, err)
		request.Header.Set("Accept", accept)
		request.Header.Set("Last-Event-ID", last)
		response, err := s.own.Do(request)
		must(s.t, err)
		defer response.Body.Close()
		lines := bufio.NewScanner(response.Body)
		for lines.Scan() {
			if strings.Contains(lines.Text(), until) {
				return before, response.Header.Get("Content-Type")
			}
			before = lines.Text()
		}
		s.t.Fatalf("%d: the feed ended without %s", response.StatusCode, until)
		return "", ""
	}
	if _, form := read("", "", `"kind":"ledger_created","operation_id"`); form != "application/x-ndjson" {
		s.t.Errorf("the feed comes as %s", form)
	}
	event, form := read("text/event-stream", "", `"asset":"USD"`)
	id, isEvent := strings.CutPrefix(event, "id: ")
	if !isEvent || form != "text/event-stream" {
		s.t.Fatalf("before the event came %q, as %s", event, form)
	}
	s.want(200, "POST", "/v1/ledgers", `{"name": "points", "asset": "P", "scale": 0}`)
	if before, _ := read("text/event-stream", id, `"asset":"P"`); strings.Contains(before, "USD") {
		s.t.Errorf("resumed behind %s the feed has %s again", id, before)
	}
	s.has(s.want(400, "GET", "/v1/feed?kinds=nonsense", ""), "field=kinds[0]")
	s.want(409, "GET", "/v1/feed?after_sequence=3&after_link=4", "")
}

// A page of another origin that a developer looks at must not move money.
func testBrowsers(s *site) {
	s.has(s.want(403, "POST", "/v1/credits", `{"account": "alice", "amount": "5"}`,
		"Origin", "https://elsewhere.example", "Sec-Fetch-Site", "cross-site"), "code=cross_origin")
}
