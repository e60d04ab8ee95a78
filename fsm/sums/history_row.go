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
	WriteOff
)

// HistoryRow is a day's charges or refunds with one reference, what has followed from that day's
// operations, or one other change of the customer's credit or money.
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
	Origin   Origin
	// Spender is the account below that made all of the row's entries, if there is one.
	Spender string

	spender uint32 // the slot of Spender, or 0
	// isGrouped means that the day's entries with the same groupKey share the row.
	isGrouped bool
}

// rowOf returns the row that an entry would have alone. ok is false if the entry is no charge, and
// moves neither credit nor money.
func (h *historyPage) rowOf(e *format.Entry) (row HistoryRow, ok bool, err error) {
	row = HistoryRow{Kind: Adjustment, Time: e.EffectiveTime(), Count: 1}
	if row.Price, row.Currency, err = h.moneyPaid(e); err != nil {
		return row, false, err
	}
	p, movesCredit := h.roles.mainPosting(e, h.account.slot)
	isRepayment := e.Kind == format.EntryCredit && e.IsAutomatic() // to the source of a revoked top-up
	switch {
	case movesCredit:
		row.Amount, row.spender = p.column.change(p.amount), p.spender
		if !isRepayment {
			row.Kind = h.roles.historyKind(e, p.column)
		}
	case row.Price == 0:
		return row, false, nil
	case e.Kind == format.EntryGrantScheduled, e.Kind == format.EntryAllowanceGranted:
		row.Kind = Purchase
	}
	row.Date = h.calendar.dayOf(row.Time).date
	if row.Kind == Charge || row.Kind == Refund {
		return row, true, h.describeUsage(&row, e)
	}
	row.isGrouped = isRepayment || isConsequence(e)
	row.Reference = publicReference(e)
	if row.Kind == Transfer || row.Kind == WriteOff {
		return row, true, nil
	}
	return row, true, h.describePayment(&row, e)
}

// describeUsage completes the row of a charge or a refund.
func (h *historyPage) describeUsage(row *HistoryRow, e *format.Entry) (err error) {
	row.isGrouped = true
	if row.Reference, err = h.references.Of(e); err != nil {
		return err
	}
	hasTwin, err := h.hasCountedTwin(e)
	if hasTwin {
		row.Count = 0
	}
	return err
}

// isConsequence reports whether the state has written an entry by itself, because an operation gave
// credit back or reduced a plan. The refund of a run causes such entries for each of its steps.
func isConsequence(e *format.Entry) bool {
	if e.More().Due != 0 {
		return false
	}
	switch e.Kind {
	case format.EntryGrantExpired:
		return true
	case format.EntryGrantRevoked, format.EntryReversal:
		return e.IsAutomatic()
	}
	return e.AddsToGrant() && e.Extension.Grant.Price == 0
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
	case column == WrittenOff:
		return WriteOff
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
