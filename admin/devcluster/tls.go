package devcluster

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/ballastdb/ballast/admin/autocerts"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/durable"
	"github.com/ballastdb/ballast/internal/pki"
	"github.com/ballastdb/ballast/internal/tlsauth"
	"github.com/ballastdb/ballast/internal/wait"
)

// tokenName names the token for the user's programs.
const tokenName = "dev"

// Credentials are what callers need to reach a cluster with TLS.
type Credentials struct {
	// Operator has an operator's certificate, and the CA certificate that every caller needs.
	Operator tlsauth.Files
	// Worker has the certificate for ballast workers run.
	Worker tlsauth.Files
	// Token has the role writer in all ledgers.
	Token client.Token
}

// Credentials returns nil if the cluster has no TLS.
func (c *Cluster) Credentials() *Credentials { return c.credentials }

// URLs returns the members' HTTP addresses as URLs.
func (c *Cluster) URLs() (urls []string) {
	scheme := "http://"
	if c.credentials != nil {
		scheme = "https://"
	}
	for _, m := range c.members {
		urls = append(urls, scheme+m.HTTPAddress)
	}
	return urls
}

// ensureCertificates makes or renews the certificates of the members, an operator and the workers.
func (c *Cluster) ensureCertificates(ctx context.Context) error {
	plan := autocerts.Plan{Cluster: c.record.ClusterID, Authority: autocerts.Directory(c.tlsPath("authority"))}
	add := func(role tlsauth.Role, name string, hosts ...string) tlsauth.Files {
		place := autocerts.Directory(c.tlsPath(name))
		request := pki.Request{Identity: tlsauth.Identity{Role: role, Name: name}, Hosts: hosts, Life: pki.DefaultLife}
		plan.Certificates = append(plan.Certificates, autocerts.Certificate{Request: request, Place: place})
		return place.Paths()
	}
	for i, m := range c.members {
		c.members[i].tls = add(tlsauth.Member, m.Name, "127.0.0.1", "localhost")
	}
	c.credentials = &Credentials{Operator: add(tlsauth.Operator, "operator"), Worker: add(tlsauth.Worker, "workers")}
	return plan.Apply(ctx, time.Now(), func(string) {})
}

func (c *Cluster) tlsPath(name string) string { return filepath.Join(c.dir, "tls", name) }

// ensureToken keeps the token of an earlier run if that token still works, and otherwise replaces
// it. It returns when every member accepts the token.
func (c *Cluster) ensureToken(ctx context.Context) error {
	saved, err := os.ReadFile(c.tlsPath("token"))
	c.credentials.Token = client.Token(saved)
	if err != nil || !c.tokenWorks(ctx) {
		if err := c.replaceToken(ctx); err != nil {
			return fmt.Errorf("create the token %s: %w", tokenName, err)
		}
	}
	program := c.client.As(c.credentials.Token)
	defer program.Close()
	for slices.ContainsFunc(program.Operator().StatusOfAll(ctx), func(a client.MemberStatus) bool { return a.Err != nil }) {
		if err := wait.For(ctx, 50*time.Millisecond); err != nil {
			return fmt.Errorf("not every member accepts the token %s: %w", tokenName, err)
		}
	}
	return nil
}

func (c *Cluster) tokenWorks(ctx context.Context) bool {
	program := c.client.As(c.credentials.Token)
	defer program.Close()
	_, err := program.Ledgers(ctx)
	return err == nil
}

func (c *Cluster) replaceToken(ctx context.Context) error {
	err := c.client.Operator().RevokeToken(ctx, tokenName)
	if err != nil && status.Code(err) != codes.NotFound {
		return err
	}
	terms := client.TokenTerms{Name: tokenName, Role: "writer", Expires: time.Now().Add(pki.DefaultLife)}
	if c.credentials.Token, _, err = c.client.Operator().CreateToken(ctx, terms); err != nil {
		return err
	}
	return durable.WriteFile(c.tlsPath("token"), []byte(c.credentials.Token), 0o600)
}
