package tlsauth

import (
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"
)

// lostNotice is for how long a name that a renewal has dropped is reported. Open connections hide
// the loss until callers reconnect, but the operator may also have dropped the name on purpose.
const lostNotice = 24 * time.Hour

// ErrMissingHost means that a certificate lacks a host at which its owner is reached.
var ErrMissingHost = errors.New("the certificate does not list this member's host")

// RequireHosts makes Reload refuse a certificate that drops one of these hosts. Call it before the
// store is shared.
func (s *Store) RequireHosts(hosts []string) { s.hosts = hosts }

// CheckHosts returns an ErrMissingHost unless the certificate in use lists all these hosts.
func (s *Store) CheckHosts(hosts []string) error { return s.checkHosts(s.Certificate(), hosts) }

func (s *Store) checkHosts(c *x509.Certificate, hosts []string) error {
	missing := unlisted(c, hosts)
	if len(missing) == 0 {
		return nil
	}
	return fmt.Errorf("%s: %w %s, so new connections to it would fail: issue the certificate again with --host %s; it has %q",
		s.files.Certificate, ErrMissingHost, strings.Join(missing, " and "), strings.Join(missing, " --host "), namesOf(c))
}

// checkKeptHosts returns an ErrMissingHost if next lacks a required host that the certificate in
// use has. A host that both lack must not prevent a renewal, and an expired certificate works at no
// host.
func (s *Store) checkKeptHosts(next *x509.Certificate) error {
	if s.now().After(s.Chain().FirstToEnd().NotAfter) {
		return nil
	}
	return s.checkHosts(next, listed(s.Certificate(), s.hosts))
}

// MissingNames returns the names at which new connections fail: required hosts that the
// certificate in use lacks, and names that a renewal has dropped within the last day.
func (s *Store) MissingNames() []string {
	names := slices.Concat(unlisted(s.Certificate(), s.hosts), s.lost.list())
	slices.Sort(names)
	return slices.Compact(names)
}

// listed returns the hosts for which a certificate is valid.
func listed(c *x509.Certificate, hosts []string) []string {
	return slices.DeleteFunc(slices.Clone(hosts), func(host string) bool { return c.VerifyHostname(host) != nil })
}

// unlisted returns the hosts for which a certificate is not valid.
func unlisted(c *x509.Certificate, hosts []string) []string {
	return slices.DeleteFunc(slices.Clone(hosts), func(host string) bool { return c.VerifyHostname(host) == nil })
}

func namesOf(c *x509.Certificate) []string {
	names := slices.Clone(c.DNSNames)
	for _, ip := range c.IPAddresses {
		names = append(names, ip.String())
	}
	return names
}

// lostNames remembers the names that renewals of a certificate have dropped.
type lostNames struct {
	mu sync.Mutex
	at map[string]time.Time
}

// note records that next replaces old. A name that never worked, such as an IP address among the
// DNS names, cannot be lost.
func (l *lostNames) note(old, next *x509.Certificate) {
	l.mu.Lock()
	defer l.mu.Unlock()
	lost := map[string]time.Time{}
	for name, at := range l.at {
		if next.VerifyHostname(name) != nil {
			lost[name] = at
		}
	}
	for _, name := range unlisted(next, listed(old, namesOf(old))) {
		lost[name] = time.Now()
	}
	l.at = lost
}

// list returns the names that were dropped within lostNotice, in order.
func (l *lostNames) list() (names []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for name, at := range l.at {
		if time.Since(at) < lostNotice {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}
