package dropped

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/limits"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// This file brings back the top-ups of the old history.
//
// A restored policy makes the same ids again. If the cluster has a dropped top-up open with its old
// amount and price, it is the same charge, and is settled. Otherwise its payment becomes a credit
// of its own. The policy is then removed and set again in the same request, which gives it other
// ids, and cancels a top-up that it has opened for the same use.

// endTopUp gives a dropped top-up its outcome: that of its entry, which is succeeded, declined or
// unknown.
func (a *applier) endTopUp(ctx context.Context, item *Item) error {
	if err := a.sync(ctx); err != nil {
		return err
	}
	old := item.Entry.GetTopUp()
	now, err := a.client.GetTopUp(ctx, old.GetId())
	if err != nil && !errors.Is(err, client.ErrUnknownTopUp) {
		return err
	}
	open := now.GetState() == ballastv1.TopUpState_TOP_UP_STATE_OPEN
	ended := now != nil && !open || a.live.topUps[old.GetId()].GetTopUp().GetEnded()
	// A worker may have settled it since the entries were read.
	credited := a.live.credit(old.GetId()) != nil || now.GetState() == ballastv1.TopUpState_TOP_UP_STATE_SUCCEEDED
	isAboutAnotherCard := (isDecline(item.Entry) || a.deadCards[old.GetId()]) && !a.isCardOf(item, now.GetPaymentReference())
	wasCancelled := a.live.topUps[old.GetId()].GetKind() == ballastv1.EntryKind_ENTRY_KIND_TOP_UP_CANCELLED
	switch {
	case open && foundNoCharge(item.Entry) && !a.wouldCancel(item.Entry, now): // a decline would blame the card
		return nil
	case open && now.GetAmount() == old.GetAmount() && samePrice(now, old) && !credited && !isAboutAnotherCard:
		return a.settle(ctx, item, now)
	case open && now.GetLease() > 0:
		item.set(Check, "a worker has leased this top-up again, for %s: see docs/guides/topup-worker.md#after-a-restore",
			activity.Plain.TopUp(now, now.GetScale()))
		return nil
	case wasCancelled && a.killsCard(item): // the cluster has not heard of the final decline
	case ended && (credited || !isPayment(item.Entry)): // its id is used up
		return nil
	}
	return a.replace(ctx, item, isPayment(item.Entry) && !credited)
}

// settle ends a top-up that the cluster has open. If its outcome is unknown, workers find it out.
func (a *applier) settle(ctx context.Context, item *Item, now *ballastv1.TopUpRecord) error {
	outcome, owner := ballastv1.TopUpOutcome_TOP_UP_OUTCOME_DECLINED, (*Item)(nil)
	switch item.Entry.GetKind() {
	case ballastv1.EntryKind_ENTRY_KIND_TOP_UP_SUCCEEDED:
		outcome = ballastv1.TopUpOutcome_TOP_UP_OUTCOME_SUCCEEDED
		owner = item
	case ballastv1.EntryKind_ENTRY_KIND_TOP_UP_UNKNOWN:
		item.set(Present, "it is open, and a worker looks it up before it charges")
		if now.GetLease() > 0 {
			return nil
		}
		return a.send(ctx, []*Item{item}, ownLease(now))
	}
	settlement := client.Settlement{Outcome: outcome, Final: item.Entry.GetTopUp().GetFinal(), Reason: item.Entry.GetTopUp().GetReason()}
	if now.GetLease() == 1 && a.live.operations[ownLease(now).GetId()] != nil { // it may still run
		settlement.Lease = 1
	}
	var group []*ballastv1.Operation
	if a.needsLastLookup(item.Entry, now) {
		lease := ownLease(now)
		lease.Id = ownPrefix + "lookup-" + now.GetId()
		lease.Linked = true
		group = append(group, lease)
		settlement.Lease = now.GetLease() + 1
	}
	op := client.NewSettleTopUp(now.GetId(), settlement, client.WithReference(item.Entry.GetReference()))
	op.Id = ownPrefix + "settle-" + now.GetId()
	group = append(group, op)
	return a.send(ctx, slices.Repeat([]*Item{owner}, len(group)), group...)
}

// needsLastLookup reports whether a decline that started no wait needs a lease before it. A top-up
// learns of a stop only from a lease, and the restore may have dropped those leases. Before
// charge_by, the decline of a lease's holder would leave the top-up open.
func (a *applier) needsLastLookup(e *ballastv1.Entry, now *ballastv1.TopUpRecord) bool {
	return isDecline(e) && !startedWait(e) && a.now() >= max(now.GetChargeBy(), now.GetLeasedUntil())
}

// wouldCancel reports whether the settlement of a dropped entry would meet a lease for lookup only.
func (a *applier) wouldCancel(e *ballastv1.Entry, now *ballastv1.TopUpRecord) bool {
	return now.GetLookupOnly() || a.needsLastLookup(e, now)
}

