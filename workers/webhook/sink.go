package webhook

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"iter"
	"math"
	"os"
	"time"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/wait"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Cluster is what a sink needs of the client library.
type Cluster interface {
	Sinks(ctx context.Context, name string) (*ballastv1.ListSinksResponse, error)
	SaveSink(ctx context.Context, request *ballastv1.SaveSinkRequest) (*ballastv1.SaveSinkResponse, error)
	Entry(ctx context.Context, sequence uint64, options ...client.ReadOption) (*ballastv1.Entry, error)
	// Follow yields the chosen entries after a position.
	Follow(ctx context.Context, after client.Position) iter.Seq2[*ballastv1.WatchResponse, error]
}

// Config configures a sink. All fields but After are required.
type Config struct {
	// Name is the name under which the cluster keeps the position.
	Name string
	// After is the position of a sink that does not exist yet. nil: the newest entry.
	After    *uint64
	Endpoint *Endpoint
	// Concurrency limits the requests in flight, and Timeout limits each of them.
	Concurrency int
	Timeout     time.Duration
	// GiveUpAfter is how long a receiver that works may reject an event before it counts as failed.
	GiveUpAfter time.Duration
	// Lease is how long another process waits before it takes over from this one.
	Lease  time.Duration
	Logger hclog.Logger
	// Report gets the status whenever it may have changed.
	Report func(Status)
}

// Status says how far a sink is.
type Status struct {
	// Position is the saved position. Newest was the newest entry at Heard, when the cluster last
	// answered.
	Position, Newest uint64
	Heard            time.Time
	// Standby means that another process holds the lease.
	Standby bool
	// Waiting means that the last request to the receiver or to the cluster failed.
	Waiting     bool
	LastError   string
	LastErrorAt time.Time
	// Pending events are read and not delivered yet. Failed ones were given up.
	Pending, Failed int
	// Delivered and Errors count the requests of this process.
	Delivered, Errors uint64
}

// Reasons to start again from what the cluster has saved.
var (
	errLeaseEnded = errors.New("the lease could not be renewed in time")
	errTakenOver  = errors.New("another process has taken over, or the position was set")
	errRestored   = errors.New("the cluster was restored to an earlier moment")
)

var errDeleted = errors.New("the cluster does not have this sink any more: it was deleted, or the cluster was restored " +
	"to a moment before it. Start it again with --after, or it begins with the next entry")

// Run delivers events until ctx ends. It waits for a receiver or a cluster that is unavailable, and
// returns an error only if a person has to act.
func Run(ctx context.Context, cluster Cluster, c Config) error {
	host, _ := os.Hostname() // only people read it
	s := &sink{Config: c, cluster: cluster, holder: fmt.Sprintf("%.60s/%d/%.6s", host, os.Getpid(), rand.Text())}
	for {
		d, err := s.acquire(ctx)
		if err == nil {
			err = d.run(ctx)
		}
		switch {
		case ctx.Err() != nil:
			return nil
		case errors.Is(err, client.ErrExpired):
			return s.explainExpired(err)
		case isPermanent(err):
			return err
		}
		s.noteError("starting again from the saved position", err)
		s.status.Waiting, s.status.Pending = true, 0
		s.Report(s.status)
		_ = wait.For(ctx, s.pollInterval()) // acquire notices the end of ctx
	}
}

type sink struct {
	Config
	cluster Cluster
	// holder identifies this process in the cluster's record.
	holder string
	status Status
	// loggedAt is when the log last had status.LastError.
	loggedAt time.Time
}

func (s *sink) pollInterval() time.Duration { return min(time.Second, s.Lease/10) }

