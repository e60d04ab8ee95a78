// Package dropped finds the entries that a restore or a recovery has dropped, and applies them to
// the cluster again. docs/operating/dropped.md describes it for operators.
//
// The cluster's own entries say what is there already, so every step can be repeated.
package dropped

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/ballastdb/ballast/archive/oldhistory"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// Status says what has become of a dropped entry.
type Status string

// Values of Status.
const (
	// Missing: the cluster lacks it, and Apply would send it.
	Missing Status = "missing"
	// Present: the cluster had it again before this command. Applied: this command has sent it.
	Present Status = "present"
	Applied Status = "applied"
	LeftOut Status = "left_out"
	// Automatic: no caller asked for it. The cluster makes such entries when they are due.
	Automatic Status = "automatic"
	Refused   Status = "refused"
	// NotRebuilt: its operation is gone, and the entry does not say enough.
	NotRebuilt Status = "not_rebuilt"
	// Unreadable: the source is damaged, and has nothing of the entry but its number.
	Unreadable Status = "unreadable"
	// Check: an operator must look at it, for the reason in its note.
	Check Status = "check"
	// Standby: its ledger is on standby, so another system has that money.
	Standby Status = "standby"
)

// NeedsOperator reports whether the work is not done for an item with this status.
func (s Status) NeedsOperator() bool { return s == Refused || s == NotRebuilt || s == Check }

// Item is a dropped entry. A payment that only the processor knows has an entry without a sequence
// number.
type Item struct {
	oldhistory.Step
	Status Status
	Note   string
	// NewSequence is the number of its entry in the cluster, or 0.
	NewSequence uint64
	// unanswered marks a top-up of which nothing shows that it ever existed.
	unanswered bool
	// rebuilt means that Operation was made from Entry.
	rebuilt bool
	// endsRefund marks the second of a refund's two reversals, which has no id of its own.
	// The first reversal has it as its refundEnd.
	endsRefund bool
	refundEnd  *Item
}

// byHand ends the note of an item that is NotRebuilt. With another id, its caller's retry would
// take effect a second time.
const byHand = "let its caller send it again, or enter it by hand with the same id"

// holdBack keeps Apply from sending a rebuilt operation.
func (i *Item) holdBack(note string) {
	i.Operation, i.rebuilt = nil, false
	i.set(NotRebuilt, "%s", note)
	if i.refundEnd != nil {
		i.refundEnd.set(NotRebuilt, "%s", note)
	}
}

func (i *Item) set(status Status, note string, args ...any) {
	i.Status = status
	i.Note = fmt.Sprintf(note, args...)
}

// Loss is what an old history has and the cluster has not.
type Loss struct {
	// Shared is the last entry that both have. Old is the old history after it.
	Shared uint64
	Old    *oldhistory.Rest
	Items  []*Item
	// Leftovers are entries that an earlier restore has left for a person, and that the cluster
	// still lacks. Apply does not send them.
	Leftovers []*Item
	// Histories and Tables have what each source has added, in the order of the sources.
	Histories, Tables []*Copy
	// State is the history that Old has its cards and tokens from, and StateTime the log time at
	// its end. It is nil if all histories are damaged.
	State     *Copy
	StateTime int64
	// Unsearched has the accounts whose top-ups after the old history's end have unknown ids.
	Unsearched []string
	// Precautions are the cluster's.
	Precautions *ballastv1.GetPrecautionsResponse
	// Patience is how long Apply repeats failed look-ups while none succeeds. LookedUp means that
	// it has got an answer to each.
	Patience time.Duration
	LookedUp bool

	client *client.Client
	live   *live
	// stateEnd is the last entry of State. endsInTables means that only tables have the last entry.
	stateEnd     uint64
	endsInTables bool
	// lastChange has the last dropped change of each label, and lastKept the last that is not left
	// out.
	lastChange, lastKept map[label]*Item
}

