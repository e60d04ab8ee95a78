package ids

import (
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/page"
)

// Seeds of hashes that are part of the state. Never change them.
const (
	seedPayload = 0x7061796c6f6164 // "payload"
	seedGroup   = 0x67726f7570     // "group"
	seedCell    = 0x63656c6c       // "cell"
)

// primary returns the account, or otherwise the hold, top-up or ledger, for which an operation's
// refusals are counted.
func primary(op *format.Operation) []byte {
	switch {
	case len(op.Debit) > 0:
		return op.Debit
	case len(op.Credit) > 0:
		return op.Credit
	case len(op.Hold) > 0:
		return op.Hold
	case op.Kind == format.KindRefund:
		return op.GetTerms().Payment
	case op.TopUp != nil:
		return op.TopUp.ID
	case len(op.GetTerms().Grant) > 0:
		return op.Terms.Grant
	}
	return op.Ledger
}

// cellOfOperation returns the cell whose horizon covers the operation's refusals.
func cellOfOperation(op *format.Operation) uint16 {
	of := primary(op)
	if op.Entry != 0 {
		of = le.AppendUint64(make([]byte, 0, 8), op.Entry)
	}
	return CellOf(of)
}

// CellOf returns the cell of a name. Names in one cell share a horizon and a bucket.
func CellOf(name []byte) uint16 {
	lo, _ := page.Hash(seedCell, name)
	return uint16(lo % Cells)
}

// identify computes the operations' payload hashes. Each operation's hash includes the group's
// digest, so the same operation alone, or in another group, is another payload. Before cluster
// version 2, the payload is the call, which includes issued_at.
func (u *Unit) identify() {
	if u.called = !u.lookups.on; u.called {
		u.identifyCalls()
		for i := range u.ops {
			u.states[i].payload = u.states[i].call
		}
		return
	}
	u.hashPayloads(false)
}

// identifyCalls computes the hashes that include issued_at. Most operations do not need them.
func (u *Unit) identifyCalls() {
	u.hashPayloads(true)
	u.called = true
}

func (u *Unit) hashPayloads(calls bool) {
	ops := u.ops
	var g [2]uint64
	for i := range ops {
		m, issuedAt := &u.states[i], int64(0)
		to := &m.payload
		if calls {
			to, issuedAt = &m.call, ops[i].IssuedAt
		}
		if ops[i].Optimistic && !calls { // the version is not part of its content
			unconditional := ops[i]
			unconditional.IfVersion = 0
			u.buf = format.AppendPayload(u.buf[:0], &unconditional, issuedAt)
		} else {
			u.buf = format.AppendPayload(u.buf[:0], &ops[i], issuedAt)
		}
		if len(ops) == 1 {
			*to = payloadHash(u.buf)
			return
		}
		k := m.key
		if calls { // the id as it is written, so that a call has the same hash in cluster versions 1 and 2
			k = keyOfOperation(&ops[i])
		}
		*to, g[0], g[1] = chainOperation(u.buf, &k, g)
	}
	for i := range ops {
		to := &u.states[i].payload
		if calls {
			to = &u.states[i].call
		}
		var b [32]byte
		le.PutUint64(b[:], *to)
		le.PutUint64(b[8:], g[0])
		le.PutUint64(b[16:], g[1])
		le.PutUint64(b[24:], uint64(i))
		*to, _ = page.Hash(seedGroup, b[:])
	}
}

func payloadHash(payload []byte) uint64 {
	h, _ := page.Hash(seedPayload, payload)
	return h
}

// chainOperation adds a operation, including its id, to a group's digest.
func chainOperation(payload []byte, k *key, g [2]uint64) (own, lo, hi uint64) {
	own, high := page.Hash(seedPayload, payload)
	var b [56]byte
	le.PutUint64(b[:], g[0])
	le.PutUint64(b[8:], g[1])
	le.PutUint64(b[16:], own)
	le.PutUint64(b[24:], high)
	copy(b[32:], k.b[:])
	b[48] = k.how
	lo, hi = page.Hash(seedGroup, b[:])
	return own, lo, hi
}

// Contents returns the hash of each operation's content in a unit, as a Fingerprint has it. It
// needs no Store, so readers may call it.
func Contents(ops []format.Operation) []uint64 {
	u := Unit{ops: ops, states: make([]OpState, len(ops))}
	for i := range ops {
		u.states[i].key = keyInAnyCase(ops[i].Text())
	}
	u.hashPayloads(false)
	contents := make([]uint64, len(ops))
	for i := range contents {
		contents[i] = u.states[i].payload
	}
	return contents
}

// Redelivers reports whether a single operation is a credit that repeats the past payment with this
// content.
func Redelivers(op *format.Operation, content uint64) bool {
	isPayment := op.Kind == format.KindCredit && !op.GetTerms().OpeningBalance
	return isPayment && payloadHash(format.AppendPayload(nil, op.AsPastPayment(), 0)) == content
}
