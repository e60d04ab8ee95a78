package tlsauth

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"time"

	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/peer"

	"github.com/ballastdb/ballast/internal/panics"
)

// refusedFor is how long a connection with a refused certificate stays open, so that the caller
// gets the reason.
const refusedFor = 5 * time.Second

// AuthInfo is what the handshake found out about the other end. gRPC attaches it to every call.
type AuthInfo struct {
	credentials.TLSInfo
	// Identity is the identity of the other end, if Refused is nil.
	Identity Identity
	// Refused says why this connection is refused. Servers return it for every call. If the
	// handshake refused the certificate, the caller would only see a TLS alert without a reason.
	Refused error
	// closing closes a refused connection. It is stopped if the caller authenticates in another
	// way.
	closing *time.Timer
}

type asKey struct{}

// As returns a context for a caller that authenticated without the connection's certificate.
func As(ctx context.Context, who Identity) context.Context {
	if p, ok := peer.FromContext(ctx); ok {
		if info, ok := p.AuthInfo.(AuthInfo); ok && info.closing != nil {
			info.closing.Stop()
		}
	}
	return context.WithValue(ctx, asKey{}, who)
}

// Secured reports whether a call came over TLS.
func Secured(ctx context.Context) bool {
	p, ok := peer.FromContext(ctx)
	if !ok {
		return false
	}
	_, ok = p.AuthInfo.(AuthInfo)
	return ok
}

// FromContext returns the identity of the caller. An error means that the call must be refused: it
// did not come over TLS, or the connection's certificate was refused.
func FromContext(ctx context.Context) (Identity, error) {
	if who, ok := ctx.Value(asKey{}).(Identity); ok {
		return who, nil
	}
	p, ok := peer.FromContext(ctx)
	if !ok {
		return Identity{}, errors.New("the call has no connection information, so the caller cannot be identified")
	}
	info, ok := p.AuthInfo.(AuthInfo)
	if !ok {
		return Identity{}, errors.New("the call was not made over TLS")
	}
	return info.Identity, info.Refused
}

// Server returns the credentials of a gRPC server. A caller with a refused certificate still gets a
// connection, but every call on it must be refused with the reason from FromContext. refused is
// called for such connections, and for failed handshakes. A panic fails only its handshake.
func (s *Store) Server(recorder *panics.Recorder, refused func(net.Conn, error)) credentials.TransportCredentials {
	return &serverSide{store: s, panics: recorder, refused: refused}
}

// Client returns the credentials for connections to members. The server must be a member of the
// same cluster, and its certificate must contain the host of the address. expect, if not nil, is
// called after these checks, and returns what else is wrong with the server.
func (s *Store) Client(expect func(Identity) error) credentials.TransportCredentials {
	return &clientSide{store: s, expect: expect}
}

// Named returns a function for Client that expects the member with this name.
func Named(name string) func(Identity) error {
	return func(i Identity) error {
		if i.Name != name {
			return fmt.Errorf("expected the certificate of member %s at this address, found the certificate of member %s: "+
				"check the addresses of both members",
				name, i.Name)
		}
		return nil
	}
}

// security describes the protocol of both sides.
func security() credentials.ProtocolInfo { return credentials.ProtocolInfo{SecurityProtocol: "tls"} }

var errWrongSide = errors.New("client credentials cannot be used by a server, nor server credentials by a client")

func authInfo(state tls.ConnectionState) AuthInfo {
	return AuthInfo{
		State: state, SecurityLevel: credentials.PrivacyAndIntegrity,
	}
}

// serverSide makes a configuration for each handshake, so that new connections use reloaded
// certificates.
type serverSide struct {
	store   *Store
	panics  *panics.Recorder
	refused func(net.Conn, error)
}

// ServerHandshake implements credentials.TransportCredentials.
func (s *serverSide) ServerHandshake(raw net.Conn) (conn net.Conn, info credentials.AuthInfo, err error) {
	c := s.store.wrap(raw)
	err = s.panics.Do(handshakeWork, func() (err error) {
		conn, info, err = s.handshake(c)
		return err
	})
	if err != nil { // gRPC closes only raw
		s.store.connections.remove(c)
	}
	return conn, info, err
}

