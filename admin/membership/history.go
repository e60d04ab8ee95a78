package membership

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/ballastdb/ballast/internal/copies"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// ErrCopying means that a wait for the history ended while the copy was making progress.
var ErrCopying = errors.New("the copy is still making progress")

// awaitHistory waits until the member at an operator address has all the history that it can get
// from the others. A silent member may have more, so it waits for that too.
func awaitHistory(ctx context.Context, o Operator, node string, say ProgressFunc) error {
	return awaitCopy(ctx, o, node, say, func(self *ballastv1.StatusResponse, held map[string]copies.Holding) bool {
		more := slices.ContainsFunc(self.GetMembers(), func(m *ballastv1.Member) bool {
			h := held[m.GetId()]
			return m.GetId() != self.GetId() && (!h.Current || h.CanFill(copies.Of(self)))
		})
		if !more {
			say(fmt.Sprintf("Warning: %s lacks history that no member has. See %s.", self.GetName(), copies.Runbook))
		}
		return more
	})
}

// awaitHistoryOf waits until the member at an operator address has all the history of old. It does
// not wait if old is silent: a dead voter that stays listed would weaken the quorum meanwhile.
func awaitHistoryOf(ctx context.Context, o Operator, node string, old *ballastv1.Member, say ProgressFunc) error {
	return awaitCopy(ctx, o, node, say, func(self *ballastv1.StatusResponse, held map[string]copies.Holding) bool {
		return held[old.GetId()].CanFill(copies.Of(self))
	})
}

// awaitCopy shows a member's progress while it has holes and more reports true. held has the
// history of the members that answer, by server id.
func awaitCopy(
	ctx context.Context, o Operator, node string, say ProgressFunc,
	more func(self *ballastv1.StatusResponse, held map[string]copies.Holding) bool,
) error {
	var lacked uint64
	var advanced bool
	_, err := awaitStatus(ctx, o, node, func(self *ballastv1.StatusResponse) bool {
		if roleOf(self) == ballastv1.Role_ROLE_UNSPECIFIED || self.GetCatchUp().GetPages() != nil {
			return false // it does not know yet what it lacks
		}
		if copies.Of(self).Lacks() == 0 {
			return true
		}
		lacks := self.GetJournal().GetMissingEntries()
		advanced = advanced || lacks < lacked
		lacked = lacks
		say(self.GetName() + " " + copies.Progress(self.GetJournal()))
		return !more(self, holdings(ctx, o)) && ctx.Err() == nil
	})
	if err == nil {
		return nil
	}
	err = ctx.Err()
	if advanced {
		err = fmt.Errorf("%w: %w", ErrCopying, err)
	}
	return fmt.Errorf("the member at %s has joined, but is still copying the history in the background. "+
		"Do not remove any other member or disk until ballast status shows that the copy is done: %w", node, err)
}

func holdings(ctx context.Context, o Operator) map[string]copies.Holding {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	held := map[string]copies.Holding{}
	for _, a := range o.StatusOfAll(ctx) {
		held[a.Status.GetId()] = copies.Of(a.Status)
	}
	return held
}
