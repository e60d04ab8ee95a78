package repair

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/fsm/journal"
)

const (
	// fetchBytes is how much one Fetch requests.
	fetchBytes = 32 << 20
	// defaultRetry and maxRetry are the first and the longest pause after a round that did not fill
	// a hole.
	defaultRetry = time.Second
	maxRetry     = 10 * time.Second
)

// ownFiles is the name of the source that reads this member's damaged files.
const ownFiles = "this member's damaged files"

// Journal is a journal with holes. *fsm.FSM implements it.
type Journal interface {
	// JournalHoles returns the missing parts, oldest first.
	JournalHoles() []journal.Hole
	// JournalMissing receives a value when there may be a new hole.
	JournalMissing() <-chan struct{}
	// FillJournal starts or resumes filling a hole.
	FillJournal(h journal.Hole) (*journal.Filler, error)
	// DistrustJournal makes everything before a hole part of it.
	DistrustJournal(h journal.Hole) error
	// SendJournal passes on entries. Those of a hole come from files that were set aside.
	SendJournal(r journal.Request, send func(journal.Piece) error) error
}

// Source is a member from which entries can be fetched.
type Source struct {
	// Name is the member's name for messages.
	Name string
	// Fetch passes the answer to a request on to got: see journal.Journal.Send. It must fail if
	// nothing arrives within a limited time, and with an error that wraps that of got.
	Fetch func(ctx context.Context, r journal.Request, got func(journal.Piece) error) error
}

// BackfillConfig configures a Backfill.
type BackfillConfig struct {
	// Journal is the journal to fill. It is required.
	Journal Journal
	// Sources returns the members to ask, in order. The leader should be last. Required.
	Sources func() []Source
	// Rate returns the limit for fetching in bytes per second. 0: no limit. nil: no limit.
	Rate func() uint64
	// Room returns an error while the disk has no room for more entries. May be nil.
	Room func() error
	// Retry is the first pause after no member had the missing entries. It doubles up to 10 s.
	// Default 1 s.
	Retry  time.Duration
	Logger hclog.Logger
}

// Backfill fills the holes of a journal from other members, the newest hole first. All other work
// has priority. Run is its only goroutine.
type Backfill struct {
	cfg BackfillConfig

	// importing makes Run give way to an Import.
	importing atomic.Bool

	// working is held by Run during an attempt, and by Import. It guards the next five fields.
	working     sync.Mutex
	filler      *journal.Filler // for the last hole that was tried; nil: none is kept
	free        time.Time       // when the rate allows the next fetch
	wrongHashes map[string]int  // how often a source's entries led to a wrong hash
	// reached is how far earlier fillers have filled the hole that ends at each position.
	reached map[journal.Position]journal.Position
	// failedFile is the first entry of the last file that arrived damaged or only in part. Its
	// entries are fetched instead: their source checks them, and their transfer can be resumed.
	failedFile uint64

	mu       sync.Mutex
	progress Progress
	filled   journal.Position // how far the current hole is filled
}

// NewBackfill returns a Backfill, which does nothing until Run.
func NewBackfill(c BackfillConfig) *Backfill {
	if c.Logger == nil {
		c.Logger = hclog.NewNullLogger()
	}
	if c.Rate == nil {
		c.Rate = func() uint64 { return 0 }
	}
	if c.Room == nil {
		c.Room = func() error { return nil }
	}
	c.Retry = cmp.Or(c.Retry, defaultRetry)
	return &Backfill{cfg: c, wrongHashes: map[string]int{}, reached: map[journal.Position]journal.Position{}}
}

// Run fills holes until ctx ends. If there are none, it waits for new ones.
func (b *Backfill) Run(ctx context.Context) {
	defer func() {
		b.working.Lock()
		defer b.working.Unlock()
		if err := b.close(); err != nil {
			b.cfg.Logger.Error("cannot close the files of the fetched journal entries", "error", err)
		}
	}()
	pause := b.cfg.Retry
	for ctx.Err() == nil {
		holes := b.cfg.Journal.JournalHoles()
		if len(holes) == 0 {
			b.abandon()
			select {
			case <-ctx.Done():
				return
			case <-b.cfg.Journal.JournalMissing():
			}
			continue
		}
		if b.fillOne(ctx, holes) {
			pause = b.cfg.Retry
			continue
		}
		b.wait(ctx, pause)
		pause = min(2*pause, max(maxRetry, b.cfg.Retry))
	}
}

// fillOne makes one attempt, and reports whether a hole is gone.
func (b *Backfill) fillOne(ctx context.Context, holes []journal.Hole) bool {
	b.working.Lock()
	defer b.working.Unlock()
	err := b.fill(ctx, b.choose(ctx, holes))
	b.report(err)
	return err == nil
}

