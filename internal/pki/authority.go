package pki

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"net/url"
	"time"
	"uuid"

	"github.com/ballastdb/ballast/internal/tlsauth"
)

// Authority is the certificate authority of one cluster.
type Authority struct {
	certificate *x509.Certificate
	key         *ecdsa.PrivateKey
	pair        Pair
	// intermediates follows each new certificate, in PEM. It is empty for a root.
	intermediates []byte
}

// NewAuthority makes a certificate authority for a cluster. It is valid from now on for life.
func NewAuthority(cluster uuid.UUID, life time.Duration, now time.Time) (*Authority, error) {
	if cluster == uuid.Nil() {
		return nil, errors.New("the cluster's UUID is missing or zero")
	}
	if err := checkLife(life); err != nil {
		return nil, err
	}
	key, err := newKey()
	if err != nil {
		return nil, err
	}
	serial, err := newSerial()
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{
		SerialNumber: serial,
		Subject:      pkix.Name{Organization: []string{"Ballast"}, CommonName: "authority of cluster " + cluster.String()},
		URIs:         []*url.URL{{Scheme: "ballast", Host: cluster.String(), Path: "/authority"}},
		NotBefore:    now.Add(-early), NotAfter: now.Add(life),
		KeyUsage:              x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
		BasicConstraintsValid: true, IsCA: true, MaxPathLenZero: true,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, err
	}
	encoded, err := encodeKey(key)
	if err != nil {
		return nil, err
	}
	return LoadAuthority(Pair{Certificate: encodeCertificate(der), Key: encoded})
}

// LoadAuthority reads a certificate authority.
func LoadAuthority(pair Pair) (*Authority, error) {
	list, err := ParseCertificates(pair.Certificate)
	if err != nil {
		return nil, err
	}
	key, err := parseKey(pair.Key)
	if err != nil {
		return nil, err
	}
	certificate := list[0]
	if !certificate.IsCA {
		return nil, fmt.Errorf("expected the certificate of an authority, found the certificate of %s", certificate.Subject)
	}
	if !key.PublicKey.Equal(certificate.PublicKey) {
		return nil, errors.New("the authority's key does not match its certificate")
	}
	a := &Authority{certificate: certificate, key: key, pair: pair}
	for _, link := range tlsauth.ChainOf(list) {
		if !bytes.Equal(link.RawIssuer, link.RawSubject) {
			a.intermediates = append(a.intermediates, encodeCertificate(link.Raw)...)
		}
	}
	return a, nil
}

// Pair returns the authority's own certificate and key.
func (a *Authority) Pair() Pair { return a.pair }

// Certificate returns the authority's own certificate.
func (a *Authority) Certificate() *x509.Certificate { return a.certificate }

// Cluster returns the cluster for which the authority was made.
func (a *Authority) Cluster() (uuid.UUID, error) {
	for _, u := range a.certificate.URIs {
		if u.Scheme == "ballast" && u.Path == "/authority" {
			return uuid.Parse(u.Host)
		}
	}
	return uuid.Nil(), fmt.Errorf("expected a URI ballast://CLUSTER/authority in the authority's certificate, found none: " +
		"the certificate was not made by ballast certs ca")
}

// Request describes a certificate to issue.
type Request struct {
	// Identity is what it proves.
	Identity tlsauth.Identity
	// Hosts are the names and IP addresses at which a member is reached. A client has none.
	Hosts []string
	// Life is how long it is valid. It never outlives the authority.
	Life time.Duration
}

// Issue makes a key and signs a certificate for it.
func (a *Authority) Issue(r Request, now time.Time) (Pair, error) {
	key, err := newKey()
	if err != nil {
		return Pair{}, err
	}
	certificate, err := a.sign(r, key, now)
	if err != nil {
		return Pair{}, err
	}
	encoded, err := encodeKey(key)
	return Pair{Certificate: certificate, Key: encoded}, err
}

// Renew signs a new certificate with the identity, hosts and key of an old one. The old one may
// have expired.
func (a *Authority) Renew(old Pair, life time.Duration, now time.Time) (Pair, error) {
	list, err := ParseCertificates(old.Certificate)
	if err != nil {
		return Pair{}, err
	}
	key, err := parseKey(old.Key)
	if err != nil {
		return Pair{}, err
	}
	if !key.PublicKey.Equal(list[0].PublicKey) {
		return Pair{}, errors.New("the key does not match the certificate")
	}
	id, err := tlsauth.FromCertificate(list[0])
	if err != nil {
		return Pair{}, err
	}
	certificate, err := a.sign(Request{Identity: id, Hosts: Hosts(list[0]), Life: life}, key, now)
	return Pair{Certificate: certificate, Key: old.Key}, err
}

// Reissue signs a certificate for an existing key in PEM.
func (a *Authority) Reissue(r Request, key []byte, now time.Time) (certificate []byte, err error) {
	parsed, err := parseKey(key)
	if err != nil {
		return nil, err
	}
	return a.sign(r, parsed, now)
}

func (a *Authority) sign(r Request, key *ecdsa.PrivateKey, now time.Time) ([]byte, error) {
	if err := a.check(r, now); err != nil {
		return nil, err
	}
	serial, err := newSerial()
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{
		SerialNumber: serial,
		Subject:      pkix.Name{Organization: []string{"Ballast"}, CommonName: r.Identity.String()},
		URIs:         []*url.URL{r.Identity.URI()},
		NotBefore:    now.Add(-early), NotAfter: now.Add(r.Life),
		KeyUsage:              x509.KeyUsageDigitalSignature,
		ExtKeyUsage:           []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
		BasicConstraintsValid: true,
	}
	if template.NotAfter.After(a.certificate.NotAfter) {
		template.NotAfter = a.certificate.NotAfter
	}
	if r.Identity.Role == tlsauth.Member {
		template.ExtKeyUsage = append(template.ExtKeyUsage, x509.ExtKeyUsageServerAuth)
	}
	if err := addHosts(template, r.Hosts); err != nil {
		return nil, err
	}
	der, err := x509.CreateCertificate(rand.Reader, template, a.certificate, key.Public(), a.key)
	if err != nil {
		return nil, err
	}
	return append(encodeCertificate(der), a.intermediates...), nil
}

// check refuses what the authority must not sign.
func (a *Authority) check(r Request, now time.Time) error {
	if err := r.Identity.Check(); err != nil {
		return err
	}
	if err := checkLife(r.Life); err != nil {
		return err
	}
	cluster, err := a.Cluster()
	if err != nil {
		return err
	}
	switch {
	case cluster != r.Identity.Cluster:
		return fmt.Errorf("this authority belongs to cluster %s, but the certificate is for cluster %s", cluster, r.Identity.Cluster)
	case !now.Before(a.certificate.NotAfter):
		return fmt.Errorf("the authority expired on %s: make a new one", a.certificate.NotAfter.UTC().Format(time.RFC3339))
	case r.Identity.Role == tlsauth.Member && len(r.Hosts) == 0:
		return errors.New("a member's certificate needs the hosts at which the member is reached, " +
			"because clients and other members verify the host")
	case r.Identity.Role != tlsauth.Member && len(r.Hosts) > 0:
		return errors.New("a client's certificate cannot have hosts, because a client accepts no connections")
	}
	return nil
}