// ownLease returns a short lease under which nothing is charged. Once a top-up was leased, nothing
// cancels it, and a worker looks its charge up first.
func ownLease(t *ballastv1.TopUpRecord) *ballastv1.Operation {
	lease := &ballastv1.LeaseTopUp{TopUp: t.GetId(), Timeout: int64(time.Second), Priced: t.GetPrice() != 0}
	return &ballastv1.Operation{Id: ownPrefix + "lease-" + t.GetId(), Kind: &ballastv1.Operation_LeaseTopUp{LeaseTopUp: lease}}
}

// isFirstLeaseOfOpenTopUp reports whether an entry is the first lease of a top-up that was still
// open at the old history's end.
func (a *applier) isFirstLeaseOfOpenTopUp(e *ballastv1.Entry) bool {
	if e.GetKind() != ballastv1.EntryKind_ENTRY_KIND_TOP_UP_LEASED || e.GetTopUp().GetLease() != 1 {
		return false
	}
	if a.openAtEnd == nil {
		a.openAtEnd = map[string]bool{}
		for _, card := range a.Old.Cards {
			for _, charge := range card.Charges {
				a.openAtEnd[charge.ID] = charge.Open
			}
		}
	}
	return a.openAtEnd[e.GetTopUp().GetId()]
}

// keepOpen leases a top-up that the cluster has opened again. A dropped stop would otherwise cancel
// it, although the processor may still complete its charge, or its final decline follows.
func (a *applier) keepOpen(ctx context.Context, item *Item) error {
	if err := a.sync(ctx); err != nil {
		return err
	}
	old := item.Entry.GetTopUp()
	now, err := a.client.GetTopUp(ctx, old.GetId())
	if err != nil && !errors.Is(err, client.ErrUnknownTopUp) {
		return err
	}
	isUnleased := now.GetState() == ballastv1.TopUpState_TOP_UP_STATE_OPEN && now.GetLease() == 0
	if !isUnleased || now.GetAmount() != old.GetAmount() || !samePrice(now, old) || a.live.credit(old.GetId()) != nil {
		return nil
	}
	if a.deadCards[old.GetId()] && !a.isCardOf(item, now.GetPaymentReference()) {
		return nil
	}
	return a.send(ctx, []*Item{nil}, ownLease(now))
}

// replace makes sure that a dropped top-up's id never comes again, and credits its payment if
// asked.
func (a *applier) replace(ctx context.Context, item *Item, credit bool) error {
	id, account := item.Entry.GetTopUp().GetId(), item.Entry.GetCreditAccount()
	if a.live.standby[item.Entry.GetLedger()] {
		return nil
	}
	policy, err := a.client.GetTopUpPolicy(ctx, account)
	if err != nil && !errors.Is(err, client.ErrNoTopUpPolicy) {
		return err
	}
	terms := asSent(policy.GetPolicy())
	if credit {
		a.replaced[id] = true
		ops := creditFor(item.Entry, terms)
		if err := a.send(ctx, slices.Repeat([]*Item{item}, len(ops)), ops...); err != nil {
			return err
		}
	}
	// A policy that is off or paused gets other ids when it is set or resumed.
	if terms == nil || terms.GetOff() || policy.GetPaused() {
		a.noteLostFinalDecline(item, policy)
		return nil
	}
	repeats := startedWait(item.Entry) && !a.hasNewTerms(account) && !policy.GetFinalDecline() || a.lacksFinalDecline(item, policy)
	renews := a.live.operations[ownPrefix+"on-"+id] == nil
	if renews {
		terms.Resume = isPayment(item.Entry) && !policy.GetFinalDecline() // a success ends the row of declines
		group := renewal(id, terms)
		if repeats && a.needsFreshCount(item, policy) {
			group = append(renewal("count-"+id, withAnotherCount(terms)), group...)
			group[1].Linked = true
		}
		if err := a.send(ctx, slices.Repeat([]*Item{item}, len(group)), group...); err != nil {
			return err
		}
	}
	if repeats {
		return a.declineSuccessor(ctx, item, renews)
	}
	return nil
}

// withAnotherCount returns the terms with which a renewal takes a card's declines out of the count.
// Any other window does that.
func withAnotherCount(terms *ballastv1.SetTopUpPolicy) *ballastv1.SetTopUpPolicy {
	terms = proto.CloneOf(terms)
	if terms.CountCap.Window--; terms.CountCap.Window < limits.MinCapWindow {
		terms.CountCap.Window += 2
	}
	return terms
}

// startedWait reports whether an entry is a decline that has counted against its policy's card.
// One that a stop has caused, or that was of an earlier card, has not. One that only the processor
// knows has no sequence number, and counts.
func startedWait(e *ballastv1.Entry) bool {
	counts := e.GetTopUp().GetUntil() != 0 || e.GetSequence() == 0
	return e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_TOP_UP_DECLINED && counts
}

