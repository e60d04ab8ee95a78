package e2e

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

// A link that ballast console prints signs a browser in, once, until its token is revoked.
func TestConsoleLink(t *testing.T) {
	t.Parallel()
	w := openWeb(t)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	files, err := w.cluster.Issue(tlsauth.Operator, "operator")
	must(t, err)
	s := &secured{t: t, cluster: w.cluster, program: ballastProgram(t), files: files}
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
	see(home+"cluster", 200, "in 399 days<small>")
	must(t, w.operator.Operator().RevokeToken(ctx, token))
	must(t, testcluster.Until(ctx, "the session ends", func(ctx context.Context) error { return look(ctx, home, 401, "Sign in") }))
}
