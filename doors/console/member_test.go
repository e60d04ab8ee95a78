package console_test

import (
	"encoding/json"
	"html"
	"io"
	"net/http"
	"net/http/cookiejar"
	"regexp"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/callername"
	"github.com/ballastdb/ballast/internal/testing/leftover"
	"github.com/ballastdb/ballast/internal/testing/testaddr"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/node/testmember"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m, leftover.OfRaft()) }

// site is one real member with TLS and a console, and a browser that is signed in as a reader.
type site struct {
	t       *testing.T
	client  *client.Client
	member  testmember.Secured
	host    string
	url     string
	browser *http.Client
	// clock is that of the console which failCalls makes.
	clock func() time.Time
}

func open(t *testing.T) *site {
	t.Helper()
	return openAt(t, 0)
}

// openAt opens a site whose cluster has an older version. 0: the newest.
func openAt(t *testing.T, version uint32) *site {
	t.Helper()
	t.Parallel() // most of a test is the wait for the first election
	host := testmember.Host()
	member := testmember.StartWithTLS(t, version, host, map[string]string{"http_address": testaddr.Of(host, 7431)})
	s := &site{t: t, client: member.Operator, member: member, host: host, url: "https://" + testaddr.Of(host, 7431), clock: time.Now}
	s.browser = &http.Client{Transport: &http.Transport{TLSClientConfig: member.Trust.Clone()}, Timeout: 30 * time.Second}
	s.browser.Jar, _ = cookiejar.New(nil) // never fails
	t.Cleanup(s.browser.CloseIdleConnections)
	_, err := s.client.CreateLedger(t.Context(), "usd", "USD", 2)
	must(t, err)
	s.see(200, "GET", s.newLink("", "reader"), "You are signed in")
	return s
}

// newLink returns the path of a sign-in link, which it makes as ballast console does.
func (s *site) newLink(user, role string, ledgers ...string) string {
	s.t.Helper()
	request, err := http.NewRequestWithContext(s.t.Context(), "POST", s.url+"/console/links", strings.NewReader("user="+user))
	must(s.t, err)
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	request.Header.Set("Authorization", "Bearer "+string(s.member.Token(s.t, callername.NewSessionToken(user), role, ledgers...)))
	answer, err := s.browser.Do(request)
	must(s.t, err)
	defer answer.Body.Close()
	var link struct{ Path string }
	must(s.t, json.NewDecoder(answer.Body).Decode(&link))
	return link.Path
}

var must = testcheck.Must

// see expects a page with each of the texts.
func (s *site) see(status int, method, path string, texts ...string) (string, http.Header) {
	s.t.Helper()
	request, err := http.NewRequestWithContext(s.t.Context(), method, s.url+path, nil)
	must(s.t, err)
	answer, err := s.browser.Do(request)
	must(s.t, err)
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	must(s.t, err)
	page := strings.Join(strings.Fields(string(body)), " ")
	if answer.StatusCode != status {
		s.t.Fatalf("%s %s: %s, want %d\n%s", method, path, answer.Status, status, page)
	}
	for _, text := range texts {
		if !strings.Contains(page, text) {
			s.t.Errorf("%s lacks %q:\n%s", path, text, page)
		}
	}
	return page, answer.Header
}

var (
	digits = regexp.MustCompile(`<span class="(?:thousands|fine)">(\d+)</span>`)
	// markup includes the caller that nearly all rows have.
	markup = regexp.MustCompile(`<span>by cert:ops</span>|<[^>]*>`)
)

// textOf returns what a user reads in a page.
func textOf(page string) string {
	return html.UnescapeString(strings.Join(strings.Fields(markup.ReplaceAllString(digits.ReplaceAllString(page, "$1"), " ")), " "))
}

// read expects a page whose text has each of the texts, and none of those that begin with "!".
func (s *site) read(path string, texts ...string) string {
	s.t.Helper()
	page, _ := s.see(http.StatusOK, "GET", "/console/"+path)
	s.expect(page, texts...)
	return page
}

func (s *site) expect(page string, texts ...string) {
	s.t.Helper()
	if lacks := unmet(page, texts); len(lacks) > 0 {
		s.t.Errorf("expected %q in:\n%s", lacks, textOf(page))
	}
}

// unmet returns the expectations that a page does not meet.
func unmet(page string, texts []string) (lacks []string) {
	shown := textOf(page)
	for _, text := range texts {
		if wanted, absent := strings.CutPrefix(text, "!"); strings.Contains(shown, wanted) == absent {
			lacks = append(lacks, text)
		}
	}
	return lacks
}

// link returns the address of the link with a text, without the console's path.
func (s *site) link(page, text string) string {
	s.t.Helper()
	match := regexp.MustCompile(`href="/console/([^"]*)[^>]*>` + regexp.QuoteMeta(text) + `</a>`).FindStringSubmatch(page)
	if match == nil {
		s.t.Fatalf("there is no link %q in:\n%s", text, textOf(page))
	}
	address, _, _ := strings.Cut(html.UnescapeString(match[1]), "#")
	return address
}

// do submits operations that must take effect, and returns the entry of the last.
func (s *site) do(ops ...*ballastv1.Operation) (sequence uint64) {
	s.t.Helper()
	for _, op := range ops {
		results, err := s.client.Submit(s.t.Context(), op)
		must(s.t, err)
		must(s.t, client.AsRefusal(op, results[0]))
		sequence = results[0].GetSequence()
	}
	return sequence
}

// customer opens an account with 100.00.
func (s *site) customer(id string) {
	s.t.Helper()
	s.do(client.NewCreateAccount(id, "usd", client.Limits{}), client.NewCredit(id, 10000))
}