// renewal returns the group that removes a policy and sets it again.
func renewal(id string, terms *ballastv1.SetTopUpPolicy) []*ballastv1.Operation {
	off := client.NewRemoveTopUpPolicy(terms.GetAccount(), client.ID(ownPrefix+"off-"+id))
	off.Linked = true
	return []*ballastv1.Operation{off, {Id: ownPrefix + "on-" + id, Kind: &ballastv1.Operation_SetTopUpPolicy{SetTopUpPolicy: terms}}}
}

// hasNewTerms reports whether an account's policy was set after the restore. The card may then be
// another one.
func (a *applier) hasNewTerms(account string) bool {
	terms := a.live.settings[settingOf(&ballastv1.Entry{Kind: ballastv1.EntryKind_ENTRY_KIND_TOP_UP_POLICY_SET, CreditAccount: account})]
	return terms != nil && a.live.dropped[terms.GetOperationId()] == 0
}

// needsFreshCount reports whether the policy's cap on the count must be emptied before a decline is
// repeated. Declines that were days apart now come at once, so the cap would stop them. It is also
// emptied while enough declines follow to fill it, so that the last ones all count against it.
func (a *applier) needsFreshCount(item *Item, policy *ballastv1.GetTopUpPolicyResponse) bool {
	limit := policy.GetPolicy().GetCountCap().GetLimit()
	switch policy.GetHeldBack() {
	case ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_UNUSED, ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_BACK_OFF,
		ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_COUNT_CAP:
		return limit > 0 && (policy.GetCounted() >= limit || a.declinesFrom(item) >= limit)
	}
	return false
}

// declinesFrom counts the dropped declines of an item's account, from that item on.
func (a *applier) declinesFrom(item *Item) (n int64) {
	for _, later := range a.Items[slices.Index(a.Items, item):] {
		if e := later.Entry; startedWait(e) && e.GetCreditAccount() == item.Entry.GetCreditAccount() {
			n++
		}
	}
	return n
}

// declineSuccessor gives a dropped decline to the top-up that the renewed policy has opened in its
// place. So the decline counts, and the card is left alone for as long as in the old history.
// renewed is false if an earlier run has renewed the policy.
func (a *applier) declineSuccessor(ctx context.Context, item *Item, renewed bool) error {
	if err := a.sync(ctx); err != nil {
		return err
	}
	on := a.live.operations[ownPrefix+"on-"+item.Entry.GetTopUp().GetId()]
	if on == nil {
		return nil
	}
	policy, err := a.client.GetTopUpPolicy(ctx, item.Entry.GetCreditAccount())
	if renewed && policy.GetHeldBack() != ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_UNSPECIFIED {
		item.set(Check, "this decline could not be counted, and the card's wait has ended: ballast topup policy %s says what still "+
			"holds the next try back", activity.ShellWord(item.Entry.GetCreditAccount()))
	}
	if err != nil || policy.GetOpenTopUp() == "" {
		if renewed {
			a.noteLostFinalDecline(item, policy)
		}
		return err
	}
	next, err := a.client.GetTopUp(ctx, policy.GetOpenTopUp())
	// Only the cancellation of an older top-up can stand between the two entries.
	if err != nil || next.GetLease() > 0 || next.GetCreated() != on.GetLogTime() || next.GetFirstSequence() > on.GetSequence()+2 {
		return err
	}
	return a.settle(ctx, item, next)
}

// creditFor returns the group that credits a payment as its top-up did, or would have done by the
// terms of its policy.
func creditFor(e *ballastv1.Entry, terms *ballastv1.SetTopUpPolicy) (group []*ballastv1.Operation) {
	account, source, lifetime := e.GetCreditAccount(), e.GetDebitAccount(), int64(0)
	if e.GetSequence() == 0 {
		source = terms.GetSourceAccount()
		lifetime = terms.GetExpiresIn()
	} else if end := e.GetGrant().GetExpiresAt(); end != 0 {
		lifetime = end - e.GetLogTime()
	}
	op := client.NewCredit(account, e.GetAmount())
	switch paid, hasSource := e.GetTopUp(), source != "" && !activity.IsSystem(source); {
	case paid.GetPrice() != 0:
		op.Kind = &ballastv1.Operation_CreateGrant{CreateGrant: &ballastv1.CreateGrant{
			Account: account, Amount: e.GetAmount(), ExpiresIn: lifetime, Price: paid.Price, Currency: paid.GetCurrency(),
		}}
	case lifetime > 0:
		if hasSource { // a grant comes from the ledger's own account
			debit := client.NewDebit(source, e.GetAmount(), client.ID(ownPrefix+"source-"+e.GetTopUp().GetId()))
			debit.Linked = true
			group = append(group, debit)
		}
		grant := &ballastv1.CreateGrant{Account: account, Amount: e.GetAmount(), ExpiresIn: lifetime}
		op.Kind = &ballastv1.Operation_CreateGrant{CreateGrant: grant}
	case hasSource:
		op = client.NewTransfer(source, account, e.GetAmount())
	}
	op.Id = ownPrefix + e.GetTopUp().GetId()
	op.Reference = e.GetReference()
	return append(group, op)
}

