package dropped

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/opid"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// heartbeat is how soon a follower that was behind says that it has caught up.
const heartbeat = 100 * time.Millisecond

// ownPrefix begins the ids of the operations that no caller had sent.
const ownPrefix = opid.Restored

// live has the cluster's entries since the restore that concern the dropped ones.
type live struct {
	client *client.Client
	at     client.Position
	// dropped has the old sequence number of each dropped operation.
	dropped map[string]uint64
	// operations has the first entry of each dropped operation, and of those with ownPrefix.
	operations map[string]*ballastv1.Entry
	// topUps has the newest entry of each top-up.
	topUps map[string]*ballastv1.Entry
	// settings has the newest entry of each setting, except those with ownPrefix.
	settings map[setting]*ballastv1.Entry
	// finalDeclines has the newest final decline of each account, except those with ownPrefix.
	finalDeclines map[string]*ballastv1.Entry
	// labels has the labels that have changed.
	labels map[label]labelChange
	// expired has the end of each grant that has lost money then, and carried what each has rolled
	// over.
	expired, carried map[string]int64
	// lapses has those grants by account.
	lapses map[string][]Lapse
	// stoodIn has what stand-ins have paid, by standInsOf. openStandIns has those that have not
	// ended.
	stoodIn      map[string]int64
	openStandIns map[string]bool
	// captures and endedHolds are about the dropped holds.
	captures   map[string][]*ballastv1.Entry
	endedHolds map[string]bool
	// refunded has the sum of each entry's reversals.
	refunded map[uint64]int64
	// reversedAnew has the entries that a caller has reversed under an id that was not dropped.
	reversedAnew map[uint64]bool
	// takenBack has the callers' new reversals and chargebacks of entries after shared.
	takenBack []*ballastv1.Entry
	shared    uint64
	// prorated has what each change of an allowance has moved. prorating is such a
	// change while its entries are read.
	prorated  map[uint64]*proration
	prorating *proration
	// standby says of each ledger whether it is on standby.
	standby map[string]bool
	// time is the log time of the newest entry.
	time int64
}

// setting is something about an account of which only the newest entry counts.
type setting struct {
	kind               ballastv1.EntryKind
	account, allowance string
	codes              string // of a list of caps
}

func settingOf(e *ballastv1.Entry) setting {
	return setting{e.GetKind(), e.GetCreditAccount(), e.GetAllowance().GetName(), fmt.Sprint(e.GetOnlyNumbers())}
}

func newLive(c *client.Client, after uint64, items []*Item) *live {
	l := &live{
		client: c, at: client.Position{Sequence: after}, operations: map[string]*ballastv1.Entry{}, topUps: map[string]*ballastv1.Entry{},
		dropped: map[string]uint64{}, settings: map[setting]*ballastv1.Entry{}, expired: map[string]int64{}, carried: map[string]int64{},
		stoodIn: map[string]int64{}, openStandIns: map[string]bool{}, captures: map[string][]*ballastv1.Entry{}, endedHolds: map[string]bool{},
		refunded: map[uint64]int64{}, prorated: map[uint64]*proration{}, shared: after, lapses: map[string][]Lapse{},
		labels: map[label]labelChange{}, finalDeclines: map[string]*ballastv1.Entry{}, standby: map[string]bool{},
		reversedAnew: map[uint64]bool{},
	}
	for _, item := range slices.Backward(items) {
		l.dropped[item.Entry.GetOperationId()] = item.Entry.GetSequence()
	}
	return l
}

// catchUp reads all that the cluster has acknowledged.
func (l *live) catchUp(ctx context.Context) error {
	committed, err := l.client.CommittedIndex(ctx)
	if err != nil {
		return err
	}
	for part, err := range l.client.Watch(ctx, client.From(l.at), client.WithHeartbeat(heartbeat)) {
		if err != nil {
			return err
		}
		for _, e := range part.GetEntries() {
			l.see(e)
		}
		l.at = client.PositionOf(part)
		if part.GetIndex() >= committed && part.GetSequence() >= part.GetNewestSequence() {
			break
		}
	}
	return nil
}

