// Package archiver copies a cluster to an archive, continuously: the committed log every few
// seconds, and from time to time a base, of which it uploads only what is new.
//
// It keeps nothing outside the store, never changes an object, and writes an object only after all
// that the object needs. So it can be killed at any moment, and two can run at once.
package archiver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/sync/errgroup"

	"github.com/ballastdb/ballast/archive"
	"github.com/ballastdb/ballast/archive/store"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/panics"
	"github.com/ballastdb/ballast/internal/wait"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Defaults of a Config.
const (
	DefaultInterval     = 2 * time.Second
	DefaultBaseInterval = time.Hour
)

// Config configures an Archiver.
type Config struct {
	// Client reaches the cluster, with the role archiver or operator.
	Client *client.Client
	Store  store.Store
	Keys   archive.Keys
	// Interval is the time between two uploads of the log. 0: DefaultInterval.
	Interval time.Duration
	// BaseInterval is the least log time between two bases, unless much log was written. 0:
	// DefaultBaseInterval.
	BaseInterval time.Duration
	// Keep is how much log time before the archive's end stays restorable. 0: all. nil: as the
	// archive remembers, or else all.
	Keep *time.Duration
	// ShareWith names histories of other clusters that this cluster replaces or joins on purpose.
	ShareWith []archive.History
	// ContinueOnly makes the archiver wait while the store has only other clusters' histories.
	ContinueOnly bool
	Logger       hclog.Logger
}

// Archiver copies one cluster.
type Archiver struct {
	cfg Config
	monitor
	saidVersioned sync.Once
}

// New returns an Archiver, which does nothing until Run or Once.
func New(cfg Config) *Archiver {
	cfg.Interval, cfg.BaseInterval = cmp.Or(cfg.Interval, DefaultInterval), cmp.Or(cfg.BaseInterval, DefaultBaseInterval)
	return &Archiver{cfg: cfg, logger: cfg.Logger, status: Status{Started: time.Now()}}
}

// errStale ends a session whose picture of the store or of the cluster is out of date.
var errStale = errors.New("the archiver is checking the store and the cluster again")

// Run copies until ctx ends. It waits for a store or a cluster that fails, and reports that in its
// Status. It returns only ErrEncrypted, or nil.
func (a *Archiver) Run(ctx context.Context) error {
	for ctx.Err() == nil {
		s, err := a.begin(ctx)
		if errors.Is(err, ErrEncrypted) {
			return err
		}
		if err == nil {
			err = s.run(ctx)
		}
		if panics.Is(err) {
			return err
		}
		a.report(ctx, taskLog, err)
		_ = wait.For(ctx, a.cfg.Interval)
	}
	return nil
}

// followerPause is how long Once waits for a follower to catch up.
const followerPause = 20 * time.Millisecond

// Once copies all that the cluster has acknowledged, and applies the retention.
func (a *Archiver) Once(ctx context.Context) error {
	s, err := a.begin(ctx)
	if err != nil {
		return err
	}
	// A follower may lack what the leader has just acknowledged.
	for applied := s.members.applied; ; {
		if err := s.shipLog(ctx); err != nil {
			return err
		}
		if s.progress().index >= applied {
			break
		}
		if err := wait.For(ctx, followerPause); err != nil {
			return err
		}
	}
	if err := s.upkeep(ctx); err != nil {
		return err
	}
	if err := s.checkNeighbours(ctx); err != nil {
		return err
	}
	return s.shipLog(ctx) // a base may have taken long
}

// session copies one history. One goroutine ships the log, and another one keeps the bases.
type session struct {
	*Archiver
	archive *archive.Archive
	members *members

	// shipping is held while the log is shipped. It guards the next three fields.
	shipping wait.Mutex
	// records is the memory that log objects reuse.
	records []byte
	// unsaved are settings that wait until a member accepts the folder as its own past.
	unsaved *archive.Settings
	// lost describes the earlier cluster that has written the folder, or is empty.
	lost string

	mu sync.Mutex
	at progress
}

// progress says where the archive ends.
type progress struct {
	// index is the newest log entry in the archive, and sum its checksum, if that is known.
	index uint64
	sum   []byte
	// point is the newest known state, at index or before.
	point archive.Point
	// matched means that a member has accepted the archive's end as its own past. Until then the
	// folder may be that of an earlier cluster with the same id, so nothing in it may change.
	matched bool
	// from is the index after which the log has no gap. based means that a base at or after it is
	// whole. If none is, the log is of no use yet.
	from  uint64
	based bool
	// base is the newest base, and logBytes the size of the log that was shipped since.
	base     archive.Moment
	logBytes uint64
	// snapshot is the index of the newest snapshot of the member that was read last.
	snapshot uint64
	// otherKeys is the index at which the log for other keys ends, or 0.
	otherKeys uint64
	// needed has what the last upkeep found the present to need, and written the log objects since
	// then. poll checks that the store still has them.
	needed, written []string
}

func (s *session) progress() progress {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.at
}

func (s *session) advance(change func(*progress)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change(&s.at)
}

// begin finds the cluster's history, and where its archive ends.
func (a *Archiver) begin(ctx context.Context) (*session, error) {
	m := &members{client: a.cfg.Client}
	history, _, err := m.discover(ctx)
	if err != nil {
		return nil, err
	}
	m.history = history
	s := &session{Archiver: a, members: m, archive: &archive.Archive{Store: a.cfg.Store, History: history, Keys: a.cfg.Keys}}
	if s.unsaved, err = s.newSettings(ctx); err != nil {
		return nil, err
	}
	conditional, err := s.archive.Conditional(ctx)
	if err != nil {
		return nil, err
	}
	if !conditional {
		a.cfg.Logger.Warn("the store ignores conditional writes; archiving goes on, but the store will not stop an object from being replaced")
	}
	a.change(func(status *Status) { status.History, status.Unconditional = history.String(), !conditional })
	if err := s.resume(ctx); err != nil {
		return nil, err
	}
	a.cfg.Logger.Info("archiving", "history", history.String(), "after_index", s.at.index, "after_entry", s.at.point.Journal.Sequence)
	return s, nil
}

