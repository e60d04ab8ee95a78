package main

import (
	"context"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/server/money"
	"github.com/ballastdb/ballast/server/servertest"
)

// endlessStore reads a statement until the time is over.
type endlessStore struct{ money.Store }

func (endlessStore) Statement(ctx context.Context, _ fsm.StatementQuery) (fsm.Statement, error) {
	<-ctx.Done()
	return fsm.Statement{}, ctx.Err()
}

func TestAReadThatRunsOutOfTimeSaysHowToNarrowIt(t *testing.T) {
	m := servertest.New(t, func(cfg *money.Config) { cfg.Store = endlessStore{cfg.Store} })
	m.Open(t, "ann")
	s := &session{t: t, endpoint: m.Listen(t)}
	said := s.waitsInVain("for a shorter period", "statement", "ann")
	if strings.Contains(said, "ballast status") || strings.Contains(said, "unavailable") || !strings.Contains(said, "--timeout") {
		t.Error(said)
	}
}
