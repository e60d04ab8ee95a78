package ledger

import (
	"slices"
	"sort"

	"github.com/ballastdb/ballast/fsm/page"
)

// dispute is the decoded record of what one chargeback took from one grant, or from the plain
// balance. chargeback.go explains it, and fsm/ledger/README.md has the table.
type dispute struct {
	account uint32
	grant   uint32 // slot + 1; 0: it is about a credit
	// sequence is the chargeback's entry, and payment that of the credit, grant or top-up. For
	// debt that a refund has brought back, payment is 0. So is sequence, unless a chargeback made
	// it.
	sequence, payment uint64
	taken
	// A write-off has a record too, and so has the debt that its reversal brings back: see
	// writeoff.go. These have neither a grant nor a payment, and writeOff is the write-off's entry.
	writeOff   int64
	writtenOff debtParts // what is still written off
}

// isWriteOff reports whether the record is that of a write-off.
func (v *dispute) isWriteOff() bool { return v.writeOff != 0 && uint64(v.writeOff) == v.sequence }

// isDisputed reports whether a chargeback has made the record's debt.
func (v *dispute) isDisputed() bool { return v.sequence != 0 && v.writeOff == 0 }

// taken is what a dispute has taken. The reversal of its chargeback clears it.
type taken struct {
	// money is the chargeback's amount. Only its first dispute has it.
	money int64
	// left, expired and debt are the credit: what was there or has come back since, what had
	// expired, and what is spent or held. breakage is what the expired credit was worth.
	left, expired, debt, breakage int64
	// waiting is the credit of a grant that had not started.
	waiting int64
	// from is where debt begins on the account's line of debts.
	from int64
	// backing is the cash that holds had set aside and lost.
	backing int64
	// repriced is the money that a rollover's paid credit lost beyond atFirstRate. Like a
	// rollover's breakage, it may be negative. For the payment's own grant, it is what the dispute
	// added to returns.ahead.
	repriced int64
}

// credit returns all credit that was taken.
func (v *taken) credit() int64 { return v.left + v.expired + v.debt + v.waiting }

func (v *dispute) numbers() [16]*int64 {
	numbers := [16]*int64{4: &v.money, 5: &v.left, 6: &v.expired, 7: &v.debt, 8: &v.breakage, 9: &v.from, 10: &v.waiting, 11: &v.backing}
	switch w := &v.writtenOff; {
	case v.grant != 0:
		numbers[11] = &v.repriced
	case v.payment == 0:
		numbers[4], numbers[6], numbers[8], numbers[10], numbers[11] = &w.other, &w.earned, &w.unpaid, &w.disputed, &v.writeOff
	}
	return numbers
}

func (v *dispute) decode(rec []byte) {
	v.account = le.Uint32(rec[8:])
	v.grant = le.Uint32(rec[12:])
	v.sequence = le.Uint64(rec[16:])
	v.payment = le.Uint64(rec[24:])
	getNumbers(rec, v.numbers())
}

func (v *dispute) encode(rec []byte) {
	le.PutUint32(rec[8:], v.account)
	le.PutUint32(rec[12:], v.grant)
	le.PutUint64(rec[16:], v.sequence)
	le.PutUint64(rec[24:], v.payment)
	putNumbers(rec, v.numbers())
}

// disputeTable is the table of disputes. Their records are never freed.
type disputeTable struct {
	table     *page.Table
	byAccount map[uint32][]uint32     // account's slot -> slots of its disputes, oldest first
	byKey     map[disputeKey][]uint32 // oldest first
	debts     map[uint32]stretches    // account's slot -> the debt that its chargebacks have made
}

// disputeKey names the disputes of an account that have the same value in a field.
type disputeKey struct {
	account uint32
	field   disputeField
	value   uint64
}

type disputeField uint8

const (
	disputeGrant disputeField = iota
	disputeSequence
	disputePayment
)

func (t *disputeTable) forgetDerived() {
	t.byAccount, t.byKey, t.debts = map[uint32][]uint32{}, map[disputeKey][]uint32{}, map[uint32]stretches{}
}

// index adds a new record to the derived indexes.
func (t *disputeTable) index(slot uint32, v *dispute) {
	t.byAccount[v.account] = append(t.byAccount[v.account], slot)
	for field, value := range [...]uint64{disputeGrant: uint64(v.grant), disputeSequence: v.sequence, disputePayment: v.payment} {
		key := disputeKey{v.account, disputeField(field), value}
		t.byKey[key] = append(t.byKey[key], slot)
	}
	t.countDebt(v, 1)
}

// countDebt adds a dispute's debt to debts, or takes it out if sign is -1.
func (t *disputeTable) countDebt(v *dispute, sign int64) {
	if v.isDisputed() && v.debt > 0 {
		t.debts[v.account] = t.debts[v.account].add(v.from, v.from+v.debt, sign)
	}
}

// owedBeyond returns how much of a chargeback's debt lies beyond a position on the line.
func (v *dispute) owedBeyond(paid int64) int64 {
	return max(0, v.from+v.debt-max(v.from, paid)) * int64(bit(v.isDisputed()))
}

func (t *disputeTable) at(slot uint32) (v dispute) {
	v.decode(t.table.Get(uint64(slot)))
	return v
}

// disputeDraft is the unit's working copy of a dispute.
type disputeDraft struct {
	dispute
	before  dispute
	slot    uint32 // set unless the dispute is created in this unit
	created bool
	draft   *grantDraft // its grant, if it is created in this unit
}

