package sums

import (
	"strings"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/limits"
)

// This file says what a row of a history has to do with a payment: its money, and its origin.

// Origin says where the credit of a row came from. The numbers are those of the wire, and 0 means
// none of these.
type Origin uint8

// The origins of credit.
const (
	FromPlan Origin = iota + 1
	FromPack
	FromTopUp
)

// moneyPaid returns what an entry has sold to the account, less what went back. These are the
// figures of the revenue report, so the prices of a history add up to that report's lines.
func (h *historyPage) moneyPaid(e *format.Entry) (price int64, currency string, err error) {
	slot := h.account.slot
	isOwn := e.HasDebit && e.DebitSlot == slot || e.HasCredit && e.CreditSlot == slot
	if !isOwn || !counts(e) {
		return 0, "", nil
	}
	s := &h.side
	s.explain(e, slot, h.roles)
	for i := range s.values {
		v := &s.values[i]
		if price = v.lines[LineSold] - v.lines[LineRevoked] - v.lines[LinePaidOut] - v.lines[LineChargedBack]; price != 0 {
			return price, v.currency, s.err
		}
	}
	return 0, "", s.err
}

// describePayment sets the origin of a row that is no charge, refund or transfer. It removes a
// price that is no money: the face value of credit in a ledger that counts no currency.
func (h *historyPage) describePayment(row *HistoryRow, e *format.Entry) error {
	payment, err := h.paymentOf(e)
	if err != nil {
		return err
	}
	row.Origin = originOf(payment)
	g := payment.More().Grant
	isStated := row.Currency != "" || g != nil && g.Price != 0
	if !isStated && !limits.IsCurrency(strings.ToUpper(h.Ledger.Asset)) {
		row.Price = 0
	}
	return nil
}

// paymentOf returns the entry that a chargeback or a reversal is about, if that is kept. Otherwise
// it returns e.
func (h *historyPage) paymentOf(e *format.Entry) (*format.Entry, error) {
	var sequence uint64
	if b := e.More().Chargeback; b != nil {
		sequence = b.Payment
	} else if e.Kind == format.EntryReversal {
		sequence = e.Original
	}
	if sequence <= h.Beginning.Sequence {
		return e, nil
	}
	payment := new(format.Entry)
	if err := h.references.reader.Read(sequence, payment); err != nil {
		return nil, err
	}
	return payment, h.step(journalCost)
}

func originOf(e *format.Entry) Origin {
	if e.Kind == format.EntryTopUpSucceeded {
		return FromTopUp
	}
	g := e.More().Grant
	if g == nil {
		return 0
	}
	switch g.Origin {
	case format.OriginAllowance, format.OriginRollover:
		return FromPlan
	case format.OriginCaller:
		return FromPack
	case format.OriginTopUp:
		return FromTopUp
	}
	return 0
}
