// Package replay turns an archive into the state of one moment: it loads a base and applies the log
// after it. The result is right, or there is an error that says why not.
//
// Members say their digest at the end of each log object. A moment between two of these points
// takes two passes. The first runs past it to the next point, checks the digest there, and notes
// what the state was at the moment. The second stops at the moment, and must find the same.
package replay

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"strings"

	"github.com/ballastdb/ballast/archive"
	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/internal/panics"
)

// Journal receives the journal of the state.
type Journal interface {
	// Begin starts the journal at a copy's beginning. It drops what an earlier attempt passed.
	Begin(of *fsm.Copy) error
	// Import appends checked entries: see journal.Journal.Import.
	Import(entries []byte, count int, after journal.Hash) error
}

// Options say what to restore.
type Options struct {
	Until archive.Until
	// Journal may be nil. The journal is read and checked all the same.
	Journal Journal
	// Progress gets the number of bytes read so far. May be nil.
	Progress func(read uint64)
	// Stopped lets Restore end before a fatal entry that is in the way, and is called with that
	// entry. nil: Restore fails there.
	Stopped func(*fsm.FatalEntryError)
}

// Restore returns the state at a moment. If an object is damaged, it takes another way if there is
// one, such as an older base. Afterwards the catalog has all damage that was met. If there is no
// way to the moment, the error is a *RefusedError.
func Restore(ctx context.Context, catalog *archive.Catalog, o Options) (*fsm.Copy, error) {
	r := &restore{catalog: catalog, progress: o.Progress}
	until := resolve(catalog, o.Until)
	state, err := r.reach(ctx, until, o.Journal)
	if errors.Is(err, archive.ErrUnreachable) {
		return nil, r.refuse(ctx, until, err)
	}
	if err == nil && r.stopped {
		if o.Stopped == nil {
			return nil, fmt.Errorf("%w: see %s", r.fatal, panics.Runbook)
		}
		o.Stopped(r.fatal)
	}
	return state, err
}

// Reachable fails like Restore if the catalog alone shows that there is no way to the moment.
func Reachable(ctx context.Context, catalog *archive.Catalog, o Options) error {
	until := resolve(catalog, o.Until)
	_, err := catalog.Plan(ctx, until)
	if errors.Is(err, archive.ErrUnreachable) {
		return (&restore{catalog: catalog, progress: o.Progress}).refuse(ctx, until, err)
	}
	return err
}

// resolve replaces the zero Until by the newest moment that the catalog names. If that cannot be
// reached, a restore must say so, and not stop earlier in silence.
func resolve(catalog *archive.Catalog, until archive.Until) archive.Until {
	if until == (archive.Until{}) {
		until.Index = catalog.Newest().Index
	}
	return until
}

// restore is the state of one call of Restore.
type restore struct {
	catalog  *archive.Catalog
	progress func(uint64)
	read     uint64
	// verified is the index of the newest point that a pass has reached with its whole journal.
	verified uint64
	// fatal is the log entry at which a pass has panicked, or nil. Later passes end before it.
	// stopped means that the wanted moment may be later.
	fatal   *fsm.FatalEntryError
	stopped bool
}

// reach tries one plan after another, until one has no damaged object.
func (r *restore) reach(ctx context.Context, until archive.Until, to Journal) (*fsm.Copy, error) {
	if to == nil {
		to = discard{}
	}
	for {
		plan, err := r.catalog.Plan(ctx, until)
		if err != nil {
			return nil, err
		}
		state, err := r.follow(ctx, plan, until, to)
		if fatal, ok := errors.AsType[*fsm.FatalEntryError](err); !r.catalog.Exclude(err) {
			if !ok {
				return state, err
			}
			r.fatal = fatal
		}
		runtime.GC() // the next state needs the memory
	}
}

func (r *restore) follow(ctx context.Context, plan *archive.Plan, until archive.Until, to Journal) (*fsm.Copy, error) {
	last := &pass{restore: r, plan: plan, journal: to, stop: whole(plan.End.Index)}
	r.stopped = r.fatal != nil && plan.Base.Point.Index < r.fatal.Index && r.fatal.Index <= plan.End.Index
	if r.stopped {
		last.stop = whole(r.fatal.Index - 1)
	}
	if until.Compare(plan.End) == 0 {
		err := last.run(ctx)
		return last.state, err
	}
	search := &search{until: until}
	if err := (&pass{restore: r, plan: plan, stop: last.stop, search: search}).run(ctx); err != nil {
		return nil, err
	}
	if r.stopped = r.stopped && search.found == nil; r.stopped {
		runtime.GC() // as above
		err := last.run(ctx)
		return last.state, err
	}
	if search.found == nil || search.empty() { // a mistyped year must not give an empty cluster
		return nil, fmt.Errorf("%w: the cluster had no entries yet", archive.ErrUnreachable)
	}
	runtime.GC() // as above
	last.stop = *search.found
	if err := last.run(ctx); err != nil {
		return nil, err
	}
	return last.state, search.confirm(last.state.Point())
}

type discard struct{}

func (discard) Begin(*fsm.Copy) error                  { return nil }
func (discard) Import([]byte, int, journal.Hash) error { return nil }

// RefusedError means that the archive cannot give the wanted moment.
type RefusedError struct {
	// Reason wraps archive.ErrUnreachable. Damage has the damaged and missing objects that were
	// met.
	Reason error
	Damage []*archive.DamagedError
	// Whole is the newest earlier moment, which a trial has reached. Index 0: there is none.
	Whole archive.Moment
}

// Error implements error.
func (e *RefusedError) Error() string {
	var b strings.Builder
	b.WriteString(e.Reason.Error())
	for _, d := range e.Damage {
		b.WriteString("\n" + d.Finding())
	}
	if e.Whole.Index == 0 {
		return b.String() + "\nNo earlier moment of this history is whole. ballast archive list shows all that can be restored."
	}
	return fmt.Sprintf("%s\nThe newest earlier moment that is whole is entry %d. To restore it: --until %s",
		&b, e.Whole.Sequence, e.Whole.Timestamp())
}

// Unwrap returns the reason.
func (e *RefusedError) Unwrap() error { return e.Reason }

// refuse finds the newest moment before until that a trial reaches.
func (r *restore) refuse(ctx context.Context, until archive.Until, reason error) error {
	for {
		windows, err := r.catalog.Windows(ctx)
		if err != nil {
			return errors.Join(reason, err)
		}
		var newest archive.Moment
		for _, w := range windows {
			if until.Compare(w.To) < 0 {
				newest = w.To
			}
		}
		if newest.Index != 0 && newest.Index != r.verified {
			_, err = r.reach(ctx, archive.Until{Index: newest.Index}, nil)
		}
		switch {
		case err == nil:
			return &RefusedError{Reason: reason, Damage: r.catalog.Damage, Whole: newest}
		case !errors.Is(err, archive.ErrUnreachable): // otherwise the catalog has shrunk
			return errors.Join(reason, err)
		}
	}
}
