package tlsauth

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
)

// HTTP returns the configuration of an HTTP/1.1 server. Each handshake uses the present
// certificates. Like Server, it accepts connections with a refused certificate, because the
// handshake could not give a reason. Call Caller to check them.
func (s *Store) HTTP() *tls.Config { return s.http(tls.RequestClientCert) }

// Open returns the configuration of an HTTP/1.1 server that asks for no certificate. Its callers
// authenticate with their requests.
func (s *Store) Open() *tls.Config { return s.http(tls.NoClientCert) }

func (s *Store) http(asks tls.ClientAuthType) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13,
		GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
			return &tls.Config{
				MinVersion:             tls.VersionTLS13,
				Certificates:           []tls.Certificate{s.current.Load().own},
				NextProtos:             []string{"http/1.1"},
				ClientAuth:             asks,
				SessionTicketsDisabled: true,
			}, nil
		},
	}
}

// Caller returns the identity of the other end of a connection made with HTTP, or why it is
// refused.
func (s *Store) Caller(state *tls.ConnectionState) (Identity, error) {
	if state == nil {
		return Identity{}, errors.New("the call was not made over TLS")
	}
	return s.current.Load().verify(state.PeerCertificates, x509.ExtKeyUsageClientAuth, s.now())
}
