package tlsauth

import (
	"crypto/x509"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Store holds the certificates in use. It may be used by many goroutines. After a Reload, new
// connections use the new certificates, and existing ones stay as they are.
type Store struct {
	files Files
	clock atomic.Pointer[func() time.Time]

	reloading sync.Mutex
	current   atomic.Pointer[bundle]
	refusal   atomic.Pointer[error] // see Refusal

	hosts []string // see RequireHosts
	lost  lostNames

	withdrawn   atomic.Pointer[Withdrawn]
	connections connections
	ending      endingCertificates
}

// Open reads the files and checks that they fit each other and are valid. now is the clock for
// their validity; nil means time.Now.
func Open(files Files, now func() time.Time) (*Store, error) {
	if now == nil {
		now = time.Now
	}
	s := &Store{files: files}
	s.SetClock(now)
	b, err := load(files, now())
	if err != nil {
		return nil, fmt.Errorf("TLS: %w", err)
	}
	s.current.Store(b)
	return s, nil
}

// SetClock replaces the clock that decides whether certificates are valid.
func (s *Store) SetClock(now func() time.Time) { s.clock.Store(&now) }

func (s *Store) now() time.Time { return (*s.clock.Load())() }

// Identity returns the identity in our own certificate. It never changes.
func (s *Store) Identity() Identity { return s.current.Load().identity }

// Certificate returns our own certificate in use.
func (s *Store) Certificate() *x509.Certificate { return s.current.Load().own.Leaf }

// Chain returns the chain of our own certificate in use, including the root.
func (s *Store) Chain() Chain { return slices.Clone(s.current.Load().chain) }

// Authorities returns the trusted certificate authorities.
func (s *Store) Authorities() []*x509.Certificate {
	return slices.Clone(s.current.Load().authorities)
}

// OnDisk says what a Reload would do at present, without doing it: whether it would change
// anything, or why it would fail.
func (s *Store) OnDisk() (changed bool, err error) {
	b, err := s.next()
	if err != nil {
		return false, err
	}
	return !b.same(s.current.Load()), nil
}

// Reload reads the files again. If it fails, the present certificates stay active. changed reports
// whether there was anything new.
func (s *Store) Reload() (changed bool, err error) {
	s.reloading.Lock()
	defer s.reloading.Unlock()
	b, err := s.next()
	if err != nil {
		return false, fmt.Errorf("the new certificates could not be loaded, so the certificates in use stay in use: %w", err)
	}
	changed = !b.same(s.current.Load())
	s.lost.note(s.Certificate(), b.own.Leaf)
	s.current.Store(b)
	s.refusal.Store(nil)
	return changed, nil
}

// next reads the certificates that are to replace those in use.
func (s *Store) next() (*bundle, error) {
	b, err := load(s.files, s.now())
	if err != nil {
		return nil, err
	}
	if is := s.Identity(); b.identity != is {
		return nil, fmt.Errorf("%s: expected %s (the identity that this process started with), "+
			"found %s", s.files.Certificate, is.URI(), b.identity.URI())
	}
	return b, s.checkKeptHosts(b.own.Leaf)
}
