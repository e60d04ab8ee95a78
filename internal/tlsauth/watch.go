package tlsauth

import (
	"context"
	"crypto/sha256"
	"time"
)

// Watch reloads the files at each tick until ctx ends. It calls report with nil when new
// certificates are in use. If the same files are refused at two ticks in a row, it calls report
// once with the reason. A single refusal is normal while the files are replaced one by one.
func (s *Store) Watch(ctx context.Context, ticks <-chan time.Time, report func(refused error)) {
	var refused [sha256.Size]byte
	refusals := 0
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticks:
		}
		changed, err := s.Reload()
		if err == nil {
			refusals = 0
			if changed {
				report(nil)
			}
			continue
		}
		// The contents are compared and not the errors, because some errors name the time.
		if now := s.files.digest(); now != refused {
			refused, refusals = now, 0
		}
		if refusals++; refusals == 2 {
			s.refusal.Store(&err)
			report(err)
		}
	}
}

// Refusal returns the error that Watch has last reported, or nil if the files were accepted since.
func (s *Store) Refusal() error {
	if err := s.refusal.Load(); err != nil {
		return *err
	}
	return nil
}

// digest identifies the contents of the files. An unreadable file counts as empty.
func (f Files) digest() [sha256.Size]byte {
	var all []byte
	for _, path := range []string{f.CA, f.Certificate, f.Key} {
		content, _ := readFile(path)
		all = append(all, content...)
	}
	return sha256.Sum256(all)
}
