package operator

import (
	"cmp"
	"context"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/fsm/sinks"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/internal/workerkind"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/outcome"
)

// SinkCommands are the replicated changes of sinks. *commit.Proposer implements them.
type SinkCommands interface {
	SaveSink(ctx context.Context, s *sinks.Sink) error
	DeleteSink(ctx context.Context, name string) error
}

// SinkStore has the sinks. *fsm.FSM implements it.
type SinkStore interface {
	Sinks() []sinks.Sink
	SinkNamed(name string) (sinks.Sink, bool)
}

// Sinks is the sink service. A reader may save the sinks that it has created, so a process that
// sends webhooks needs no right to move money.
type Sinks struct {
	ballastv1.UnimplementedSinkServiceServer
	operator *Service
	commands SinkCommands
	store    SinkStore
	// turn lets one change at a time wait for the proposer, which the leader's own duties need too.
	turn chan struct{}
	// recent has the recentSaves of each sink by name. Only the holder of turn changes it.
	recent sync.Map
}

// recentSaves is what this member remembers about a sink. A lease is renewed here and not in the
// log, so that an idle sink does not make the log and the archive grow.
type recentSaves struct {
	renewals  uint32
	writtenAt time.Time
	rival     rival
}

// Sinks returns the sink service of the cluster.
func (o *Service) Sinks(commands SinkCommands, store SinkStore) *Sinks {
	return &Sinks{operator: o, commands: commands, store: store, turn: make(chan struct{}, 1)}
}

const (
	// maxOwnedSinks keeps one reader from filling the table.
	maxOwnedSinks = 16
	// writeInterval is the shortest time between two changes of one sink. It keeps a reader from
	// flooding the log.
	writeInterval = 100 * time.Millisecond
)

// ListSinks implements ballastv1.SinkServiceServer.
func (s *Sinks) ListSinks(ctx context.Context, r *ballastv1.ListSinksRequest) (*ballastv1.ListSinksResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, s.operator.cfg.Timeout)
	defer cancel()
	if err := s.catchUp(ctx); err != nil {
		return nil, outcome.WithLeader(err, s.operator.leader)
	}
	answer := &ballastv1.ListSinksResponse{}
	for _, found := range s.store.Sinks() {
		if workerkind.Of(workerOf(found.Name).Kind).HasPosition && (r.GetName() == "" || r.GetName() == found.Name) {
			answer.Sinks = append(answer.Sinks, s.sinkProto(&found))
		}
	}
	slices.SortFunc(answer.Sinks, func(a, b *ballastv1.Sink) int { return cmp.Compare(a.GetName(), b.GetName()) })
	answer.NewestSequence = s.operator.cfg.Store.Head().Sequence
	return answer, nil
}

// SaveSink implements ballastv1.SinkServiceServer.
func (s *Sinks) SaveSink(ctx context.Context, r *ballastv1.SaveSinkRequest) (*ballastv1.SaveSinkResponse, error) {
	wanted, err := sinkOf(r.GetSink())
	if err != nil {
		return nil, err
	}
	for {
		answer := &ballastv1.SaveSinkResponse{}
		var pause time.Duration
		err := s.change(ctx, func(ctx context.Context) (err error) {
			answer.Saved, pause, err = s.save(ctx, r, *wanted)
			if stored, exists := s.store.SinkNamed(wanted.Name); exists {
				answer.Sink = s.sinkProto(&stored)
			}
			return err
		})
		if err != nil {
			return nil, err
		}
		if pause <= 0 {
			answer.NewestSequence = s.operator.cfg.Store.Head().Sequence
			return answer, nil
		}
		if err := wait.For(ctx, pause); err != nil {
			return nil, outcome.OfContext(err, ballastv1.Outcome_OUTCOME_NOT_DONE)
		}
	}
}

// save makes one try. If the sink has just been written, it returns the pause before the next one,
// which the caller spends without holding up other sinks.
func (s *Sinks) save(ctx context.Context, r *ballastv1.SaveSinkRequest, wanted sinks.Sink) (saved bool, pause time.Duration, err error) {
	stored, exists := s.store.SinkNamed(wanted.Name)
	if !exists && wanted.Revision != 0 {
		return false, 0, nil
	}
	if err := s.authorize(ctx, &stored, &wanted); err != nil {
		return false, 0, err
	}
	if p := s.operator.cfg.Store.Precautions(); wanted.Holder != "" && p.WorkersWait() {
		return false, 0, outcome.WorkersWait(p.MayBeCopy)
	}
	if exists && (stored.Revision != wanted.Revision || s.renewal(wanted.Name) != r.GetSink().GetRenewal()) {
		s.noteRival(&stored, wanted.Holder)
		return false, 0, nil
	}
	if err := s.checkPosition(r); err != nil {
		return false, 0, err
	}
	s.keepRoute(&stored, &wanted)
	// A refill forgets the destination, and versions before 8 cannot store one.
	if wanted.Position < stored.Position || s.operator.cfg.Store.ClusterVersion() < proposal.Version8 {
		wanted.Destination = sinks.Destination{}
	}
	recent := s.recentOf(wanted.Name)
	if reflect.DeepEqual(stored, wanted) {
		recent.renewals++
		s.recent.Store(wanted.Name, recent)
		return true, 0, nil
	}
	if pause := writeInterval - time.Since(recent.writtenAt); pause > 0 {
		return false, pause, nil
	}
	recent.writtenAt = time.Now()
	s.recent.Store(wanted.Name, recent)
	return true, 0, s.commands.SaveSink(ctx, &wanted)
}

func (s *Sinks) recentOf(name string) recentSaves {
	value, _ := s.recent.Load(name)
	recent, _ := value.(recentSaves)
	return recent
}