// Find compares a cluster with an old history. It changes nothing.
func Find(ctx context.Context, c *client.Client, sources Sources, leaveOut []Pattern) (_ *Loss, err error) {
	loss := &Loss{client: c}
	if loss.Precautions, err = c.Operator().Precautions(ctx); err != nil {
		return nil, err
	}
	if err := loss.read(ctx, sources); err != nil {
		return nil, err
	}
	loss.classify()
	if err := loss.joinRefunds(ctx, c); err != nil {
		return nil, err
	}
	loss.holdBackParts()
	loss.linkRebuilt()
	if err := leave(loss.Items, leaveOut); err != nil {
		return nil, err
	}
	loss.findLabelChanges()
	loss.live = newLive(c, loss.Shared, loss.Items)
	if err := loss.live.readStandby(ctx); err != nil {
		return nil, err
	}
	if err := loss.live.catchUp(ctx); err != nil {
		return nil, err
	}
	for _, item := range loss.Items {
		loss.compare(item, Present)
		loss.checkLostValues(item)
	}
	if err := loss.findLeftovers(ctx, sources.Tables); err != nil {
		return nil, err
	}
	return loss, nil
}

// Unknown returns the loss of a cluster whose old history is gone. It has only Precautions, and
// its Tokens are those that are off.
func Unknown(ctx context.Context, c *client.Client) (_ *Loss, err error) {
	if _, err := c.CommittedIndex(ctx); err != nil { // a member that has just started has no precautions yet
		return nil, err
	}
	loss := &Loss{client: c, Old: &oldhistory.Rest{Damage: oldhistory.Damage{EndUnknown: true}}}
	loss.Precautions, err = c.Operator().Precautions(ctx)
	return loss, err
}

// classify makes the items, and gives each the operation that would bring it back.
func (l *Loss) classify() {
	var reversal *Item // the latest one
	for i, step := range l.Old.Steps {
		item := &Item{Step: step, Status: Missing}
		l.Items = append(l.Items, item)
		if step.Entry.GetReversedSequence() != 0 && isAsked(step.Entry) { // a cancelled write-off may lie between a refund's entries
			item.endsRefund = reversal != nil && step.Entry.GetOperationId() == reversal.Entry.GetOperationId()
			if item.endsRefund {
				reversal.refundEnd = item
			} else {
				reversal = item
			}
		}
		switch {
		case step.Unreadable():
			item.Status = Unreadable
		case step.Partial && isAsked(step.Entry) && (step.Entry.GetTopUp() == nil || isPayment(step.Entry)):
			item.set(NotRebuilt, "the tables are those of an older sink, which has not recorded all of it: %s", byHand)
		case isPayment(step.Entry):
		case item.endsRefund && reversal.Operation != nil && !reversal.rebuilt:
			item.Status = Automatic
		case item.endsRefund:
			item.set(NotRebuilt, "it is the second entry of a refund whose operation no source has: %s", byHand)
		case isBookkeeping(step.Entry), !isAsked(step.Entry) || step.Entry.GetTopUp() != nil || i > 0 && l.Old.Steps[i-1].Entry.GetExcess() > 0:
			item.Status = Automatic
		case step.Operation != nil:
		default:
			item.Operation = rebuild(step.Entry)
			if item.rebuilt = item.Operation != nil; !item.rebuilt {
				item.set(NotRebuilt, "no source has its operation, and its entry does not say enough: %s", byHand)
			}
		}
	}
}

func isPayment(e *ballastv1.Entry) bool {
	return e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_TOP_UP_SUCCEEDED
}

// kindOf returns an entry's kind. A grant that was scheduled counts as created, because it is
// created at once if its start has come.
func kindOf(e *ballastv1.Entry) ballastv1.EntryKind {
	if e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_GRANT_SCHEDULED {
		return ballastv1.EntryKind_ENTRY_KIND_GRANT_CREATED
	}
	return e.GetKind()
}

// amountOf returns what an entry's operation moved, or will move when its grant starts.
func amountOf(e *ballastv1.Entry) int64 {
	if e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_GRANT_SCHEDULED {
		return e.GetGrant().GetAmount()
	}
	return e.GetAmount() + e.GetExcess()
}

// isAsked reports whether a caller's operation asked for an entry.
func isAsked(e *ballastv1.Entry) bool {
	return !opinfo.OfEntry(e.GetKind()).Automatic && e.GetCaller() != "system"
}

