package money

import (
	"context"
	"errors"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// This file has what prices, payouts, write-offs and chargebacks need of the server.

// paymentFunc returns what the payment with an id moved, and its entry. Both are zero if there is
// none. An error ends the request.
type paymentFunc func(id []byte) (moved format.Original, entry format.Facts, err error)

// payment implements paymentFunc. As in original, a payment does not exist only if it is missing
// after a linearizable read. Errors are *outcome.Failure.
func (m *Service) payment(ctx context.Context, id []byte) (format.Original, format.Facts, error) {
	sequence, _, err := findPayment(ctx, m.cfg.Store, id)
	if sequence == 0 && err == nil {
		if _, failed := m.cfg.Reads.Wait(ctx); failed != nil {
			return format.Original{}, format.Facts{}, m.hinted(failed)
		}
		sequence, _, err = findPayment(ctx, m.cfg.Store, id)
	}
	switch {
	case err != nil:
		return format.Original{}, format.Facts{}, notSearched(ctx, err)
	case sequence == 0:
		return format.Original{}, format.Facts{}, nil
	}
	moved, source, err := m.original(ctx, sequence, func(*format.Entry) bool { return true })
	return moved, format.Facts{Source: source, Payment: sequence}, err
}

// findPayment returns the entry and the ledger of a grant, of a top-up that has succeeded, or else
// of the operation with this id. The ledger is empty if there is none.
func findPayment(ctx context.Context, store Store, id []byte) (sequence uint64, ledgerName string, err error) {
	store.ReadIndexed(func(s *ledger.State, _ uint64) {
		if name, first, ok := s.GrantOrigin(id); ok {
			sequence, ledgerName = first, name
		} else if t, ok := s.TopUp(id); ok && t.State == ledger.TopUpSucceeded {
			sequence, ledgerName = t.LastSequence, t.Ledger
		}
	})
	if ledgerName != "" {
		return sequence, ledgerName, nil
	}
	e, found, err := store.Requested(ctx, id)
	if !found || err != nil {
		return 0, "", err
	}
	sequence, err = soldIn(store, &e)
	return sequence, ledgerOfEntry(store, &e), err
}

// soldIn returns the entry that has the credit which an operation sold. If an allowance's terms
// have made one grant and moved no other credit, or have brought a period from another system, that
// is the grant's entry. Otherwise it is the operation's own entry. It returns 0 if this member
// lacks the entry.
func soldIn(store Store, own *format.Entry) (uint64, error) {
	effect := own.More().Effect
	if own.Kind != format.EntryAllowanceSet || effect == nil {
		return own.Sequence, nil
	}
	if effect.Credit <= 0 && !own.More().Terms.OpeningBalance {
		return own.Sequence, nil
	}
	next, err := store.Entry(own.Sequence + 1)
	switch {
	case errors.Is(err, fsm.ErrUnknownEntry), errors.Is(err, fsm.ErrExpired):
		return 0, nil
	case err != nil:
		return 0, err
	case next.Kind != format.EntryAllowanceGranted || next.Amount != effect.Credit && !next.More().OpeningBalance:
		return own.Sequence, nil
	}
	return next.Sequence, nil
}

func (r *operationReader) payout(p *ballastv1.Payout) error {
	r.op.Kind, r.op.Debit, r.op.Amount = format.KindPayout, r.bytes(p.GetAccount()), p.GetAmount()
	return checkAmountOrAll(p.GetAmount(), p.GetAll())
}

func (r *operationReader) writeOff(p *ballastv1.WriteOff) error {
	r.op.Kind, r.op.Credit, r.op.Amount = format.KindWriteOff, r.bytes(p.GetAccount()), p.GetAmount()
	return checkAmountOrAll(p.GetAmount(), p.GetAll())
}

func checkAmountOrAll(amount int64, all bool) error {
	if amount < 0 || all == (amount != 0) {
		return &format.FieldError{Field: "amount", Problem: "want either 1 to 2^63-1 minor units, or all"}
	}
	return nil
}

// unlessZero returns the value of an optional field, which is absent instead of zero.
func unlessZero[T comparable](value T) *T {
	var zero T
	if value == zero {
		return nil
	}
	return new(value)
}

func valueProto(v *format.Value, price int64) *ballastv1.GrantValue {
	if !v.Priced {
		return nil
	}
	return &ballastv1.GrantValue{Currency: v.Currency, Deferred: v.After, Change: v.Change, Price: unlessZero(price)}
}

func chargebackProto(b *format.Chargeback) *ballastv1.ChargebackRecord {
	if b == nil {
		return nil
	}
	return &ballastv1.ChargebackRecord{
		PaymentSequence: b.Payment, Amount: b.Amount, Currency: b.Currency, Expired: b.Expired, Breakage: b.Breakage,
	}
}
