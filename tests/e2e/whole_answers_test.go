package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func (e *editor) connect() *client.Client {
	c, err := client.New(strings.Split(e.dev.Endpoints, ","))
	must(e.t, err)
	e.t.Cleanup(func() { must(e.t, c.Close()) })
	return c
}

// json runs a command line that must succeed, and returns what it prints with -o json.
func (e *editor) json(line string) (view map[string]any) {
	e.t.Helper()
	out, err := e.run(strings.Fields(line + " -o json")...)
	if start := strings.Index(out, "{\n"); err != nil || start < 0 || json.NewDecoder(strings.NewReader(out[start:])).Decode(&view) != nil {
		e.t.Fatalf("ballast %s: %v\n%s", line, err, out)
	}
	return view
}

func (e *editor) commands(lines ...string) {
	e.t.Helper()
	for _, line := range lines {
		e.command(strings.Fields(line)...)
	}
}

// valueAt returns the value at a path such as "effect.changes.0.revoked" as text, or "<nil>".
func valueAt(value any, path string) string {
	for name := range strings.SplitSeq(path, ".") {
		if list, is := value.([]any); is && len(list) > 0 && name == "0" {
			value = list[0]
		} else {
			object, _ := value.(map[string]any)
			value = object[name]
		}
	}
	return fmt.Sprint(value)
}

// has checks pairs of a path and its value.
func (e *editor) has(answer map[string]any, pairs ...string) {
	e.t.Helper()
	for pair := range slices.Chunk(pairs, 2) {
		if got := valueAt(answer, pair[0]); got != pair[1] {
			e.t.Errorf("%s is %s, want %s in %v", pair[0], got, pair[1], answer)
		}
	}
}

// distinct counts the different operations in the lists on all pages of a read.
func (e *editor) distinct(path string, lists ...string) int {
	e.t.Helper()
	seen := map[string]bool{}
	for token, more := "", true; more; more = token != "" {
		page := e.request(http.MethodGet, path+"&page_token="+token, "")
		for _, list := range lists {
			for _, item := range page[list].([]any) {
				id := valueAt(item, "operation_id") + valueAt(item, "operation")
				if seen[id] {
					e.t.Fatalf("%s has %s twice", path, id)
				}
				seen[id] = true
			}
		}
		token = page["next_page_token"].(string)
	}
	return len(seen)
}

// The clock stands still, so all refusals of an account have the same time.
func TestListsHaveAllTheirPages(t *testing.T) {
	const (
		charges  = 1100
		refusals = 1050
		others   = 30
	)
	e := startEditor(t)
	c := e.connect()
	stream := client.WithReference("stream-1")
	ops := []*ballastv1.Operation{client.NewCredit("ann", charges)}
	for range charges + refusals {
		ops = append(ops, client.NewDebit("ann", 1, stream))
	}
	for i := range others { // their refusals are in other buckets
		name := fmt.Sprint("other-", i)
		ops = append(ops, client.NewCreateAccount(name, "usd", client.Limits{}), client.NewDebit(name, 1, stream))
	}
	_, err := c.Submit(t.Context(), ops...)
	must(t, err)

	found := e.json("find stream-1")
	if n, refused := len(found["entries"].([]any)), len(found["refusals"].([]any)); n != charges || refused != refusals+others {
		t.Errorf("ballast find has %d entries and %d refusals", n, refused)
	}
	e.has(found, "whole", "true")
	e.has(e.request(http.MethodGet, "/find?text=stream-1", ""), "incomplete", "true")
	e.has(e.request(http.MethodGet, "/find?text=stream-1&page_size=5", ""), "incomplete", "false")
	for _, list := range []struct {
		path  string
		names []string
		want  int
	}{
		{"/find?text=stream-1&page_size=70", []string{"entries", "refusals"}, charges + refusals + others},
		{"/accounts/ann/refusals?page_size=70", []string{"refusals"}, refusals},
		{"/accounts/ann/activity?page_size=300", []string{"events"}, 2 + charges + refusals},
	} {
		if got := e.distinct(list.path, list.names...); got != list.want {
			t.Errorf("%s has %d operations, want %d", list.path, got, list.want)
		}
	}
	wantHTTP(t, http.MethodGet, e.dev.HTTP+"/v1/find?text=x&page_token=x", "", 400, "page_token")

	e.commands("clock advance 1h", "credit other-1 1.00 --id later")
	first := e.json("account activity other-1 --limit 1")
	e.has(first, "events.0.operation", "later")
	e.has(e.json("account activity other-1 --page "+valueAt(first, "next_page")), "next_page", "", "events.0.what", "account_created")
	e.says("account activity other-1 --limit 1", "There are older events: --page")
	e.says("statement ann -o csv", "older entries, if any")
}

