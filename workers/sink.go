package workers

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"math"
	"time"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/panics"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/internal/workerkind"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// SinkCluster is what a sink needs of the client library. Feed implements it.
type SinkCluster interface {
	Sinks(ctx context.Context, name string) (*ballastv1.ListSinksResponse, error)
	SaveSink(ctx context.Context, request *ballastv1.SaveSinkRequest) (*ballastv1.SaveSinkResponse, error)
	Entry(ctx context.Context, sequence uint64, options ...client.ReadOption) (*ballastv1.Entry, error)
	// Follow yields the chosen entries after a position.
	Follow(ctx context.Context, after client.Position) iter.Seq2[*ballastv1.WatchResponse, error]
}

// SinkConfig configures a sink. All fields but After are required.
type SinkConfig struct {
	// Name is the name under which the cluster keeps the position: see workerkind.Record.
	Name  string
	Route Route
	// After is the position of a sink that does not exist yet. nil: the newest entry.
	After *uint64
	// Lease is how long another process waits before it takes over from this one.
	Lease  time.Duration
	Logger hclog.Logger
	// Report gets the status whenever it may have changed.
	Report func(SinkStatus)
}

// FirstStatus returns the status of the sink before it has run.
func (c *SinkConfig) FirstStatus() SinkStatus {
	if kind, _ := workerkind.OfRecord(c.Name); kind != workerkind.Webhook {
		return SinkStatus{Broker: EventStatus{Name: c.Name}}
	}
	return SinkStatus{Webhook: EventStatus{Name: c.Name}}
}

// Reasons to start again from what the cluster has saved.
var (
	errLeaseEnded = errors.New("the lease could not be renewed in time")
	errTakenOver  = errors.New("another process has taken over this sink, or an operator has changed its position")
	errRestored   = errors.New("the cluster was restored to an earlier moment")
)

// ErrDeleted ends a sink whose record has disappeared.
var ErrDeleted = errors.New("the cluster does not have this sink any more: it was deleted, or the cluster was restored to a time before " +
	"the sink existed. Start the sink again with --after; without that flag, the sink begins with the next new entry")

// errOtherRoute ends a process that would otherwise stand by while the position passes its events.
var errOtherRoute = errors.New("it " + workerkind.OtherRoute + ", so this process would miss its events. " +
	"Give each receiver its own --name. If you are changing the target or the filter, restart that process with the change too")

// RunSink delivers events until ctx ends. It waits for a receiver or a cluster that is unavailable,
// and returns an error only if a person has to act. It calls begin each time it gets the lease.
func RunSink(ctx context.Context, cluster SinkCluster, c SinkConfig, begin func(*Turn) Delivery) error {
	s := &sink{SinkConfig: c, Cluster: cluster, Status: c.FirstStatus(), holder: workerkind.NewHolder(c.Route.digest())}
	for {
		t, err := s.acquire(ctx)
		if err == nil {
			err = t.run(ctx, begin(t))
		}
		switch {
		case ctx.Err() != nil:
			return nil
		case errors.Is(err, client.ErrExpired):
			return s.explainExpired(err)
		case isPermanent(err), t != nil && t.stopped != nil:
			return err
		}
		s.NoteError("starting again from the saved position", err)
		s.Status.Waiting, s.Status.Events().Pending = true, 0
		s.report()
		_ = wait.For(ctx, s.pollInterval()) // acquire notices the end of ctx
	}
}

type sink struct {
	SinkConfig
	Cluster SinkCluster
	Status  SinkStatus
	// Created means that the cluster did not have the sink before this process.
	Created bool
	// Vacant means that nobody held the lease before this turn: the sink is new, or has stopped in
	// good order, or an operator has set its position.
	Vacant bool
	// holder identifies this process in the cluster's record.
	holder string
	// loggedAt is when the log last had Status.LastError.
	loggedAt time.Time
}

func (s *sink) report() {
	s.Status.Events().Standby = s.Status.Standby
	s.Report(s.Status)
}

func (s *sink) pollInterval() time.Duration { return min(time.Second, s.Lease/10) }

