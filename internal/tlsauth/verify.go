package tlsauth

import (
	"crypto/x509"
	"errors"
	"fmt"
	"time"

	"github.com/ballastdb/ballast/internal/callername"
	"github.com/ballastdb/ballast/internal/callfailures"
)

// verify returns the identity in these certificates, or why they are refused. If the only fault of
// the first certificate is its time, verify returns the identity beside the error.
func (b *bundle) verify(shown []*x509.Certificate, usage x509.ExtKeyUsage, now time.Time) (Identity, error) {
	if len(shown) == 0 {
		return Identity{}, &callfailures.Error{
			Cause: callfailures.NoCredentials,
			Err:   errors.New("no certificate was shown: connect with a certificate of this cluster and its key (--ca, --cert, --key)"),
		}
	}
	id, err := b.verifyAt(shown, usage, now)
	if err == nil {
		return id, nil
	}
	for _, then := range []time.Time{shown[0].NotAfter, shown[0].NotBefore} {
		if id, errThen := b.verifyAt(shown, usage, then); errThen == nil {
			return id, &callfailures.Error{Cause: callfailures.CertificateExpired, Caller: callername.OfCertificate(id.Name), Err: err}
		}
	}
	return Identity{}, &callfailures.Error{Cause: callfailures.CertificateUntrusted, Err: err}
}

func (b *bundle) verifyAt(shown []*x509.Certificate, usage x509.ExtKeyUsage, now time.Time) (Identity, error) {
	rest := x509.NewCertPool()
	for _, c := range shown[1:] {
		rest.AddCert(c)
	}
	_, err := shown[0].Verify(x509.VerifyOptions{
		Roots: b.roots, Intermediates: rest, CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{usage},
	})
	if err != nil {
		return Identity{}, explain(shown[0], err, now)
	}
	id, err := FromCertificate(shown[0])
	if err != nil {
		return Identity{}, err
	}
	if id.Cluster != b.identity.Cluster {
		return Identity{}, fmt.Errorf("certificate of %s: expected cluster %s, found cluster %s: the certificate belongs to another cluster; "+
			"check the addresses and the certificate",
			id, b.identity.Cluster, id.Cluster)
	}
	return id, nil
}

// explain says in words why a certificate is not trusted.
func explain(c *x509.Certificate, err error, now time.Time) error {
	whose := "certificate"
	if id, notOurs := FromCertificate(c); notOurs == nil {
		whose = "certificate of " + id.String()
	}
	var invalid x509.CertificateInvalidError
	var unknown x509.UnknownAuthorityError
	switch {
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired && now.Before(c.NotBefore):
		return fmt.Errorf("%s: not valid before %s, and the time here is %s: check the clocks: %w", whose, stamp(c.NotBefore), stamp(now), err)
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return fmt.Errorf("%s: expired on %s: renew it (ballast certs renew): %w", whose, stamp(c.NotAfter), err)
	case errors.As(err, &unknown):
		return fmt.Errorf("%s: signed by an authority that is not in the CA file here: use a certificate of this cluster's authority: %w",
			whose, err)
	}
	return fmt.Errorf("%s: %w", whose, err)
}

func stamp(t time.Time) string { return t.UTC().Format(time.RFC3339) }
