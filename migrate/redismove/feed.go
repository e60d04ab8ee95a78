package redismove

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/durable"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/migrate/importer"
	"github.com/ballastdb/ballast/migrate/reconcile"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// feed reads the ledger's entries, to learn what has moved in Ballast and is no copy.
type feed struct {
	path    string
	changed *nameSet

	mu       sync.Mutex
	notes    feedNotes
	last     *ballastv1.WatchResponse
	heard    time.Time     // when last came
	unsaved  int           // entries
	advanced chan struct{} // closed and replaced with each part of the feed
}

// feedNotes is what the entries up to a position add up to. Without the file, they are read again.
type feedNotes struct {
	Ledger   string
	Position client.Position
	Newest   uint64 // of the ledger's entries
	Phase    Phase
	PhaseAt  uint64
	Moved    map[string]movement
	// HasIDs means that applied ids were brought to the ledger.
	HasIDs bool
	// IDsExpire means that Redis forgets some of those ids.
	IDsExpire bool
	// Settled has the ids in doubt whose payments an operator has booked.
	Settled map[string]bool
	// DebtLimits has those that others than the mover have set.
	DebtLimits map[string]int64
	// TopUps has the accounts with an open one.
	TopUps map[string]bool
	// Rehearsed has the accounts that got a hold, a grant or (if true) an allowance in a rehearsal.
	Rehearsed map[string]bool
}

// movement is what has moved on an account since both sides agreed.
type movement struct {
	Before int64  // the balance on which they agreed
	Last   uint64 // sequence number
	// Rehearsed has the sequence numbers of the entries that accepting them takes back.
	Rehearsed []uint64 `json:",omitempty"`
}

func openFeed(o Options, changed *nameSet) (*feed, error) {
	f := &feed{
		path: filepath.Join(o.Dir, "feed.json"), changed: changed, advanced: make(chan struct{}), heard: time.Now(),
		notes: feedNotes{
			Ledger: o.Ledger, Moved: map[string]movement{}, Settled: map[string]bool{},
			DebtLimits: map[string]int64{}, TopUps: map[string]bool{}, Rehearsed: map[string]bool{},
		},
	}
	err := load(f.path, &f.notes)
	if err == nil && f.notes.Ledger != o.Ledger {
		err = fmt.Errorf("%s belongs to the move of ledger %s. Give another --dir", o.Dir, f.notes.Ledger)
	}
	return f, err
}

// follow reads the feed until ctx ends.
func (f *feed) follow(ctx context.Context, c *client.Client, skipExpired bool, note func(string, ...any)) error {
	from := f.notes.Position
	if f.notes.Newest > 0 { // a watch would wait for an entry that does not exist
		if _, err := c.Entry(ctx, f.notes.Newest); errors.Is(err, client.ErrUnknownEntry) {
			return fmt.Errorf("%s is from another cluster, or from before a restore. Check the endpoints, or remove the file", f.path)
		}
	}
	for {
		err := f.watch(ctx, c, from)
		status, isStatus := errors.AsType[*client.StatusError](err)
		switch {
		case !isStatus || !errors.Is(err, client.ErrExpired):
			return fmt.Errorf("cannot read the feed after the position in %s: %w", f.path, err)
		case !skipExpired:
			return fmt.Errorf("entries before %d have expired, so charges among them could be overwritten unnoticed. If ledger %s had "+
				"no such charges, give --accept %s", status.OldestSequence, f.notes.Ledger, riskHistory)
		}
		note("warning: entries before %d have expired, and --accept %s lets the mover go on without them", status.OldestSequence, riskHistory)
		from = client.Position{Sequence: status.OldestSequence - 1}
		f.mu.Lock()
		f.notes.Newest = max(f.notes.Newest, from.Sequence) // the ledger may not have been idle
		f.mu.Unlock()
	}
}

func (f *feed) watch(ctx context.Context, c *client.Client, from client.Position) error {
	filter := client.WithFilter(&ballastv1.WatchFilter{Ledger: f.notes.Ledger})
	for part, err := range c.Watch(ctx, client.From(from), filter, client.WithHeartbeat(heartbeat)) {
		if err != nil {
			return err
		}
		f.mu.Lock()
		for _, e := range part.GetEntries() {
			f.notes.Newest = e.GetSequence()
			f.notes.HasIDs = f.notes.HasIDs || opinfo.AppliedElsewhere(e)
			f.notes.IDsExpire = f.notes.IDsExpire || opinfo.AppliedElsewhere(e) && e.GetEventTime() != 0
			if id, settles := strings.CutPrefix(e.GetOperationId(), settledPrefix); settles && f.notes.Phase != Rehearsing {
				f.notes.Settled[id] = true
			}
			moved := reconcile.Moved(e)
			f.see(e, e.GetDebitAccount(), e.GetDebitPosted()+moved)
			f.see(e, e.GetCreditAccount(), e.GetCreditPosted()-moved)
		}
		f.notes.Position = client.PositionOf(part)
		f.unsaved += len(part.GetEntries())
		f.last, f.heard = part, time.Now()
		close(f.advanced)
		f.advanced = make(chan struct{})
		f.mu.Unlock()
	}
	return ctx.Err()
}

