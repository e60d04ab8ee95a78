// Package upgrade guides a cluster from one version of the program to another, one member at a
// time. It changes nothing on the hosts. It says what to run where, observes the result, and
// continues when the cluster is healthy again. It reads the state from the members each time, so an
// upgrade can be interrupted anywhere and started again.
//
//  1. Wait until all members answer, follow one leader, and have equal states and the same history.
//  2. Choose the next follower with the old version that the cluster can spare. If only the leader
//     is left, it first hands leadership over.
//  3. Say what to run on that member's host, wait until it answers with the new version, and start
//     again.
//  4. When no member is left, do the same for each process of a worker.
//  5. Raise the cluster version as far as every member's program supports, unless the upgrade
//     goes back to an older release.
package upgrade

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Cluster is what an upgrade needs from the cluster. *client.Operator implements it.
type Cluster interface {
	// StatusOfAll asks every member.
	StatusOfAll(ctx context.Context) []client.MemberStatus
	// Workers lists the workers with their processes.
	Workers(ctx context.Context) (*ballastv1.ListWorkersResponse, error)
	// TransferLeadership hands leadership over to the named member, or to the most suitable one if
	// name is empty.
	TransferLeadership(ctx context.Context, name string) (string, error)
	// Raise raises the cluster version.
	Raise(ctx context.Context, request *ballastv1.RaiseClusterVersionRequest) (*ballastv1.RaiseClusterVersionResponse, error)
}

// Options configure an upgrade.
type Options struct {
	// To is the version of the program that every member must get, as packages name it, such as
	// 1.2.3.
	To string
	// Command is the command to run on a host.
	Command string
	// KeepClusterVersion leaves the cluster version unchanged, so that the old program can still be
	// restored.
	KeepClusterVersion bool
	// SkipWorkers leaves the workers out.
	SkipWorkers bool
	// Say shows the user what to do and what the upgrade waits for. It is called often, mostly with
	// the same text as before.
	Say func(text string)
	// Every is the time between two checks. Default 500 ms.
	Every time.Duration
}

// Result is the result of an upgrade.
type Result struct {
	// Before and After are the old and new cluster version.
	Before, After uint32
	// Raise is the cluster's answer for RaiseNotes, or nil if no raise was asked for.
	Raise *ballastv1.RaiseClusterVersionResponse
}

// askTimeout limits one round of requests to members that may not answer.
const askTimeout = 3 * time.Second

// Run guides the cluster to the version. It ends when that is done, when ctx ends, or with a
// permanent error.
func Run(ctx context.Context, c Cluster, o Options) (Result, error) {
	if o.Every == 0 {
		o.Every = 500 * time.Millisecond
	}
	w := &rollout{Options: o, cluster: c}
	for {
		next, err := w.step(ctx)
		if err == nil && next == nil && !o.SkipWorkers {
			next, err = w.workerStep(ctx)
		}
		if err != nil {
			return Result{}, err
		}
		if next == nil {
			break
		}
		if err := w.pause(ctx, *next); err != nil {
			return Result{}, err
		}
	}
	return w.raise(ctx)
}

// rollout is one running upgrade.
type rollout struct {
	Options
	cluster    Cluster
	told       string // the member that the last instruction was about
	toldWorker string // the same for workers
	goesBack   bool   // a member or a worker has run a later release than To
	// unknownSinks are the sinks of unknown kinds that the operator was warned of.
	unknownSinks []string
}

// step checks the cluster and does the next step, if that is possible from here. It returns what
// the upgrade waits for. nil means that every member has the version and the cluster is healthy.
func (w *rollout) step(ctx context.Context) (wait *string, err error) {
	v, err := w.fetchView(ctx)
	if err != nil {
		text := err.Error()
		return &text, nil
	}
	if err := w.checkWayBack(v); err != nil {
		return nil, err
	}
	if err := CheckServed(v.answers, w.To); err != nil {
		return nil, err
	}
	next := v.next(w.To)
	if next == nil {
		return v.blocker(nil), nil
	}
	if trouble := v.blocker(next); trouble != nil {
		return trouble, nil
	}
	if err := v.mayStop(next); err != nil {
		return new("waiting: " + err.Error()), nil
	}
	if next.leads(v) && len(v.voters) > 1 {
		return w.handOver(ctx, next)
	}
	text := w.instruction(next)
	w.told = next.name
	return &text, nil
}

