package ledger

import (
	. "github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/page"
)

func (u *unit) evaluateSetLowBalance(r *request) {
	t := u.openOwnMoney(r)
	if t == nil {
		return
	}
	threshold := r.op.Amount
	ignoreHolds := r.op.GetTerms().IgnoreHolds && threshold != 0
	changed := threshold != u.thresholdOf(t) || ignoreHolds != (t.flags&flagLowIgnoresHolds != 0)
	if changed || !u.follows(sameTermsChangeNothing) {
		t.setFlag(flagLowIgnoresHolds, ignoreHolds)
		u.setLow(t, threshold)
	}
	u.acceptChange(r, EntryLowBalanceSet, t).describeThreshold(t, threshold)
}

func (e *entryDraft) describeThreshold(t *accountDraft, threshold int64) {
	d := e.describe()
	d.Threshold = threshold
	d.Available = t.available()
	if t.flags&flagLowIgnoresHolds != 0 {
		e.extend().Terms = &ignoringHolds
	}
}

var ignoringHolds = Terms{IgnoreHolds: true}

// watched returns the balance that a threshold is compared with. That is the available balance, or
// if the account has the given flag, what would be available without its holds.
func (a *account) watched(ignoresHolds uint32) int64 {
	if a.flags&ignoresHolds == 0 {
		return a.available()
	}
	return saturatingSub(a.posted, a.floor)
}

// lowBalanceTable is the table of low-balance thresholds. An account gets a record with its first
// threshold and keeps it forever. Layout of a record, which is lowBytes long: index 8 | threshold
// 8, 0: none | slot of the account 4 | 0.
//
// Whether an account is low is not stored: it follows from its balance and its threshold. The unit
// that takes an account across its threshold adds an entry about it, so that a reader of the
// entries needs no other source.
type lowBalanceTable struct {
	table  *page.Table
	byUser *page.Index // by the account's slot
}

func (b *lowBalanceTable) forgetDerived() { b.byUser = page.NewIndex() }

// lowDraft is a threshold that the unit sets.
type lowDraft struct {
	account   uint32
	threshold int64
}

func keyOfSlot(slot uint32) (b [4]byte) {
	le.PutUint32(b[:], slot)
	return b
}

// find returns an account's record.
func (b *lowBalanceTable) find(account uint32) (slot uint64, ok bool) {
	key := keyOfSlot(account)
	return b.byUser.Find(b.byUser.Hash(key[:]), func(locator uint64) bool {
		return le.Uint32(b.table.Get(locator)[16:]) == account
	})
}

// threshold returns an account's threshold, or 0 if it has none.
func (b *lowBalanceTable) threshold(account uint32) int64 {
	slot, ok := b.find(account)
	if !ok {
		return 0
	}
	return i64(b.table.Get(slot)[8:])
}

// setLow sets an account's threshold; 0 removes it.
func (u *unit) setLow(t *accountDraft, threshold int64) {
	t.setFlag(flagLowBalance, threshold != 0)
	if t.low == nil {
		t.low = reuse(&u.lows)
	}
	*t.low = lowDraft{account: t.slot, threshold: threshold}
}

// thresholdOf returns an account's threshold, or 0 if it has none.
func (u *unit) thresholdOf(t *accountDraft) int64 {
	if t.low != nil {
		return t.low.threshold
	}
	return u.state.low.threshold(t.slot)
}

// noticeLows checks every account that the unit has changed.
func (u *unit) noticeLows() {
	for _, t := range u.accounts {
		if t.flags&flagLowBalance == 0 && t.low == nil {
			continue
		}
		if changed := u.hasChanged(t) || t.backlog().begun; changed && !u.state.onStandby(t) {
			u.noticeLow(t)
		}
	}
}

// noticeLow adds an entry if the unit leaves an account below its threshold, and the account was
// not below it before or the unit set the threshold. It also adds an entry if the account was low
// and is not any more. What happens in between does not count.
func (u *unit) noticeLow(t *accountDraft) {
	threshold := u.thresholdOf(t)
	oldThreshold := threshold
	if t.low != nil {
		oldThreshold = u.state.low.threshold(t.slot)
	}
	wasLow := u.state.wasLow(t, oldThreshold)
	switch isLow := t.general().isLow(threshold); {
	case isLow && (!wasLow || t.low != nil):
		u.addNotice(t, EntryLowBalance).describeThreshold(t, threshold)
	case wasLow && !isLow && u.follows(recoveriesAreReported):
		u.addNotice(t, EntryBalanceRecovered).describeThreshold(t, threshold)
	}
}

// isLow reports whether an account is below a low-balance threshold; 0 is no threshold.
func (a *account) isLow(threshold int64) bool {
	return threshold != 0 && a.watched(flagLowIgnoresHolds) < threshold
}

func (s *State) commitLows(u *unit) {
	b := &s.low
	for _, d := range u.lows {
		slot, ok := b.find(d.account)
		var rec []byte
		if ok {
			rec = b.table.Begin(slot)
		} else {
			slot, rec = b.table.Append(s.index)
			le.PutUint32(rec[16:], d.account)
			key := keyOfSlot(d.account)
			b.byUser.Insert(b.byUser.Hash(key[:]), slot)
		}
		putI64(rec[8:], d.threshold)
		b.table.End(slot, s.index)
	}
}

func (s *State) rebuildLows(pause *yielder) error {
	b := &s.low
	for slot := range b.table.Len() {
		if err := pause.next(); err != nil {
			return err
		}
		rec := b.table.Get(slot)
		account, threshold := le.Uint32(rec[16:]), i64(rec[8:])
		if _, twice := b.find(account); twice || uint64(account) >= s.accounts.Len() || threshold < 0 {
			return stateError("low-balance record %d (threshold %d, account %d) is a duplicate, is negative, or names none of the %d accounts",
				slot, threshold, account, s.accounts.Len())
		}
		key := keyOfSlot(account)
		b.byUser.Insert(b.byUser.Hash(key[:]), slot)
	}
	return nil
}
