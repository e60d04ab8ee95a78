package health

import (
	"context"
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/ballastdb/ballast/fsm/roster"
	"github.com/ballastdb/ballast/internal/grpctext"
	"github.com/ballastdb/ballast/internal/panics"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// This file lets a member check itself and its connections when an operator asks. It makes trial
// writes, reports what it has loaded, and opens new connections to the others. Package
// views/doctor, in the operator's program, judges the findings.

// Self is the member that is examined.
type Self interface {
	// Describe adds everything that is known without waiting.
	Describe(answer *ballastv1.ExamineResponse)
	// TryDisk makes some trial writes, until ctx ends.
	TryDisk(ctx context.Context) *ballastv1.DiskTrial
	// Others returns the other members of the latest configuration.
	Others() []roster.Member
	// Informed reports whether this member's state is current. Otherwise it may lack the others'
	// addresses: after a start, the log is applied only once there is a leader.
	Informed() bool
	// Reach connects to an address of another member, makes a request and closes the connection.
	// clock is the other member's clock, or zero if this way does not show it.
	Reach(ctx context.Context, member roster.Member, way ballastv1.Way) (clock time.Time, err error)
	// Now returns this member's time.
	Now() time.Time
}

// Bounds of one examination. They keep the cost independent of how often operators ask.
const (
	// limit bounds the whole examination, reachLimit one connection.
	limit      = 3 * time.Second
	reachLimit = 2 * time.Second
	// rest is the minimum time between two examinations.
	rest = time.Second
	// atOnce is how many connections are made in parallel. There are at most 127 other members with
	// three addresses each.
	atOnce = 32
)

// Examiner runs one examination at a time. It has no goroutines between calls.
type Examiner struct {
	self Self
	// turn has a token while an examination runs. Its owner may use the fields below.
	turn         chan struct{}
	last         *ballastv1.ExamineResponse
	began, ended time.Time // of the last examination
}

// NewExaminer returns an Examiner.
func NewExaminer(self Self) *Examiner { return &Examiner{self: self, turn: make(chan struct{}, 1)} }

// Examine examines the member and returns the findings. Callers that wait at the same time share
// the next examination. It always begins after the call. The error is ctx's.
func (e *Examiner) Examine(ctx context.Context) (*ballastv1.ExamineResponse, error) {
	asked := time.Now()
	select {
	case e.turn <- struct{}{}:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	defer func() { <-e.turn }()
	if e.last == nil || e.began.Before(asked) {
		if err := e.pause(ctx); err != nil {
			return nil, err
		}
		began := time.Now()
		answer := e.examineNow(ctx)
		e.ended = time.Now()
		if ctx.Err() != nil { // the caller has gone, so missing answers mean nothing
			return nil, ctx.Err()
		}
		e.last, e.began = answer, began
	}
	answer := proto.Clone(e.last).(*ballastv1.ExamineResponse)
	answer.Age = durationpb.New(time.Since(e.began))
	return answer, nil
}

// pause waits until the next examination may begin.
func (e *Examiner) pause(ctx context.Context) error {
	timer := time.NewTimer(rest - time.Since(e.ended))
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (e *Examiner) examineNow(ctx context.Context) *ballastv1.ExamineResponse {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	answer := &ballastv1.ExamineResponse{}
	e.self.Describe(answer)
	var parts panics.Group
	parts.Go(func() { answer.Disk = e.self.TryDisk(ctx) })
	places := make(chan struct{}, atOnce)
	for _, m := range e.self.Others() {
		for _, way := range []ballastv1.Way{ballastv1.Way_WAY_MEMBER, ballastv1.Way_WAY_CLIENT, ballastv1.Way_WAY_OPERATOR} {
			r := &ballastv1.Reach{Name: nameOf(m), Way: way, Address: addressOf(m, way)}
			if r.GetAddress() == "" && !e.self.Informed() {
				continue
			}
			answer.Reaches = append(answer.Reaches, r)
			parts.Go(func() {
				select {
				case places <- struct{}{}:
					defer func() { <-places }()
					e.reach(ctx, m, r)
				case <-ctx.Done():
					r.Error = fmt.Sprintf("not tried: the other connections took all of %s", limit)
				}
			})
		}
	}
	parts.Wait()
	return answer
}

// reach tries one connection.
func (e *Examiner) reach(ctx context.Context, m roster.Member, r *ballastv1.Reach) {
	if r.GetAddress() == "" {
		r.Error = "its address is not known: add the member again with all its addresses"
		return
	}
	ctx, cancel := context.WithTimeout(ctx, reachLimit)
	defer cancel()
	began, asked := time.Now(), e.self.Now()
	clock, err := e.self.Reach(ctx, m, r.GetWay())
	took := time.Since(began)
	if err != nil {
		r.Error = explain(ctx, err, took)
		return
	}
	r.Took = durationpb.New(took)
	if !clock.IsZero() {
		r.ClockAhead = durationpb.New(clock.Sub(asked.Add(took / 2)))
	}
}

// explain describes why a member was not reached.
func explain(ctx context.Context, err error, took time.Duration) string {
	text := grpctext.Of(err)
	// An unanswered handshake ends earlier than ctx, with the same meaning.
	if ctx.Err() != nil || strings.Contains(text, context.DeadlineExceeded.Error()) {
		return fmt.Sprintf("no answer within %s: the network drops the packets, or the member hangs", took.Round(10*time.Millisecond))
	}
	return text
}

func addressOf(m roster.Member, way ballastv1.Way) string {
	switch way {
	case ballastv1.Way_WAY_MEMBER:
		return m.MemberAddress
	case ballastv1.Way_WAY_CLIENT:
		return m.ClientAddress
	case ballastv1.Way_WAY_OPERATOR:
		return m.OperatorAddress
	}
	return ""
}

func nameOf(m roster.Member) string {
	name, _, _ := strings.Cut(m.ID, "/")
	return name
}