// asSent returns a policy that was read in the form in which it is set.
func asSent(policy *ballastv1.SetTopUpPolicy) *ballastv1.SetTopUpPolicy {
	if activity.IsSystem(policy.GetSourceAccount()) {
		policy = proto.CloneOf(policy)
		policy.SourceAccount = ""
	}
	return policy
}

// gotDefaultCount reports whether an operation states no limit for a policy, although the entry of
// its item has the default one. item may be nil.
func gotDefaultCount(op *ballastv1.Operation, item *Item) bool {
	sent := op.GetSetTopUpPolicy()
	if sent == nil || item == nil || sent.GetCountCap() != nil {
		return false
	}
	terms := item.Entry.GetTopUpPolicy()
	if amount := terms.GetAmount(); sent.GetMerge() && amount != 0 && (terms.GetThreshold()-1)/amount >= limits.TopUpsInARow {
		return false // no merge gives such small amounts the default, so it has kept a count
	}
	count := terms.GetCountCap()
	return count.GetLimit() == limits.DefaultTopUpCount && count.GetWindow() == int64(limits.DefaultTopUpWindow)
}

// grantID returns the id that a grant of the old history has in the cluster. It differs for one
// that a top-up had bought, if that payment became a grant of its own.
func (a *applier) grantID(old string) string {
	if a.replaced[old] || a.live.operations[ownPrefix+old] != nil {
		return ownPrefix + old
	}
	return old
}

// stopCharging removes the policy of an account if an item takes back a payment that became a
// credit of its own. Taking back a top-up pauses the policy, but taking back a credit does not.
func (a *applier) stopCharging(ctx context.Context, item *Item) error {
	topUp := cmp.Or(a.oldEntry(item.Entry.GetReversedSequence()).GetTopUp().GetId(), item.Operation.GetRevokeGrant().GetGrant())
	if topUp == "" || a.grantID(topUp) == topUp {
		return nil
	}
	account := activity.AccountOf(item.Entry)
	item.set(Check, "it takes a payment back, so the account's top-up policy is removed: set it again to charge the card")
	return a.send(ctx, []*Item{nil}, client.NewRemoveTopUpPolicy(account, client.ID(ownPrefix+"stop-"+topUp)))
}

// checkCreditedOnce notices a worker that has got a payment's top-up while it became a credit.
func (l *Loss) checkCreditedOnce(item *Item) {
	id := item.Entry.GetTopUp().GetId()
	own, again := l.live.operations[ownPrefix+id], l.live.topUps[id]
	if !isPayment(item.Entry) || own == nil || again == nil {
		return
	}
	if isPayment(again) && !isAnotherCharge(item.Entry, again) || !again.GetTopUp().GetEnded() {
		item.set(Check, "a worker has taken this top-up too, so it is credited twice: reverse entry %d", own.GetSequence())
	}
}

// isAnotherCharge reports whether the processor gave two payments of one top-up different ids. That
// happens if a worker ran before Apply, and the processor had forgotten the key.
func isAnotherCharge(old, now *ballastv1.Entry) bool {
	return old.GetReference() != "" && now.GetReference() != "" && old.GetReference() != now.GetReference()
}

func samePrice(a, b activity.TopUp) bool {
	return a.GetPrice() == b.GetPrice() && a.GetCurrency() == b.GetCurrency()
}

// creditByHand returns the command that credits a top-up's payment so that Apply recognises it.
func creditByHand(e *ballastv1.Entry) string {
	t := e.GetTopUp()
	id := activity.ShellWord(ownPrefix + t.GetId())
	if t.GetPrice() == 0 {
		return fmt.Sprintf("ballast credit ACCOUNT AMOUNT --id %s", id)
	}
	price := strings.Replace(activity.Plain.Money(t.GetPrice(), t.GetCurrency(), e.GetScale()), " ", " --currency ", 1)
	return fmt.Sprintf("ballast grant create ACCOUNT %s --price %s --id %s", money(t.GetAmount(), e), price, id)
}

// hasAnotherPrice reports whether the entry that has credited a dropped payment has booked another
// price than the card was charged.
func hasAnotherPrice(old, now *ballastv1.Entry) bool {
	price, currency := activity.SoldFor(now)
	return isPayment(old) && (price != old.GetTopUp().GetPrice() || currency != old.GetTopUp().GetCurrency())
}
