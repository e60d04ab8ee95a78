package membership

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/copies"
	"github.com/ballastdb/ballast/internal/grpctext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Membership is what changing the members of a running cluster needs. *client.Operator implements
// it.
type Membership interface {
	Operator
	// PromoteMember makes a non-voter a voter. It is refused while the member has not caught up
	// and, without atOnce, while it is not stable.
	PromoteMember(ctx context.Context, name string, atOnce bool) (uint64, error)
	// RemoveMember removes a member. With force, it does so even if too few healthy voters remain.
	RemoveMember(ctx context.Context, name string, force bool) (uint64, error)
	// TransferLeadership hands leadership over to the named member, or to the most suitable one if
	// name is empty.
	TransferLeadership(ctx context.Context, name string) (string, error)
}

// Add adds the member at an operator address and waits for it. If it stays a non-voter, Add waits
// until it has caught up. Otherwise it waits until the leader has promoted it, which happens by
// itself after the member has kept up for a while. Then it waits for the history. After an
// interruption at any point, call Add again. It returns the member's name.
func Add(ctx context.Context, o Operator, node string, stay bool, say ProgressFunc) (string, error) {
	self, err := Await(ctx, o, node, say)
	if err != nil {
		return "", err
	}
	if err := addAndWait(ctx, o, node, self, stay, "", say); err != nil {
		return self.GetName(), err
	}
	return self.GetName(), awaitHistory(ctx, o, node, say)
}

// addAndWait adds the member at an operator address, and waits until it has its role.
func addAndWait(
	ctx context.Context, o Operator, node string, self *ballastv1.StatusResponse, stay bool, replaces string, say ProgressFunc,
) error {
	index, err := add(ctx, o, self, stay, replaces, say)
	if err != nil {
		return err
	}
	return awaitRole(ctx, o, node, self.GetName(), stay, index, say)
}

// add adds a member as a non-voter, permanently if stay is set, and records which incarnation it
// replaces. It returns the log index of the change.
func add(
	ctx context.Context, o Operator, self *ballastv1.StatusResponse, stay bool, replaces string, say ProgressFunc,
) (index uint64, err error) {
	if err := checkFormed(ctx, o, self, say); err != nil {
		return 0, err
	}
	say("adding " + self.GetName() + " as a non-voter")
	request := &ballastv1.AddMemberRequest{
		Id: self.GetId(), ClusterId: self.GetClusterId(), MemberAddress: self.GetMemberAddress(),
		ClientAddress: self.GetClientAddress(), OperatorAddress: self.GetOperatorAddress(), StayNonVoter: stay, Replaces: replaces,
	}
	err = retryWhileUnavailable(ctx, say, func() (err error) {
		request.RecoveryEpoch = epochOf(ctx, o, self)
		index, err = o.AddMember(ctx, request)
		return err
	})
	if err != nil && ctx.Err() != nil {
		return 0, fmt.Errorf("could not finish adding %s: %w; run this command again, "+
			"because a partly added member never becomes a voter", self.GetName(), err)
	}
	if err != nil {
		return 0, fmt.Errorf("add %s: %w", self.GetName(), err)
	}
	return index, nil
}

// epochOf returns the recovery epoch of a new member's data directory. A blank member will take the
// cluster's, but may not have heard of it yet.
func epochOf(ctx context.Context, o Operator, self *ballastv1.StatusResponse) uint64 {
	epoch := self.GetRecoveryEpoch()
	if self.GetPhase() != ballastv1.Phase_PHASE_BLANK {
		return epoch
	}
	ctx, cancel := context.WithTimeout(ctx, hintTimeout)
	defer cancel()
	for _, a := range o.StatusOfAll(ctx) {
		if len(a.Status.GetMembers()) > 0 {
			epoch = max(epoch, a.Status.GetRecoveryEpoch())
		}
	}
	return epoch
}

// awaitRole waits for a member that was added at a log index. If it stays a non-voter, that is
// until it has caught up, otherwise until it is a voter.
func awaitRole(ctx context.Context, o Operator, node, name string, stay bool, index uint64, say ProgressFunc) error {
	wanted := func(s *ballastv1.StatusResponse) bool {
		say(progressOf(s, stay))
		if stay {
			return roleOf(s) != ballastv1.Role_ROLE_UNSPECIFIED && s.GetAppliedIndex() >= index && copies.Of(s).Current
		}
		return roleOf(s) == ballastv1.Role_ROLE_VOTER
	}
	if _, err := awaitStatus(ctx, o, node, wanted); err != nil {
		return fmt.Errorf("%s was added, but has not finished joining. Joining continues in the background, "+
			"so check the progress with ballast members list: %w", name, err)
	}
	return nil
}

