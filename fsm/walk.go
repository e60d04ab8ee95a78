package fsm

import (
	"context"
	"errors"
	"fmt"
	"sort"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/pace"
)

// walk visits one account's entries in either order. It asks the index by account, and follows the
// links between the entries where the index has no answer. The caller must close it.
type walk struct {
	ctx       context.Context
	goOn      func() error // the checkpoint of ctx
	slot      uint32
	newest    uint64 // the account's newest entry
	beginning journal.Beginning
	index     AccountIndex
	reader    *Reader
	entry     format.Entry

	// trail has the account's newest entries without a gap, as far as linkReader has followed their
	// links back. trailErr says why the trail cannot grow.
	trail      []uint64
	linkReader *Reader
	trailErr   error
}

// visitor gets an entry as Reader.Read decodes it. An error ends the walk.
type visitor func(*format.Entry) error

// errStopWalk is how a visitor ends a walk that has not failed.
var errStopWalk = errors.New("no more entries are needed")

func unlessStopped(err error) error {
	if errors.Is(err, errStopWalk) {
		return nil
	}
	return err
}

func (f *FSM) openWalk(ctx context.Context, a *ledger.Account) *walk {
	return &walk{
		ctx: ctx, goOn: pace.Checkpoint(ctx), slot: a.Slot, newest: a.LastSequence, beginning: f.journal.Beginning(),
		index: f.openAccountIndex(), reader: f.OpenReader(), linkReader: f.OpenReader(), trail: []uint64{a.LastSequence},
	}
}

func (w *walk) close() error {
	w.index.Close()
	return errors.Join(w.reader.Close(), w.linkReader.Close())
}

// visitEach reads and visits the listed entries up to until.
func (w *walk) visitEach(list []uint64, until uint64, visit visitor) error {
	err := w.goOn()
	for i := 0; err == nil && i < len(list) && list[i] <= until; i++ {
		if list[i] <= w.beginning.Sequence { // the reader may have it as a neighbour of a later entry
			return &journal.ExpiredError{Beginning: w.beginning}
		}
		if err = w.reader.Read(list[i], &w.entry); err == nil {
			err = visit(&w.entry)
		}
		if err == nil {
			err = w.goOn()
		}
	}
	return err
}

// backward visits the entries above after and up to until, newest first. It may leave out entries
// of other kinds.
func (w *walk) backward(after, until uint64, kinds Kinds, visit visitor) error {
	at, err := w.newestUpTo(until)
	for err == nil && at > after {
		if kinds != AllKinds { // otherwise the links lead to each wanted entry, and cost no read
			if found, next := w.index.Backward(w.slot, kinds, at, max(after, w.beginning.Sequence)); next < at {
				at, err = next, w.visitEach(found, until, visit)
				continue
			}
		}
		if err = w.visitEach([]uint64{at}, until, visit); err == nil {
			at, err = leadsOn(&w.entry, w.slot)
		}
	}
	return unlessStopped(err)
}

// forward does the same as backward, oldest first.
func (w *walk) forward(after, until uint64, kinds Kinds, visit visitor) (err error) {
	until = min(until, w.newest)
	if after < min(until, w.beginning.Sequence) {
		var expired uint64
		if expired, err = w.newestUpTo(w.beginning.Sequence); err == nil && expired > after {
			err = &journal.ExpiredError{Beginning: w.beginning}
		}
		after = w.beginning.Sequence
	}
	for err == nil && after < until {
		found, through := w.index.Forward(w.slot, kinds, after)
		if through == after {
			found, through, err = w.search(after)
		}
		if err == nil {
			after, err = through, w.visitEach(found, until, visit)
		}
	}
	return unlessStopped(err)
}

// searchEntries is how many consecutive entries cost as much to read as one entry elsewhere.
const searchEntries = 32

// search stands in for AccountIndex.Forward. Links only lead back, so it takes a step from each
// end: back along the links, which is short if the account has few entries, and forward through the
// journal, which is short if it has many. It fails only if both ways are blocked.
func (w *walk) search(after uint64) (found []uint64, through uint64, err error) {
	oldest := w.trail[len(w.trail)-1]
	if oldest <= after {
		next := w.trail[sort.Search(len(w.trail), func(i int) bool { return w.trail[i] <= after })-1]
		return []uint64{next}, next, nil
	}
	if w.trailErr == nil {
		w.trailErr = w.extendTrail(oldest)
	}
	for through = after; through < min(after+searchEntries, w.newest); through++ {
		if err = w.reader.Read(through+1, &w.entry); err != nil {
			break
		}
		if concerns(&w.entry, w.slot) {
			found = append(found, through+1)
		}
	}
	if through > after || w.trailErr == nil {
		err = nil
	}
	return found, through, err
}

func (w *walk) extendTrail(oldest uint64) error {
	if err := w.linkReader.Read(oldest, &w.entry); err != nil {
		return err
	}
	previous, err := leadsOn(&w.entry, w.slot)
	if err == nil {
		w.trail = append(w.trail, previous)
	}
	return err
}

// firstAbove returns the account's first entry above after, which must be below its newest entry.
// The entry is valid until the walk continues.
func (w *walk) firstAbove(after uint64) (*format.Entry, error) {
	return &w.entry, w.forward(after, w.newest, AllKinds, func(*format.Entry) error { return errStopWalk })
}

// newestUpTo returns the account's newest entry up to until, or 0 if it has none.
func (w *walk) newestUpTo(until uint64) (uint64, error) {
	if until >= w.newest {
		return w.newest, nil
	}
	next, err := w.firstAbove(until)
	if err != nil {
		return 0, err
	}
	return leadsOn(next, w.slot)
}

// concerns reports whether e is one of the entries of the account at slot.
func concerns(e *format.Entry, slot uint32) bool {
	_, ok := e.Previous(slot)
	return ok
}

// leadsOn returns the previous entry of the account at slot, or 0 if there is none.
func leadsOn(e *format.Entry, slot uint32) (uint64, error) {
	previous, ok := e.Previous(slot)
	if !ok || previous >= e.Sequence {
		return 0, fmt.Errorf("%w: entry %d has no valid link to the previous entry of account slot %d", journal.ErrCorrupt, e.Sequence, slot)
	}
	return previous, nil
}
