package money

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/internal/wait"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/access"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/outcome"
)

// Limits of watches. A watch keeps at most watchBytes of stored entries in memory: those that it
// has read and not sent yet.
const (
	watchBytes       = 64 << 10
	defaultHeartbeat = 5 * time.Second
	MinHeartbeat     = 100 * time.Millisecond
	MaxHeartbeat     = time.Minute
)

// watcher is one Watch. It does not take part in applying. It waits until the applied index moves,
// and reads the journal from its position on, as fast as its caller reads.
//
//	begin -> [search the journal to its end, send] -> wait for entries or heartbeat -> ...
//
// It ends with its caller, when the member's gate closes, when it has no leader for long, or when
// it cannot continue to read the journal.
type watcher struct {
	money  *Service
	stream grpc.ServerStreamingServer[ballastv1.WatchResponse]
	feed   *fsm.Feed
	caller string
	filter *watchFilter
	// position and link belong to the last entry that was searched.
	position, link uint64
	heartbeat      time.Duration
	sent           time.Time
	// idle runs while a message is being sent. If the caller does not read for too long, the watch
	// loses its place to the next one.
	idle  *time.Timer
	timed atomic.Bool
}

// Watch implements ballastv1.MoneyServiceServer.
func (m *Service) Watch(r *ballastv1.WatchRequest, stream grpc.ServerStreamingServer[ballastv1.WatchResponse]) (err error) {
	w := &watcher{money: m, stream: stream, position: r.GetAfterSequence(), link: r.GetAfterLink(), heartbeat: defaultHeartbeat}
	w.caller = access.Caller(stream.Context())
	if failure := w.configure(r); failure != nil {
		return failure
	}
	if failure := m.cfg.Gate.Pass(); failure != nil {
		return m.hinted(failure)
	}
	release, ok := m.watches.TryTake(w.caller, 1)
	if !ok {
		return busy("this member already serves %d watches, its maximum: resume at another member", m.cfg.Watches)
	}
	defer release()
	w.idle = time.AfterFunc(m.cfg.WatchIdle, func() {
		w.timed.Store(true)
		release()
	})
	defer w.idle.Stop()
	w.feed = m.cfg.Store.OpenFeed()
	defer func() { err = errors.Join(err, w.feed.Close()) }()
	ctx, cancel := m.cfg.Gate.WhileOpen(stream.Context())
	defer cancel()
	return w.ended(w.run(ctx, r.GetFromNow()))
}

// configure reads the parts of a request that do not depend on the state.
func (w *watcher) configure(r *ballastv1.WatchRequest) *outcome.Failure {
	if r.GetFromNow() && (r.GetAfterSequence() != 0 || r.GetAfterLink() != 0) {
		return outcome.Invalid("from_now: this field cannot be used with after_sequence or after_link, found "+
			"after_sequence %d", r.GetAfterSequence())
	}
	if h := time.Duration(r.GetHeartbeat()); h != 0 {
		if h < MinHeartbeat || h > MaxHeartbeat {
			return outcome.Invalid("heartbeat: want %s to %s in nanoseconds, or 0 for %s, found %d",
				MinHeartbeat, MaxHeartbeat, defaultHeartbeat, r.GetHeartbeat())
		}
		w.heartbeat = h
	}
	var failure *outcome.Failure
	w.filter, failure = newWatchFilter(r.GetFilter(), access.Ledgers(w.stream.Context()))
	return failure
}

// run serves the watch until it cannot continue, and returns the reason.
func (w *watcher) run(ctx context.Context, fromNow bool) error {
	begin := w.begin
	if fromNow {
		begin = w.beginNow
	}
	if err := begin(ctx); err != nil {
		return err
	}
	if err := w.send(nil, w.money.cfg.Store.Head()); err != nil { // tells the caller that the watch has begun
		return err
	}
	for {
		looked := time.Now()
		head := w.money.cfg.Store.Head()
		if err := w.sendMatches(ctx, head); err != nil {
			return err
		}
		if err := w.rest(ctx, looked, head.Index); err != nil {
			return err
		}
	}
}

// beginNow takes the newest entry as the position. It first waits for what the leader has
// committed. Otherwise a member that is catching up would send old entries as new ones.
func (w *watcher) beginNow(ctx context.Context) error {
	m := w.money
	ctx, cancel := context.WithTimeout(ctx, m.cfg.WatchCatch)
	defer cancel()
	if _, leads := cluster.Leads(m.cfg.Raft); leads {
		if _, err := m.cfg.Reads.Wait(ctx); err != nil {
			return outcome.Retryable("this member cannot confirm that it still leads: ask another one")
		}
	} else if commit := m.cfg.LeaderCommit(ctx); commit == 0 {
		return outcome.Retryable("this member has no contact with a leader, and may lack the newest entries: ask another one")
	} else if err := m.cfg.Store.WaitApplied(ctx, commit); err != nil {
		return outcome.Retryable("this member is catching up with its leader: ask another one")
	}
	head := m.cfg.Store.Head()
	w.position, w.link = head.Sequence, head.Link
	return nil
}

// begin waits until the state has the position, and compares its link. A leader has the whole
// history. If it lacks the position after a linearizable read, the position belongs to another
// history.
func (w *watcher) begin(ctx context.Context) error {
	if w.position > w.money.cfg.Store.Head().Sequence {
		if err := w.reach(ctx); err != nil {
			return err
		}
	}
	link, err := w.money.cfg.Store.LinkAt(w.position)
	if err != nil {
		return err
	}
	if w.link != 0 && w.link != link {
		return otherHistory("after_link: want %016x, the link of entry %d here, found %016x: the position belongs to another cluster, "+
			"or to a history that a restored backup has replaced", link, w.position, w.link)
	}
	w.link = link
	return nil
}