// progressOf describes the progress of an added member.
func progressOf(s *ballastv1.StatusResponse, stay bool) string {
	pages := s.GetCatchUp().GetPages()
	switch role := roleOf(s); {
	case role == ballastv1.Role_ROLE_VOTER:
		return s.GetName() + " votes"
	case pages != nil:
		return fmt.Sprintf("%s takes in a snapshot: %d of %d pages", s.GetName(), pages.GetDone(), pages.GetTotal())
	case role == ballastv1.Role_ROLE_UNSPECIFIED:
		return s.GetName() + " has not heard from the cluster yet"
	case s.GetCommitIndex() > s.GetAppliedIndex():
		return fmt.Sprintf("%s has applied %d of %d log entries", s.GetName(), s.GetAppliedIndex(), s.GetCommitIndex())
	case stay:
		return s.GetName() + " is caught up"
	}
	return s.GetName() + " is caught up; the leader promotes it once it has kept up for a while"
}

// Promote makes a non-voter a voter, as soon as the leader sees that it has caught up and is
// stable.
func Promote(ctx context.Context, o Membership, name string, say ProgressFunc) error {
	err := retry(ctx, notYet, func() error {
		_, err := o.PromoteMember(ctx, name, false)
		if err != nil && notYet(err) {
			say(name + " waits: " + reason(err))
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("promote %s: %w", name, err)
	}
	return nil
}

// remove removes a member. If that is the leader, it first hands leadership over.
func remove(ctx context.Context, o Membership, m *ballastv1.Member, force bool, say ProgressFunc) error {
	say("removing " + m.GetName())
	return retryWhileUnavailable(ctx, say, func() error {
		for { // an election may make it the leader again
			_, err := o.RemoveMember(ctx, m.GetName(), force)
			if !hasReason(err, ballastv1.Reason_REASON_MEMBER_LEADS) {
				return err
			}
			say(m.GetName() + " leads: handing leadership over")
			if _, err := o.TransferLeadership(ctx, ""); err != nil {
				return fmt.Errorf("%s is the leader, and could not hand leadership over: %w", m.GetName(), err)
			}
		}
	})
}

// Remove removes the member of that name.
func Remove(ctx context.Context, o Membership, name string, force bool, say ProgressFunc) error {
	return remove(ctx, o, &ballastv1.Member{Name: name}, force, say)
}

// membersOf returns the members in the configuration of the member that has seen the most.
func membersOf(ctx context.Context, o Membership) ([]*ballastv1.Member, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	var newest *ballastv1.StatusResponse
	var last error
	for _, a := range o.StatusOfAll(ctx) {
		switch {
		case a.Err != nil:
			last = a.Err
		case newest == nil || a.Status.GetTerm() > newest.GetTerm() || a.Status.GetTerm() == newest.GetTerm() &&
			a.Status.GetAppliedIndex() > newest.GetAppliedIndex():
			if len(a.Status.GetMembers()) > 0 {
				newest = a.Status
			}
		}
	}
	if newest == nil {
		return nil, fmt.Errorf("no member returned the list of members: %w", errors.Join(last, errors.New("has the cluster been formed yet?")))
	}
	return newest.GetMembers(), nil
}

// reason returns the cluster's message without codes.
func reason(err error) string {
	if status, ok := errors.AsType[*client.StatusError](err); ok {
		return grpctext.Plain(status.Message)
	}
	return err.Error()
}

// Slowly returns a Say that passes new texts on. If only numbers have changed, it does so at most
// once per interval.
func Slowly(say ProgressFunc, every time.Duration) ProgressFunc {
	withoutNumbers := func(text string) string {
		return strings.Map(func(r rune) rune {
			if r >= '0' && r <= '9' {
				return -1
			}
			return r
		}, text)
	}
	var last string
	var at time.Time
	return func(text string) {
		if text == last || withoutNumbers(text) == withoutNumbers(last) && time.Since(at) < every {
			return
		}
		say(text)
		last, at = text, time.Now()
	}
}
