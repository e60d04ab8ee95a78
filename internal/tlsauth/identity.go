// Package tlsauth identifies the other end of a TLS connection: a member of this cluster, or a
// client with a role. It loads the three files that TLS needs, can reload them while connections
// are open, and gives a reason for each refusal.
//
// The identity is in the certificate, as its only URI with the scheme "ballast":
//
//	ballast://<cluster UUID>/member/<name>
//	ballast://<cluster UUID>/<reader|charger|writer|operator|worker|archiver>/<name>
//
// Which role may make which call is decided in server/access. docs/operating/security.md is the
// guide for operators.
package tlsauth

import (
	"crypto/x509"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"uuid"
)

// scheme is the scheme of the URI with the identity.
const scheme = "ballast"

// maxNameLen is the longest name, as in datadir.
const maxNameLen = 63

// Identity is the owner of a certificate.
type Identity struct {
	// Cluster is the UUID of the cluster.
	Cluster uuid.UUID
	// Role is what the owner may do.
	Role Role
	// Name is the name of the member or client: see CheckName.
	Name string
	// Session means that the caller has the token of a console session. No certificate has that.
	Session bool
}

// URI returns the identity in the form that certificates contain.
func (i Identity) URI() *url.URL {
	return &url.URL{Scheme: scheme, Host: i.Cluster.String(), Path: "/" + i.Path()}
}

// String returns the identity for people: "member node-1", "operator alice".
func (i Identity) String() string { return i.Role.String() + " " + i.Name }

// Path returns the identity as configurations and metrics write it: "operator/alice".
func (i Identity) Path() string { return i.Role.String() + "/" + i.Name }

// Check returns what is wrong with an identity for a new certificate.
func (i Identity) Check() error {
	if i.Cluster == uuid.Nil() {
		return errors.New("the cluster's UUID is missing or zero")
	}
	if _, err := ParseRole(i.Role.String()); err != nil {
		return err
	}
	return CheckName(i.Name)
}

// CheckName returns an error unless name can be in a certificate: 1 to 63 of a-z, 0-9, '-', '_' and
// '.', starting with a letter or digit. Members' names follow the same rules.
func CheckName(name string) error {
	if name == "" || len(name) > maxNameLen {
		return fmt.Errorf("a name must have 1 to %d characters; %.80q has %d", maxNameLen, name, len(name))
	}
	for i, c := range []byte(name) {
		alphanumeric := c >= 'a' && c <= 'z' || c >= '0' && c <= '9'
		if !alphanumeric && (i == 0 || c != '-' && c != '_' && c != '.') {
			return fmt.Errorf("a name may contain only a-z, 0-9, '-', '_' and '.', and must begin with a letter or digit; %q has %q at position %d",
				name, c, i+1)
		}
	}
	return nil
}

// FromCertificate reads the identity in a certificate. It does not verify the certificate.
func FromCertificate(c *x509.Certificate) (Identity, error) {
	var found []*url.URL
	for _, u := range c.URIs {
		if u.Scheme == scheme {
			found = append(found, u)
		}
	}
	if len(found) != 1 {
		return Identity{}, fmt.Errorf("expected one URI %s://CLUSTER/ROLE/NAME in the certificate, found %d: "+
			"the certificate was not made for Ballast (see: ballast certs issue)",
			scheme, len(found))
	}
	return parseURI(found[0])
}

// parseURI accepts only the form that URI returns, so that each identity has exactly one text.
func parseURI(u *url.URL) (Identity, error) {
	refuse := func(err error) (Identity, error) {
		return Identity{}, fmt.Errorf("expected the certificate's URI to be %s://CLUSTER/ROLE/NAME, found %.200q: %w", scheme, u, err)
	}
	cluster, err := uuid.Parse(u.Host)
	if err != nil {
		return refuse(err)
	}
	role, name, _ := strings.Cut(strings.TrimPrefix(u.Path, "/"), "/")
	id := Identity{Cluster: cluster, Name: name}
	if id.Role, err = ParseRole(role); err != nil {
		return refuse(err)
	}
	if err := id.Check(); err != nil {
		return refuse(err)
	}
	if id.URI().String() != u.String() {
		return refuse(errors.New("the URI has extra parts, or is not in canonical form"))
	}
	return id, nil
}