// renewal includes the term, because a new leader does not know whether the lease was renewed at
// the old one. A process that stands by therefore waits a whole lease after an election.
func (s *Sinks) renewal(name string) uint64 {
	return s.operator.cfg.Raft.CurrentTerm()<<32 | uint64(s.recentOf(name).renewals)
}

// DeleteSink implements ballastv1.SinkServiceServer.
func (s *Sinks) DeleteSink(ctx context.Context, r *ballastv1.DeleteSinkRequest) (*ballastv1.DeleteSinkResponse, error) {
	err := s.change(ctx, func(ctx context.Context) error {
		if _, exists := s.store.SinkNamed(r.GetName()); !exists {
			return outcome.NotFound("there is no sink %q", outcome.Clip(r.GetName()))
		}
		s.recent.Delete(r.GetName())
		return s.commands.DeleteSink(ctx, r.GetName())
	})
	if err != nil {
		return nil, err
	}
	return &ballastv1.DeleteSinkResponse{}, nil
}

// catchUp waits until this member, as leader, has applied all that is committed. It requires a
// cluster version at which all members know sinks.
func (s *Sinks) catchUp(ctx context.Context) error {
	cfg := &s.operator.cfg
	if failure := cfg.Gate.Pass(); failure != nil {
		return failure
	}
	if _, err := cfg.Reads.Wait(ctx); err != nil {
		return err
	}
	return s.operator.requireVersion("a sink", proposal.Version3)
}

// change runs one change at a time on the leader.
func (s *Sinks) change(ctx context.Context, do func(context.Context) error) error {
	o := s.operator
	ctx, cancel := context.WithTimeout(ctx, o.cfg.Timeout)
	defer cancel()
	if err := s.catchUp(ctx); err != nil {
		return outcome.WithLeader(err, o.leader)
	}
	if failure := o.cfg.Gate.PassWrite(); failure != nil {
		return outcome.WithLeader(failure, o.leader)
	}
	select {
	case s.turn <- struct{}{}:
		defer func() { <-s.turn }()
	case <-ctx.Done():
		return outcome.Retryable("other sinks are being saved: try again")
	}
	if err := do(ctx); err != nil {
		return outcome.WithLeader(err, o.leader)
	}
	return nil
}

// checkPosition refuses a position that is not in this cluster's history. A sink that saved it
// would skip entries.
func (s *Sinks) checkPosition(r *ballastv1.SaveSinkRequest) error {
	store := s.operator.cfg.Store
	newest := store.Head().Sequence
	replaced := r.GetReadSequence() > newest
	if !replaced && r.GetReadLink() != 0 {
		link, err := store.LinkAt(r.GetReadSequence())
		replaced = err == nil && link != r.GetReadLink() // an entry that has expired cannot be compared
	}
	if replaced {
		f := outcome.NotDone(codes.OutOfRange, "the sink has read entries that a restore has replaced: continue from the saved position")
		f.Reason = ballastv1.Reason_REASON_OTHER_HISTORY
		return f
	}
	if position := r.GetSink().GetPosition(); position > newest {
		return outcome.Invalid("position: want at most %d (the newest entry), found %d", newest, position)
	}
	return nil
}

func sinkOf(p *ballastv1.Sink) (*sinks.Sink, error) {
	kind, name := workerkind.OfRecord(p.GetName())
	if !workerkind.Of(kind).HasPosition || workerkind.Record(kind, name) != p.GetName() {
		kind, name = workerkind.Webhook, p.GetName()
	}
	if err := workerkind.CheckKind(kind); err != nil {
		return nil, outcome.Invalid("name: for the kind before the slash, %v, found %q", err, outcome.Clip(p.GetName()))
	}
	if err := workerkind.CheckSinkName(kind, name); err != nil {
		return nil, outcome.Invalid("name: %v, found %q", err, outcome.Clip(p.GetName()))
	}
	if strings.ContainsFunc(p.GetOwner()+p.GetHolder(), unicode.IsControl) {
		return nil, outcome.Invalid("sink: want an owner and a holder without control characters")
	}
	s := &sinks.Sink{
		Name: p.GetName(), Owner: p.GetOwner(), Holder: p.GetHolder(), Revision: p.GetRevision(), Position: p.GetPosition(), Lease: p.GetLease(),
	}
	d := p.GetDestination()
	s.Destination = sinks.Destination{Fingerprint: d.GetFingerprint(), Messages: d.GetMessages(), Lost: d.GetLost()}
	for _, f := range p.GetFailed() {
		if f.GetStatus() > 999 {
			return nil, outcome.Invalid("status: want an HTTP status or 0, found %d", f.GetStatus())
		}
		s.Failed = append(s.Failed, sinks.Failed{Sequence: f.GetSequence(), Status: uint16(f.GetStatus()), Resend: f.GetResend()})
	}
	if err := s.Validate(); err != nil {
		return nil, outcome.Invalid("%v", err)
	}
	return s, nil
}

func (s *Sinks) sinkProto(stored *sinks.Sink) *ballastv1.Sink {
	p := &ballastv1.Sink{
		Name: stored.Name, Owner: stored.Owner, Holder: stored.Holder, Revision: stored.Revision, Renewal: s.renewal(stored.Name),
		Position: stored.Position, Lease: stored.Lease,
	}
	if d := stored.Destination; d != (sinks.Destination{}) {
		p.Destination = &ballastv1.SinkDestination{Fingerprint: d.Fingerprint, Messages: d.Messages, Lost: d.Lost}
	}
	for _, f := range stored.Failed {
		p.Failed = append(p.Failed, &ballastv1.FailedEvent{Sequence: f.Sequence, Status: uint32(f.Status), Resend: f.Resend})
	}
	return p
}
