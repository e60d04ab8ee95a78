package ledger

import (
	"bytes"
	"slices"

	. "github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/page"
)

// The allowance without a name lies in the wallet's record. Any other has a record of its own,
// which begins like a wallet's. The one without a name gets such a record too, if it has extras.
// fsm/ledger/README.md has the table.

// allowanceExtras is what a wallet's record has no room for.
type allowanceExtras struct {
	name allowanceName
	// place tells an account's allowances apart in the table of prices: 0 for the one without a
	// name, and from 1 for the others.
	place  uint8
	only   CodeSet
	alerts Alerts
	// alerted is the highest level that has had its entry in the present period.
	alerted uint8
	// unchecked means that an earlier step of a catch-up may have reached a level.
	unchecked bool
	proration proration
}

// allowanceRecord is a decoded record. Without a name it has no allowance.
type allowanceRecord struct {
	named allowance
	allowanceExtras
}

// Places in an allowance's record.
const (
	offAllowanceAccount  = 8
	offAllowancePlace    = 111
	offAllowanceName     = 128
	offAllowanceOnly     = offAllowanceName + MaxAllowanceName
	offAllowanceAlerts   = 192
	offAllowanceAlerted  = 196
	offAllowanceCurrency = 197
	offAllowanceOverpaid = 200
)

func (v *allowanceRecord) numbers() [16]*int64 {
	p := &v.proration
	return [16]*int64{2: &p.amount, 3: &p.excess, 4: &p.taken, 14: &p.price.amount, 15: &p.returned}
}

func (v *allowanceRecord) decode(rec []byte) {
	v.named.decode(rec)
	getNumbers(rec, v.numbers())
	v.place = rec[offAllowancePlace]
	v.name = allowanceName(rec[offAllowanceName:])
	v.only = CodeSetAt(rec[offAllowanceOnly:])
	v.alerts = Alerts(rec[offAllowanceAlerts:])
	v.alerted = rec[offAllowanceAlerted]
	v.unchecked = rec[offWalletFlags]&flagAllowanceUnchecked != 0
	v.proration.price.currency = getCurrency(rec[offAllowanceCurrency:])
	v.proration.overpaid = i64(rec[offAllowanceOverpaid:])
}

func (v *allowanceRecord) encode(rec []byte) {
	v.named.encode(rec)
	putNumbers(rec, v.numbers())
	rec[offAllowancePlace] = v.place
	copy(rec[offAllowanceName:], v.name[:])
	v.only.Put(rec[offAllowanceOnly:])
	copy(rec[offAllowanceAlerts:], v.alerts[:])
	rec[offAllowanceAlerted] = v.alerted
	rec[offWalletFlags] |= flagAllowanceUnchecked * bit(v.unchecked)
	putCurrency(rec[offAllowanceCurrency:], v.proration.price.currency)
	putI64(rec[offAllowanceOverpaid:], v.proration.overpaid)
}

// allowanceTable is the table of these records. None is freed, but a new name may take over that of
// an allowance that has ended.
type allowanceTable struct {
	table     *page.Table
	byAccount map[uint32][]uint32 // account's slot -> slots of its records, oldest first
}

func (t *allowanceTable) forgetDerived() { t.byAccount = map[uint32][]uint32{} }

// allowanceDraft is the unit's working copy of an allowance.
type allowanceDraft struct {
	*allowance // in the wallet's draft, or in allowanceRecord
	allowanceRecord
	before allowanceRecord
	slot   uint32 // set if stored is
	stored bool
	wallet *walletDraft
	// price is set once priceOfAllowance has opened it.
	price *priceDraft
	// edited means that the unit has set terms that matter for alerts, and raised that its period
	// got more credit.
	edited, raised bool
	// editor is the caller whose operation changes its plan, or nil.
	editor []byte
}

