// Package membership changes who belongs to a cluster, as an operator does: it bootstraps the first
// member, and joins, removes and replaces others.
package membership

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Operator is what forming a cluster needs from the client library. *client.Operator implements it.
type Operator interface {
	// Status asks the member at an endpoint for its status, once.
	Status(ctx context.Context, endpoint string) (*ballastv1.StatusResponse, error)
	// StatusOfAll asks every member for its status.
	StatusOfAll(ctx context.Context) []client.MemberStatus
	// Bootstrap makes the member at an endpoint the first of a new cluster.
	Bootstrap(ctx context.Context, endpoint string) error
	// AddMember adds a non-voter and returns the log index of the change. Repeating it is harmless.
	AddMember(ctx context.Context, member *ballastv1.AddMemberRequest) (uint64, error)
}

// pollEvery is the time between two status requests while waiting.
const pollEvery = 100 * time.Millisecond

const (
	// askTimeout limits one request to a member that may not answer.
	askTimeout = 5 * time.Second
	// hintTimeout limits a request to all members for an optional hint.
	hintTimeout = 2 * time.Second
)

// ProgressFunc reports the progress of a wait to the user. It is called often, mostly with the same
// text as before.
type ProgressFunc func(text string)

// Silent is a Say that reports nothing.
func Silent(string) {}

// waitingFor begins what Await reports while a member does not answer.
const waitingFor = "waiting for an answer from "

// Await waits until the member at an operator address answers.
func Await(ctx context.Context, operator Operator, node string, say ProgressFunc) (*ballastv1.StatusResponse, error) {
	return await(ctx, operator, node, say, mayAnswerLater)
}

// AwaitOwn is Await for a member that the caller has configured and started. If that member closes
// a connection without an answer, no certificate is missing, so AwaitOwn asks again.
func AwaitOwn(ctx context.Context, operator Operator, node string) (*ballastv1.StatusResponse, error) {
	again := func(err error) bool { return mayAnswerLater(err) || strings.Contains(err.Error(), closedSilently) }
	return await(ctx, operator, node, Silent, again)
}

// closedSilently is in gRPC's error for a connection that has ended before the server's first byte.
const closedSilently = "server preface"