func (s *serverSide) handshake(c *connection) (net.Conn, credentials.AuthInfo, error) {
	raw := c.Conn
	// The certificate is verified below. The handshake could not give a reason for a refusal.
	h := s.store.newServerHandshake(c, "h2", tls.RequestClientCert)
	conn := h.conn
	if err := conn.Handshake(); err != nil {
		if isPlaintext(err) {
			_, _ = raw.Write([]byte(plaintextAnswer)) // the caller may not read it
		}
		if why := h.failure(err); why != nil {
			s.refused(raw, why)
		}
		return nil, nil, err
	}
	info := authInfo(conn.ConnectionState())
	info.Identity, info.Refused = s.store.admit(c, info.State.PeerCertificates, x509.ExtKeyUsageClientAuth)
	if info.State.NegotiatedProtocol == "" && info.Refused == nil {
		info.Refused = errors.New("the caller must use HTTP/2 (ALPN h2), but named no protocol in the TLS handshake")
	}
	if info.Refused != nil {
		mayHaveToken := len(info.State.PeerCertificates) == 0
		if !mayHaveToken {
			s.refused(raw, info.Refused)
		}
		info.closing = time.AfterFunc(refusedFor, func() {
			if mayHaveToken { // the caller may have a token, and has not sent it yet
				s.refused(raw, info.Refused)
			}
			_ = raw.Close()
		})
	}
	return conn, info, nil
}

// plaintextAnswer is for people with an HTTP client. gRPC clients that report the unexpected
// protocol show it, too.
const plaintextAnswer = "HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain\r\nConnection: close\r\n\r\n" +
	"Only TLS is answered here.\r\n"

// ClientHandshake implements credentials.TransportCredentials.
func (s *serverSide) ClientHandshake(context.Context, string, net.Conn) (net.Conn, credentials.AuthInfo, error) {
	return nil, nil, errWrongSide
}

// Info implements credentials.TransportCredentials.
func (s *serverSide) Info() credentials.ProtocolInfo { return security() }

// Clone implements credentials.TransportCredentials.
func (s *serverSide) Clone() credentials.TransportCredentials { return new(*s) }

// OverrideServerName implements credentials.TransportCredentials.
func (s *serverSide) OverrideServerName(string) error { return errWrongSide }

// clientSide also makes a configuration for each handshake.
type clientSide struct {
	store  *Store
	expect func(Identity) error
}

// ClientHandshake implements credentials.TransportCredentials.
func (c *clientSide) ClientHandshake(ctx context.Context, authority string, raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	listed := c.store.wrap(raw)
	conn := tls.Client(listed, c.store.clientConfig(listed, authority, c.expect))
	if err := conn.HandshakeContext(ctx); err != nil {
		c.store.connections.remove(listed)
		return nil, nil, explainHandshake(err, c.store.now())
	}
	return conn, authInfo(conn.ConnectionState()), nil
}

// clientConfig returns the configuration for one handshake with the member at authority.
func (s *Store) clientConfig(c *connection, authority string, expect func(Identity) error) *tls.Config {
	b := s.current.Load()
	host, _, err := net.SplitHostPort(authority)
	if err != nil {
		host = authority
	}
	return &tls.Config{
		MinVersion:   tls.VersionTLS13,
		ServerName:   host,
		RootCAs:      b.roots,
		Certificates: []tls.Certificate{b.own},
		NextProtos:   []string{"h2"},
		Time:         s.now,
		VerifyConnection: func(state tls.ConnectionState) error {
			id, err := s.admit(c, state.PeerCertificates, x509.ExtKeyUsageServerAuth)
			switch {
			case err != nil:
				return err
			case id.Role != Member:
				return fmt.Errorf("expected a member at this address, found the certificate of %s", id)
			case expect != nil:
				return expect(id)
			}
			return nil
		},
	}
}

// explainHandshake says in words why the server is not trusted.
func explainHandshake(err error, now time.Time) error {
	var unverified *tls.CertificateVerificationError
	var notTLS tls.RecordHeaderError
	switch {
	case errors.As(err, &unverified) && len(unverified.UnverifiedCertificates) > 0:
		return explain(unverified.UnverifiedCertificates[0], unverified.Err, now)
	case errors.As(err, &notTLS):
		return fmt.Errorf("the server at this address does not speak TLS: is it a member, and is it configured with TLS? %w", err)
	}
	return err
}

// ServerHandshake implements credentials.TransportCredentials.
func (c *clientSide) ServerHandshake(net.Conn) (net.Conn, credentials.AuthInfo, error) {
	return nil, nil, errWrongSide
}

// Info implements credentials.TransportCredentials.
func (c *clientSide) Info() credentials.ProtocolInfo { return security() }

// Clone implements credentials.TransportCredentials.
func (c *clientSide) Clone() credentials.TransportCredentials { return &clientSide{c.store, c.expect} }

// OverrideServerName implements credentials.TransportCredentials.
func (c *clientSide) OverrideServerName(string) error {
	return errors.New("the server name cannot be overridden, because it is derived from the address")
}
