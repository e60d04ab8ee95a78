package node

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/internal/tlsauth"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/access"
	"github.com/ballastdb/ballast/server/config"
	"github.com/ballastdb/ballast/server/datadir"
)

// OpenTLS reads the certificates that a configuration names, or returns nil if it names none.
// Errors are *config.Error.
func OpenTLS(c config.Config) (*tlsauth.Store, error) {
	if !c.TLS() {
		return nil, nil
	}
	store, err := tlsauth.Open(tlsFiles(c), nil)
	if err != nil {
		return nil, &config.Error{Problems: []string{err.Error()}}
	}
	store.Withdraw(c.Withdrawn)
	store.RequireHosts(ownHosts(c))
	return store, nil
}

func tlsFiles(c config.Config) tlsauth.Files {
	return tlsauth.Files{CA: c.TLSCA, Certificate: c.TLSCertificate, Key: c.TLSKey}
}

// CheckIdentity returns a *config.Error if the certificate does not belong to this member.
func CheckIdentity(store *tlsauth.Store, member datadir.Identity) error {
	want := tlsauth.Identity{Cluster: member.ClusterID, Role: tlsauth.Member, Name: member.Name}
	if found := store.Identity(); found != want {
		return &config.Error{Problems: []string{fmt.Sprintf(
			"tls_certificate: expected %s, as in the data directory, found %s: give this member's own certificate (ballast certs issue --member %s)",
			want.URI(), found.URI(), member.Name)}}
	}
	return nil
}

// secure checks that the certificate is this member's.
func (p *process) secure(id datadir.Identity, bearer func(secret string) (access.Bearer, error)) error {
	switch {
	case p.TLS == nil && p.Config.TLS():
		return &config.Error{Problems: []string{"tls_ca is configured, and no certificates were loaded"}}
	case p.TLS == nil && p.Config.ListenWithoutTLS == "anywhere":
		p.Logger.Warn("connections are not secured, and listen_without_tls is anywhere: anyone who can reach this member has full access")
		return nil
	case p.TLS == nil:
		p.Logger.Warn("connections are not secured: without TLS, this member serves only loopback addresses, " +
			"and any process on this host has full access")
		return nil
	}
	if err := CheckIdentity(p.TLS, id); err != nil {
		return err
	}
	p.TLS.SetClock(p.timeOfDay)
	p.security.Guard.Bearers(bearer)
	p.spawn("end the watch over tokens", p.security.Guard.Run)
	LogCertificate(p.Logger, p.TLS)
	return nil
}

// LogCertificate logs which certificate is in use and when it expires.
func LogCertificate(logger hclog.Logger, store *tlsauth.Store) {
	c := store.Chain().FirstToEnd()
	level := hclog.Info
	if endsSoon(c) {
		level = hclog.Warn
	}
	if c.IsCA {
		logger = logger.With("ends_with_authority", c.Subject.String())
	}
	logger.Log(level, "certificate in use", "identity", store.Identity().URI().String(), "serial", store.Certificate().SerialNumber.Text(16),
		"ends", c.NotAfter.UTC().Format(time.RFC3339))
	if names := store.MissingNames(); len(names) > 0 {
		logger.Warn("the certificate lacks names, so nobody can connect at them: issue it again with a --host for each", "names", names)
	}
}

// endsSoon reports whether a certificate should have been renewed by now.
func endsSoon(c *x509.Certificate) bool {
	return time.Until(c.NotAfter) < tlsauth.WarningPeriod(c.NotAfter.Sub(c.NotBefore))
}

// certificateAt returns the certificate that the member at a client address presents to new
// connections, even if it has expired.
func (p *process) certificateAt(ctx context.Context, address string) (*ballastv1.Certificate, error) {
	raw, err := p.Host.dial(ctx, address)
	if err != nil {
		return nil, err
	}
	defer raw.Close()
	if deadline, hasDeadline := ctx.Deadline(); hasDeadline {
		_ = raw.SetDeadline(deadline) // it is open
	}
	secured, info, err := p.security.AnyPeer().ClientHandshake(ctx, address, raw)
	var ended x509.CertificateInvalidError
	if errors.As(err, &ended) && ended.Reason == x509.Expired {
		return certificateProto("", ended.Cert, false), nil
	}
	if err != nil {
		return nil, err
	}
	shown, ok := info.(tlsauth.AuthInfo)
	if !ok {
		return nil, errors.New("the connection is not TLS")
	}
	// The member sends its greeting after the handshake. If this side closed earlier, the member
	// would log a refused caller.
	if _, err := secured.Read(make([]byte, 1)); err != nil {
		return nil, err
	}
	return chainProto("", tlsauth.LongestLasting(shown.State.VerifiedChains)), nil
}
