package sums

import (
	"bytes"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/opid"
)

// This file says what a customer sees of one entry.

// HistoryKind says what a row of a history is. The numbers are those of the wire.
type HistoryKind uint8

// The kinds of rows.
const (
	Charge HistoryKind = iota + 1
	Refund
	Purchase
	Gift
	Expiry
	Transfer
	Adjustment
)

// HistoryRow is a day's charges or refunds with one reference, its late expiries, or one other
// change of the balance.
type HistoryRow struct {
	Kind HistoryKind
	// Date is the day, such as 2026-11-30. Time is when the newest entry counts, in Unix
	// nanoseconds.
	Date string
	Time int64
	// Amount is what the row added to the balance, in minor units.
	Amount    int64
	Reference string
	Count     uint32
	// Price is what the customer paid, or 0. Currency is empty for the ledger's asset.
	Price    int64
	Currency string
	// Spender is the account below that made all of the row's entries, if there is one.
	Spender string

	spender uint32 // the slot of Spender, or 0
	// isGrouped means that the day's entries of this kind and reference share the row.
	isGrouped bool
}

// rowOf returns the row that an entry would have alone. ok is false if the entry is neither a
// charge nor a change of the balance.
func (h *historyPage) rowOf(e *format.Entry) (row HistoryRow, ok bool, err error) {
	p, ok := h.roles.mainPosting(e, h.account.slot)
	if !ok {
		return row, false, nil
	}
	row = HistoryRow{
		Kind: h.roles.historyKind(e, p.column), Date: h.calendar.dayOf(p.booked).date, Time: p.booked,
		Amount: p.column.change(p.amount), Count: 1, spender: p.spender,
	}
	if row.Kind != Charge && row.Kind != Refund {
		row.isGrouped = isLateExpiry(e)
		row.Reference = publicReference(e)
		row.Price, row.Currency = moneyPaid(e, &row)
		return row, true, nil
	}
	row.isGrouped = true
	if row.Reference, err = h.references.Of(e); err != nil {
		return row, false, err
	}
	hasTwin, err := h.hasCountedTwin(e)
	if hasTwin {
		row.Count = 0
	}
	return row, true, err
}

// isLateExpiry reports whether an operation has given credit back to a grant that had ended. The
// refund of a run does that once for each step.
func isLateExpiry(e *format.Entry) bool {
	return e.Kind == format.EntryGrantExpired && e.More().Due == 0
}

// hasCountedTwin reports whether another entry counts for the same charge or refund. A charge above
// its hold has two entries, and so has its refund, which begins with the excess.
func (h *historyPage) hasCountedTwin(e *format.Entry) (bool, error) {
	if e.Kind != format.EntryReversal {
		return h.references.isExcess(e)
	}
	if _, ofReference := opid.EntryInRefundID(string(e.OperationID)); !ofReference || e.Original <= h.Beginning.Sequence {
		return e.More().Excess != 0, nil
	}
	var charge format.Entry // the refund of a reference has an operation for each entry
	if err := h.references.reader.Read(e.Original, &charge); err != nil {
		return false, err
	}
	return charge.More().Excess != 0, nil
}

// mainPosting returns an entry's first posting with an amount. For a charge that booked nothing,
// that is what stayed uncharged.
func (r roles) mainPosting(e *format.Entry, slot uint32) (posting, bool) {
	var postings [4]posting
	for _, p := range r.appendPostings(postings[:0], e, slot, entryCode{}) {
		if p.amount != 0 {
			return p, true
		}
	}
	return posting{}, false
}

func (r roles) historyKind(e *format.Entry, column Column) HistoryKind {
	x := e.More()
	betweenCustomers := r[e.DebitSlot] == customer && r[e.CreditSlot] == customer
	switch {
	case column == Used, column == Uncharged:
		return Charge
	case column == Refunded:
		return Refund
	case column == Expired, column == Revoked && x.Grant != nil && isAboutExpiry(e):
		return Expiry
	case x.Chargeback != nil, x.Grant != nil && isAboutExpiry(e):
		return Adjustment
	case column == Granted && x.Grant != nil && x.Grant.Free:
		return Gift
	case column == Granted, column == PaidIn, column == TransferredIn && e.Kind == format.EntryTopUpSucceeded:
		return Purchase
	case betweenCustomers:
		return Transfer
	}
	return Adjustment
}

// publicReference returns an entry's reference, unless the console has written it: it then has the
// name of a member of staff, and a reason that is not meant for the customer. The operations that
// repair a restore may copy such a reference.
func publicReference(e *format.Entry) string {
	byStaff := opid.ConsoleAction.Match(e.OperationID) || bytes.HasPrefix(e.Caller, []byte(format.PersonPrefix))
	if byStaff || bytes.HasPrefix(e.OperationID, []byte(opid.Restored)) {
		return ""
	}
	return string(e.Reference)
}

// moneyPaid returns the money that the customer paid in an entry, or 0. It is negative if money
// went back.
func moneyPaid(e *format.Entry, row *HistoryRow) (price int64, currency string) {
	x, kind := e.More(), row.Kind
	isRevocation := kind == Adjustment && e.Kind == format.EntryGrantRevoked && x.Grant != nil
	switch {
	case kind == Purchase && e.Kind == format.EntryTopUpSucceeded && x.Terms != nil:
		return x.Terms.Price, x.Terms.Currency
	case kind == Purchase && x.Grant != nil:
		return x.Grant.Price, x.Grant.Value.Currency
	case x.Chargeback != nil && e.Kind == format.EntryReversal && row.Amount > 0:
		return x.Chargeback.Amount, x.Chargeback.Currency
	case e.Kind == format.EntryChargeback && row.Amount < 0: // the payment's source has the other sign
		return -x.Chargeback.Amount, x.Chargeback.Currency
	case isRevocation && x.Grant.HasReturned:
		return -x.Grant.Returned, x.Grant.Value.Currency
	case isRevocation:
		return x.Grant.Value.Change, x.Grant.Value.Currency
	}
	return 0, ""
}
