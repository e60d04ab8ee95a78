package ledger

import (
	"fmt"
	"math/big"

	. "github.com/ballastdb/ballast/fsm/format"
)

// replica follows accounts and grants by their entries alone, as a reader of the feed does.
type replica struct {
	accounts map[uint32]*replicaAccount
	grants   map[uint64]*GrantChange // by first entry
	ids      map[string]bool         // of grants
	// logTime is that of the newest entry. No later entry may count from before writtenThrough.
	logTime, writtenThrough int64
}

type replicaAccount struct {
	system       bool
	posted       big.Int
	held, since  int64
	last         uint64
	alerts, lows int
}

func newReplica() *replica {
	return &replica{accounts: map[uint32]*replicaAccount{}, grants: map[uint64]*GrantChange{}, ids: map[string]bool{}}
}

func (p *replica) follow(e *Entry) error {
	if e.Time != p.logTime {
		p.logTime, p.writtenThrough = e.Time, max(p.writtenThrough, e.EffectiveTime())
	}
	if e.EffectiveTime() < p.writtenThrough || e.EffectiveTime() > e.Time {
		return fmt.Errorf("it counts from %d, and the journal was complete before %d", e.EffectiveTime(), p.writtenThrough)
	}
	switch e.Kind {
	case EntryLedgerCreated:
		p.accounts[e.CreditSlot], p.accounts[e.CreditSlot+1] = &replicaAccount{system: true}, &replicaAccount{system: true}
		return nil
	case EntryAccountCreated:
		p.accounts[e.CreditSlot] = &replicaAccount{system: e.Name[0] == SystemPrefix}
	case EntryHoldCreated:
		p.accounts[e.CreditSlot].held += e.Remaining
	case EntryHoldCaptured:
		p.accounts[e.DebitSlot].held -= e.Amount + e.Released
	case EntryHoldVoided, EntryHoldExpired:
		p.accounts[e.CreditSlot].held -= e.Released
	case EntryCapAlert:
		p.accounts[e.CreditSlot].alerts++
	case EntryLowBalance:
		p.accounts[e.CreditSlot].lows++
	}
	slots := []uint32{e.CreditSlot}
	if e.HasDebit {
		slots = append(slots, e.DebitSlot)
	}
	for _, l := range e.More().Levels {
		slots = append(slots, l.Slot)
	}
	for i, slot := range slots {
		a := p.accounts[slot]
		a.posted.Add(&a.posted, big.NewInt(e.ChangeOf(slot)))
		switch previous, _ := e.Previous(slot); {
		case previous != a.last && a.last != 0:
			return fmt.Errorf("account %d: the previous entry is %d, not %d", slot, a.last, previous)
		case a.posted.Cmp(big.NewInt([]int64{e.CreditPosted, e.DebitPosted * int64(bit(e.HasDebit)), 0, 0, 0}[i])) != 0:
			return fmt.Errorf("account %d: the entries add up to %s", slot, &a.posted)
		case !a.system && e.EffectiveTime() < a.since:
			return fmt.Errorf("account %d: an earlier entry counts from %d", slot, a.since)
		}
		a.last, a.since = e.Sequence, e.EffectiveTime()
	}
	return p.followGrants(e)
}

func (p *replica) followGrants(e *Entry) error {
	for _, part := range e.More().Parts {
		g, n := p.grants[part.First], part.Amount
		switch {
		case part.Released:
			g.Left, g.Held = g.Left+n, g.Held-n
		case e.Kind == EntryHoldCreated:
			g.Left, g.Held = g.Left-n, g.Held+n
		case e.Kind == EntryHoldCaptured:
			g.Held -= n
		case e.Kind == EntryReversal:
			g.Left += n
		default:
			g.Left -= n
		}
		badAmount := n == 0 && !part.ChargedBack || n < 0 && e.Kind != EntryDebtPaid
		if badAmount || g.Left != part.Left || g.Held != part.Held || string(g.ID) != string(part.Grant) || g.Free != part.Free {
			return fmt.Errorf("it has the part %+v, and the entries make the grant %+v", part, *g)
		}
	}
	c := e.More().Grant
	if c == nil {
		return nil
	}
	g, known := p.grants[c.First]
	switch {
	case !known && (c.First != e.Sequence || p.ids[string(c.ID)]):
		return fmt.Errorf("grant %s is made twice, or not by its first entry", c.ID)
	case !known:
		p.grants[c.First], p.ids[string(c.ID)] = new(*c), true
	case e.Kind == EntryGrantExpired && g.Left > e.Amount && e.CreditPosted == never: // see expireGrants
		g.Left = 0
	case g.Left-e.Amount != c.Left || g.Held != c.Held:
		return fmt.Errorf("it has the grant %+v, which was %+v", *c, *g)
	default:
		g.Left = c.Left
	}
	return nil
}
