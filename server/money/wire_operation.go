package money

import (
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/moneywire"
)

// encodeSimple is a fast version of encode, for requests that have only valid credits, debits and
// transfers. If ok is false, use encode: the request may still be valid.
func (w *wireOperations) encodeSimple(a *admission) (encoded []byte, ok bool) {
	ids := moneywire.NewIDSet(w.count())
	w.borrowed.encoded = requestBuffers.Get(min(len(w.data), maxRequestBytes))
	encoded = (*w.borrowed.encoded)[:0]
	group := 0
	var op format.Operation
	for i := range w.spans {
		if !readSimple(w.at(i), &op) || format.Validate(&op) != nil || a.isEarly(op.IssuedAt) || !a.fits(&op) || !ids.Add(op.ID) {
			return nil, false
		}
		if !a.scope.Allows(&op, a.books) {
			return nil, false
		}
		if group++; group > format.MaxGroup {
			return nil, false
		}
		if !op.Linked {
			group = 0
		}
		if encoded = a.append(encoded, &op); len(encoded) > maxRequestBytes {
			return nil, false
		}
	}
	return encoded, group == 0
}

// readSimple reads a credit, a debit or a transfer. Its texts then refer to b. It returns false for
// other operations and unusual encodings, which the generated code reads. It does not check texts:
// format.Validate does, and accepts only UTF-8.
func readSimple(b []byte, op *format.Operation) bool {
	*op = format.Operation{}
	r := moneywire.NewReader(b)
	for r.More() {
		switch tag := r.Tag(); tag {
		case moneywire.OperationID:
			op.ID = r.Bytes()
		case moneywire.OperationAttempt:
			op.Attempt = r.Uint32()
		case moneywire.OperationIssuedAt:
			op.IssuedAt = int64(r.Varint())
		case moneywire.OperationEventTime:
			op.EventTime = int64(r.Varint())
		case moneywire.OperationCode:
			op.Code = r.Uint32()
		case moneywire.OperationReference:
			op.Reference = r.Bytes()
		case moneywire.OperationLinked:
			op.Linked = r.Varint() != 0
		case moneywire.OperationIfVersion:
			op.IfVersion = r.Varint()
		case moneywire.OperationCredit, moneywire.OperationDebit, moneywire.OperationTransfer:
			if op.Kind != 0 || !readMovement(tag, r.Bytes(), op) {
				return false
			}
		default:
			return false
		}
	}
	op.Attempt = max(op.Attempt, 1)
	return !r.Failed()
}

// readMovement reads the Credit, Debit or Transfer after a tag.
func readMovement(tag byte, b []byte, op *format.Operation) bool {
	if tag == moneywire.OperationTransfer {
		return readTransfer(b, op)
	}
	var account []byte
	r := moneywire.NewReader(b)
	for r.More() {
		switch r.Tag() {
		case moneywire.MovementAccount:
			account = r.Bytes()
		case moneywire.MovementAmount:
			op.Amount = int64(r.Varint())
		default:
			return false
		}
	}
	if tag == moneywire.OperationCredit {
		op.Kind, op.Credit = format.KindCredit, account
	} else {
		op.Kind, op.Debit = format.KindDebit, account
	}
	return !r.Failed()
}

func readTransfer(b []byte, op *format.Operation) bool {
	op.Kind = format.KindTransfer
	r := moneywire.NewReader(b)
	for r.More() {
		switch r.Tag() {
		case moneywire.TransferDebit:
			op.Debit = r.Bytes()
		case moneywire.TransferCredit:
			op.Credit = r.Bytes()
		case moneywire.TransferAmount:
			op.Amount = int64(r.Varint())
		default:
			return false
		}
	}
	return !r.Failed()
}