// instruction says what the user has to do about the next member.
func (w *rollout) instruction(next *member) string {
	switch {
	case next.status != nil:
		return fmt.Sprintf("%s still runs %s; on %s, run: %s", next.name, next.status.GetVersion(), next.host, w.Command)
	case next.name == w.told:
		return fmt.Sprintf("waiting until %s answers with version %s", next.name, w.To)
	}
	return fmt.Sprintf("%s does not answer: start it first or, if its upgrade was interrupted, finish that; on %s, run: %s",
		next.name, next.host, w.Command)
}

// handOver makes the leader hand over, when it is the last member left.
func (w *rollout) handOver(ctx context.Context, leader *member) (wait *string, err error) {
	w.Say(leader.name + " is the last member to upgrade, and it is the leader: handing leadership to another member")
	ctx, cancel := context.WithTimeout(ctx, 2*askTimeout)
	defer cancel()
	to, err := w.cluster.TransferLeadership(ctx, "")
	text := to + " is the leader now"
	if err != nil {
		if final(err) {
			return nil, fmt.Errorf("%s did not hand leadership over: %w", leader.name, err)
		}
		text = fmt.Sprintf("%s has not handed leadership over yet: %v", leader.name, err)
	}
	return &text, nil
}

// raise raises the cluster version as far as all programs support it.
func (w *rollout) raise(ctx context.Context) (Result, error) {
	v, err := w.fetchView(ctx)
	if err != nil {
		return Result{}, err
	}
	if w.KeepClusterVersion || w.goesBack {
		return Result{Before: v.clusterVersion, After: v.clusterVersion}, nil
	}
	for {
		once, cancel := context.WithTimeout(ctx, 2*askTimeout)
		answer, err := w.cluster.Raise(once, &ballastv1.RaiseClusterVersionRequest{})
		cancel()
		if err == nil {
			return Result{Before: answer.GetBefore(), After: answer.GetVersion(), Raise: answer}, nil
		}
		if final(err) {
			return Result{}, fmt.Errorf("every member runs %s, but the cluster version could not be raised: %w", w.To, err)
		}
		if err := w.pause(ctx, fmt.Sprintf("the cluster version could not be raised yet: %v", err)); err != nil {
			return Result{}, err
		}
	}
}

// final reports whether an error is permanent.
func final(err error) bool {
	var status *client.StatusError
	if !errors.As(err, &status) {
		return false
	}
	switch status.Code {
	case codes.PermissionDenied, codes.Unauthenticated, codes.InvalidArgument, codes.Unimplemented:
		return true
	}
	return status.Reason == ballastv1.Reason_REASON_DEBT_LIMITS_IN_DOUBT
}

// pause shows what the upgrade waits for, and waits a moment.
func (w *rollout) pause(ctx context.Context, what string) error {
	w.Say(what)
	timer := time.NewTimer(w.Every)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("%w; the upgrade was waiting for this: %s", ctx.Err(), what)
	}
}

// fetchView asks all members for their status.
func (w *rollout) fetchView(ctx context.Context) (*view, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	return viewOf(w.cluster.StatusOfAll(ctx))
}

// hostOf returns the host of a member's operator address.
func hostOf(m *ballastv1.Member) string {
	for _, address := range []string{m.GetOperatorAddress(), m.GetMemberAddress()} {
		if host, _, err := net.SplitHostPort(address); err == nil {
			return host
		}
	}
	return m.GetName()
}

// is reports whether a program's version is that of a package. The program's version may also
// contain the commit and build tags.
func is(version, packaged string) bool {
	rest, ok := strings.CutPrefix(version, packaged)
	return ok && (rest == "" || rest[0] == '+' || rest[0] == ' ')
}