func await(ctx context.Context, operator Operator, node string, say ProgressFunc, again func(error) bool) (
	*ballastv1.StatusResponse, error,
) {
	if _, _, err := net.SplitHostPort(node); err != nil {
		return nil, fmt.Errorf("%q is not HOST:PORT: give the member's operator address, such as 10.0.0.2:7421", node)
	}
	say("asking " + node + " who it is")
	var status *ballastv1.StatusResponse
	err := retry(ctx, again, func() (err error) {
		ctx, cancel := context.WithTimeout(ctx, askTimeout)
		defer cancel()
		if status, err = operator.Status(ctx, node); err != nil && again(err) {
			say(waitingFor + node + ": " + reason(err))
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("no answer from %s, which should be a member's operator address: %w", node, err)
	}
	return status, nil
}

// mayAnswerLater reports whether it may help to ask again. It does not help against missing or
// wrong certificates, and at an address that belongs to something else.
func mayAnswerLater(err error) bool {
	var status *client.StatusError
	if !errors.As(err, &status) {
		return true
	}
	switch status.Code {
	case codes.Unimplemented, codes.PermissionDenied, codes.Unauthenticated, codes.InvalidArgument:
		return false
	}
	return !slices.ContainsFunc([]string{closedSilently, "tls: ", "x509: "}, func(sign string) bool {
		return strings.Contains(status.Message, sign)
	})
}

// CheckAlone refuses to bootstrap a member if others have already formed its cluster. It warns of
// endpoints that cannot tell, because they may have the cluster's data.
func CheckAlone(ctx context.Context, operator Operator, self *ballastv1.StatusResponse, warn ProgressFunc) error {
	if len(self.GetMembers()) > 0 {
		return fmt.Errorf("%s already belongs to a cluster: see ballast status", self.GetName())
	}
	if self.GetPhase() == ballastv1.Phase_PHASE_BLANK {
		return fmt.Errorf("%s has peers in its configuration, so its cluster can only be formed with a permit. The member %s",
			self.GetName(), self.GetState())
	}
	ctx, cancel := context.WithTimeout(ctx, hintTimeout)
	defer cancel()
	var names, unknown []string
	for _, a := range operator.StatusOfAll(ctx) {
		switch {
		case cannotTell(a):
			unknown = append(unknown, a.Endpoint)
		case len(a.Status.GetMembers()) > 0 && a.Status.GetClusterId() == self.GetClusterId() && a.Status.GetId() != self.GetId():
			names = append(names, a.Status.GetName())
		}
	}
	if len(names) > 0 {
		return fmt.Errorf("a cluster already exists, with the members %s. To add %s to that cluster, run: ballast members add %s",
			strings.Join(names, ", "), self.GetName(), self.GetOperatorAddress())
	}
	if len(unknown) > 0 {
		warn(fmt.Sprintf("Warning: %s did not say whether a cluster exists already. This command makes a new, EMPTY one. "+
			"If they have data, stop %s before callers reach it, move its data directory away, and start them.",
			strings.Join(unknown, ", "), self.GetName()))
	}
	return nil
}

// cannotTell reports whether a member may belong to a cluster without saying so: it is silent, or
// has not read its disk yet.
func cannotTell(a client.MemberStatus) bool {
	return a.Status == nil || a.Status.GetPhase() == ballastv1.Phase_PHASE_STARTING || a.Status.GetPhase() == ballastv1.Phase_PHASE_REPAIRING
}

// checkFormed refuses to add a member if there is no cluster yet, because waiting would not help. A
// member that does not answer may belong to one, so then it allows the change.
func checkFormed(ctx context.Context, operator Operator, self *ballastv1.StatusResponse, say ProgressFunc) error {
	ctx, cancel := context.WithTimeout(ctx, hintTimeout)
	defer cancel()
	silent := 0
	answers := operator.StatusOfAll(ctx)
	for _, a := range answers {
		switch {
		case len(a.Status.GetMembers()) > 0:
			return nil
		case cannotTell(a):
			silent++
		}
	}
	bootstrap := "ballast cluster bootstrap --node " + self.GetOperatorAddress()
	if silent == 0 && len(answers) > 0 {
		return errors.New("there is no cluster yet. First run: " + bootstrap)
	}
	say("no member that answers belongs to a cluster. If there is none yet, first run: " + bootstrap)
	return nil
}

// Bootstrap makes the member at an operator address the first of a new cluster, and waits until it
// leads.
func Bootstrap(ctx context.Context, operator Operator, node string) error {
	if err := operator.Bootstrap(ctx, node); err != nil {
		return err
	}
	_, err := awaitStatus(ctx, operator, node, func(s *ballastv1.StatusResponse) bool {
		return s.GetRaftState() == ballastv1.RaftState_RAFT_STATE_LEADER
	})
	if err != nil {
		return fmt.Errorf("%s was bootstrapped, but is not the leader yet: %w", node, err)
	}
	return nil
}

// roleOf returns the answering member's role, as it sees it itself.
func roleOf(s *ballastv1.StatusResponse) ballastv1.Role {
	i := slices.IndexFunc(s.GetMembers(), func(m *ballastv1.Member) bool { return m.GetId() == s.GetId() })
	if i < 0 {
		return ballastv1.Role_ROLE_UNSPECIFIED
	}
	return s.GetMembers()[i].GetRole()
}

func unavailable(err error) bool {
	return errors.Is(err, client.ErrUnavailable) && !hasCode(err, codes.FailedPrecondition)
}

// retryWhileUnavailable repeats a change while the cluster is unavailable, and reports that it
// waits.
func retryWhileUnavailable(ctx context.Context, say ProgressFunc, change func() error) error {
	return retry(ctx, unavailable, func() error {
		err := change()
		if err != nil && unavailable(err) && ctx.Err() == nil {
			say("waiting for a leader with a majority; ballast status tells who does not answer")
		}
		return err
	})
}

func notYet(err error) bool { return errors.Is(err, client.ErrUnavailable) }

func hasCode(err error, code codes.Code) bool {
	var status *client.StatusError
	return errors.As(err, &status) && status.Code == code
}

func hasReason(err error, reason ballastv1.Reason) bool {
	var status *client.StatusError
	return errors.As(err, &status) && status.Reason == reason
}

// awaitStatus asks a member until its answer is as wanted.
func awaitStatus(
	ctx context.Context, operator Operator, node string, wanted func(*ballastv1.StatusResponse) bool,
) (*ballastv1.StatusResponse, error) {
	var status *ballastv1.StatusResponse
	err := retry(ctx, func(error) bool { return true }, func() (err error) {
		ctx, cancel := context.WithTimeout(ctx, askTimeout)
		defer cancel()
		status, err = operator.Status(ctx, node)
		if err == nil && !wanted(status) {
			err = fmt.Errorf("%s is %s at log index %d", status.GetName(), status.GetRaftState(), status.GetCommitIndex())
		}
		return err
	})
	return status, err
}

// retry repeats a call while again allows it. If ctx ends, it returns the last error of the call
// itself.
func retry(ctx context.Context, again func(error) bool, call func() error) error {
	var last error
	for {
		err := call()
		if err == nil {
			return nil
		}
		if ctx.Err() == nil || last == nil {
			last = err
		}
		if !again(err) {
			return err
		}
		timer := time.NewTimer(pollEvery)
		select {
		case <-timer.C:
		case <-ctx.Done():
			timer.Stop()
			return errors.Join(last, ctx.Err())
		}
	}
}
