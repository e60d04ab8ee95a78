package e2e

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

func needJava(t *testing.T) {
	t.Helper()
	if err := exec.CommandContext(t.Context(), "javac", "--version").Run(); err != nil {
		t.Skip("install default-jdk-headless to run this test")
	}
}

// runJavaExample runs the program of docs/guides/http.md with replacements, and checks its output.
func runJavaExample(t *testing.T, replace, env []string, want ...string) {
	t.Helper()
	program := filepath.Join(t.TempDir(), "Pay.java")
	must(t, os.WriteFile(program, []byte(exampleOf(t, "import java.io", "```", replace...)), 0o600))
	java := exec.CommandContext(t.Context(), "java", "-XX:TieredStopAtLevel=1", program)
	java.Env = append(java.Environ(), env...)
	out, err := java.CombinedOutput()
	for _, text := range want {
		if !strings.Contains(string(out), text) {
			t.Errorf("%v, want %q in:\n%s", err, text, out)
		}
	}
}

func TestTheJavaExampleStaysWithTheMemberThatAnswered(t *testing.T) {
	needJava(t)
	t.Parallel()
	var answered, returned atomic.Int64
	silent := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Idempotency-Key") != "first" {
			returned.Add(1)
		}
		_, _ = io.Copy(io.Discard, r.Body) // only then does the server see the caller leave
		<-r.Context().Done()
	}))
	defer silent.Close()
	healthy := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { answered.Add(1) }))
	defer healthy.Close()

	threeChanges := []string{"var answer = change(", `change("/", "first", "{}"); change("/", "second", "{}"); var answer = change(`}
	runJavaExample(t, threeChanges, []string{"BALLAST_URL=" + silent.URL + "," + healthy.URL}, "200")
	if answered.Load() < 3 || returned.Load() > 0 {
		t.Errorf("%d changes were answered, and %d later ones went to the silent member", answered.Load(), returned.Load())
	}
}

func TestTheJavaExampleTrustsTheClustersAuthority(t *testing.T) {
	needJava(t)
	t.Parallel()
	member := testcluster.Start(t, testcluster.Options{Members: 1, TLS: true, HTTP: true}).Member(1)
	noPauses, address := []string{"200L * tries", "0"}, "BALLAST_URL=https://"+member.HTTPAddress
	runJavaExample(t, noPauses, []string{address, "BALLAST_CA=" + member.TLS.CA}, "is still pending", "answered 401", "unauthenticated")
	runJavaExample(t, noPauses, []string{address, "BALLAST_CA="}, "is still pending", "Caused by: javax.net.ssl.SSLHandshakeException")
}

// The Java example of docs/guides/http.md retries a debit whose outcome is unknown, and pays once.
func TestTheJavaExample(t *testing.T) {
	needJava(t)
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
	var otherRequest []string // replacements in the example
	pay := func(key string, members []string, want ...string) {
		t.Helper()
		env := []string{"BALLAST_URL=" + strings.Join(members, ",")}
		runJavaExample(t, append([]string{"invoice-16", key}, otherRequest...), env, want...)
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