// reach waits until this member has the position. A follower cannot distinguish its own lag from a
// position of another cluster. So it waits only briefly, and the caller asks another member.
func (w *watcher) reach(ctx context.Context) error {
	m := w.money
	timed, cancel := m.withTimeout(ctx, 0)
	_, err := m.cfg.Reads.Wait(timed)
	cancel()
	head := m.cfg.Store.Head()
	if err == nil && w.position > head.Sequence {
		return otherHistory("after_sequence: %d is not a position of this cluster, whose latest entry is %d", w.position, head.Sequence)
	}
	timed, cancel = context.WithTimeout(ctx, m.cfg.WatchCatch)
	defer cancel()
	for ; w.position > head.Sequence; head = m.cfg.Store.Head() {
		err := m.cfg.Store.WaitApplied(timed, head.Index+1)
		if err != nil && ctx.Err() == nil && errors.Is(err, context.DeadlineExceeded) {
			return outcome.Retryable("this member has only reached entry %d, and the watch starts after %d: ask the leader",
				head.Sequence, w.position)
		} else if err != nil {
			return err
		}
	}
	return nil
}

// sendMatches searches the entries up to head and sends those that match.
func (w *watcher) sendMatches(ctx context.Context, head fsm.Head) error {
	for w.position < head.Sequence && ctx.Err() == nil {
		list, err := w.search(ctx, head.Sequence)
		if err != nil {
			return err
		}
		if len(list) == 0 && time.Since(w.sent) < w.heartbeat {
			continue
		}
		if err := w.send(list, head); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// search moves the position on by some entries, and returns those that match.
func (w *watcher) search(ctx context.Context, until uint64) (list []*ballastv1.Entry, err error) {
	release, err := w.money.watchReads.Take(ctx, w.caller)
	if err != nil {
		return nil, err
	}
	defer release()
	entries, err := w.feed.ReadFor(w.filter.accounts, w.filter.kinds, w.position, until, watchBytes)
	if err != nil {
		return nil, err
	}
	last := &entries[len(entries)-1]
	sequence, link := last.Sequence, last.Link
	if entries, err = w.filter.apply(w.money.cfg.Store, entries); err != nil {
		return nil, err
	}
	w.position, w.link = sequence, link
	return entriesProto(w.money.cfg.Store, entries)
}

// send sends a message, unless the state is corrupt. It waits while the caller does not read, and
// holds no locks meanwhile.
func (w *watcher) send(entries []*ballastv1.Entry, head fsm.Head) error {
	if failure := w.money.cfg.Gate.Err(); failure != nil {
		return failure
	}
	w.sent = time.Now()
	w.idle.Reset(w.money.cfg.WatchIdle)
	err := w.stream.Send(&ballastv1.WatchResponse{
		Entries: entries, Sequence: w.position, Link: w.link,
		NewestSequence: head.Sequence, Index: head.Index, LogTime: head.LogTime,
	})
	w.idle.Stop()
	if err == nil && w.timed.Load() {
		return outcome.Retryable("the caller has not read for %s: resume after the last position", w.money.cfg.WatchIdle)
	}
	return err
}

// rest waits until something is applied after index, and at least until the pace allows another
// check. It sends a heartbeat when one is due.
//
// A member without a leader may be cut off while the others go on. Its heartbeats would keep the
// caller here, so it ends the watch.
func (w *watcher) rest(ctx context.Context, looked time.Time, index uint64) error {
	var leaderless time.Time // the first heartbeat without a leader
	for {
		timed, cancel := context.WithDeadline(ctx, w.sent.Add(w.heartbeat))
		err := w.money.cfg.Store.WaitApplied(timed, index+1)
		cancel()
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case err == nil:
			return wait.For(ctx, time.Until(looked.Add(w.money.cfg.WatchPace)))
		case !errors.Is(err, context.DeadlineExceeded):
			return err
		case w.money.cfg.Leader() != nil:
			leaderless = time.Time{}
		case leaderless.IsZero():
			leaderless = time.Now()
		case time.Since(leaderless) >= w.money.cfg.WatchCatch:
			return outcome.NotLeader(nil)
		}
		if err := w.send(nil, w.money.cfg.Store.Head()); err != nil {
			return err
		}
	}
}

// ended returns why a watch ended.
func (w *watcher) ended(err error) error {
	ctx := w.stream.Context()
	var failure *outcome.Failure
	switch {
	case errors.As(err, &failure):
	case ctx.Err() != nil:
		failure = outcome.OfContext(ctx.Err(), ballastv1.Outcome_OUTCOME_NOT_DONE)
	case errors.Is(err, context.Canceled), errors.Is(err, fsm.ErrShuttingDown):
		if failure = w.money.cfg.Gate.Pass(); failure == nil {
			failure = outcome.Stopping()
		}
	case w.money.cfg.Gate.CorruptReason() != "":
		failure = w.money.cfg.Gate.Err()
	default:
		failure = journalFailure(ctx, err)
	}
	return w.money.hinted(failure)
}

// otherHistory refuses a position that does not belong to this cluster.
func otherHistory(format string, args ...any) *outcome.Failure {
	f := outcome.Invalid(format, args...)
	f.Code, f.Reason = codes.OutOfRange, ballastv1.Reason_REASON_OTHER_HISTORY
	return f
}
