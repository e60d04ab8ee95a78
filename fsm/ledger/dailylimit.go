package ledger

import (
	"bytes"
	"time"

	"github.com/ballastdb/ballast/fsm/format"
)

// A ledger can limit what each person in the console gives on one day: the sum of that caller's
// grants, reversals and write-offs. The sums are kept only while the ledger has a limit.

// Places in a ledger's record.
const (
	offLedgerLimited = 76
	offLedgerLimit   = 80
)

// Layout of the record of a dailySum: index 8 | sum 8 | day 4 | ledger 4 | caller, then zeros.
const (
	offDailySum    = 8
	offDailyDay    = 16
	offDailyLedger = 20
	offDailyCaller = 24
	dailySumBytes  = offDailyCaller + format.MaxCallerLen
)

// giver is a person in one ledger.
type giver struct {
	caller [format.MaxCallerLen]byte
	ledger uint32
}

// dailySum is what a person has given today before a unit, and what the unit adds.
type dailySum struct {
	giver
	before, added int64
}

// SetDailyLimit sets or removes a ledger's limit. What was counted today stays.
func (s *State) SetDailyLimit(index uint64, l format.DailyLimit) error {
	slot, exists := s.ledgerSlots[l.Ledger]
	if !exists {
		return &format.FieldError{Field: "ledger", Problem: "it does not exist"}
	}
	rec := s.ledgers.Begin(uint64(slot))
	rec[offLedgerLimited] = bit(l.Amount != format.NoDailyLimit)
	putI64(rec[offLedgerLimit:], max(0, l.Amount))
	s.ledgers.End(uint64(slot), index)
	return nil
}

// DailyLimit returns a ledger's limit in minor units, or format.NoDailyLimit. It returns false if
// there is no such ledger.
func (s *State) DailyLimit(ledger string) (int64, bool) {
	slot, exists := s.ledgerSlots[ledger]
	return s.dailyLimitAt(slot), exists
}

// LeftToday returns how much more a caller may give in a ledger today. It returns false if no limit
// applies to the caller.
func (s *State) LeftToday(ledger string, caller []byte) (left int64, limited bool) {
	slot, exists := s.ledgerSlots[ledger]
	limit := s.dailyLimitAt(slot)
	if !exists || limit == format.NoDailyLimit || !bytes.HasPrefix(caller, []byte(format.PersonPrefix)) {
		return 0, false
	}
	who := giver{ledger: slot}
	copy(who.caller[:], caller)
	_, given := s.findDailySum(who)
	return max(0, limit-given), true
}

func (s *State) dailyLimitAt(ledger uint32) int64 {
	if uint64(ledger) >= s.ledgers.Len() || s.ledgers.Get(uint64(ledger))[offLedgerLimited] == 0 {
		return format.NoDailyLimit
	}
	return i64(s.ledgers.Get(uint64(ledger))[offLedgerLimit:])
}

// checkDailyLimit counts an accepted operation, or takes it back if its caller may not give that
// much. The refusal has the amounts of the whole unit so far.
func (u *unit) checkDailyLimit(r *request) {
	amount := r.res.Amount
	switch r.op.Kind {
	case format.KindGrant:
		amount = r.op.Amount
	case format.KindReverse, format.KindRefund, format.KindWriteOff:
	default:
		return
	}
	if r.res.Code != format.CodeApplied || !bytes.HasPrefix(r.op.Caller, []byte(format.PersonPrefix)) {
		return
	}
	who := giver{ledger: r.sides[format.SideCredit].ledger}
	limit := u.state.dailyLimitAt(who.ledger)
	if limit == format.NoDailyLimit {
		return
	}
	copy(who.caller[:], r.op.Caller)
	sum := u.openDailySum(who)
	left := max(0, limit-sum.before)
	if amount > left-sum.added {
		r.takeBack(format.CodeDailyLimitExceeded, format.SideCredit)
		r.res.Asked = saturatingAdd(sum.added, amount)
		r.res.Available = left
		return
	}
	sum.added += amount
}

func (u *unit) openDailySum(who giver) *dailySum {
	for _, sum := range u.dailySums {
		if sum.giver == who {
			return sum
		}
	}
	sum := reuse(&u.dailySums)
	*sum = dailySum{giver: who}
	_, sum.before = u.state.findDailySum(who)
	return sum
}

func (s *State) today() uint32 { return uint32(s.meta.logTime / int64(24*time.Hour)) }

// findDailySum returns today's record of a person, and its sum. Without one it returns the first
// record of an earlier day, or else the table's length. So the table has no more records than
// one day has needed, which are too few for an index.
func (s *State) findDailySum(who giver) (slot uint64, sum int64) {
	slot = s.dailySums.Len()
	for at := range s.dailySums.Len() {
		rec := s.dailySums.Get(at)
		if le.Uint32(rec[offDailyDay:]) != s.today() {
			slot = min(slot, at)
		} else if le.Uint32(rec[offDailyLedger:]) == who.ledger && bytes.Equal(rec[offDailyCaller:dailySumBytes], who.caller[:]) {
			return at, i64(rec[offDailySum:])
		}
	}
	return slot, 0
}

func (s *State) commitDailySums(u *unit) {
	for _, sum := range u.dailySums {
		var rec []byte
		slot, _ := s.findDailySum(sum.giver)
		if slot < s.dailySums.Len() {
			rec = s.dailySums.Begin(slot)
		} else {
			slot, rec = s.dailySums.Append(s.index)
		}
		putI64(rec[offDailySum:], sum.before+sum.added)
		le.PutUint32(rec[offDailyDay:], s.today())
		le.PutUint32(rec[offDailyLedger:], sum.ledger)
		copy(rec[offDailyCaller:], sum.caller[:])
		s.dailySums.End(slot, s.index)
	}
}
