package main

import (
	"cmp"
	"context"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/timetext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// notes has the warnings and remarks that follow an accepted operation. The command, its preview
// and ballast each all use it. If something cannot be read for a note, the operation is still fine,
// and the note is left out.
type notes struct {
	c   *client.Client
	op  *ballastv1.Operation
	d   denomination
	say func(format string, args ...any)
	// sequence is that of the operation's entry. If it is 0, this is a preview at the time now, and
	// outcome stands in for all reads of what the operation has changed.
	sequence uint64
	now      int64
	outcome  *ballastv1.PreviewedOutcome
	// before is the allowance as it was, or nil.
	before *ballastv1.GetAllowanceResponse
	// available is that of the operation's result, or 0.
	available int64
}

// after returns what a preview has foreseen, or reads what a real operation has left.
func after[T any](
	ctx context.Context, n *notes, foreseen T, read func(context.Context, string, ...client.ReadOption) (T, error), id string,
) T {
	if n.sequence == 0 {
		return foreseen
	}
	found, _ := read(ctx, id)
	return found
}

// entry returns the operation's entry, or as much of it as the notes need from a preview.
func (n *notes) entry(ctx context.Context) *ballastv1.Entry {
	g := n.outcome.GetGrant()
	foreseen := &ballastv1.Entry{
		LogTime: n.now, Scale: n.d.scale, Chargeback: n.outcome.GetChargeback(),
		Grant: &ballastv1.GrantChange{StartsAt: new(g.GetStartsAt()), Waiting: new(g.GetWaiting())},
	}
	return after(ctx, n, &ballastv1.GetOperationResponse{Entry: foreseen}, n.c.Operation, n.op.GetId()).GetEntry()
}

func (n *notes) tell(ctx context.Context) {
	op := n.op
	switch {
	case op.GetSetAllowance() != nil:
		n.tellAllowance(ctx, op.GetSetAllowance())
	case op.GetCreateGrant() != nil, op.GetExtendGrant() != nil:
		n.tellGrantEnd(after(ctx, n, n.outcome.GetGrant(), n.c.GetGrant, cmp.Or(grantOf(op), op.GetId())))
	case op.GetRevokeGrant() != nil:
		n.tellWaiting(n.entry(ctx))
		if g := after(ctx, n, n.outcome.GetGrant(), n.c.GetGrant, grantOf(op)); g.GetOrigin() == ballastv1.GrantOrigin_GRANT_ORIGIN_TOP_UP {
			n.tellObstacle(ctx, g.GetAccount())
		}
	case op.GetHold() != nil:
		h := after(ctx, n, &ballastv1.HoldRecord{Expires: n.outcome.GetHoldExpiresAt()}, n.c.GetHold, op.GetId())
		if h.GetExpires() != 0 && h.GetEnded() == 0 {
			verb := "charge"
			if op.GetHold().GetInParts() || op.GetHold().GetNoGrants() {
				verb = "capture"
			}
			n.say("It expires at %s, unless you %s or void it.", timetext.Words(h.GetExpires()), verb)
		}
	case op.GetAddExtra().GetAmount() < 0:
		if n.entry(ctx).GetCap().GetExtra() == 0 {
			n.say("A negative --extra only takes back earlier extra room, and the limit stays. To lower the limit, set the cap again.")
		}
	case op.GetSetFrozen().GetSuspended():
		if a := after(ctx, n, n.outcome.GetAfter().GetAccount(), n.c.Account, subject(op)); a.GetFrozen() && !a.GetSuspended() {
			n.say("The account stays frozen, so running work without a hold cannot pay. A suspension does not replace a freeze.")
		}
		n.tellLeasedTopUp(ctx, subject(op))
	case op.GetSetFrozen().GetFrozen():
		n.tellLeasedTopUp(ctx, subject(op))
	case op.GetSetFrozen() != nil:
		n.tellThaw(ctx)
	case op.GetChargeback() != nil:
		if e := n.entry(ctx); e.GetChargeback() != nil {
			n.say("Charged back: %s.", activity.Plain.Chargeback(e))
			n.say("If you win the dispute: ballast reverse %s --ledger %s", cmp.Or(sequenceCell(n.sequence), "SEQUENCE"), n.d.ledger)
			n.tellObstacle(ctx, e.GetDebitAccount())
		}
	case op.GetWriteOff() != nil:
		if n.available <= 0 {
			return
		}
		if a, err := n.c.Account(ctx, subject(op)); err == nil && !a.GetFrozen() {
			n.say("%s can still spend %s, because a write-off leaves the overdraft and the grants. "+
				"To prevent that: ballast account suspend %[1]s", activity.ShellWord(a.GetId()), n.d.format(n.available))
		}
	case op.GetReverse() != nil:
		if e, _ := n.c.Entry(ctx, op.GetReverse().GetSequence()); e.GetTopUp() != nil {
			n.tellObstacle(ctx, e.GetCreditAccount())
		}
	case op.GetSettleTopUp().GetOutcome() == ballastv1.TopUpOutcome_TOP_UP_OUTCOME_DECLINED:
		if n.entry(ctx).GetKind() == ballastv1.EntryKind_ENTRY_KIND_TOP_UP_UNKNOWN {
			n.say("The top-up stays open until its charge_by, because the processor may still complete a charge. " +
				"If the charge has failed, give its id as --reference.")
		}
	case op.GetSetTopUpPolicy() != nil:
		n.tellObstacle(ctx, subject(op))
	}
}

// tellThaw says if an account stays stopped by one above it, or if its card is now charged.
func (n *notes) tellThaw(ctx context.Context) {
	account := subject(n.op)
	budget, _ := n.c.GetBudget(ctx, account)
	for _, level := range budget.GetLevels() {
		if level.GetFrozen() && level.GetId() != account {
			n.say("It stays stopped, because %q above it is frozen or suspended.", level.GetId())
		}
	}
	const more = "If one top-up does not reach the threshold, more follow."
	switch policy, _ := n.c.GetTopUpPolicy(ctx, account); {
	case isStopped(policy):
	case policy.GetOpenTopUp() != "":
		n.say("A top-up of %q is open, so its card is charged. %s", account, more)
	case policy.GetHeldBack() == ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_FROZEN: // a preview has named the first top-up
		n.say(more)
	}
}

func (n *notes) tellGrantEnd(g *ballastv1.GrantRecord) {
	if g.GetWaiting() != 0 {
		n.say("It starts at %s, and does not count in the balance until then.", timetext.Words(g.GetStartsAt()))
	}
	if (g.GetState() == ballastv1.GrantState_GRANT_STATE_OPEN || g.GetWaiting() != 0) && g.GetExpiresAt() != 0 {
		n.say("What is left of it expires at %s.", timetext.Words(g.GetExpiresAt()))
	}
}

// tellWaiting explains a revocation that moved nothing because its grant had not started.
func (n *notes) tellWaiting(e *ballastv1.Entry) {
	switch {
	case e.GetGrant().GetStartsAt() <= e.GetLogTime():
	case e.GetGrant().GetWaiting() == 0:
		n.say("The grant had not started, so no balance changes. All of it is revoked.")
	default:
		n.say("The grant had not started, so no balance changes. %s is left for its start.", n.d.format(e.GetGrant().GetWaiting()))
	}
}
