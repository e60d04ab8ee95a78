package node

import (
	"context"
	"errors"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/server/health"
)

// loops is a raft and a state machine that answer only when allowed to.
type loops struct {
	raft, apply chan struct{}
}

type answer struct{ when <-chan struct{} }

func (a answer) Error() error { <-a.when; return raft.ErrNotLeader }

func (l *loops) VerifyLeader() raft.Future { return answer{l.raft} }

func (l *loops) ApplyBatch(logs []*raft.Log) []any { <-l.apply; return make([]any, len(logs)) }

func (l *loops) Apply(*raft.Log) any { <-l.apply; return nil }

func (l *loops) Restore(io.ReadCloser) error { <-l.apply; return nil }

func (l *loops) Snapshot() (raft.FSMSnapshot, error) { return nil, raft.ErrNothingNewToSnapshot }

func TestPulse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := &loops{raft: make(chan struct{}), apply: make(chan struct{})}
		fed := &countingFSM{machine: l}
		p := &health.Pulse{Raft: l, Batches: fed.batches}
		look := func(want error) {
			t.Helper()
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			if err := p.Alive(ctx); !errors.Is(err, want) {
				t.Fatalf("%v, want %v", err, want)
			}
		}
		look(health.ErrRaftSilent)
		look(health.ErrRaftSilent) // raft has not answered the first question, so there is no second one
		close(l.raft)              // the answer is that this member does not lead
		synctest.Wait()
		look(nil)
		look(nil) // idle

		go fed.ApplyBatch([]*raft.Log{{}, {}, {}})
		synctest.Wait()
		look(nil) // it may have just begun
		look(health.ErrApplyStuck)
		l.apply <- struct{}{}
		synctest.Wait()
		look(nil)

		for range 3 { // busy does not mean stuck
			go fed.ApplyBatch(nil)
			synctest.Wait()
			look(nil)
			l.apply <- struct{}{}
			synctest.Wait()
		}
	})
}
