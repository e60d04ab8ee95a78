package testmember

import (
	"crypto/tls"
	"crypto/x509"
	"maps"
	"os"
	"testing"
	"time"
	"uuid"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/pki"
	"github.com/ballastdb/ballast/internal/testing/testaddr"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

// Secured is a member with TLS.
type Secured struct {
	// Operator is a client with the certificate of the operator "ops".
	Operator *client.Client
	// Trust is the configuration for a caller that has a token.
	Trust *tls.Config

	ca, address string
	issue       func(role tlsauth.Role, name string, hosts ...string) (certificate, key string)
}

// StartWithTLS is StartAt for a member that checks its callers, as in production.
func StartWithTLS(t testing.TB, version uint32, host string, settings map[string]string) Secured {
	t.Helper()
	cluster, dir := uuid.New(), t.TempDir()
	authority, err := pki.NewAuthority(cluster, pki.DefaultAuthorityLife, time.Now())
	must(t, err)
	must(t, pki.Write(dir, "ca", authority.Pair()))
	issue := func(role tlsauth.Role, name string, hosts ...string) (certificate, key string) {
		id := tlsauth.Identity{Cluster: cluster, Role: role, Name: name}
		pair, err := authority.Issue(pki.Request{Identity: id, Hosts: hosts, Life: pki.DefaultLife}, time.Now())
		must(t, err)
		must(t, pki.Write(dir, name, pair))
		return pki.Paths(dir, name)
	}
	ca, _ := pki.Paths(dir, "ca")
	flags := map[string]string{"tls_ca": ca}
	flags["tls_certificate"], flags["tls_key"] = issue(tlsauth.Member, "node-1", host, "127.0.0.1")
	maps.Copy(flags, settings)
	trusted, err := os.ReadFile(ca)
	must(t, err)
	trust := &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS13}
	trust.RootCAs.AppendCertsFromPEM(trusted)
	certificate, key := issue(tlsauth.Operator, "ops")
	operator := run(t, version, initialise(t, cluster, host, flags), client.WithTLS(ca, certificate, key))
	return Secured{Operator: operator, Trust: trust, ca: ca, address: testaddr.Of(host, 7401), issue: issue}
}

// Connect returns a client that has a token.
func (s Secured) Connect(t testing.TB, token client.Token) *client.Client {
	t.Helper()
	return s.connect(t, client.WithToken(s.ca, token))
}

// Certified returns a client that has a new certificate.
func (s Secured) Certified(t testing.TB, role tlsauth.Role, name string) *client.Client {
	t.Helper()
	certificate, key := s.issue(role, name)
	return s.connect(t, client.WithTLS(s.ca, certificate, key))
}

func (s Secured) connect(t testing.TB, credentials client.Option) *client.Client {
	t.Helper()
	c, err := client.New([]string{s.address}, credentials, client.WithoutChargesDir())
	must(t, err)
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// Token creates a token that lasts an hour. Without ledgers, it is for all of them.
func (s Secured) Token(t testing.TB, name, role string, ledgers ...string) client.Token {
	t.Helper()
	terms := client.TokenTerms{Name: name, Role: role, Ledgers: ledgers, Expires: time.Now().Add(time.Hour)}
	secret, _, err := s.Operator.Operator().CreateToken(t.Context(), terms)
	must(t, err)
	return secret
}