func (l *live) see(e *ballastv1.Entry) {
	if id := e.GetTopUp().GetId(); id != "" {
		l.topUps[id] = e
	}
	id := e.GetOperationId()
	own := strings.HasPrefix(id, ownPrefix)
	_, dropped := l.dropped[id]
	if l.operations[id] == nil && isAsked(e) && (dropped || own) {
		l.operations[id] = e
	}
	if targetOf(e) > l.shared && !dropped && !own {
		l.takenBack = append(l.takenBack, e)
	}
	if e.GetTopUp().GetFinal() && !own {
		l.finalDeclines[e.GetCreditAccount()] = e
	}
	if e.GetFreeze() != nil && limits.StandbyLedger(e.GetCreditAccount()) != "" {
		l.standby[e.GetLedger()] = e.GetFreeze().GetFrozen()
	}
	l.time = e.GetLogTime()
	l.seeHold(e)
	l.seeLapse(e, dropped || own)
	l.seeStandIn(e)
	l.seeProrating(e)
	l.seeLabels(e)
	if !own && opinfo.OfEntry(e.GetKind()).Setting && !opinfo.AppliedElsewhere(e) {
		l.settings[settingOf(e)] = e
	}
	switch e.GetKind() {
	case ballastv1.EntryKind_ENTRY_KIND_GRANT_EXPIRED:
		grant := e.GetGrant() // a refund to an ended grant expires too
		l.expired[grant.GetId()] = cmp.Or(l.expired[grant.GetId()], grant.GetExpiresAt(), e.GetLogTime())
	case ballastv1.EntryKind_ENTRY_KIND_REVERSAL:
		l.refunded[e.GetReversedSequence()] += e.GetAmount()
		if !dropped && !own {
			l.reversedAnew[e.GetReversedSequence()] = true
		}
	case ballastv1.EntryKind_ENTRY_KIND_GRANT_CARRIED:
		for _, part := range e.GetParts() {
			l.carried[part.GetGrant()] += part.GetAmount()
		}
	}
}

func (l *live) seeHold(e *ballastv1.Entry) {
	id := e.GetHold().GetId()
	if _, dropped := l.dropped[id]; !dropped {
		return
	}
	l.endedHolds[id] = e.GetHold().GetEnded()
	if e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_HOLD_CAPTURED {
		l.captures[id] = append(l.captures[id], e)
	}
}

func (l *live) seeProrating(e *ballastv1.Entry) {
	switch {
	case l.prorating != nil && l.prorating.add(e):
	case e.GetAllowance().GetProrate():
		l.prorating = newProration(e)
		l.prorated[e.GetSequence()] = l.prorating
	default:
		l.prorating = nil
	}
}

// seeStandIn counts what a stand-in has paid: all but what was left when it ended.
func (l *live) seeStandIn(e *ballastv1.Entry) {
	id := e.GetGrant().GetId()
	rest, isStandIn := strings.CutPrefix(id, opid.StandIn)
	if !isStandIn {
		return
	}
	hash, _, _ := strings.Cut(rest, "-")
	if e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_GRANT_CREATED {
		l.stoodIn[opid.StandIn+hash] += e.GetAmount()
		l.openStandIns[id] = true
	} else if l.openStandIns[id] {
		l.stoodIn[opid.StandIn+hash] -= e.GetAmount()
		delete(l.openStandIns, id)
	}
}

// credit returns the entry that has credited a top-up's payment, or nil.
func (l *live) credit(topUp string) *ballastv1.Entry {
	own := l.operations[ownPrefix+topUp]
	if e := l.topUps[topUp]; own == nil && isPayment(e) {
		return e
	}
	return own
}

func money(units int64, in *ballastv1.Entry) string { return amount.Format(units, in.GetScale()) }