// choose returns the newest hole whose next entry a member has, or else the oldest. So a hole that
// cannot be filled does not hold up the others.
func (b *Backfill) choose(ctx context.Context, holes []journal.Hole) journal.Hole {
	for _, h := range slices.Backward(holes[1:]) {
		at := h.After
		if b.filler != nil && b.filler.Hole() == h {
			at = b.filler.At()
		} else if reached := b.reached[h.Until]; reached.Sequence > at.Sequence {
			at = reached
		}
		if at == h.Until || b.available(ctx, at) {
			return h
		}
	}
	return holes[0]
}

// available reports whether a source gives the entry after a position.
func (b *Backfill) available(ctx context.Context, after journal.Position) bool {
	return slices.ContainsFunc(b.sources(), func(s Source) (has bool) {
		err := s.Fetch(ctx, journal.Request{After: after, MaxBytes: 1}, func(journal.Piece) error {
			has = true
			return nil
		})
		return has && err == nil
	})
}

// wait pauses. A new hole ends the pause early.
func (b *Backfill) wait(ctx context.Context, pause time.Duration) {
	timer := time.NewTimer(pause)
	defer timer.Stop()
	select {
	case <-ctx.Done():
	case <-timer.C:
	case <-b.cfg.Journal.JournalMissing():
	}
}

// attempt collects the sources' answers for one hole.
type attempt struct {
	asked    int                // other members
	against  []journal.Position // positions after which a source's entries did not fit at all
	gave     []string           // sources that sent valid entries
	dropped  bool               // entries led to a wrong hash
	problems []error
}

// contradicted returns how many sources contradict the journal here up to at.
func (a *attempt) contradicted(at journal.Position) (n int) {
	for _, p := range a.against {
		if p == at {
			n++
		}
	}
	return n
}

// fill tries one source after the other to fill a hole. If that fails, the next attempt continues
// with what has been fetched.
func (b *Backfill) fill(ctx context.Context, hole journal.Hole) error {
	err := b.cfg.Room()
	if err != nil {
		return err
	}
	f, err := b.open(hole)
	if errors.Is(err, journal.ErrReplaced) {
		return nil // the journal has changed meanwhile
	} else if err != nil {
		return err
	}
	b.begin(f)
	err = b.fillFrom(ctx, f, b.sources())
	switch {
	case err == nil:
		return b.close()
	case errors.Is(err, journal.ErrReplaced):
		b.cfg.Logger.Info("a hole of the journal is gone", "from", hole.After.Sequence+1, "to", hole.Until.Sequence)
		return errors.Join(f.Discard(), b.close())
	}
	return err
}

// abandon drops the entries fetched for a hole that no longer exists because all of it has expired.
func (b *Backfill) abandon() {
	b.working.Lock()
	defer b.working.Unlock()
	clear(b.reached)
	if b.filler == nil {
		return
	}
	if err := errors.Join(b.filler.Discard(), b.close()); err != nil {
		b.cfg.Logger.Warn("cannot remove fetched journal entries that are no longer needed", "error", err)
	}
}

// open returns the filler for a hole. It reuses the previous attempt's filler, whose entries need
// not be read and checked again, if the hole is the same. The hole may also have become shorter
// because history expired.
func (b *Backfill) open(hole journal.Hole) (*journal.Filler, error) {
	f, after := b.filler, hole.After.Sequence
	if f != nil && f.Hole().Until == hole.Until && f.Hole().After.Sequence <= after && after <= f.At().Sequence {
		return f, nil
	}
	if err := b.close(); err != nil {
		return nil, err
	}
	f, err := b.cfg.Journal.FillJournal(hole)
	if err == nil {
		b.filler = f
	}
	return f, err
}

func (b *Backfill) close() error {
	f := b.filler
	if f == nil {
		return nil
	}
	b.filler = nil
	if slices.Contains(b.cfg.Journal.JournalHoles(), f.Hole()) {
		b.reached[f.Hole().Until] = f.At()
	}
	return f.Close()
}

// fillFrom asks the sources in turn. Each may have damage of its own, so they are asked again as
// long as a round makes progress.
func (b *Backfill) fillFrom(ctx context.Context, f *journal.Filler, sources []Source) error {
	var a attempt
	for {
		before := f.At()
		a = attempt{gave: a.gave}
		done, err := b.round(ctx, f, sources, &a)
		if done || err != nil {
			return err
		}
		if f.At().Sequence <= before.Sequence || a.contradicted(f.At()) > 0 || a.dropped {
			return b.judge(f, &a)
		}
	}
}

// round asks each source once, until the hole is filled.
func (b *Backfill) round(ctx context.Context, f *journal.Filler, sources []Source, a *attempt) (bool, error) {
	hole := f.Hole()
	for _, s := range sources {
		done, err := b.ask(ctx, s, f, a)
		if ctx.Err() != nil {
			return false, ctx.Err()
		}
		if done {
			b.cfg.Logger.Info("entries of the journal that were missing are here", "from", hole.After.Sequence+1, "to", hole.Until.Sequence,
				"bytes", hole.Bytes())
			return true, nil
		}
		if errors.Is(err, journal.ErrReplaced) || errors.Is(err, ErrImporting) {
			return false, err
		}
		a.problems = append(a.problems, fmt.Errorf("%s: %w", s.Name, err))
	}
	return false, nil
}

