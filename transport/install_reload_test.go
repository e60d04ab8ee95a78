package transport

import (
	"context"
	"errors"
	"io"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/snapshots/pull"
)

// onDisk stages without memory for two states.
type onDisk struct{}

func (onDisk) Stage(
	_ context.Context, _ *raft.InstallSnapshotRequest, data io.Reader, _ pull.Puller, _ func(pull.Progress),
) ([]byte, error) {
	manifest, err := io.ReadAll(data)
	return nil, errors.Join(err, &pull.ReloadError{Manifest: manifest})
}

// The leader's raft gets the answer of the member that has started again, and none before. So it
// counts the snapshot only if the member has it.
func TestLeaderWaitsForAMemberThatReloads(t *testing.T) {
	for name, c := range map[string]struct {
		after   Verdict
		deposed bool
		failure error
	}{
		"loaded":           {after: InLog},
		"not loaded":       {after: Wanted, failure: errNotLoaded},
		"the term is over": {deposed: true, failure: errInstallTerm},
	} {
		t.Run(name, func(t *testing.T) {
			var deposed atomic.Bool
			staged := make(chan []byte, 1)
			b := startMember(t, "b", func(config *Config) {
				config.Stager, config.Reload = onDisk{}, func(manifest []byte) { staged <- manifest }
			})
			a := startMember(t, "a", func(config *Config) {
				config.Leading = func(uint64) bool { return !deposed.Load() }
				config.Servers = func() []raft.Server { return []raft.Server{{ID: b.id, Address: b.address}} }
			})
			var answer raft.InstallSnapshotResponse
			ended := make(chan error, 1)
			go func() {
				var err error
				answer, err = offer(a, b, []byte("manifest"))
				ended <- err
			}()
			if manifest := <-staged; string(manifest) != "manifest" {
				t.Errorf("the next run gets %q", manifest)
			}
			eventually(t, "a free turn", func() bool {
				a.turns.mu.Lock()
				defer a.turns.mu.Unlock()
				return len(a.turns.taken) == 0
			})
			b.stop()
			deposed.Store(c.deposed)
			if !c.deposed {
				l := listen(t, string(b.address))
				config := testConfig(t, "b", l.Addr())
				config.Judge = func(uint64, uint64) (Verdict, error) { return c.after, nil }
				start(t, l, config)
			}
			err := <-ended
			if c.failure == nil && (err != nil || !answer.Success) {
				t.Errorf("expected success, found %+v, %v", answer, err)
			}
			if c.failure != nil && (err == nil || answer.Success || !strings.Contains(err.Error(), c.failure.Error())) {
				t.Errorf("expected %v, found %+v, %v", c.failure, answer, err)
			}
		})
	}
}

// While raft waits for the answer, it sends that member no entries, not even at another address.
func TestLeaderStopsWaitingForAMemberThatHasLeft(t *testing.T) {
	for name, leave := range map[string]func(a *member, listed, moved raft.Server) []raft.Server{
		"removed": func(_ *member, _, _ raft.Server) []raft.Server { return nil },
		"listed at another address": func(_ *member, _, moved raft.Server) []raft.Server {
			return []raft.Server{moved}
		},
		"found at another address": func(a *member, listed, moved raft.Server) []raft.Server {
			a.Redirect([]raft.Server{listed}, map[raft.ServerID]raft.ServerAddress{moved.ID: moved.Address})
			return []raft.Server{listed}
		},
	} {
		t.Run(name, func(t *testing.T) {
			staged := make(chan struct{})
			b := startMember(t, "b", func(config *Config) {
				config.Stager, config.Reload = onDisk{}, func([]byte) { close(staged) }
			})
			listed := raft.Server{ID: b.id, Address: b.address}
			var servers atomic.Pointer[[]raft.Server]
			servers.Store(&[]raft.Server{listed})
			a := startMember(t, "a", func(config *Config) { config.Servers = func() []raft.Server { return *servers.Load() } })
			ended := make(chan error, 1)
			go func() {
				_, err := offer(a, b, []byte("manifest"))
				ended <- err
			}()
			<-staged
			moved := startMember(t, "b", nil)
			b.stop()
			servers.Store(new(leave(a, listed, raft.Server{ID: moved.id, Address: moved.address})))
			eventually(t, "the end of the offer", func() bool { return len(ended) > 0 })
			if err := <-ended; !errors.Is(err, errLeft) {
				t.Errorf("expected %v, found %v", errLeft, err)
			}
		})
	}
}

func TestNoReloadIfTheLogHasCaughtUp(t *testing.T) {
	verdicts := make(chan Verdict, 2)
	verdicts <- Wanted
	verdicts <- InLog
	a, b := startMember(t, "a", nil), startMember(t, "b", func(config *Config) {
		config.Judge = func(uint64, uint64) (Verdict, error) { return <-verdicts, nil }
		config.Stager, config.Reload = onDisk{}, func([]byte) { t.Error("the member starts again") }
	})
	if answer, err := offer(a, b, []byte("manifest")); err != nil || !answer.Success {
		t.Errorf("expected success, found %+v, %v", answer, err)
	}
}
