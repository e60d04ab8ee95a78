package balancers

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"
	"uuid"

	"github.com/ballastdb/ballast/internal/pki"
	"github.com/ballastdb/ballast/internal/testing/testbalancer"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

const patience = time.Minute

var must = testcheck.Must

func until(t *testing.T, what string, holds func(context.Context) error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	must(t, testcluster.Until(ctx, what, holds))
}

func eachKind(t *testing.T, test func(t *testing.T, kind string)) {
	for _, kind := range []string{testbalancer.HAProxy, testbalancer.Nginx} {
		t.Run(kind, func(t *testing.T) {
			if _, err := exec.LookPath(kind); err != nil {
				t.Skipf("This needs %s.", kind)
			}
			test(t, kind)
		})
	}
}

// balancer is a running balancer with what its callers need.
type balancer struct {
	*testbalancer.Balancer
	dir, token string
	tls        *tls.Config
}

func start(t *testing.T, kind string, members []*testcluster.Member, edits ...string) *balancer {
	b := &balancer{dir: t.TempDir(), tls: trusting(t, members[0].TLS.CA, "127.0.0.1")}
	var err error
	b.Balancer, err = testbalancer.Start(t.Context(), testbalancer.Options{
		Kind: kind, Configs: "../../deploy/balancers", Dir: b.dir, Members: members, Edits: edits,
	})
	must(t, err)
	t.Cleanup(func() { must(t, b.Close()) })
	return b
}

// call uses a new connection. It returns an error unless the status is 200.
func (b *balancer) call(ctx context.Context, method, path, body string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, method, "https://"+b.HTTPAddress+path, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	request.Header.Set("Authorization", "Bearer "+b.token)
	response, err := (&http.Transport{TLSClientConfig: b.tls, DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s, Retry-After %q: %.300s", response.Status, response.Header.Get("Retry-After"), answer)
	}
	return string(answer), err
}

func (b *balancer) ready(ctx context.Context) error {
	_, err := b.call(ctx, http.MethodGet, "/readyz", "")
	return err
}

func read(t *testing.T, path string) string {
	text, err := os.ReadFile(path)
	must(t, err)
	return string(text)
}

func trusting(t *testing.T, ca, name string) *tls.Config {
	config := &tls.Config{RootCAs: x509.NewCertPool(), ServerName: name}
	config.RootCAs.AppendCertsFromPEM([]byte(read(t, ca)))
	return config
}

// certify returns a certificate from a new authority.
func certify(t *testing.T, hosts ...string) (files tlsauth.Files) {
	id := tlsauth.Identity{Cluster: uuid.New(), Role: tlsauth.Member, Name: "server"}
	authority, err := pki.NewAuthority(id.Cluster, pki.DefaultAuthorityLife, time.Now())
	must(t, err)
	pair, err := authority.Issue(pki.Request{Identity: id, Hosts: hosts, Life: pki.DefaultLife}, time.Now())
	must(t, err)
	dir := t.TempDir()
	must(t, pki.Write(dir, "ca", authority.Pair()))
	must(t, pki.Write(dir, id.Name, pair))
	files.CA, _ = pki.Paths(dir, "ca")
	files.Certificate, files.Key = pki.Paths(dir, id.Name)
	return files
}