// compare gives an item a status if the cluster has an entry for it.
func (l *Loss) compare(item *Item, status Status) {
	old := item.Entry
	now := l.live.operations[old.GetOperationId()]
	// An earlier Apply has replaced a top-up, and the cluster has the outcome of that top-up
	// itself.
	switch settled := l.live.topUps[replacedTopUp(old)]; {
	case now != nil:
	case item.Status != LeftOut && l.isNeedlessHold(old):
		item.set(Automatic, "")
	case mayBeNeedless(old):
		if item.Status == Missing && hasOutcome(settled) {
			item.Status = Automatic
		}
	case isPayment(settled):
		old = settled
	}
	if isPayment(old) {
		now = l.live.credit(old.GetTopUp().GetId())
	}
	if now == nil || item.Status == Automatic || item.endsRefund {
		return
	}
	item.NewSequence = now.GetSequence()
	switch moved := amountOf(now); {
	case targetOf(old) > l.Shared && now.GetKind() == old.GetKind() && item.Status != LeftOut && !l.sameTarget(old, now):
		l.checkMisdirected(item, now)
	case item.Status == Check:
	case item.Status == LeftOut:
		item.set(Check, "it is to be left out, but the cluster has it again: reverse entry %d", now.GetSequence())
	case !sameKind(old, now) && !isPayment(old):
		item.set(Check, "entry %d has its id, but is of another kind", now.GetSequence())
	case !isPayment(old) && !l.sameTarget(old, now):
		item.set(Check, "entry %d has its id, but is about another account or entry: reverse that by hand, and enter this one", now.GetSequence())
	case isPayment(now) && isAnotherCharge(old, now):
		item.set(Check, "the processor has two charges for this top-up, %s and %s, and only the second is credited. If both were paid: %s",
			old.GetReference(), now.GetReference(), creditByHand(old))
	case hasAnotherPrice(old, now):
		item.set(Check, "entry %d has credited this top-up with another price, but the processor was paid for %s: correct that by hand",
			now.GetSequence(), activity.Plain.TopUp(old.GetTopUp(), old.GetScale()))
	case old.GetAllowance().GetProrate() && l.live.prorated[now.GetSequence()].String() != l.prorated(old).String():
		item.set(Check, "entry %d is prorated from its own time, and changed the credit by %s, not by %s: correct the difference by hand",
			now.GetSequence(), l.live.prorated[now.GetSequence()], l.prorated(old))
	case revokesWaiting(old) && !revokesWaiting(now) && moved != old.GetGrant().GetAmount() && !activity.IsRevokedInPart(old):
		item.set(Check, "its grant has started meanwhile, and entry %d took back only %s of %s: debit what the grant has paid by hand",
			now.GetSequence(), money(moved, old), money(old.GetGrant().GetAmount(), old))
	case moved != amountOf(old) && old.GetKind() != ballastv1.EntryKind_ENTRY_KIND_GRANT_REVOKED:
		item.set(Check, "entry %d has its id, but moved %s", now.GetSequence(), money(moved, old))
	case now.GetUncharged() != old.GetUncharged():
		item.set(Check, "entry %d has its id, but left %s uncharged", now.GetSequence(), money(now.GetUncharged(), old))
	case status == Applied && item.Status == Missing && l.spentSparedGrant(item, now):
		item.set(Check, "entry %d has drawn from a grant, but the original had not, perhaps because of no_grants: correct that by hand",
			now.GetSequence())
	case item.Status != Present:
		item.Status = status
	}
}

// revokesWaiting reports whether an entry revokes a grant that has not started.
func revokesWaiting(e *ballastv1.Entry) bool {
	return e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_GRANT_REVOKED && e.GetGrant().GetStartsAt() > e.GetLogTime()
}

// sameTarget reports whether an entry of the cluster is about the same thing as a dropped one. A
// caller that sends a reversal again names the old number, which may be another entry's.
func (l *Loss) sameTarget(old, now *ballastv1.Entry) bool {
	target := targetOf(old)
	if target > l.Shared {
		target = l.newSequence(target)
	}
	ofPeriod := l.oldEntry(targetOf(old)).GetKind() == ballastv1.EntryKind_ENTRY_KIND_ALLOWANCE_GRANTED // its new number is not known
	return (target == targetOf(now) || ofPeriod) && activity.AccountOf(old) == activity.AccountOf(now)
}

// targetOf returns the entry that an entry reverses or charges back, or 0.
func targetOf(e *ballastv1.Entry) uint64 {
	return cmp.Or(e.GetReversedSequence(), e.GetChargeback().GetPaymentSequence())
}
