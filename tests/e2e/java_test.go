package e2e

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// The Java example of docs/guides/http.md retries a debit whose outcome is unknown, and pays once.
func TestTheJavaExample(t *testing.T) {
	if err := exec.CommandContext(t.Context(), "javac", "--version").Run(); err != nil {
		t.Skip("install default-jdk-headless to run this test")
	}
	e := startEditor(t)
	e.command("credit", "ann", "20.00")
	member, err := url.Parse(e.dev.HTTP)
	must(t, err)
	serve := func(handler http.HandlerFunc) string {
		server := httptest.NewServer(handler)
		t.Cleanup(server.Close)
		return server.URL
	}
	losesTheAnswer := serve(func(_ http.ResponseWriter, r *http.Request) {
		r.Header.Del("Upgrade") // Java offers HTTP/2
		httputil.NewSingleHostReverseProxy(member).ServeHTTP(httptest.NewRecorder(), r)
		panic(http.ErrAbortHandler)
	})
	answers := func(status int) string {
		return serve(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) })
	}
	program := filepath.Join(t.TempDir(), "Pay.java")
	var otherRequest []string // replacements in the example
	pay := func(key string, members []string, want ...string) {
		t.Helper()
		source := exampleOf(t, "import java.io", "```", append([]string{"invoice-16", key}, otherRequest...)...)
		must(t, os.WriteFile(program, []byte(source), 0o600))
		java := exec.CommandContext(t.Context(), "java", program)
		java.Env = append(java.Environ(), "BALLAST_URL="+strings.Join(members, ","))
		out, err := java.CombinedOutput()
		for _, text := range want {
			if !strings.Contains(string(out), text) {
				t.Errorf("%s: %v, want %q in:\n%s", key, err, text, out)
			}
		}
	}

	pay("lost", []string{losesTheAnswer, answers(http.StatusGatewayTimeout), e.dev.HTTP}, "200 {", `"replayed":true`)
	e.says("balance ann", "ann 15.00 15.00")

	// A 401 after a lost answer must not pass for a final answer, because the debit took effect.
	pay("denied", []string{losesTheAnswer, answers(http.StatusUnauthorized)}, "denied is still pending")
	e.says("balance ann", "ann 10.00 10.00")

	e.command("debit", "ann", "9.00")
	pay("refused", []string{e.dev.HTTP}, "422 {", "insufficient_funds")

	// This refusal is final too, so the change must not stay pending.
	otherRequest = []string{"/v1/debits", "/v1/transfers", `\"account\"`, `\"credit_account\": \"nobody\", \"debit_account\"`}
	pay("unknown", []string{e.dev.HTTP}, "404 {", "unknown_account")
}
