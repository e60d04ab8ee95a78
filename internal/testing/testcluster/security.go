package testcluster

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"
	"uuid"

	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/ballastdb/ballast/internal/pki"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

// life is how long a test's certificates are valid by default. It is long enough that nothing warns
// about their end.
const life = 400 * 24 * time.Hour

// security is the certificate authority of a cluster with TLS.
type security struct {
	dir       string
	authority *pki.Authority
	operator  *tlsauth.Store
	// age is how long before its issue a certificate becomes valid.
	age time.Duration
}

func newSecurity(dir string, cluster uuid.UUID, age time.Duration) (*security, error) {
	// It is older than the certificates that IssueFor dates back.
	authority, err := pki.NewAuthority(cluster, age+2*life, time.Now().Add(-age-life))
	if err != nil {
		return nil, err
	}
	s := &security{dir: filepath.Join(dir, "tls"), authority: authority, age: age}
	if err := os.MkdirAll(s.dir, 0o700); err != nil {
		return nil, err
	}
	if err := pki.Write(s.dir, "ca", authority.Pair()); err != nil {
		return nil, err
	}
	files, err := s.issue(tlsauth.Identity{Cluster: cluster, Role: tlsauth.Operator, Name: "testcluster"}, nil)
	if err != nil {
		return nil, err
	}
	s.operator, err = tlsauth.Open(files, nil)
	return s, err
}

// issue writes a certificate and its key to a directory of their own.
func (s *security) issue(id tlsauth.Identity, hosts []string) (tlsauth.Files, error) {
	dir, err := os.MkdirTemp(s.dir, id.Name+"-")
	if err != nil {
		return tlsauth.Files{}, err
	}
	pair, err := s.authority.Issue(pki.Request{Identity: id, Hosts: hosts, Life: s.age + life}, time.Now().Add(-s.age))
	if err != nil {
		return tlsauth.Files{}, err
	}
	ca, _ := pki.Paths(s.dir, "ca")
	certificate, key := pki.Paths(dir, id.Name)
	return tlsauth.Files{CA: ca, Certificate: certificate, Key: key}, pki.Write(dir, id.Name, pair)
}

// Issue makes a client's certificate and key, in a cluster with TLS.
func (c *Cluster) Issue(role tlsauth.Role, name string) (tlsauth.Files, error) {
	return c.security.issue(tlsauth.Identity{Cluster: c.ID, Role: role, Name: name}, nil)
}

// IssueFor is Issue with a certificate that is a year old, and valid for the given time more. A
// negative time means that it has expired.
func (c *Cluster) IssueFor(role tlsauth.Role, name string, left time.Duration) (tlsauth.Files, error) {
	files, err := c.Issue(role, name)
	if err != nil {
		return files, err
	}
	return files, c.renew(files, pki.DefaultLife, left)
}

// Renew replaces a member's certificate with a new one, in a cluster with TLS. The member uses it
// within seconds, or at once after Hangup.
func (c *Cluster) Renew(m *Member) error { return c.renew(m.TLS, 0, life) }

// RenewFor is Renew with a certificate that is a year old, and valid for the given time more.
func (c *Cluster) RenewFor(m *Member, left time.Duration) error {
	return c.renew(m.TLS, pki.DefaultLife, left)
}

// Reissue replaces a member's certificate and key with those for other hosts.
func (c *Cluster) Reissue(m *Member, hosts ...string) error {
	files, err := c.security.issue(tlsauth.Identity{Cluster: c.ID, Role: tlsauth.Member, Name: m.Name}, hosts)
	if err != nil {
		return err
	}
	if err := os.Rename(files.Key, m.TLS.Key); err != nil {
		return err
	}
	return os.Rename(files.Certificate, m.TLS.Certificate)
}

// RenewFiles replaces anybody's certificate with one that has the age of Options.CertificateAge,
// and is valid for the given time more.
func (c *Cluster) RenewFiles(files tlsauth.Files, left time.Duration) error {
	return c.renew(files, c.security.age, left)
}

func (c *Cluster) renew(files tlsauth.Files, age, left time.Duration) error {
	old, err := pki.Read(files.Certificate, files.Key)
	if err != nil {
		return err
	}
	renewed, err := c.security.authority.Renew(old, age+left, time.Now().Add(-age))
	if err != nil {
		return err
	}
	return pki.Replace(files.Certificate, renewed)
}

// operatorCredentials are the credentials of the test's own calls.
func (c *Cluster) operatorCredentials() credentials.TransportCredentials {
	if c.security == nil {
		return insecure.NewCredentials()
	}
	return c.security.operator.Client(nil)
}

// secure makes a member's certificate and adds its paths to the configuration.
func (m *Member) secure(file *strings.Builder) error {
	if m.cluster.security == nil {
		return nil
	}
	host, _, err := net.SplitHostPort(m.MemberAddress)
	if err != nil {
		return err
	}
	id := tlsauth.Identity{Cluster: m.cluster.ID, Role: tlsauth.Member, Name: m.Name}
	if m.TLS, err = m.cluster.security.issue(id, append([]string{host}, m.cluster.options.SharedHosts...)); err != nil {
		return err
	}
	for _, kv := range [][2]string{{"tls_ca", m.TLS.CA}, {"tls_certificate", m.TLS.Certificate}, {"tls_key", m.TLS.Key}} {
		fmt.Fprintf(file, "%s = %q\n", kv[0], kv[1])
	}
	return nil
}
