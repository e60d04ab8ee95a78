package console_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/client"
)

// Names that customers choose stay text.
func TestNamesStayText(t *testing.T) {
	s := open(t)
	const name, formula = "<script>alert(1)</script>", "=1+1"
	for _, id := range []string{name, formula} {
		_, err := s.client.CreateAccount(t.Context(), id, "usd", client.Limits{})
		must(t, err)
		_, err = s.client.Credit(t.Context(), id, 100, client.WithReference(name))
		must(t, err)
	}
	s.signInAs("ann")
	typed := url.QueryEscape(name)
	for _, path := range []string{
		"/console/", "/console/?q=" + url.QueryEscape(name), "/console/?q=" + url.QueryEscape(formula), "/console/books", "/console/cluster",
		"/console/?q=" + typed + "&text=" + typed + "&code=" + typed + "&from=" + typed, "/console/books?zone=" + typed + "&ledger=" + typed,
		"/console/goodwill?review=yes&amount=1&account=" + typed + "&reason=" + typed + "&" + typed + "=1",
	} {
		page, header := s.see(200, "GET", path)
		if strings.Contains(page, name) || strings.Contains(page, "ZgotmplZ") {
			t.Errorf("%s has a name as markup:\n%s", path, page)
		}
		policy := header.Get("Content-Security-Policy")
		if !strings.HasPrefix(policy, "default-src 'none'; ") || strings.Contains(policy, "unsafe") ||
			header.Get("X-Content-Type-Options") != "nosniff" {
			t.Errorf("%s is not guarded: %v", path, header)
		}
	}
}

// A link signs one browser in, once.
func TestLinkWorksOnce(t *testing.T) {
	s := open(t)
	s.see(200, "POST", "/console/leave")
	s.see(401, "GET", "/console/", "Sign in", "This browser is not signed in", "ballast console")
	link := s.newLink("", "reader")
	s.see(200, "HEAD", link) // a program that checks links in mails
	_, header := s.see(200, "GET", link, `content="0; url=/console/"`)
	if session := header.Get("Set-Cookie"); !strings.Contains(session, "HttpOnly; Secure; SameSite=Strict") {
		t.Errorf("the session is %s", session)
	}
	s.see(200, "GET", "/console/", "Find a customer", "Sign out")
	s.see(410, "GET", link, "A link works once", `<a href="/console/">Already signed in?`)
	s.see(200, "POST", "/console/leave", "You are signed out")
	s.see(401, "GET", "/console/")
}

// A reader who opens a page before signing in gets there by the link, and never to another site.
func TestSignInLeadsBack(t *testing.T) {
	s := open(t)
	s.see(200, "POST", "/console/leave")
	enter := func(to string) {
		t.Helper()
		link := s.newLink("", "reader")
		s.see(200, "GET", link, `content="0; url=`+to+`"`, `<a href="`+to+`">Open the console`)
	}
	s.see(401, "GET", "/console/?q=ann%22+b&zone=Europe%2FParis", "Sign in")
	enter("/console/?q=ann%22&#43;b&amp;zone=Europe%2FParis")
	s.see(200, "POST", "/console/leave")
	enter("/console/") // once only
	home, err := url.Parse(s.url + "/")
	must(t, err)
	for _, address := range []string{
		"https://example.com/", "//example.com/console", "/console//example.com", "/console/../v1/ledgers", `/\example.com`,
		"javascript:alert(1)", "/console/enter", "%zz", "",
	} {
		s.browser.Jar.SetCookies(home, []*http.Cookie{
			{Name: "__Host-ballast-console-wanted", Value: url.QueryEscape(address), Path: "/", Secure: true},
		})
		enter("/console/")
	}
	s.browser.Jar.SetCookies(home, []*http.Cookie{
		{Name: "__Host-ballast-console-wanted", Value: url.QueryEscape("//example.com/console/books?at=2026-01"), Path: "/", Secure: true},
	})
	enter("/console/books?at=2026-01")
}