// ask fetches entries from one source until the hole is filled and part of the journal, or the
// source fails.
func (b *Backfill) ask(ctx context.Context, s Source, f *journal.Filler, a *attempt) (done bool, err error) {
	if s.Name != ownFiles {
		a.asked++
	}
	b.from(s.Name)
	for f.At().Sequence < f.Hole().Until.Sequence {
		r := f.Wants(fetchBytes)
		if r.After.Sequence+1 == b.failedFile {
			r.FilesThrough = 0
		}
		at, file := r.After, false
		err := s.Fetch(ctx, r, func(p journal.Piece) error {
			file = p.FileSize > 0
			err := b.write(s, f, p, a)
			if err != nil {
				return err
			}
			if !slices.Contains(a.gave, s.Name) {
				a.gave = append(a.gave, s.Name)
			}
			if b.importing.Load() {
				return ErrImporting
			}
			return b.pace(ctx)
		})
		if err != nil && file && r.FilesThrough > 0 {
			b.failedFile = at.Sequence + 1
			if errors.Is(err, journal.ErrCorrupt) {
				b.cfg.Logger.Warn("a member sent a damaged segment of the journal; its entries are fetched instead", "member", s.Name, "error", err)
				continue
			}
		}
		if err == nil && f.At() == at {
			err = fmt.Errorf("that member's journal ends at entry %d", at.Sequence)
		}
		if err != nil {
			return false, err
		}
	}
	err = f.Commit()
	return err == nil, err
}

// write stores a source's entries. If they do not fit, it records that against the source.
func (b *Backfill) write(s Source, f *journal.Filler, p journal.Piece, a *attempt) error {
	err := b.cfg.Room()
	if err != nil {
		return err
	}
	at := f.At()
	err = f.Receive(p)
	b.count(f.Checked(), len(p.Data))
	switch {
	case p.FileSize > 0:
	case errors.Is(err, journal.ErrForeign):
		// All entries are dropped, and it is unknown which source sent the wrong ones. So all of
		// them are asked last from now on.
		a.gave, a.dropped = append(a.gave, s.Name), true
		b.demote(a.gave)
		b.cfg.Logger.Error("the fetched journal entries do not match the gap in the journal, so all fetched entries are dropped",
			"given by", a.gave, "error", err)
	case errors.Is(err, journal.ErrCorrupt):
		if f.At() == at {
			a.against = append(a.against, at)
		}
		b.cfg.Logger.Error("another member sent journal entries that do not continue this member's journal", "member", s.Name, "error", err)
	}
	return err
}

// judge decides what to do after no source could fill the hole. If any source contradicts the
// fetched entries, they are dropped: it is unknown which side is right, and other sources may
// provide a better beginning. What precedes the hole is dropped only if all members contradict it.
func (b *Backfill) judge(f *journal.Filler, a *attempt) error {
	at, hole := f.At(), f.Hole()
	if a.asked == 0 {
		return fmt.Errorf("there is no other member to fetch entry %d of the journal from", at.Sequence+1)
	}
	problem := fmt.Errorf("no member could provide entry %d of the journal: %w", at.Sequence+1, errors.Join(a.problems...))
	against := a.contradicted(at)
	switch {
	case against > 0 && at != hole.After:
		b.demote(a.gave)
		b.cfg.Logger.Error("the journal entries fetched so far are dropped, because another member's entries contradict them",
			"from", hole.After.Sequence+1, "to", at.Sequence, "given by", a.gave)
		return errors.Join(problem, f.Discard())
	case against == a.asked && hole.After.Sequence > 0:
		b.cfg.Logger.Error("all other members contradict the journal entries just before a gap, so those entries will be fetched again",
			"hole", hole.After.Sequence+1)
		return errors.Join(problem, b.cfg.Journal.DistrustJournal(hole))
	}
	return problem
}

// demote makes these sources the last to be asked, because entries from them led to a wrong hash.
func (b *Backfill) demote(names []string) {
	for _, name := range names {
		b.wrongHashes[name]++
	}
}

// sources returns the members, and then this member's damaged files. Sources that sent wrong
// entries before come last.
func (b *Backfill) sources() []Source {
	own := Source{Name: ownFiles, Fetch: func(_ context.Context, r journal.Request, got func(journal.Piece) error) error {
		return b.cfg.Journal.SendJournal(r, got)
	}}
	list := append(slices.Clone(b.cfg.Sources()), own)
	slices.SortStableFunc(list, func(x, y Source) int { return cmp.Compare(b.wrongHashes[x.Name], b.wrongHashes[y.Name]) })
	return list
}