// acquire waits until this process holds the lease. A holder saves the sink three times in each
// lease. So if its revision and renewal stay the same for a whole lease, the holder has stopped
// sending. Only durations are compared, never two machines' clocks.
func (s *sink) acquire(ctx context.Context) (*Turn, error) {
	var seen *ballastv1.Sink
	var since time.Time
	for {
		list, err := s.Cluster.Sinks(ctx, s.Name)
		if err != nil {
			return nil, err
		}
		record := &ballastv1.Sink{Name: s.Name, Position: list.GetNewestSequence()}
		switch {
		case len(list.GetSinks()) > 0:
			record = list.GetSinks()[0]
		case s.Status.Standby || s.Status.Position > 0:
			return nil, ErrDeleted
		case s.After != nil:
			record.Position = *s.After
		default: // it may have to wait for a restore, and must not skip the entries until then
			s.After = new(record.GetPosition())
		}
		holder := record.GetHolder()
		if seen == nil || record.GetRevision() != seen.GetRevision() || record.GetRenewal() != seen.GetRenewal() {
			if workerkind.RoutesDiffer(holder, s.holder) && hasRenewed(seen, record) {
				return nil, s.giveWay(ctx, holder)
			}
			seen, since = proto.CloneOf(record), time.Now()
		}
		if time.Since(since) >= s.patience(record) {
			record.Holder, record.Lease = s.holder, int64(s.Lease)
			asked := time.Now()
			saved, err := s.Cluster.SaveSink(ctx, &ballastv1.SaveSinkRequest{Sink: record})
			if err != nil {
				return nil, err
			}
			if saved.GetSaved() {
				s.Logger.Info("sending events", "sink", s.Name, "after_entry", record.GetPosition())
				s.Status.Standby = false
				s.Created = s.Created || record.GetRevision() == 0
				s.Vacant = workerkind.HolderName(holder) == ""
				s.noteRecord(saved.GetSink(), saved.GetNewestSequence())
				return newTurn(s, saved.GetSink(), asked), nil
			}
			continue
		}
		if !s.Status.Standby {
			if err := s.probe(ctx, ""); err != nil { // a process that may not save would fail when it is needed
				return nil, err
			}
			s.logStandby(record)
		}
		s.Status.Standby, s.Status.Waiting = true, false
		s.noteRecord(record, list.GetNewestSequence())
		s.report()
		if err := wait.For(ctx, s.pollInterval()); err != nil {
			return nil, err
		}
	}
}

// patience returns how long a record must stay the same before this process takes the lease. A
// process with another route waits one lease more, so that a spare or a successor is first.
func (s *sink) patience(record *ballastv1.Sink) (patience time.Duration) {
	holder, lease := record.GetHolder(), time.Duration(record.GetLease())
	if workerkind.HolderName(holder) != "" && holder != s.holder {
		patience = lease
	}
	if workerkind.RoutesDiffer(holder, s.holder) {
		patience += lease
	}
	return patience
}

func (s *sink) logStandby(record *ballastv1.Sink) {
	holder := workerkind.HolderName(record.GetHolder())
	if holder == "" {
		s.Logger.Info("the last process had another target or filter and may come back, so this one stands by", "for", s.patience(record))
		return
	}
	s.Logger.Info("another process holds the lease, so this one stands by", "holder", holder, "lease", time.Duration(record.GetLease()))
}

// hasRenewed reports whether a change of a sink shows that its holder runs. A holder that was
// killed stays in the record, and an election changes the renewal too.
func hasRenewed(before, after *ballastv1.Sink) bool {
	return before.GetHolder() == after.GetHolder() && before.GetRenewal()>>32 == after.GetRenewal()>>32
}

// giveWay tells the leader that this process ends because of a holder, and returns that error.
func (s *sink) giveWay(ctx context.Context, holder string) error {
	if err := s.probe(ctx, s.holder); err != nil {
		return err
	}
	return fmt.Errorf("the process %s holds the sink %s, and %w", workerkind.HolderName(holder), s.Name, errOtherRoute)
}

// probe sends a save that the leader checks and does not store, because no sink has its revision.
func (s *sink) probe(ctx context.Context, holder string) error {
	record := &ballastv1.Sink{Name: s.Name, Revision: math.MaxUint64, Holder: holder}
	_, err := s.Cluster.SaveSink(ctx, &ballastv1.SaveSinkRequest{Sink: record})
	return err
}

func (s *sink) noteRecord(record *ballastv1.Sink, newest uint64) {
	s.Status.Position, s.Status.Events().Failed = record.GetPosition(), len(record.GetFailed())
	s.Status.Newest, s.Status.At = newest, time.Now().UTC()
}

// repeatError is how often the log repeats an error.
const repeatError = time.Minute

// NoteError puts an error into the status, and into the log unless it has just been there.
func (s *sink) NoteError(message string, err error, fields ...any) {
	if err.Error() != s.Status.LastError || time.Since(s.loggedAt) >= repeatError {
		s.Logger.Warn(message, append(fields, "error", err)...)
		s.loggedAt = time.Now()
	}
	s.Status.LastError, s.Status.LastErrorAt = err.Error(), time.Now().UTC()
}

func (s *sink) explainExpired(err error) error {
	oldest := uint64(1)
	if status, is := errors.AsType[*client.StatusError](err); is {
		oldest = max(status.OldestSequence, oldest)
	}
	return fmt.Errorf("the entries from %d to %d have expired, so their events cannot be sent. "+
		"To go on without them, run ballast sink set %s --after %[2]d", s.Status.Position+1, oldest-1, s.Name)
}

// isPermanent reports whether an error would come back at every try.
func isPermanent(err error) bool {
	status, is := errors.AsType[*client.StatusError](err)
	if !is {
		return panics.Is(err) || errors.Is(err, ErrDeleted) || errors.Is(err, errOtherRoute) || errors.Is(err, client.ErrInvalid) ||
			errors.Is(err, opinfo.ErrNewerKind)
	}
	switch status.Code {
	case codes.InvalidArgument, codes.PermissionDenied, codes.Unauthenticated, codes.Unimplemented:
		return true
	case codes.FailedPrecondition:
		return status.Reason == ballastv1.Reason_REASON_UNSPECIFIED
	}
	return false
}