func (u *unit) addAllowanceDraft(d *walletDraft) *allowanceDraft {
	a := reuse(&u.allowances)
	*a = allowanceDraft{allowance: &d.allowance, wallet: d}
	d.allowances = append(d.allowances, a)
	return a
}

// loadAllowances opens the allowances of a wallet that have records.
func (u *unit) loadAllowances(d *walletDraft) {
	for _, slot := range u.state.allowances.byAccount[d.account] {
		a := u.addAllowanceDraft(d)
		a.allowanceRecord.decode(u.state.allowances.table.Get(uint64(slot)))
		a.before = a.allowanceRecord
		a.slot = slot
		a.stored = true
		if a.place != 0 {
			a.allowance = &a.named
		}
	}
}

// allowancesOf returns all allowances of a wallet in order of name, also those that have ended.
func (u *unit) allowancesOf(d *walletDraft) []*allowanceDraft {
	if d.allowance.exists() && d.allowanceNamed(allowanceName{}) == nil {
		u.addAllowanceDraft(d)
	}
	slices.SortFunc(d.allowances, func(a, b *allowanceDraft) int { return bytes.Compare(a.name[:], b.name[:]) })
	return d.allowances
}

// findAllowance returns one of a wallet's allowances, or nil.
func (u *unit) findAllowance(d *walletDraft, name allowanceName) *allowanceDraft {
	u.allowancesOf(d)
	return d.allowanceNamed(name)
}

func (d *walletDraft) allowanceNamed(name allowanceName) *allowanceDraft {
	for _, a := range d.allowances {
		if a.name == name {
			return a
		}
	}
	return nil
}

// newAllowance adds an allowance without terms. Fewer than MaxAllowances of the others may be
// running.
func (u *unit) newAllowance(d *walletDraft, name allowanceName) *allowanceDraft {
	if name == (allowanceName{}) {
		return u.addAllowanceDraft(d)
	}
	var a *allowanceDraft
	place := uint8(1)
	for _, other := range d.allowances {
		place = max(place, other.place+1)
		if a == nil && other.place != 0 && !other.running(u.now()) {
			a = other
		}
	}
	if place <= MaxAllowances {
		a = u.addAllowanceDraft(d)
	} else {
		place = a.place
		u.setPrice(a, money{})
	}
	a.allowanceRecord = allowanceRecord{name: name, place: place}
	a.allowance = &a.named
	return a
}

// needsRecord reports whether the wallet's record is not enough for the allowance.
func (a *allowanceDraft) needsRecord() bool {
	return a.stored || a.allowanceExtras != allowanceExtras{}
}

func (s *State) commitAllowances(u *unit) {
	t := &s.allowances
	for _, a := range u.allowances {
		switch account := a.wallet.account; {
		case a.allowanceRecord == a.before:
		case a.stored:
			a.allowanceRecord.encode(t.table.Begin(uint64(a.slot)))
			t.table.End(uint64(a.slot), s.index)
		default:
			slot, rec := t.table.Append(s.index)
			le.PutUint32(rec[offAllowanceAccount:], account)
			a.allowanceRecord.encode(rec)
			t.table.End(slot, s.index)
			t.byAccount[account] = append(t.byAccount[account], uint32(slot))
		}
	}
}

// rebuildAllowances derives the index. The wallets must be rebuilt first.
func (s *State) rebuildAllowances(pause *yielder) error {
	t := &s.allowances
	for slot := range uint32(t.table.Len()) {
		if err := pause.next(); err != nil {
			return err
		}
		var v allowanceRecord
		rec := t.table.Get(uint64(slot))
		v.decode(rec)
		account := le.Uint32(rec[offAllowanceAccount:])
		w, _, _ := s.wallets.of(account)
		if !w.hasRecords || v.place > MaxAllowances || v.place != 0 && !s.zones.holds(&v.named.calendar) {
			return stateError("allowance %d is %+v, and the wallet of its account %d is %+v", slot, v, account, w)
		}
		t.byAccount[account] = append(t.byAccount[account], slot)
	}
	return nil
}
