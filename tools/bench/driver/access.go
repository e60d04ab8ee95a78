package driver

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"
	"uuid"

	"github.com/redis/go-redis/v9"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/ballastdb/ballast/admin/workload"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/pki"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

// credentialLife outlasts every benchmark.
const credentialLife = 30 * 24 * time.Hour

// Access is what a caller needs to reach a server. The zero value is for a server without TLS.
type Access struct {
	// CA is the file of the certificate authority, which TLS trusts.
	CA  string
	TLS *tls.Config
	// Token is empty if the server asks for none.
	Token string
}

func trusting(ca string) (Access, error) {
	text, err := os.ReadFile(ca)
	roots := x509.NewCertPool()
	if err == nil && !roots.AppendCertsFromPEM(text) {
		err = fmt.Errorf("%s contains no certificate", ca)
	}
	return Access{CA: ca, TLS: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS13}}, err
}

// URL returns the URL of an HTTP address.
func (a Access) URL(address string) string {
	if a.TLS == nil {
		return "http://" + address
	}
	return "https://" + address
}

// Env returns the variables for the command line, and for the Python and TypeScript libraries.
func (a Access) Env() []string {
	return []string{"BALLAST_CA=" + a.CA, "NODE_EXTRA_CA_CERTS=" + a.CA, "BALLAST_TOKEN=" + a.Token}
}

// EnvFor returns Env, and the HTTP addresses of some members for the libraries.
func (a Access) EnvFor(members []*Member) []string {
	var urls []string
	for _, m := range members {
		urls = append(urls, a.URL(m.HTTPAddress))
	}
	return append(a.Env(), "BALLAST_URL="+strings.Join(urls, ","))
}

// Options returns the options for the Go library.
func (a Access) Options() []client.Option {
	if a.TLS == nil {
		return nil
	}
	return []client.Option{client.WithToken(a.CA, client.Token(a.Token))}
}

// DialOptions returns the options for plain gRPC.
func (a Access) DialOptions() []grpc.DialOption {
	if a.TLS == nil {
		return []grpc.DialOption{grpc.WithTransportCredentials(insecure.NewCredentials())}
	}
	return []grpc.DialOption{grpc.WithTransportCredentials(credentials.NewTLS(a.TLS)), grpc.WithPerRPCCredentials(client.Token(a.Token))}
}

// Redis returns the options for go-redis. Slow answers are measured, and no command is repeated.
func (a Access) Redis(address string) *redis.Options {
	return &redis.Options{
		Addr: address, TLSConfig: a.TLS, Password: a.Token, PoolSize: 256, MaxRetries: -1,
		DialTimeout: time.Minute, ReadTimeout: time.Minute, DisableIdentity: true, ContextTimeoutEnabled: true,
	}
}

// connectWithTLS gives Client an operator's certificate, and Access its token.
func (c *Cluster) connectWithTLS(ctx context.Context, members ...*Member) error {
	files, err := c.Issue(tlsauth.Operator, "bench")
	if err != nil {
		return err
	}
	pair, err := tls.LoadX509KeyPair(files.Certificate, files.Key)
	if err != nil {
		return err
	}
	if c.Access, err = trusting(files.CA); err != nil {
		return err
	}
	c.operator.TLS = c.Access.TLS.Clone()
	c.operator.TLS.Certificates = []tls.Certificate{pair}
	c.options = append(c.options, client.WithTLS(files.CA, files.Certificate, files.Key))
	if err := c.Connect(members...); err != nil {
		return err
	}
	token, _, err := c.Client.Operator().CreateToken(ctx, client.TokenTerms{
		Name: "bench", Role: "writer", Ledgers: []string{workload.Ledger}, Expires: time.Now().Add(credentialLife),
	})
	if err != nil {
		return err
	}
	c.Access.Token = string(token)
	return c.CaughtUp(ctx, members...)
}

// Certificate is for a server at 127.0.0.1 other than Ballast. The zero value means no TLS.
type Certificate struct {
	Access
	// Cert and Key are the server's files.
	Cert, Key string
}

// NewCertificate writes a new authority and a certificate into a new folder in dir. The key is of
// the same kind as a member's.
func NewCertificate(dir string) (c Certificate, err error) {
	if dir, err = os.MkdirTemp(dir, "tls-"); err != nil {
		return c, err
	}
	id := tlsauth.Identity{Cluster: uuid.New(), Role: tlsauth.Member, Name: "server"}
	authority, err := pki.NewAuthority(id.Cluster, credentialLife, time.Now())
	if err != nil {
		return c, err
	}
	pair, err := authority.Issue(pki.Request{Identity: id, Hosts: []string{"127.0.0.1"}, Life: credentialLife}, time.Now())
	if err != nil {
		return c, err
	}
	if err := errors.Join(pki.Write(dir, "ca", authority.Pair()), pki.Write(dir, id.Name, pair)); err != nil {
		return c, err
	}
	c.Cert, c.Key = pki.Paths(dir, id.Name)
	ca, _ := pki.Paths(dir, "ca")
	c.Access, err = trusting(ca)
	return c, err
}
