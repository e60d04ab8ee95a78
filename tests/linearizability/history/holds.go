package history

import (
	"strings"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// hold is one that the history asks for. Its id is that of the operation that makes it.
type hold struct {
	slot    int // in cellState.holds
	account int // in the cell
	amount  int64
}

// What has become of a hold, in cellState.holds. None expires while a run lasts.
const (
	holdNone byte = iota
	holdOpen
	holdCaptured
	holdVoided
)

// withoutOpenHold is why a hold that is not open can be neither captured nor voided.
var withoutOpenHold = map[byte]ballastv1.ResultCode{
	holdNone:     ballastv1.ResultCode_RESULT_CODE_UNKNOWN_HOLD,
	holdCaptured: ballastv1.ResultCode_RESULT_CODE_HOLD_CAPTURED,
	holdVoided:   ballastv1.ResultCode_RESULT_CODE_HOLD_VOIDED,
}

// learnHolds finds all holds that were requested on accounts of the cell.
func (c *cell) learnHolds(attempts []*attempt) {
	c.wanted = map[string]hold{}
	for _, a := range attempts {
		for _, op := range a.operations {
			k := op.GetHold()
			if account := c.index(k.GetAccount()); k != nil && account >= 0 {
				if _, known := c.wanted[op.GetId()]; !known { // an earlier attempt had the same
					c.wanted[op.GetId()] = hold{slot: len(c.wanted), account: account, amount: k.GetAmount()}
				}
			}
		}
	}
	c.start.holds = strings.Repeat("\x00", len(c.wanted))
}

// holdNamed is the id of the hold that an operation is about; empty: about none.
func holdNamed(op *ballastv1.Operation) string {
	switch k := op.GetKind().(type) {
	case *ballastv1.Operation_Hold:
		return op.GetId()
	case *ballastv1.Operation_CaptureHold:
		return k.CaptureHold.GetHold()
	case *ballastv1.Operation_VoidHold:
		return k.VoidHold.GetHold()
	}
	return ""
}

// onHold is operation for operations on a hold of the cell.
func (c *cell) onHold(s *cellState, op *ballastv1.Operation, h hold, r *ballastv1.Result) ballastv1.ResultCode {
	if op.GetHold() != nil {
		if available := c.available(s, h.account); available < h.amount {
			if r.GetCode() == ballastv1.ResultCode_RESULT_CODE_INSUFFICIENT_FUNDS && r.GetAvailable() != available {
				return ballastv1.ResultCode_RESULT_CODE_UNSPECIFIED
			}
			return ballastv1.ResultCode_RESULT_CODE_INSUFFICIENT_FUNDS
		}
	} else if state := s.holds[h.slot]; state != holdOpen {
		return withoutOpenHold[state]
	}
	if op.GetCaptureHold().GetAmount() > h.amount {
		return ballastv1.ResultCode_RESULT_CODE_EXCEEDS_HOLD
	}
	if r.GetCode() != ballastv1.ResultCode_RESULT_CODE_APPLIED {
		return ballastv1.ResultCode_RESULT_CODE_APPLIED
	}
	c.forceHold(s, op, h)
	if s.posted[h.account] != r.GetDebitPosted() || r.GetSequence() <= s.last[h.account] {
		return ballastv1.ResultCode_RESULT_CODE_UNSPECIFIED
	}
	s.last[h.account] = r.GetSequence()
	return ballastv1.ResultCode_RESULT_CODE_APPLIED
}

// forceHold does what the operation asks for.
func (c *cell) forceHold(s *cellState, op *ballastv1.Operation, h hold) {
	became := holdOpen
	switch k := op.GetKind().(type) {
	case *ballastv1.Operation_Hold:
		s.held[h.account] += h.amount
	case *ballastv1.Operation_CaptureHold:
		became = holdCaptured
		s.held[h.account] -= h.amount
		amount := k.CaptureHold.GetAmount()
		if amount == 0 {
			amount = h.amount
		}
		s.posted[h.account] -= amount
	case *ballastv1.Operation_VoidHold:
		became = holdVoided
		s.held[h.account] -= h.amount
	}
	s.holds = s.holds[:h.slot] + string([]byte{became}) + s.holds[h.slot+1:]
}

// available is what a debit may take.
func (c *cell) available(s *cellState, account int) int64 {
	return s.posted[account] - s.held[account] - c.floors[account]
}

// postedBy are the balances that an entry leaves, as the answer to its operation tells them.
func postedBy(e *ballastv1.Entry) (debit, credit int64) {
	switch e.GetKind() {
	case ballastv1.EntryKind_ENTRY_KIND_HOLD_CREATED, ballastv1.EntryKind_ENTRY_KIND_HOLD_VOIDED:
		return e.GetCreditPosted(), 0
	case ballastv1.EntryKind_ENTRY_KIND_HOLD_CAPTURED:
		return e.GetDebitPosted(), 0
	}
	return e.GetDebitPosted(), e.GetCreditPosted()
}
