package archiver

import (
	"testing"

	"github.com/ballastdb/ballast/internal/panics"
)

// The session has neither members nor an archive, so its goroutines panic.
func TestAPanicEndsTheSession(t *testing.T) {
	s := &session{Archiver: New(Config{})}
	if err := s.run(t.Context()); !panics.Is(err) {
		t.Errorf("the session ended with %v", err)
	}
}
