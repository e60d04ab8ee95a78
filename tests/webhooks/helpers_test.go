package webhooks

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/testing/testbuild"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/tlsauth"
	"github.com/ballastdb/ballast/tests/internal/fixture"
)

// patience bounds every wait for something that will happen.
const patience = 2 * time.Minute

var (
	secret      = "whsec_" + base64.StdEncoding.EncodeToString([]byte("the first secret of these tests"))
	newerSecret = "whsec_" + base64.StdEncoding.EncodeToString([]byte("the second secret of these tests"))
)

var must = testcheck.Must

// bank is a cluster with TLS, as one test sees it.
type bank struct {
	t       *testing.T
	cluster *testcluster.Cluster
	client  *client.Client
	program string
	// authority is the file with the CA certificate. token is that of the reader hooks.
	authority string
	token     client.Token
	// The environments of a reader with a token, and of three callers with certificates.
	hooks, reader, writer, operator []string
}

func openBank(t *testing.T, members int) *bank {
	t.Helper()
	return openBankWith(t, testcluster.Options{Members: members})
}

func openBankWith(t *testing.T, options testcluster.Options) *bank {
	t.Helper()
	t.Parallel()
	b := &bank{t: t, program: filepath.Join(testbuild.Programs(t, "ballast"), "ballast")}
	options.TLS = true
	options.HTTP = true
	b.cluster = testcluster.Start(t, options)
	var files tlsauth.Files
	issue := func(role tlsauth.Role, name string) []string {
		var err error
		files, err = b.cluster.Issue(role, name)
		must(t, err)
		return fixture.CertificateEnv(files)
	}
	b.reader, b.writer, b.operator = issue(tlsauth.Reader, "support"), issue(tlsauth.Writer, "billing"), issue(tlsauth.Operator, "anna")
	b.client = fixture.Connect(t, b.cluster, client.WithTLS(files.CA, files.Certificate, files.Key))
	var err error
	terms := client.TokenTerms{Name: "hooks", Role: "reader", Expires: time.Now().Add(time.Hour)}
	b.token, _, err = b.client.Operator().CreateToken(b.ctx(), terms)
	must(t, err)
	b.authority, b.hooks = files.CA, []string{"BALLAST_CA=" + files.CA, "BALLAST_TOKEN=" + string(b.token)}
	return b
}

// run runs a part of a test beside the others. Each has a ledger of its own, with its name.
func (b *bank) run(name string, part func(b *bank, name string)) {
	b.t.Run(name, func(t *testing.T) {
		t.Parallel()
		own := *b
		own.t = t
		_, err := own.client.CreateLedger(own.ctx(), name, "USD", 2)
		must(t, err)
		part(&own, name)
	})
}

func (b *bank) ctx() context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	b.t.Cleanup(cancel)
	return ctx
}

func (b *bank) until(what string, holds func() bool) {
	b.t.Helper()
	testcheck.Within(patience).Eventually(b.t, what, holds)
}

func (b *bank) open(ledger string, accounts ...string) {
	b.t.Helper()
	for _, account := range accounts {
		_, err := b.client.CreateAccount(b.ctx(), account, ledger, client.Limits{})
		must(b.t, err)
	}
}

// credit returns the sequence number of the credit's entry.
func (b *bank) credit(account string, options ...client.OpOption) uint64 {
	b.t.Helper()
	result, err := b.client.Credit(b.ctx(), account, 100, options...)
	must(b.t, err)
	return result.GetSequence()
}

type process = fixture.Process

func (b *bank) start(caller []string, args ...string) *process {
	b.t.Helper()
	env := []string{
		"BALLAST_ENDPOINTS=" + strings.Join(b.cluster.Endpoints(), ","), "BALLAST_WEBHOOK_SECRET=" + secret, "BALLAST_PROCESSOR_SECRET=" + secret,
	}
	spec := childproc.Spec{Path: b.program, Args: slices.Concat(args, []string{"--timeout=1m"}), Env: slices.Concat(env, caller)}
	return fixture.Start(b.t, spec, secret[6:], newerSecret[6:])
}

// request is a request as a user's service got it.
type request struct {
	Secret  string            `json:"secret"`
	Headers map[string]string `json:"headers"`
	Body    string            `json:"body"`
}

// service is a user's service. It keeps all requests.
type service struct {
	url      string
	mu       sync.Mutex
	requests []request
}

func (b *bank) serve(handle func(http.ResponseWriter, *http.Request, []byte)) *service {
	s := &service{}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			return // the sender was killed
		}
		got := request{Headers: map[string]string{}, Body: string(body)}
		for name := range r.Header {
			got.Headers[name] = r.Header.Get(name)
		}
		s.mu.Lock()
		s.requests = append(s.requests, got)
		s.mu.Unlock()
		handle(w, r, body)
	}))
	b.t.Cleanup(server.Close)
	s.url = server.URL
	return s
}

func (s *service) all() []request {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.requests)
}

func signedWith(secret string, requests ...request) []request {
	requests = slices.Clone(requests)
	for i := range requests {
		requests[i].Secret = secret
	}
	return requests
}

// nodeModules returns the folder that has the package standardwebhooks, or skips the test.
func nodeModules(t *testing.T) string {
	t.Helper()
	_, noNode := exec.LookPath("node")
	if _, err := os.Stat("node_modules/standardwebhooks"); err != nil || noNode != nil {
		t.Skip("signatures are not checked: install Node, and run npm ci --prefix tests/webhooks")
	}
	folder, err := filepath.Abs("node_modules")
	must(t, err)
	return folder
}

// wantSignatures has the package standardwebhooks from npm check requests.
func wantSignatures(t *testing.T, valid, invalid []request) {
	t.Helper()
	t.Run("standardwebhooks", func(t *testing.T) {
		nodeModules(t)
		input, err := json.Marshal(slices.Concat(valid, invalid))
		must(t, err)
		node := exec.CommandContext(t.Context(), "node", "verify.js")
		node.Stdin, node.Stderr = bytes.NewReader(input), t.Output()
		output, err := node.Output()
		must(t, err)
		var got []bool
		must(t, json.Unmarshal(output, &got))
		if want := append(slices.Repeat([]bool{true}, len(valid)), make([]bool, len(invalid))...); len(valid) == 0 || !slices.Equal(got, want) {
			t.Fatalf("accepted %v, want %v", got, want)
		}
		t.Logf("it accepts %d requests, and refuses the %d that it should", len(valid), len(invalid))
	})
}
