package e2e

import (
	"context"
	"encoding/json"
	"net/http"
	"os/exec"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// Names of codes work at every member's door as soon as they are given, stay within their ledger,
// and survive a restart from a snapshot.
func TestNamesOfCodesOverHTTP(t *testing.T) {
	t.Parallel()
	w := openWeb(t)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	usd, eur := w.token(ctx, "usd", "writer", "usd"), w.token(ctx, "eur", "writer", "eur")
	members := w.cluster.Members
	asked := 0
	want := func(token client.Token, status int, request, body, key, says string) {
		t.Helper()
		asked++
		method, path, _ := strings.Cut(request, " ")
		var got int
		var text string
		must(t, testcluster.Until(ctx, "a member answers", func(ctx context.Context) error {
			if got, text = w.ask(ctx, members[asked%len(members)], token, method, path, body, key); got == 0 || got > 501 {
				return http.ErrHandlerTimeout
			}
			return nil
		}))
		if got != status || !strings.Contains(text, says) {
			t.Errorf("%s %s: %d %s, want %d and %q", request, body, got, text, status, says)
		}
	}
	const credit = `{"account": "in-usd", "amount": "1", "code": "gpt-4", "reference": "chat 7"}`
	want(usd, 404, "POST /v1/credits", credit, "first", `"code":"unknown_code"`)
	want(usd, 200, "POST /v1/ledgers/usd/codes", `{"code": 101, "name": "gpt-4"}`, "", `{"code":{"code":101,"name":"gpt-4","former_names":[]}}`)
	want(eur, 200, "POST /v1/ledgers/eur/codes", `{"code": 7, "name": "secret"}`, "", "secret")
	want(usd, 200, "POST /v1/credits", credit, "first", `"result":"applied"`)
	want(usd, 200, "POST /v1/ledgers/usd/codes/rename", `{"name": "gpt-4", "new_name": "org/gpt"}`, "", `"former_names":["gpt-4"]`)
	want(usd, 409, "POST /v1/ledgers/usd/codes", `{"code": 102, "name": "gpt-4"}`, "", `"code":"code_taken"`)
	want(usd, 403, "GET /v1/ledgers/eur/codes", "", "", "another ledger")
	want(usd, 403, "POST /v1/ledgers/eur/codes", `{"code": 8, "name": "mine"}`, "", "another ledger")
	want(usd, 404, "POST /v1/credits", strings.Replace(credit, "gpt-4", "secret", 1), "other", "ledger usd has no code")
	for _, code := range []string{`true`, `""`, `"4o"`, `1.5`, `-1`, `["gpt-4"]`} {
		want(usd, 400, "POST /v1/credits", strings.Replace(credit, `"gpt-4"`, code, 1), "other", `"field":"code"`)
	}
	group := `{"operations": [{"create_account": {"account": "new", "ledger": "usd"}},
		{"credit": {"account": "new", "amount": "1", "code": "NAME"}}]}`
	want(usd, 404, "POST /v1/groups", group, "group", `"field":"operations[1].code"`)
	want(usd, 200, "POST /v1/groups", strings.Replace(group, "NAME", "org/gpt", 1), "group", `"result":"applied"`)
	want(usd, 200, "POST /v1/batch", `{"requests": [
		{"path": "/v1/credits", "key": "b1", "body": {"account": "in-usd", "amount": "2", "code": "typo"}},
		{"path": "/v1/credits", "key": "b2", "body": {"account": "in-usd", "amount": "3", "code": "102"}}]}`, "", `"posted":"4.00"`)

	must(t, testcluster.Until(ctx, "a snapshot is taken", func(ctx context.Context) error {
		_, err := w.operator.Operator().TakeSnapshot(ctx)
		return err
	}))
	for _, m := range members {
		must(t, m.Kill())
	}
	for _, m := range members {
		must(t, m.Start())
	}
	for _, code := range []string{`"gpt-4"`, `"org/gpt"`, `101`} {
		want(usd, 200, "POST /v1/credits", strings.Replace(credit, `"gpt-4"`, code, 1), "first", `"replayed":true`)
	}
	const statement = "GET /v1/accounts/in-usd/statement"
	want(usd, 200, statement+"?code=gpt-4&page_size=1", "", "", `"code_name":"org/gpt"`)
	want(usd, 200, statement+"?reference=chat+7&page_size=1&consistency=stale", "", "", `"code":101,`)
	want(usd, 200, statement+"?reference=chat+7&code=102", "", "", `"entries":[],"next_before_sequence":0`)
	want(usd, 404, statement+"?code=secret", "", "", `"code":"unknown_code"`)
	want(usd, 400, statement+"?reference=", "", "", `"field":"reference"`)
	want(eur, 403, statement+"?code=gpt-4", "", "", "another ledger")
	want(usd, 200, "GET /v1/accounts/in-usd/activity", "", "", `"code":101,"code_name":"org/gpt"`)
	want(usd, 400, "GET /v1/feed?codes=gpt-4", "", "", `"field":"ledger"`)
	want(usd, 404, "GET /v1/feed?ledger=usd&codes=typo", "", "", `"code":"unknown_code"`)
	if first := w.firstOfFeed(ctx, usd, "?ledger=usd&codes=gpt-4&codes=5"); !strings.Contains(first, `"operation_id":"first"`) {
		t.Errorf("the feed of gpt-4 begins with %s", first)
	}
	w.tryPeriods(ctx, usd)
}

// tryPeriods runs the commands that take a period with a token that is limited to usd.
func (w *web) tryPeriods(ctx context.Context, usd client.Token) {
	program := ballastProgram(w.t)
	for line, says := range map[string]string{
		"report": "in-usd", "usage in-usd": "Usage of in-usd", "balance in-usd": "4.00", "statement in-usd": "There are none",
		"export accounts - --ledger usd": "in-usd", "export entries - --ledger usd": "0 rows",
	} {
		cmd := exec.CommandContext(ctx, program, append(strings.Fields(line), "--month", "2200-01", "--by", "event-time")...)
		cmd.Env = append(cmd.Environ(),
			"BALLAST_ENDPOINTS="+strings.Join(w.cluster.Endpoints(), ","), "BALLAST_CA="+w.ca, "BALLAST_TOKEN="+string(usd))
		if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), says) || strings.Contains(string(out), "eur") {
			w.t.Errorf("%s: %v\n%s", line, err, out)
		}
	}
}

// firstOfFeed returns the first entry of a feed.
func (w *web) firstOfFeed(ctx context.Context, token client.Token, query string) string {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+w.cluster.Member(1).HTTPAddress+"/v1/feed"+query, nil)
	must(w.t, err)
	request.Header.Set("Authorization", "Bearer "+string(token))
	response, err := w.http.Do(request)
	must(w.t, err)
	defer response.Body.Close()
	for parts := json.NewDecoder(response.Body); ; {
		var part struct{ Entries []json.RawMessage }
		if must(w.t, parts.Decode(&part)); len(part.Entries) > 0 {
			return string(part.Entries[0])
		}
	}
}
