// Package pgsink keeps tables of a PostgreSQL database up to date from the feed, exactly once. Each
// transaction contains the rows of some entries and the position after them.
//
//	read the position ── watch from there ── collect a batch ── one transaction: rows + position ─┐
//	        ▲                                       ▲ └────────────── committed ─────────────────┘
//	        └────────────── the session broke: committed or not, the position tells ─────────────
//
// The next batch is collected while a transaction runs: see reader.go.
//
// A crash of any part at any time is harmless. The tables always contain everything up to their
// position, and any member can send what follows.
package pgsink

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"math/rand/v2"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/panics"
	"github.com/ballastdb/ballast/internal/postgres"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Feed yields the entries after a position, each exactly once, and heartbeats.
type Feed interface {
	Watch(ctx context.Context, from client.Position) iter.Seq2[*ballastv1.WatchResponse, error]
}

// Config configures a Sink.
type Config struct {
	// Connect is a PostgreSQL connection string or URL.
	Connect string
	// Env completes Connect. It is optional.
	Env postgres.Environment
	// Schema is the schema of the tables.
	Schema string
	// ClusterID is the UUID of the feed's cluster.
	ClusterID string
	// ClusterVersion, if set, returns the cluster version that is in force. It lets a migration
	// skip reading the entries again.
	ClusterVersion func(context.Context) (uint32, error)
	// Codes, if set, returns the codes of a ledger that have a name.
	Codes func(ctx context.Context, ledger string) (client.Codes, error)
	// Accounts reads up to 1,000 accounts linearizably. It is needed if the feed changes labels.
	Accounts func(ctx context.Context, ids []string) ([]*ballastv1.Account, error)
	// Batch is about how many entries a transaction may have; default DefaultBatch.
	Batch int
	// Memory is how many bytes the process may use; 0 if that is unknown. A low limit makes
	// transactions smaller.
	Memory uint64
	// Timeout limits connecting, each transaction, and a lock without a feed; default 30 s.
	Timeout time.Duration
	// Once ends the sink when the tables show everything that the feed's member has. That member
	// must first have applied the log up to Since.
	Once  bool
	Since uint64
	// Logger is optional.
	Logger hclog.Logger
	// Progress, if set, gets the position after each transaction, and the newest entry.
	Progress func(at, newest uint64)
	// Failed, if set, gets each error that the sink waits out. While it waits, Newest, if set, gets
	// the newest entry.
	Failed func(error)
	Newest func(uint64)
	// Standby, if set, is told whether the sink waits for another one that writes the tables.
	Standby func(bool)
}

func (c Config) withDefaults() Config {
	if c.Batch == 0 {
		c.Batch = DefaultBatch
	}
	if c.Timeout == 0 {
		c.Timeout = 30 * time.Second
	}
	if c.Logger == nil {
		c.Logger = hclog.NewNullLogger()
	}
	if c.Failed == nil {
		c.Failed = func(error) {}
	}
	if c.Newest == nil {
		c.Newest = func(uint64) {}
	}
	if c.Standby == nil {
		c.Standby = func(bool) {}
	}
	if c.Progress == nil {
		c.Progress = func(uint64, uint64) {}
	}
	return c
}

// Pauses between sessions while the database is unavailable.
const (
	firstPause = 100 * time.Millisecond
	maxPause   = 5 * time.Second
)

// repeatReason is how often the log says again what the sink waits for.
const repeatReason = time.Minute

// Run keeps the tables up to date until ctx ends or, with Once, until they are complete. It waits
// for a database that is temporarily unavailable, and returns an error only if a person has to act.
func Run(ctx context.Context, feed Feed, c Config) error {
	c = c.withDefaults()
	s := &sink{config: c, feed: feed, id: rand.Int64()} // the id is no secret
	pause := firstPause
	for {
		wrote, err := s.session(ctx)
		switch {
		case err == nil || ctx.Err() != nil:
			return nil
		case errors.Is(err, ErrOtherSink) && !c.Once:
			continue // the session has waited, and a new one notices if the server was replaced
		case errors.Is(err, errSilent):
			s.awaitFeed(ctx)
			continue
		case !passing(err) || panics.Is(err) || s.refused || !s.opened && isPermanent(err, c.Once):
			return err
		}
		if wrote {
			pause = firstPause
		}
		s.reportError(err)
		s.rest(ctx, pause)
		pause = min(2*pause, maxPause)
	}
}

type sink struct {
	config  Config
	feed    Feed
	id      int64  // tells its sessions from those of other sinks
	opened  bool   // a session was opened
	refused bool   // the feed cannot continue
	newest  uint64 // entry
	// waits is what the sink waits for, empty if it does not; lastReport is when the log said so.
	waits      string
	lastReport time.Time
	// stoppedAt is the position of the tables when the feed last ended.
	stoppedAt client.Position
	names     codeNames
}

// reportError reports an error that the sink waits out. The log has it once, and again after a
// while.
func (s *sink) reportError(err error) {
	s.config.Failed(err)
	reason := postgres.Reason(err)
	switch {
	case errors.Is(err, errStale):
		reason = errStale.Error()
	case errors.Is(err, errLabelsUnread):
		reason = errLabelsUnread.Error()
	case errors.Is(err, ErrOtherSink):
		reason = "another sink holds the lock; one sink is enough"
	case errors.Is(err, errMoved):
		reason = "the position was moved by another sink, a failover, or a transaction that seemed lost"
	}
	if reason != s.waits || time.Since(s.lastReport) >= repeatReason {
		s.config.Logger.Warn("waiting for the database", "reason", reason, "error", err)
		s.waits, s.lastReport = reason, time.Now()
	}
}

