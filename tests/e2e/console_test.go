package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"html"
	"io"
	"net/http"
	"net/http/cookiejar"
	"slices"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

// A link that ballast console prints signs a browser in, once, until its token is revoked. The
// page about the cluster agrees with ballast status, and invents no figure.
func TestConsoleLink(t *testing.T) {
	t.Parallel()
	w := openWeb(t)
	files, err := w.cluster.Issue(tlsauth.Operator, "operator")
	must(t, err)
	s := &secured{t: t, cluster: w.cluster, program: ballastProgram(t), files: files}
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	w.http.Jar, _ = cookiejar.New(nil) // never fails
	look := func(ctx context.Context, url string, status int, says string) error {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
		must(t, err)
		answer, err := w.http.Do(request)
		if err != nil {
			return err
		}
		defer answer.Body.Close()
		page, err := io.ReadAll(answer.Body)
		if err == nil && (answer.StatusCode != status || !strings.Contains(string(page), says)) {
			err = fmt.Errorf("%s: %s, want %d and %q:\n%s", url, answer.Status, status, says, page)
		}
		return err
	}
	see := func(url string, status int, says string) {
		t.Helper()
		must(t, look(ctx, url, status, says))
	}
	link, told, code := s.ballast("console")
	link = strings.TrimSpace(link)
	_, token, named := strings.Cut(strings.TrimSpace(told), "ballast token revoke ")
	if code != 0 || !strings.HasPrefix(link, "https://") || !named {
		t.Fatalf("it printed %q and %q, exit %d", link, told, code)
	}
	home, _, _ := strings.Cut(link, "enter?")
	see(home, 401, "Sign in")
	see(link, 200, "You are signed in")
	see(link, 410, "A link works once")
	see(home+"?q=in-usd", 200, "Ledger usd")
	see(home+"books", 200, "Closing balance")
	await := func(texts ...string) {
		t.Helper()
		for _, text := range texts {
			must(t, testcluster.Until(ctx, "the page says "+text, func(ctx context.Context) error { return look(ctx, home+"cluster", 200, text) }))
		}
	}
	await("in 399 days<small>")
	others := slices.DeleteFunc(slices.Clone(w.cluster.Members), func(m *testcluster.Member) bool {
		return strings.Contains(home, m.HTTPAddress)
	})
	must(t, others[0].Kill())
	await("2 of 3", " leads,", "Not known, because not all members have reported their backups")
	must(t, testcluster.Until(ctx, "the page agrees with ballast status", func(ctx context.Context) error {
		var status struct{ Conditions []struct{ Do string } }
		printed, _, _ := s.ballast("status", "-o", "json")
		must(t, json.Unmarshal([]byte(printed), &status))
		err := look(ctx, home+"cluster", 200, fmt.Sprintf("<h1>%d finding", len(status.Conditions)))
		for _, c := range status.Conditions {
			err = errors.Join(err, look(ctx, home+"cluster", 200, "<b>Do:</b> "+html.EscapeString(c.Do)+"</p>"))
		}
		return err
	}))
	must(t, others[1].Kill())
	await("may have lost its majority", "Members that answer</dt><dd>not known", `data-entries=""`, "This page is incomplete")
	must(t, others[1].Start())
	await(" leads,")
	must(t, w.operator.Operator().RevokeToken(ctx, token))
	must(t, testcluster.Until(ctx, "the session ends", func(ctx context.Context) error { return look(ctx, home, 401, "Sign in") }))
}
