package fsm

import (
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/fsm/page"
)

// progressEvery is the time between two log messages about the progress of long work.
const progressEvery = 3 * time.Second

// progress logs from time to time how far a piece of work has come.
type progress struct {
	logger hclog.Logger
	now    func() time.Time
	began  time.Time
	told   time.Time
}

func newProgress(logger hclog.Logger, now func() time.Time) progress {
	t := now()
	return progress{logger, now, t, t}
}

// reached reports progress. Call it as often as convenient.
func (p *progress) reached(message string, done, total uint64) {
	t := p.now()
	if t.Sub(p.told) < progressEvery {
		return
	}
	p.told = t
	p.logger.Info(message, "done", done, "of", total, "after", t.Sub(p.began))
}

// load reads all pages of a snapshot into a new state.
func (f *FSM) load(source PageSource) (*state, error) {
	next := newState()
	return next, source.Walk(func(q page.Page) error { return next.space().Load(q) })
}

// replay is the part of the log that a member had when it started. Once it has been applied again,
// the state is up to date with it.
type replay struct {
	from, until uint64
	progress    progress
}

// ExpectReplay makes the state machine log its progress while it applies its log again, up to index
// last. Call it before raft starts, which then restores the newest snapshot.
func (f *FSM) ExpectReplay(last uint64) {
	f.replay = replay{until: last, progress: newProgress(f.logger, f.now)}
}

// Started must be called when raft has started. Snapshots restored before that are this member's
// own; later ones come from other members.
func (f *FSM) Started() { f.running.Store(true) }

// ExpectReceived says that the snapshot that raft restores at its start has just come from another
// member. So it is no fault that the journal lacks its entries.
func (f *FSM) ExpectReceived() { f.received.Store(true) }

// replayed runs on raft's goroutine after the entries from first to index were applied.
func (f *FSM) replayed(first, index uint64) {
	r := &f.replay
	if r.until == 0 {
		return
	}
	if r.from == 0 {
		r.from = first - 1
	}
	if index < r.until {
		r.progress.reached("applying the log again", index-r.from, r.until-r.from)
		return
	}
	f.logger.Info("the log is applied again", "index", index, "after", r.progress.now().Sub(r.progress.began))
	r.until = 0
}