// acquire waits until this process holds the lease. A holder saves the sink three times in each
// lease. So if its revision and renewal stay the same for a whole lease, the holder has stopped
// sending. Only durations are compared, never two machines' clocks.
func (s *sink) acquire(ctx context.Context) (*delivery, error) {
	var revision, renewal uint64
	var since time.Time
	for {
		list, err := s.cluster.Sinks(ctx, s.Name)
		if err != nil {
			return nil, err
		}
		record := &ballastv1.Sink{Name: s.Name, Position: list.GetNewestSequence()}
		switch {
		case len(list.GetSinks()) > 0:
			record = list.GetSinks()[0]
		case s.status.Standby || s.status.Position > 0:
			return nil, errDeleted
		case s.After != nil:
			record.Position = *s.After
		}
		if record.GetRevision() != revision || record.GetRenewal() != renewal {
			revision, renewal, since = record.GetRevision(), record.GetRenewal(), time.Now()
		}
		holder := record.GetHolder()
		if holder == "" || holder == s.holder || time.Since(since) >= time.Duration(record.GetLease()) {
			record.Holder, record.Lease = s.holder, int64(s.Lease)
			asked := time.Now()
			saved, err := s.cluster.SaveSink(ctx, &ballastv1.SaveSinkRequest{Sink: record, HolderReports: true})
			if err != nil {
				return nil, err
			}
			if saved.GetSaved() {
				s.Logger.Info("sending events", "sink", s.Name, "after_entry", record.GetPosition())
				s.status.Standby = false
				s.noteRecord(saved.GetSink(), saved.GetNewestSequence())
				return newDelivery(s, saved.GetSink(), asked), nil
			}
			continue
		}
		if !s.status.Standby {
			if err := s.checkOwner(ctx); err != nil {
				return nil, err
			}
			s.Logger.Info("another process holds the lease, so this one stands by", "holder", holder, "lease", time.Duration(record.GetLease()))
		}
		s.status.Standby, s.status.Waiting = true, false
		s.noteRecord(record, list.GetNewestSequence())
		s.Report(s.status)
		if err := wait.For(ctx, s.pollInterval()); err != nil {
			return nil, err
		}
	}
}

// checkOwner returns an error if this caller may not save the sink. It would otherwise stand by,
// and fail when it is needed. No sink has the revision of this request, so nothing is saved.
func (s *sink) checkOwner(ctx context.Context) error {
	_, err := s.cluster.SaveSink(ctx, &ballastv1.SaveSinkRequest{Sink: &ballastv1.Sink{Name: s.Name, Revision: math.MaxUint64}})
	return err
}

func (s *sink) noteRecord(record *ballastv1.Sink, newest uint64) {
	s.status.Position, s.status.Failed = record.GetPosition(), len(record.GetFailed())
	s.status.Newest, s.status.Heard = newest, time.Now().UTC()
}

// repeatError is how often the log repeats an error.
const repeatError = time.Minute

func (s *sink) noteError(message string, err error, fields ...any) {
	if err.Error() != s.status.LastError || time.Since(s.loggedAt) >= repeatError {
		s.Logger.Warn(message, append(fields, "error", err)...)
		s.loggedAt = time.Now()
	}
	s.status.LastError, s.status.LastErrorAt = err.Error(), time.Now().UTC()
}

func (s *sink) explainExpired(err error) error {
	oldest := uint64(1)
	if status, is := errors.AsType[*client.StatusError](err); is {
		oldest = max(status.OldestSequence, oldest)
	}
	return fmt.Errorf("the entries from %d to %d have expired, so their events cannot be sent. "+
		"To go on without them, run ballast sink set %s --after %[2]d", s.status.Position+1, oldest-1, s.Name)
}

// isPermanent reports whether an error would come back at every try.
func isPermanent(err error) bool {
	status, is := errors.AsType[*client.StatusError](err)
	if !is {
		return errors.Is(err, errDeleted) || errors.Is(err, client.ErrInvalid) || errors.Is(err, opinfo.ErrNewerKind)
	}
	switch status.Code {
	case codes.InvalidArgument, codes.PermissionDenied, codes.Unauthenticated, codes.Unimplemented:
		return true
	case codes.FailedPrecondition:
		return status.Reason == ballastv1.Reason_REASON_UNSPECIFIED
	}
	return false
}
