package fsm

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/opid"
)

// If a library's charge is refused, the library books it late or in part, under another id. The
// remembered refusal keeps a repeat of the charge from being booked too. Once the refusal is
// forgotten, the entry under the other id counts as a use of the charge's own id.

// searchAgain is an Operation.Searched that covers nothing. If the state cannot answer such an
// operation from its memory, it asks for another search.
const searchAgain = -1

// lateCharge is an id under which a library may have booked an operation.
type lateCharge struct {
	id      []byte
	op      *format.Operation
	account []byte
}

// lateChargesOf returns the ids that must be searched for besides those of the operations. An id
// that carries a time after since needs none, because its refusal would be remembered.
func lateChargesOf(s *ledger.State, ops []format.Operation, since int64) (late []lateCharge) {
	for _, unit := range format.Units(ops) {
		op := &unit[0]
		charge := chargeOf(op)
		if charge == nil || len(unit) > 1 || isNewerThan(charge, since) {
			continue
		}
		if inGroup, _ := s.RefusalOf(op.Text()); s.BindsID(op.Text()) && !inGroup {
			op.Searched = searchAgain // the state may forget the id before it applies the operation
			continue
		}
		account := op.Debit
		if op.Kind == format.KindCapture {
			hold, found := s.Hold(op.Hold)
			if !found || hold.Ended != 0 {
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

// chargeOf returns the id of the charge that an operation books, or nil if no library would send
// the operation. A meter never repeats a hold, so its captures are left out.
func chargeOf(op *format.Operation) []byte {
	switch {
	case op.Simple() || op.Attempt > 1 || op.Optimistic:
	case op.Kind == format.KindDebit && op.GetTerms().Overrun:
		return op.Text()
	case op.Kind == format.KindCapture && !strings.HasPrefix(string(op.Hold), opid.Meter):
		if string(op.Text()) == opid.OfCharge(string(op.Hold), "/charge") {
			return op.Hold
		}
	}
	return nil
}

// isNewerThan reports whether an id is a UUIDv7 that was made after a time in Unix nanoseconds.
func isNewerThan(id []byte, since int64) bool {
	uuid, isUUID := format.ParseAnyUUID(id)
	var milliseconds int64
	for _, b := range uuid[:6] {
		milliseconds = milliseconds<<8 | int64(b)
	}
	return isUUID && uuid[6]>>4 == 7 && milliseconds > since/int64(time.Millisecond)
}

// refuseBooked makes an operation a conflict if history has an overrun of its account under one of
// its late ids. entries has the entry of each late id, or nil.
func (f *FSM) refuseBooked(late []lateCharge, entries []*format.Entry) {
	if !slices.ContainsFunc(entries, isFound) {
		return
	}
	f.Read(func(s *ledger.State) {
		for i, e := range entries {
			if e == nil || !e.More().Overrun {
				continue
			}
			debit := format.Operation{
				Kind: format.KindDebit, Debit: late[i].account, Amount: e.Amount, Reference: e.Reference, Code: e.Code, EventTime: e.EventTime,
			}
			if s.MatchesEntry(&debit, e) {
				late[i].op.Found = &format.Found{Sequence: e.Sequence, Time: e.Time}
			}
		}
	})
}

func isFound(e *format.Entry) bool { return e != nil }
