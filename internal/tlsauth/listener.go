package tlsauth

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"

	"github.com/ballastdb/ballast/internal/callfailures"
	"github.com/ballastdb/ballast/internal/panics"
)

// Listen secures a listener for HTTP/1.1 or the Redis protocol. It asks for no certificate, so its
// callers authenticate with their requests. refused is called for each failed handshake.
func (s *Store) Listen(on net.Listener, refused func(net.Conn, error)) net.Listener {
	return &listener{Listener: on, store: s, asks: tls.NoClientCert, refused: refused}
}

// ListenForCertificates is Listen for callers that may show a certificate. Like Server, it accepts
// connections with a refused certificate, because the handshake could not give a reason. Call
// Caller to check them.
func (s *Store) ListenForCertificates(on net.Listener, recorder *panics.Recorder, refused func(net.Conn, error)) net.Listener {
	return &listener{Listener: on, store: s, asks: tls.RequestClientCert, panics: recorder, refused: refused}
}

// Caller returns the identity of the other end of a connection from ListenForCertificates, or why
// it is refused.
func (s *Store) Caller(state *tls.ConnectionState) (Identity, error) {
	if state == nil {
		return Identity{}, errors.New("the call was not made over TLS")
	}
	id, _, err := s.current.Load().verify(state.PeerCertificates, x509.ExtKeyUsageClientAuth, s.now())
	if withdrawn := s.CheckWithdrawn(id); withdrawn != nil {
		err = withdrawn
	}
	if err != nil {
		return Identity{}, err
	}
	return id, nil
}

type listener struct {
	net.Listener
	store   *Store
	asks    tls.ClientAuthType
	panics  *panics.Recorder
	refused func(net.Conn, error)
	// own is the port's own certificate, or nil.
	own *HTTPCertificate
}

// Accept implements net.Listener. The server makes the handshake, and closes the connection if the
// handshake fails.
func (l *listener) Accept() (net.Conn, error) {
	raw, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	c := l.store.wrap(raw)
	h := l.store.newServerHandshake(c, "http/1.1", l.asks)
	if l.own != nil {
		h.config.Certificates, h.config.GetCertificate = nil, l.choose
	}
	if l.asks != tls.NoClientCert {
		h.config.VerifyConnection = func(state tls.ConnectionState) error {
			return l.panics.Do(handshakeWork, func() error {
				_, _ = l.store.admit(c, state.PeerCertificates, x509.ExtKeyUsageClientAuth) // Caller gives the reason
				return nil
			})
		}
	}
	c.closed = func() {
		if why := h.failure(h.conn.Handshake()); why != nil { // Handshake repeats its first result
			l.refused(raw, why)
		}
	}
	return h.conn, nil
}

// admission is implemented by the local address of a connection from package connlimit.
type admission interface {
	AwaitHandshake() (callerWaits bool)
	Congested() bool
}

// handshakeWork names a handshake in the report of a panic.
const handshakeWork = "a TLS handshake"

var errCallerLeft = errors.New("the caller closed the connection before the TLS handshake was answered")

// serverHandshake is the server's side of one handshake. It uses the present certificates.
type serverHandshake struct {
	conn   *tls.Conn
	config *tls.Config
	// began means that the caller has sent its first message.
	began bool
	// port may be nil.
	port admission
}

func (s *Store) newServerHandshake(c *connection, protocol string, asks tls.ClientAuthType) *serverHandshake {
	h := &serverHandshake{}
	h.config = &tls.Config{
		MinVersion:   tls.VersionTLS13,
		Certificates: []tls.Certificate{s.current.Load().own},
		NextProtos:   []string{protocol},
		ClientAuth:   asks,
		// A resumed session would show no certificate anew.
		SessionTicketsDisabled: true,
		GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
			h.began = true
			h.port, _ = c.LocalAddr().(admission)
			if h.port != nil && !h.port.AwaitHandshake() {
				return nil, errCallerLeft
			}
			return nil, nil // keeps this configuration
		},
	}
	h.conn = tls.Server(c, h.config)
	return h
}

// failure explains the error of a handshake. It returns nil if the caller only checked that the
// port is open, or if this side closed the connection.
func (h *serverHandshake) failure(err error) error {
	cause := callfailures.Handshake
	switch {
	case isPlaintext(err):
		err = fmt.Errorf("the connection is not TLS, but this address accepts only TLS: %w", err)
	case err == nil, !h.began, errors.Is(err, net.ErrClosed):
		return nil
	case isDisconnect(err) && h.port != nil && h.port.Congested():
		cause = callfailures.Overloaded
	case errors.Is(err, errCallerLeft):
		cause = callfailures.Deadline
	}
	return &callfailures.Error{Cause: cause, Err: err}
}

// isDisconnect reports whether a handshake has ended without an objection from either side.
func isDisconnect(err error) bool {
	if op, is := errors.AsType[*net.OpError](err); is {
		return op.Op == "read" || op.Op == "write" // TLS alerts have other names
	}
	return errors.Is(err, errCallerLeft) || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
}

func isPlaintext(err error) bool {
	notTLS, is := errors.AsType[tls.RecordHeaderError](err)
	return is && notTLS.Conn != nil
}