// resume continues after the newest moment that can be restored. So it also fills a hole, if a
// member still has that part of the log.
func (s *session) resume(ctx context.Context) error {
	catalog, err := s.archive.Catalog(ctx)
	if err != nil {
		return err
	}
	catalog.Logs = catalog.Warm().Logs // upkeep replaces cold blobs
	for {
		windows, err := catalog.Windows(ctx)
		if err != nil {
			return err
		}
		s.noteWindows(windows)
		s.noteEnd(windows)
		if len(windows) == 0 {
			return nil
		}
		end, err := readEnd(ctx, catalog, windows[len(windows)-1].To)
		if catalog.Exclude(err) {
			s.cfg.Logger.Warn("an object is damaged; its content will be uploaded again", "error", err)
			continue
		}
		if err != nil {
			return err
		}
		if end.Key != "" && s.cfg.Keys.Fingerprint() == "" {
			return encrypted(nil)
		}
		s.at = progress{index: end.Point.Index, sum: end.LastSum, point: *end.Point, based: true}
		if end.Key != s.cfg.Keys.Fingerprint() {
			s.at.otherKeys = end.Point.Index
		}
		return nil
	}
}

// readEnd returns what the log object or the base that ends at a moment says about it.
func readEnd(ctx context.Context, catalog *archive.Catalog, end archive.Moment) (archive.Header, error) {
	plan, err := catalog.Plan(ctx, archive.Until{Index: end.Index})
	if err != nil {
		return archive.Header{}, err
	}
	for _, l := range catalog.Logs {
		if l.HasPoint && l.End == end {
			h, err := catalog.Check(ctx, l.Name())
			if err == nil && h.Point == nil {
				err = catalog.Damaged(l.Name(), errors.New("the object's header does not record the cluster's state at the end of this "+
					"part of the log"))
			}
			return h, err
		}
	}
	return archive.Header{Key: plan.Base.Key, Point: &plan.Base.Point}, nil
}

// run copies until ctx ends or the session is stale.
func (s *session) run(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	repeat := func(t task, step func(context.Context) error) {
		group.Go(func() error {
			tick := time.NewTicker(s.cfg.Interval)
			defer tick.Stop()
			for {
				err := panics.Catch(func() error { return step(ctx) })
				if errors.Is(err, errStale) || panics.Is(err) {
					return err
				}
				s.report(ctx, t, err)
				select {
				case <-tick.C:
				case <-ctx.Done():
					return nil
				}
			}
		})
	}
	repeat(taskLog, s.shipLog)
	repeat(taskBase, s.schedule())
	repeat(taskNeighbours, s.watchNeighbours())
	return group.Wait()
}

// How often the store is looked at without a reason.
const (
	// pollEvery is for lost objects, the newest trial restore, and the list of members. With a
	// short Interval it is pollIntervals of these.
	pollEvery     = time.Minute
	pollIntervals = 30
	// upkeepEvery is for the whole catalog.
	upkeepEvery = time.Hour
	// retryAfter is the most intervals that pass before a failed upkeep is tried again.
	retryAfter = 30
)

// schedule returns the step that does whatever is due besides the log.
func (s *session) schedule() func(context.Context) error {
	var glanced, kept time.Time
	var failed error
	pause, waited := 0, 0
	return func(ctx context.Context) error {
		if s.pollDue(glanced) {
			glanced = time.Now()
			if err := s.poll(ctx); errors.Is(err, errStale) {
				return err
			}
		}
		waited++
		if waited <= pause || !s.progress().matched {
			return failed
		}
		if failed == nil && !s.baseDue(s.progress()) && time.Since(kept) < upkeepEvery {
			return nil
		}
		kept, waited, failed = time.Now(), 0, s.upkeep(ctx)
		if pause = min(2*pause+1, retryAfter); failed == nil {
			pause = 0
		}
		return failed
	}
}

func (s *session) pollDue(last time.Time) bool {
	return time.Since(last) >= min(pollEvery, pollIntervals*s.cfg.Interval)
}

// poll notices lost objects, trial restores, new members, and a new history.
func (s *session) poll(ctx context.Context) error {
	if verified, err := s.archive.Verified(ctx); err == nil { // a failing store is reported elsewhere
		s.change(func(status *Status) { status.Verified = verified })
	}
	at := s.progress()
	if lost, _ := s.archive.Lost(ctx, slices.Concat(at.needed, at.written)); lost != "" {
		return fmt.Errorf("the store has lost %s/%s, or moved it to cold storage: %w", s.archive.History, lost, errStale)
	}
	if stored, _ := s.archive.Settings(ctx); len(stored.Recipients) > 0 && s.cfg.Keys.Fingerprint() == "" {
		return fmt.Errorf("another archiver has begun to encrypt the archive: %w", errStale)
	}
	_, err := s.rediscover(ctx)
	return err
}

// rediscover updates the list of members, and returns their answers. It returns errStale if the
// cluster has another history.
func (s *session) rediscover(ctx context.Context) ([]*ballastv1.StatusResponse, error) {
	history, answers, err := s.members.discover(ctx)
	if err == nil && history != s.archive.History {
		return nil, fmt.Errorf("the cluster has the new history %s: %w", history, errStale)
	}
	return answers, err
}
