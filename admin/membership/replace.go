package membership

import (
	"context"
	"fmt"
	"strings"
	"time"

	"google.golang.org/grpc/codes"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// swapTimeout limits the part of a replacement that cannot be interrupted.
const swapTimeout = 30 * time.Second

// Replace replaces the member old with the one at an operator address. It adds the new member, and
// removes the old one when the new one votes and has its history. If the new one has the old one's
// name or one of its addresses, both cannot be listed together, and the old one is removed first.
//
// After an interruption at any point, the same command continues, because the cluster records which
// member the new one replaces. If the member at the address is already a permanent member and this
// record is missing, Replace refuses: the address may be wrong.
func Replace(ctx context.Context, o Membership, old, node string, force bool, say ProgressFunc) (string, error) {
	// The new member cannot say so itself: it ends before it answers.
	hint := fmt.Sprintf("if it is %s with a new disk, it ends by itself while the old one is listed: "+
		"run ballast members remove %s, start it again, and run ballast members add %s", old, old, node)
	self, err := Await(ctx, o, node, func(text string) {
		if strings.HasPrefix(text, waitingFor) {
			text += "; " + hint
		}
		say(text)
	})
	if err != nil {
		return "", fmt.Errorf("%w; %s", err, hint)
	}
	members, err := membersOf(ctx, o)
	if err != nil {
		return "", err
	}
	r := replacement{Membership: o, old: old, node: node, self: self, force: force, say: say}
	if err := r.run(ctx, members); err != nil {
		return self.GetName(), err
	}
	return self.GetName(), awaitHistory(ctx, o, node, say)
}

// replacement is one running replacement.
type replacement struct {
	Membership
	old, node string
	self      *ballastv1.StatusResponse // the member that answers at node
	force     bool
	say       ProgressFunc
}

// run does the remaining steps, given the present members.
func (r *replacement) run(ctx context.Context, members []*ballastv1.Member) error {
	var gone, come *ballastv1.Member
	for _, m := range members {
		switch {
		case m.GetId() == r.self.GetId():
			come = m
		case m.GetName() == r.old:
			gone = m
		}
	}
	stay := come.GetStayNonVoter() || gone.GetStayNonVoter() && gone.GetRole() != ballastv1.Role_ROLE_VOTER
	switch {
	case gone == nil && come == nil && r.self.GetName() != r.old:
		return fmt.Errorf("there is no member %q, so there is nothing to replace. To add %s as a new member, run: ballast members add %s",
			r.old, r.self.GetName(), r.node)
	case gone == nil:
		if r.self.GetName() != r.old {
			r.say(fmt.Sprintf("there is no member %q (any more), so none is removed", r.old))
		}
		return addAndWait(ctx, r, r.node, r.self, stay, "", r.say)
	case inTheWay(gone, r.self):
		return r.swap(ctx, gone, stay)
	case there(come) && come.GetReplaces() != incarnation(gone):
		return fmt.Errorf("%s at %s is a member already, and was not added to replace %s, so nothing was done. "+
			"The replacement must not be a member yet. To remove %s without a replacement, run: "+
			"ballast members remove %s", r.self.GetName(), r.node, r.old, r.old, r.old)
	}
	if err := addAndWait(ctx, r, r.node, r.self, stay, incarnation(gone), r.say); err != nil {
		return err
	}
	if err := awaitHistoryOf(ctx, r, r.node, gone, r.say); err != nil {
		return fmt.Errorf("%s has not been removed yet; repeat the command to continue: %w", r.old, err)
	}
	if err := r.takeOut(ctx, gone); err != nil {
		return fmt.Errorf("%s was added, but %s has not been removed yet; repeat the command to continue: %w", r.self.GetName(), r.old, err)
	}
	return nil
}

// takeOut removes the old member. If it was removed before, that is fine.
func (r *replacement) takeOut(ctx context.Context, gone *ballastv1.Member) error {
	if err := remove(ctx, r, gone, r.force, r.say); err != nil && !hasCode(err, codes.NotFound) {
		return err
	}
	return nil
}

// swap removes the old member and then adds the new one, because they cannot be listed together. An
// interruption waits until both steps are done, because between them no record says that the new
// member must be added.
func (r *replacement) swap(ctx context.Context, gone *ballastv1.Member, stay bool) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	whole, cancel := context.WithTimeout(context.WithoutCancel(ctx), swapTimeout)
	defer cancel()
	if err := r.takeOut(whole, gone); err != nil {
		return err
	}
	index, err := add(whole, r, r.self, stay, "", r.say)
	if err != nil {
		return fmt.Errorf("%s was removed, but %s has not been added yet; to continue, "+
			"run ballast members add %s: %w", r.old, r.self.GetName(), r.node, err)
	}
	return awaitRole(ctx, r, r.node, r.self.GetName(), stay, index, r.say)
}

// there reports whether a member has its final role.
func there(m *ballastv1.Member) bool {
	return m.GetRole() == ballastv1.Role_ROLE_VOTER || m.GetStayNonVoter()
}

// incarnation returns the incarnation of a member's data directory.
func incarnation(m *ballastv1.Member) string {
	_, text, _ := strings.Cut(m.GetId(), "/")
	return text
}

// inTheWay reports whether two members cannot be listed together.
func inTheWay(old *ballastv1.Member, s *ballastv1.StatusResponse) bool {
	return old.GetName() == s.GetName() || old.GetMemberAddress() == s.GetMemberAddress() ||
		old.GetClientAddress() == s.GetClientAddress() || old.GetOperatorAddress() == s.GetOperatorAddress()
}
