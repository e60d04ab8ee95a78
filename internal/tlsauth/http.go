package tlsauth

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"net"
	"slices"
	"sync/atomic"
)

// HTTPCertificate is a certificate for browsers and other HTTP callers, from any authority. Its
// dates are not checked, because its end must not keep a member from starting.
type HTTPCertificate struct {
	files   Files
	current atomic.Pointer[tls.Certificate]
	lost    lostNames
}

// OpenHTTP reads a certificate with its chain, and its key.
func OpenHTTP(certificate, key string) (*HTTPCertificate, error) {
	h := &HTTPCertificate{files: Files{Certificate: certificate, Key: key}}
	_, err := h.Reload()
	return h, err
}

// Reload reads the files again. If it fails, the present certificate stays active.
func (h *HTTPCertificate) Reload() (changed bool, err error) {
	var b bundle
	if err := b.loadOwn(h.files); err != nil {
		return false, err
	}
	old := h.current.Swap(&b.own)
	if old == nil {
		return true, nil
	}
	h.lost.note(old.Leaf, b.own.Leaf)
	return !slices.EqualFunc(old.Certificate, b.own.Certificate, bytes.Equal), nil
}

// MissingNames returns the names that a renewal has dropped within the last day, unless the
// member's certificate has them.
func (h *HTTPCertificate) MissingNames(member *Store) []string {
	return unlisted(member.Certificate(), h.lost.list())
}

// FirstToEnd returns the certificate of the chain that expires first.
func (h *HTTPCertificate) FirstToEnd() *x509.Certificate {
	return ChainOf(certificates(*h.current.Load())).FirstToEnd()
}

// ListenHTTP is Listen with the port's own certificate, which may be nil. A caller still gets the
// member's certificate if only that one has the name that the caller dialled.
func (s *Store) ListenHTTP(on net.Listener, own *HTTPCertificate, refused func(net.Conn, error)) net.Listener {
	return &listener{Listener: on, store: s, asks: tls.NoClientCert, refused: refused, own: own}
}

func (l *listener) choose(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	address, _, _ := net.SplitHostPort(hello.Conn.LocalAddr().String())
	name := cmp.Or(hello.ServerName, address) // a caller that dials an IP address sends no name
	own, member := l.own.current.Load(), &l.store.current.Load().own
	if own.Leaf.VerifyHostname(name) != nil && member.Leaf.VerifyHostname(name) == nil {
		return member, nil
	}
	return own, nil
}
