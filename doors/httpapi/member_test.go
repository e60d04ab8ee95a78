package httpapi_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/leftover"
	"github.com/ballastdb/ballast/internal/testing/testaddr"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/server/node/testmember"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m, leftover.OfRaft()) }

// site is one real member that answers HTTP, with ledger usd and account alice in it.
type site struct {
	t    testing.TB
	host string
	url  string
	own  *http.Client
}

func open(t testing.TB) *site {
	t.Helper()
	return openAt(t, 0)
}

// openAt is open for a cluster with an older cluster version.
func openAt(t testing.TB, version uint32) *site {
	t.Helper()
	host := testmember.Host()
	testmember.StartAt(t, version, host, map[string]string{"http_address": testaddr.Of(host, 7431)})
	s := &site{t: t, host: host, url: "http://" + testaddr.Of(host, 7431)}
	s.own = &http.Client{Transport: &http.Transport{}, Timeout: 30 * time.Second}
	t.Cleanup(s.own.CloseIdleConnections)
	s.want(200, "POST", "/v1/ledgers", `{"name": "usd", "asset": "USD", "scale": 2}`)
	s.want(200, "POST", "/v1/accounts", `{"account": "alice", "ledger": "usd"}`)
	return s
}

var must = testcheck.Must

// answer is what came of a request.
type answer struct {
	status int
	header http.Header
	body   string
}

// noKey are headers without an Idempotency-Key.
var noKey = []string{"Accept", "*/*"}

// ask makes a request; headers are name and value in turn. A change without headers gets a new key.
func (s *site) ask(method, path, body string, headers ...string) answer {
	s.t.Helper()
	request, err := http.NewRequestWithContext(s.t.Context(), method, s.url+path, strings.NewReader(body))
	must(s.t, err)
	if method == http.MethodPost && len(headers) == 0 && path != "/v1/preview" && path != "/v1/batch" {
		request.Header.Set("Idempotency-Key", client.NewID())
	}
	for i := 0; i < len(headers); i += 2 {
		request.Header.Set(headers[i], headers[i+1])
	}
	response, err := s.own.Do(request)
	must(s.t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	must(s.t, err)
	return answer{response.StatusCode, response.Header, string(text)}
}

// want expects a status and an answer as it is described, and returns the fields of the JSON
// object that came.
func (s *site) want(status int, method, path, body string, headers ...string) map[string]any {
	s.t.Helper()
	a := s.ask(method, path, body, headers...)
	form := "application/json"
	if status != 200 {
		form = "application/problem+json"
	}
	if a.status != status || a.header.Get("Content-Type") != form {
		s.t.Fatalf("%s %s %s: got %d %s, want %d", method, path, body, a.status, a.body, status)
	}
	checkDescribed(s.t, method, path, body, a)
	var fields map[string]any
	must(s.t, json.Unmarshal([]byte(a.body), &fields))
	return fields
}

// has expects fields of an answer, given as "name=value".
func (s *site) has(answer map[string]any, fields ...string) {
	s.t.Helper()
	for _, m := range fields {
		name, value, _ := strings.Cut(m, "=")
		if found := fmt.Sprint(answer[name]); found != value {
			s.t.Errorf("%s is %q, want %q, in %v", name, found, value, answer)
		}
	}
}