// isOn reports whether a chargeback's dispute took from a grant.
func (v *disputeDraft) isOn(g *grantDraft) bool { return v.payment != 0 && v.names(g) }

func (v *disputeDraft) names(g *grantDraft) bool {
	return v.draft == g || !g.created && v.grant == g.slot+1
}

// openDisputes opens some of an account's stored disputes. It returns them, followed by all that
// the unit has made for the account, so the caller must still select.
func (u *unit) openDisputes(t *accountDraft, slots []uint32) (list []*disputeDraft) {
	if len(slots) > 0 && u.disputeAt == nil {
		u.disputeAt = map[uint32]*disputeDraft{}
	}
	for _, slot := range slots {
		if u.disputeAt[slot] == nil {
			stored, v := u.state.disputes.at(slot), reuse(&u.disputes)
			*v = disputeDraft{dispute: stored, before: stored, slot: slot}
			u.disputeAt[slot] = v
		}
		list = append(list, u.disputeAt[slot])
	}
	return append(list, t.disputes...)
}

// disputesWith is openDisputes for those with a value in a field, oldest first.
func (u *unit) disputesWith(t *accountDraft, field disputeField, value uint64) []*disputeDraft {
	return u.openDisputes(t, u.state.disputes.byKey[disputeKey{t.slot, field, value}])
}

// disputesNaming is openDisputes for those that name a grant, oldest first.
func (u *unit) disputesNaming(g *grantDraft) []*disputeDraft {
	if g.created {
		return u.openDisputes(g.wallet.owner, nil)
	}
	return u.disputesWith(g.wallet.owner, disputeGrant, uint64(g.slot)+1)
}

// cashDisputesAfter is openDisputes for those of credits that are later than an entry, oldest
// first.
func (u *unit) cashDisputesAfter(t *accountDraft, sequence uint64) []*disputeDraft {
	slots := u.state.disputes.byKey[disputeKey{t.slot, disputeGrant, 0}]
	first := sort.Search(len(slots), func(i int) bool { return u.state.disputes.at(slots[i]).sequence > sequence })
	return u.openDisputes(t, slots[first:])
}

func (u *unit) hasDisputes(t *accountDraft) bool {
	return len(t.disputes) > 0 || len(u.state.disputes.byAccount[t.slot]) > 0
}

// addDispute adds a dispute of the unit's next entry. g is nil for a credit.
func (u *unit) addDispute(t *accountDraft, payment uint64, g *grantDraft) *disputeDraft {
	v := reuse(&u.disputes)
	*v = disputeDraft{account: t.slot, sequence: u.newestSequence() + 1, payment: payment, created: true, draft: g}
	t.disputes = append(t.disputes, v)
	return v
}

// disputesBy returns the disputes of the chargeback with this entry.
func (u *unit) disputesBy(t *accountDraft, sequence uint64) []*disputeDraft {
	return slices.DeleteFunc(u.disputesWith(t, disputeSequence, sequence), func(v *disputeDraft) bool { return v.sequence != sequence })
}

// sumTaken adds up the chosen disputes.
func sumTaken(disputes []*disputeDraft, chosen func(*disputeDraft) bool) (sum taken) {
	for _, v := range disputes {
		if chosen(v) {
			sum.money += v.money
			sum.left += v.left
			sum.expired += v.expired
			sum.debt += v.debt
			sum.breakage += v.breakage
			sum.waiting += v.waiting
		}
	}
	return sum
}

// chargedBack returns what chargebacks have taken of the payment with this entry.
func (u *unit) chargedBack(t *accountDraft, payment uint64) taken {
	return sumTaken(u.disputesWith(t, disputePayment, payment), func(v *disputeDraft) bool { return v.payment == payment })
}

// takenFrom returns what chargebacks have taken from a grant, whichever payment they were about.
func (u *unit) takenFrom(g *grantDraft) taken {
	return sumTaken(u.disputesNaming(g), func(v *disputeDraft) bool { return v.isOn(g) })
}

// commitDisputes writes back the unit's disputes. The grants must have their slots.
func (s *State) commitDisputes(u *unit) {
	t := &s.disputes
	for _, v := range u.disputes {
		switch {
		case v.created:
			if v.draft != nil {
				v.grant = v.draft.slot + 1
			}
			slot, rec := t.table.Append(s.index)
			v.encode(rec)
			t.table.End(slot, s.index)
			t.index(uint32(slot), &v.dispute)
		case v.dispute != v.before:
			v.encode(t.table.Begin(uint64(v.slot)))
			t.table.End(uint64(v.slot), s.index)
			t.countDebt(&v.before, -1)
			t.countDebt(&v.dispute, 1)
		}
	}
}

func (s *State) rebuildDisputes(pause *yielder) error {
	t := &s.disputes
	for slot := range uint32(t.table.Len()) {
		if err := pause.next(); err != nil {
			return err
		}
		v := t.at(slot)
		_, hasPrice := s.prices.slotOfGrant(v.grant - 1)
		least := min(v.money, v.left, v.expired, v.debt, v.from, v.waiting, v.backing, v.writtenOff.least())
		if uint64(v.account) >= s.accounts.Len() || v.grant != 0 && !hasPrice || least < 0 {
			return stateError("dispute %d has an amount below 0, or names an account or a grant that does not exist: %+v", slot, v)
		}
		t.index(slot, &v)
	}
	return nil
}