// rest waits before the next session. Meanwhile it reports how far the tables fall behind.
func (s *sink) rest(ctx context.Context, pause time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, pause)
	defer cancel()
	if s.opened {
		for part, err := range s.feed.Watch(ctx, client.Position{Sequence: s.newest}) {
			if err != nil {
				break
			}
			s.newest = max(s.newest, part.GetNewestSequence())
			s.config.Newest(s.newest)
		}
	}
	<-ctx.Done()
}

// errSilent ends a session that hears from no member, since its lock keeps a standby out.
var errSilent = errors.New("no member sends the feed")

// awaitFeed waits, without the lock, for any answer of a member. The next session handles an error.
func (s *sink) awaitFeed(ctx context.Context) {
	s.config.Logger.Warn("no member that has a leader is sending the feed; another sink may take over in the meantime")
	for _, err := range s.feed.Watch(ctx, s.stoppedAt) {
		s.config.Logger.Debug("the wait for the feed has ended", "error", err)
		break
	}
}

// session works until the database becomes unavailable. It returns nil if there is nothing more to
// do.
func (s *sink) session(ctx context.Context) (wrote bool, err error) {
	d, err := open(ctx, &s.config, s.id)
	if err != nil {
		return false, err
	}
	s.opened = true
	s.config.Standby(false)
	defer func() { _ = d.close(s.config.Timeout) }() // everything was committed, or must not be
	if err := s.completePasses(ctx, d); err != nil {
		return false, err
	}
	begun := d.at.Sequence
	err = s.follow(ctx, d)
	return d.at.Sequence > begun, err
}

// follow reads the feed from the session's position on.
func (s *sink) follow(ctx context.Context, d *database) error {
	if s.waits == "" {
		s.config.Logger.Info("writing the tables", "schema", d.schema, "after_entry", d.at.Sequence)
		if d.pooled {
			s.config.Logger.Info("the connection uses a pooler, so the tables cannot be locked. Do not run a second sink: it would only " +
				"repeat the work")
		}
	}
	r, from := newReader(&s.config, s.feed), d.at
	ctx, cancel := context.WithCancel(ctx)
	var reading errgroup.Group
	reading.Go(func() error { return panics.Catch(func() error { return r.run(ctx, from) }) })
	defer func() {
		cancel()
		_ = reading.Wait() // its error was handled, or the database has failed first
	}()
	for v := range r.ready {
		if err := s.apply(ctx, d, r, v); err != nil {
			return err
		}
		s.newest = v.newest
		// A session alone does not show that the database takes entries again.
		if s.waits == "" || d.at != from || d.at.Sequence >= s.newest {
			s.progress(d)
		}
	}
	err := reading.Wait()
	if refusal, ok := errors.AsType[feedError](err); ok {
		s.refused = ctx.Err() == nil
		return explained(refusal.error, d)
	}
	s.stoppedAt = d.at
	return err
}

// apply writes a delivery, and then the names and labels that are due.
func (s *sink) apply(ctx context.Context, d *database, r *reader, v *delivery) error {
	s.names.see(v.names)
	if v.entries == 0 {
		if err := d.verify(ctx, s.config.Timeout); err != nil {
			return err
		}
	} else {
		begun := time.Now()
		if err := s.commit(ctx, d, v.batch); err != nil {
			return err
		}
		r.adapt(v.entries, time.Since(begun), d.timeout)
	}
	if err := d.noticeRaise(ctx, &s.config); err != nil {
		return err
	}
	if err := s.nameCodes(ctx, d); err != nil || !v.caughtUp() {
		return err
	}
	return s.recheckLabels(ctx, d)
}

// progress reports how far the tables are. If the sink waited, that is over.
func (s *sink) progress(d *database) {
	if s.waits != "" {
		s.config.Logger.Info("the database takes entries again", "schema", d.schema, "up_to_entry", d.at.Sequence)
		s.waits = ""
	}
	s.config.Progress(d.at.Sequence, s.newest)
}

// commit writes a batch.
func (s *sink) commit(ctx context.Context, d *database, b *batch) error {
	timed, cancel := context.WithTimeout(ctx, s.config.Timeout)
	defer cancel()
	if err := d.write(timed, b); err != nil {
		return fmt.Errorf("entries %d to %d: %w", d.at.Sequence+1, b.to.Sequence, err)
	}
	return nil
}

// explained says what to do about a feed that cannot continue.
func explained(err error, d *database) error {
	status, refused := errors.AsType[*client.StatusError](err)
	if refused && status.Code == codes.PermissionDenied {
		return fmt.Errorf("the sink must be able to read all ledgers. Create a reader's token without --ledger: %w", err)
	}
	if !refused || status.Reason != ballastv1.Reason_REASON_OTHER_HISTORY {
		return fmt.Errorf("the feed cannot continue after entry %d, the last entry in schema %s: %w", d.at.Sequence, d.schema, err)
	}
	return fmt.Errorf("%w. Keep the tables, and give them to ballast cluster finish-restore: they may have the only copy. "+
		"If there was no restore, use --create with another schema. "+
		"The feed cannot continue after entry %d, the last entry in schema %s: %w",
		ErrOtherHistory, d.at.Sequence, d.schema, err)
}
