// Package autocerts keeps the certificates of a cluster complete and fresh without a person. It
// makes what is missing, renews what is old, and never replaces a key.
package autocerts

import (
	"context"
	"crypto/x509"
	"fmt"
	"slices"
	"time"
	"uuid"

	"github.com/ballastdb/ballast/internal/pki"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

// Names of files. Those of a member or client are the ones that cert-manager uses.
const (
	authorityFile    = "ca.crt"
	authorityKeyFile = "ca.key"
	certificateFile  = "tls.crt"
	keyFile          = "tls.key"
)

// Files are contents by file name.
type Files map[string][]byte

// Place keeps the files of one authority, member or client.
type Place interface {
	fmt.Stringer
	// Load returns the files, or nil if the place does not exist.
	Load(ctx context.Context) (Files, error)
	// Create makes the place with all its files at once. It fails if the place exists.
	Create(ctx context.Context, files Files) error
	// Replace replaces one file atomically.
	Replace(ctx context.Context, name string, content []byte) error
}

// Certificate is a certificate that must exist. Its cluster is that of the authority.
type Certificate struct {
	pki.Request
	Place Place
}

// Plan lists what must exist.
type Plan struct {
	// Cluster is the cluster's UUID. If it is zero, a new authority gets a random one.
	Cluster      uuid.UUID
	Authority    Place
	Certificates []Certificate
	// Early also renews certificates that are not due, unless they are less than a day old.
	Early bool
}

// Apply makes and renews what the plan needs, and reports each change. After an interruption, the
// next call continues.
func (p Plan) Apply(ctx context.Context, now time.Time, report func(change string)) error {
	authority, err := p.authority(ctx, now, report)
	if err != nil {
		return fmt.Errorf("%s: %w", p.Authority, err)
	}
	cluster, err := authority.Cluster()
	if err != nil {
		return fmt.Errorf("%s: %w", p.Authority, err)
	}
	if p.Cluster != uuid.Nil() && p.Cluster != cluster {
		return fmt.Errorf("%s belongs to cluster %s, not %s: correct the cluster's id, or leave it out", p.Authority, cluster, p.Cluster)
	}
	for _, c := range p.Certificates {
		c.Identity.Cluster = cluster
		if err := c.apply(ctx, authority, now, p.Early, report); err != nil {
			return fmt.Errorf("%s: %w", c.Place, err)
		}
	}
	return nil
}

// authority loads the authority. It makes one only if no certificate exists yet, because members
// with certificates of two authorities would refuse each other.
func (p Plan) authority(ctx context.Context, now time.Time, report func(string)) (*pki.Authority, error) {
	files, err := p.Authority.Load(ctx)
	if err != nil {
		return nil, err
	}
	if files != nil {
		return pki.LoadAuthority(pki.Pair{Certificate: files[authorityFile], Key: files[authorityKeyFile]})
	}
	for _, c := range p.Certificates {
		issued, err := c.Place.Load(ctx)
		if err != nil {
			return nil, err
		}
		if issued != nil {
			return nil, fmt.Errorf("the authority is missing, but %s exists. Put the certificate authority back, "+
				"or delete all certificates and give the cluster's id to get new certificates", c.Place)
		}
	}
	cluster := p.Cluster
	if cluster == uuid.Nil() {
		cluster = uuid.New()
	}
	authority, err := pki.NewAuthority(cluster, pki.DefaultAuthorityLife, now)
	if err != nil {
		return nil, err
	}
	pair := authority.Pair()
	if err := p.Authority.Create(ctx, Files{authorityFile: pair.Certificate, authorityKeyFile: pair.Key}); err != nil {
		return nil, err
	}
	report(fmt.Sprintf("made the authority of cluster %s in %s", cluster, p.Authority))
	return authority, nil
}

func (c Certificate) apply(ctx context.Context, authority *pki.Authority, now time.Time, early bool, report func(string)) error {
	files, err := c.Place.Load(ctx)
	if err != nil {
		return err
	}
	if files == nil {
		return c.issue(ctx, authority, now, report)
	}
	chain, err := pki.ParseCertificates(files[certificateFile])
	if err != nil {
		return err
	}
	old := chain[0]
	if err := old.CheckSignatureFrom(authority.Certificate()); err != nil {
		return fmt.Errorf("the certificate is from another authority; delete the certificate to get a new one: %w", err)
	}
	gainsADay := now.Sub(old.NotBefore) > 24*time.Hour && old.NotAfter.Before(authority.Certificate().NotAfter)
	if c.describes(old) && !(early && gainsADay) && !pki.Due(old, authority.Certificate(), now) {
		return nil
	}
	renewed, err := authority.Reissue(c.Request, files[keyFile], now)
	if err != nil {
		return err
	}
	if err := c.Place.Replace(ctx, certificateFile, renewed); err != nil {
		return err
	}
	report(fmt.Sprintf("renewed the certificate of %s in %s", c.Identity, c.Place))
	return nil
}

func (c Certificate) issue(ctx context.Context, authority *pki.Authority, now time.Time, report func(string)) error {
	pair, err := authority.Issue(c.Request, now)
	if err != nil {
		return err
	}
	files := Files{authorityFile: authority.Pair().Certificate, certificateFile: pair.Certificate, keyFile: pair.Key}
	if err := c.Place.Create(ctx, files); err != nil {
		return err
	}
	report(fmt.Sprintf("issued the certificate of %s in %s", c.Identity, c.Place))
	return nil
}

// describes reports whether a certificate has the wanted identity, and is valid for every wanted
// host.
func (c Certificate) describes(old *x509.Certificate) bool {
	identity, err := tlsauth.FromCertificate(old)
	lacksHost := slices.ContainsFunc(c.Hosts, func(host string) bool { return old.VerifyHostname(host) != nil })
	return err == nil && identity == c.Identity && !lacksHost
}