func TestListsShowKindsAndFlags(t *testing.T) {
	e := startEditor(t)
	e.commands("credit ann 100000.00", "debit ann 2.00 --id one", "refund one 1.00 --id back", "debit ann 3.00",
		"account create key-with-a-long-name-1 --parent ann", "account create key-2 --parent ann", "debit key-2 1.00",
		"debit key-with-a-long-name-1 2.00", "account cap key-2 10.00/day 200.00/month", "account close key-with-a-long-name-1")
	for _, page := range []map[string]any{
		e.json("statement ann --kind reversal --kind credit"),
		e.request(http.MethodGet, "/accounts/ann/statement?kinds=reversal&kinds=credit", ""),
	} {
		e.has(page, "entries.0.kind", "reversal")
		if len(page["entries"].([]any)) != 2 {
			t.Errorf("want a reversal and a credit in %v", page)
		}
	}
	e.says("account children ann", "closed")
	e.has(e.json("account spenders ann --limit 1"), "more", "true")
	e.has(e.json("account spenders ann --limit 2"), "more", "false")
}

func TestEveryDoorNamesLostCredit(t *testing.T) {
	e := startEditor(t)
	e.commands("allowance set ann 20.00 --every month --price 20.00", "clock advance --to 2027-01-31T14:00:00Z",
		"debit ann 12.00 --id request-1", "hold create ann 3.00 --id job --for 2d")
	refund := func(amount string) map[string]any {
		return e.request(http.MethodPost, "/refunds", `{"charge": "request-1", "amount": "`+amount+`"}`)
	}
	e.has(refund("1.00"), "effect", "<nil>")
	e.commands("clock advance 1d")
	e.has(refund("2.00"), "effect.expired", "2.00", "available", "20.00")
	for _, replayed := range []string{"false", "true"} {
		e.has(e.json("refund request-1 4.00 --id back"), "expired", "4.00", "replayed", replayed)
	}
	e.has(e.json("operation get back"), "expired", "4.00")
	e.has(e.request(http.MethodGet, "/operations/back", ""), "result.effect.expired_units", "400")
	e.says("hold void job --id void", "3.00 went back to grants that have ended")
	e.says("operation get void", "3.00 went back to grants that have ended")
	e.says("account activity ann", "hold voided, 3.00 released")
	group := filepath.Join(t.TempDir(), "group.ndjson")
	must(t, os.WriteFile(group, []byte(`{"id": "rest", "refund": {"charge": "request-1"}}`), 0o600))
	e.says("apply "+group, "Line 1: 5.00 went back to grants that have ended")
	for line, want := range map[string]string{
		"refund request-1 4.00 --id back": "4.00", "operation get back": "4.00", "apply " + group: "5.00",
	} {
		out, err := e.run(strings.Fields(line + " -o csv")...)
		out = strings.NewReplacer(",uncharged\n", "\n", ",\n", "\n").Replace(out) // a later column
		if err != nil || !strings.Contains(out, ",expired\n") || !strings.Contains(out, ","+want+"\n") {
			t.Errorf("the CSV of %s lacks the %s that expired: %v\n%s", line, want, err, out)
		}
	}

	e.commands("grant create ann 50.00 --starts 2027-06-01 --id paid", "grant create ann 9.00 --free --starts 2027-06-01 --id gift")
	e.has(e.request(http.MethodPost, "/grants/paid/revoke", `{}`), "effect.changes.0.revoked", "50.00")
	e.has(e.json("grant revoke gift"), "revoked", "9.00", "changes.0.revoked", "9.00")
}
