package fsm

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strings"
	"time"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/opid"
)

// If a library's charge is refused, the library books it late or in part, under another id. The
// remembered refusal keeps a repeat of the charge from being booked too. For a later attempt, and
// once the refusal is forgotten, the entry under the other id counts as a use of the charge's id.

// searchAgain is an Operation.Searched that covers nothing. If the state cannot answer such an
// operation from its memory, it asks for another search.
const searchAgain = -1

// lateCharge is an id under which a library may have booked an operation.
type lateCharge struct {
	id      []byte
	op      *format.Operation
	account []byte
}

// lateChargesOf returns the ids that must be searched for besides those of the operations. The
// state remembers everything that has taken effect since a time.
func lateChargesOf(s *ledger.State, ops []format.Operation, since int64) (late []lateCharge) {
	for _, unit := range format.Units(ops) {
		op := &unit[0]
		charge := ChargeOf(op)
		if charge == nil || len(unit) > 1 {
			continue
		}
		if inGroup, _ := s.RefusalOf(op.Text()); s.BindsID(op.Text()) && !inGroup && op.Attempt <= 1 {
			op.Searched = searchAgain // the state may forget the id before it applies the operation
			continue
		}
		account := op.Debit
		if op.Kind == format.KindCapture {
			hold, found := s.Hold(op.Hold)
			if !found || hold.Ended != 0 || wasNeverLate(s, charge, since) {
				continue
			}
			account = []byte(cmp.Or(hold.Spender, hold.Account))
		}
		for _, id := range opid.InPlaceOf(string(charge)) {
			late = append(late, lateCharge{[]byte(id), op, account})
		}
	}
	return late
}

// ChargeOf returns the id of the charge that an operation books, or nil if no library would send
// the operation. A meter never repeats a hold, so its captures are left out.
func ChargeOf(op *format.Operation) []byte {
	switch {
	case op.Simple() || op.Optimistic:
	case op.Kind == format.KindDebit && op.GetTerms().Overrun:
		return op.Text()
	case op.Kind == format.KindCapture && !strings.HasPrefix(string(op.Hold), opid.Meter):
		if string(op.Text()) == opid.OfCharge(string(op.Hold), "/charge") {
			return op.Hold
		}
	}
	return nil
}

// wasNeverLate reports whether the state knows that no late charge was tried for a hold.
func wasNeverLate(s *ledger.State, hold []byte, since int64) bool {
	if !isRecent(s, hold, since) {
		return false
	}
	_, tried := s.Operation([]byte(opid.OfCharge(string(hold), "/late")))
	return !tried
}

// isRecent reports whether an id is a UUIDv7 that was made after a time. That saves the search for
// most holds. A hash can look like one from the future.
func isRecent(s *ledger.State, id []byte, since int64) bool {
	uuid, isUUID := format.ParseAnyUUID(id)
	made := time.UnixMilli(int64(binary.BigEndian.Uint64(uuid[:]) >> 16))
	return isUUID && uuid[6]>>4 == 7 && made.After(time.Unix(0, since)) && !made.After(time.Unix(0, s.LogTime()).Add(format.MaxEarly))
}

// refuseBooked makes an operation a conflict if history has its charge under one of its late ids.
// entries has the entry of each late id, or nil. A library books at most one of them, so if there
// are more, these ids are the caller's own.
func (f *FSM) refuseBooked(late []lateCharge, entries []*format.Entry) {
	if !slices.ContainsFunc(entries, isFound) {
		return
	}
	used := map[*format.Operation]int{}
	for i, e := range entries {
		if e != nil {
			used[late[i].op]++
		}
	}
	f.Read(func(s *ledger.State) {
		for i, e := range entries {
			if op := late[i].op; e != nil && used[op] == 1 && late[i].isBookedBy(s, e) {
				op.Found = &format.Found{Sequence: e.Sequence, Time: e.Time}
			}
		}
	})
}

// isBookedBy reports whether an entry is an overrun of the charge's account. Its amount, reference
// and code do not count, because they may differ between the runs of a job.
func (l *lateCharge) isBookedBy(s *ledger.State, e *format.Entry) bool {
	debit := format.Operation{
		Kind: format.KindDebit, Debit: l.account, Amount: e.Amount, Reference: e.Reference, Code: e.Code, EventTime: e.EventTime,
	}
	return e.More().Overrun && s.MatchesEntry(&debit, e)
}

func isFound(e *format.Entry) bool { return e != nil }
