package tlsauth

import (
	"crypto/x509"
	"maps"
	"sync"
	"time"
)

const day = 24 * time.Hour

// WarningPeriod returns how long before its end a certificate with this life causes a warning: a
// quarter of its life, at most 60 days. Automatic renewal usually comes when a third is left. The
// alert BallastCertificateEnding has the same limits.
func WarningPeriod(life time.Duration) time.Duration { return min(life/4, 60*day) }

// AnnouncedFrom returns from when members announce the end of a caller's certificate. As for a
// token, that is in the last quarter of its life, and at most 14 days before its end.
func AnnouncedFrom(c *x509.Certificate) time.Time {
	return c.NotAfter.Add(-min(WarningPeriod(c.NotAfter.Sub(c.NotBefore)), 14*day))
}

const (
	// rememberValid is how long an ending certificate is announced after its last handshake. It
	// covers a job that runs once a day.
	rememberValid = 25 * time.Hour
	// rememberExpired is the same once the certificate has expired.
	rememberExpired = 15 * time.Minute
	// maxEnding bounds the identities that are announced.
	maxEnding = 200
)

// endingCertificates has the callers whose latest handshake showed a certificate that ends soon.
type endingCertificates struct {
	mu     sync.Mutex
	latest map[Identity]handshake
}

type handshake struct{ at, certificateEnds time.Time }

// endsSoon reports whether the certificate is announced. Members report their own certificates.
func (s shown) endsSoon(now time.Time) bool {
	return s.identity.Role != Member && now.After(AnnouncedFrom(s.certificate))
}

func (e *endingCertificates) note(what shown, now time.Time) {
	e.mu.Lock()
	defer e.mu.Unlock()
	delete(e.latest, what.identity)
	if !what.endsSoon(now) {
		return
	}
	if e.latest == nil {
		e.latest = map[Identity]handshake{}
	}
	e.forgetOld(now)
	if len(e.latest) < maxEnding {
		e.latest[what.identity] = handshake{now, what.certificate.NotAfter}
	}
}

func (e *endingCertificates) forgetOld(now time.Time) {
	maps.DeleteFunc(e.latest, func(_ Identity, h handshake) bool {
		since := now.Sub(h.at)
		return since >= rememberValid || now.After(h.certificateEnds) && since >= rememberExpired
	})
}

// Ending returns the callers whose certificates end soon or have ended, each with that time. It
// covers open connections and recent handshakes, and has at most 200 callers.
func (s *Store) Ending() map[Identity]time.Time {
	now, ending := s.now(), map[Identity]time.Time{}
	add := func(id Identity, ends time.Time) {
		other, listed := ending[id]
		if (listed && ends.Before(other) || !listed && len(ending) < maxEnding) && s.CheckWithdrawn(id) == nil {
			ending[id] = ends
		}
	}
	for _, what := range s.connections.certificates() {
		if what.endsSoon(now) {
			add(what.identity, what.certificate.NotAfter)
		}
	}
	s.ending.mu.Lock()
	defer s.ending.mu.Unlock()
	s.ending.forgetOld(now)
	for id, h := range s.ending.latest {
		add(id, h.certificateEnds)
	}
	return ending
}