// see notes what an entry did to one of its accounts. The mover's own entries count as changes too,
// so that each copy is read back and compared.
func (f *feed) see(e *ballastv1.Entry, account string, before int64) {
	if limits.StandbyLedger(account) != "" {
		f.seePhase(e)
	}
	if account == "" || activity.IsSystem(account) {
		return
	}
	f.changed.add(account)
	f.notes.seeTerms(e, account)
	switch {
	case reconcile.Moved(e) == 0:
	case e.GetReference() == limits.StandbyReference && e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_REVERSAL:
		// It takes back one entry, and the account may have others that were not accepted.
	case e.GetReference() == limits.StandbyReference, importer.BringsBalance(e) && f.notes.Phase == notBegun:
		delete(f.notes.Moved, account)
	default:
		moved, known := f.notes.Moved[account]
		if !known {
			moved.Before = before
		}
		moved.Last = e.GetSequence()
		if f.notes.Phase == Rehearsing && isRehearsed(e) {
			moved.Rehearsed = append(moved.Rehearsed, e.GetSequence())
		}
		f.notes.Moved[account] = moved
	}
}

// seePhase forgets the movements on which both sides agreed when one handed over to the other.
func (f *feed) seePhase(e *ballastv1.Entry) {
	n := &f.notes
	phase := recordedPhase(e)
	if n.Phase == Following && phase == Switched || (n.Phase == Stopped || n.Phase == Settling) && phase == Following {
		maps.DeleteFunc(n.Moved, func(_ string, m movement) bool { return m.Last < n.PhaseAt })
		clear(n.Rehearsed)
	}
	n.Phase, n.PhaseAt = phase, e.GetSequence()
}

// awaitIndex waits until the feed has passed all entries up to a log index.
func (f *feed) awaitIndex(ctx context.Context, index uint64) error {
	var newest uint64
	err := f.await(ctx, func() bool {
		newest = f.last.GetNewestSequence()
		return f.last.GetIndex() >= index
	})
	if err != nil {
		return err
	}
	return f.awaitEntry(ctx, newest)
}

func (f *feed) awaitEntry(ctx context.Context, sequence uint64) error {
	return f.await(ctx, func() bool { return f.notes.Position.Sequence >= sequence })
}

// await waits for a condition, which runs under the lock.
func (f *feed) await(ctx context.Context, condition func() bool) error {
	for {
		f.mu.Lock()
		reached, advanced := condition(), f.advanced
		f.mu.Unlock()
		if reached {
			return nil
		}
		select {
		case <-advanced:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (f *feed) phase() (phase Phase, sequence uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.notes.Phase, f.notes.PhaseAt
}

// isSilent reports whether Ballast has missed several heartbeats.
func (f *feed) isSilent() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return time.Since(f.heard) > 6*heartbeat
}

func (f *feed) newestEntry() uint64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.notes.Newest
}

// skipIdle returns the feed's position if the ledger has no entry after a sequence number, and
// otherwise that number. The entries of other ledgers in between may have expired.
func (f *feed) skipIdle(sequence uint64) uint64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.notes.Newest > sequence {
		return sequence
	}
	return max(sequence, f.notes.Position.Sequence)
}

func (f *feed) idsExpire() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.notes.IDsExpire
}

func (f *feed) hasIDs() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.notes.HasIDs
}

func (f *feed) isSettled(id string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.notes.Settled[id]
}

func (f *feed) recordedAfter(sequence uint64) bool {
	_, at := f.phase()
	return at > sequence
}

func (f *feed) moved(account string) (movement, bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	m, moved := f.notes.Moved[account]
	return m, moved
}

func (f *feed) movedAccounts() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.notes.Moved)
}

// forget drops the movements that an operator has seen. If an account has a newer one, all stay.
func (f *feed) forget(seen []Difference) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, d := range seen {
		if d.shows(f.notes.Moved[d.Account]) {
			delete(f.notes.Moved, d.Account)
		}
	}
	return store(f.path, f.notes)
}

// saveIfDue writes the notes when reading their entries again would cost more than that.
func (f *feed) saveIfDue() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.unsaved <= 2*(len(f.notes.Moved)+len(f.notes.DebtLimits)+len(f.notes.Rehearsed)) {
		return nil
	}
	f.unsaved = 0
	return store(f.path, f.notes)
}

// load reads notes from a file, if it exists.
func load(path string, notes any) error {
	data, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(data, notes)
	}
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("%s cannot be read. Remove it, and the mover will create it again: %w", path, err)
	}
	return nil
}

func store(path string, notes any) error {
	data, err := json.Marshal(notes)
	if err != nil {
		return err
	}
	return durable.WriteFile(path, data, 0o600)
}
