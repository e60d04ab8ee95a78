package client

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/internal/opid"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// holdState says whether a charge has a hold.
type holdState string

const (
	holdNone   holdState = "none"
	holdMade   holdState = "made"
	holdMaybe  holdState = "maybe"  // the work began in an outage
	holdRefund holdState = "refund" // the record is a refund, which older libraries leave alone
)

// chargeRecord is all that is needed to book a charge, in any process.
type chargeRecord struct {
	ID        string    `json:"id"`
	Account   string    `json:"account"`
	Amount    int64     `json:"amount"`
	Reference string    `json:"reference,omitempty"`
	Code      uint32    `json:"code,omitempty"`
	CodeName  string    `json:"code_name,omitempty"`
	EventTime int64     `json:"event_time,omitempty"`
	Hold      holdState `json:"hold"`
	// Held is the amount of the hold. It is set in an outage too, so that a repeated job sends the
	// same capture as its first run.
	Held int64 `json:"held,omitempty"`
	// RefundOf is the charge of a refund, whose Amount is 0 for all that is left.
	RefundOf string `json:"refund_of,omitempty"`
	// Whole books all of the amount or nothing.
	Whole bool `json:"-"`
}

func newRecord(op *ballastv1.Operation, account string, hold holdState) chargeRecord {
	return chargeRecord{
		ID: op.GetId(), Account: account, Hold: hold,
		Reference: op.GetReference(), Code: op.GetCode(), CodeName: op.GetCodeName(), EventTime: op.GetEventTime(),
	}
}

func (r chargeRecord) charge() Charge {
	return Charge{ID: r.ID, Account: r.Account, Reference: r.Reference, Amount: r.Amount, RefundOf: r.RefundOf}
}

func (r chargeRecord) kind() string {
	if r.Hold == holdRefund {
		return "a refund"
	}
	return "a charge"
}

// cost returns what stays uncharged if the record is lost.
func (r chargeRecord) cost() int64 {
	if r.Hold == holdRefund {
		return 0
	}
	return r.Amount
}

// details is an OpOption that sets the caller's own data.
func (r chargeRecord) details(op *ballastv1.Operation) {
	op.Reference, op.EventTime = r.Reference, r.EventTime
	op.Code, op.CodeName = r.Code, r.CodeName
}

func (r chargeRecord) debit(amount int64) *ballastv1.Operation {
	return NewDebit(r.Account, amount, r.details, WithOverrun())
}

func (r chargeRecord) lateDebit(amount int64) *ballastv1.Operation {
	r.Reference = cmp.Or(r.Reference, r.ID)
	return r.debit(amount)
}

func (r chargeRecord) capture(amount int64) *ballastv1.Operation {
	if r.Amount > r.Held {
		return NewCapture(r.ID, amount, r.details, WithOverrun())
	}
	return NewCapture(r.ID, amount, r.details)
}

// settlement runs through the operations that can book a charge. Each has a fixed id, and is
// sent only after the one before it was refused for good. So any number of runs, also at the same
// time, get the same answers, and at most one operation moves money.
type settlement struct {
	client *Client
	record chargeRecord
	// partIDs are left for lower amounts. One is too few: other charges may come first.
	partIDs []string
	// booked is what has moved. shortfall is the refusal that made it less than the amount.
	booked    int64
	shortfall error
	effect    *ballastv1.Effect
}

// ofEarlierRuns are the refusals that an earlier run of the same charge can cause.
var ofEarlierRuns = []error{ErrConflict, ErrSuperseded, ErrUnknownHold, ErrHoldCaptured}

// settle books a charge as far as the cluster answers.
func (c *Client) settle(ctx context.Context, record chargeRecord) Charge {
	s := settlement{client: c, record: record}
	charge := record.charge()
	charge.Err = s.run(ctx)
	refused := errors.Is(charge.Err, ErrRefused) || errors.Is(charge.Err, ErrInvalid)
	if slices.ContainsFunc(ofEarlierRuns, func(reason error) bool { return errors.Is(charge.Err, reason) }) {
		if err := s.findBooked(ctx); err != nil {
			charge.Err, refused = err, false
		}
	}
	switch {
	case charge.Err == nil:
		charge.Uncharged, charge.Err = record.Amount-s.booked, s.shortfall
		charge.Effect = s.effect
	case refused:
		charge.Uncharged = record.Amount - s.booked
		if charge.Uncharged == 0 {
			charge.Err = nil
		}
		if record.Hold != holdNone {
			_, _ = c.VoidHold(ctx, record.ID, record.details) // otherwise it expires
		}
	default:
		charge.Pending = true
	}
	return charge
}

func (s *settlement) run(ctx context.Context) error {
	r, ids := s.record, opid.LateCharges(s.record.ID)
	lateID := ids[0]
	s.partIDs = ids[1:]
	if r.Hold != holdMade {
		err := s.book(ctx, r.ID, r.debit)
		refusal, _ := errors.AsType[*RefusedError](err)
		if r.Hold == holdNone || !errors.Is(err, ErrConflict) {
			return err
		}
		if refusal.Result.GetSequence() == 0 { // the hold did arrive, and was refused
			return s.book(ctx, lateID, r.lateDebit)
		}
	}
	err := s.book(ctx, opid.OfCharge(r.ID, "/charge"), r.capture)
	if errors.Is(err, ErrHoldExpired) || r.Hold == holdMaybe && errors.Is(err, ErrHoldVoided) {
		return s.book(ctx, lateID, r.lateDebit)
	}
	return err
}

// book sends an operation for the whole amount. If the debt limit allows less, it asks for that.
func (s *settlement) book(ctx context.Context, id string, operation func(amount int64) *ballastv1.Operation) error {
	s.shortfall = nil
	for amount := s.record.Amount; ; {
		op := operation(amount)
		op.Id, op.IssuedAt = id, s.client.Now().UnixNano()
		result, err := s.client.do(ctx, op)
		if err == nil {
			s.booked = amount
			s.effect = result.GetEffect()
			return nil
		}
		less, possible := lowerAmount(err, 1, amount)
		if !possible || !errors.Is(err, ErrInsufficientFunds) || s.record.Whole || len(s.partIDs) == 0 {
			return err
		}
		s.shortfall = first(s.shortfall, err)
		amount, id = less, s.partIDs[0]
		s.partIDs = s.partIDs[1:]
	}
}

// findBooked looks up what an earlier run has booked late or in part. Once the cluster has
// forgotten that run's refusals, its answers do not lead to that id. An entry for more than the
// cost, a part that is not less than the cost, or one with another reference may be other work.
func (s *settlement) findBooked(ctx context.Context) error {
	for part, id := range opid.LateCharges(s.record.ID) {
		known, err := s.client.Operation(ctx, id)
		if err != nil && !hasCode(err, codes.PermissionDenied) { // a denied id is of another ledger
			return err
		}
		e := known.GetEntry()
		spender := e.GetDebitAccount()
		if len(e.GetSpenders()) > 0 {
			spender = e.GetSpenders()[0]
		}
		booked := e.GetAmount() + e.GetExcess()
		fits := booked < s.record.Amount || booked == s.record.Amount && part == 0
		sameReference := cmp.Or(e.GetReference(), s.record.ID) == cmp.Or(s.record.Reference, s.record.ID)
		if fits && spender == s.record.Account && (e.GetOverrun() && sameReference || e.GetHold().GetId() == s.record.ID) {
			s.booked = booked
			return nil
		}
	}
	return nil
}

// lowerAmount returns the amount that a refusal would have allowed, and whether that is at least
// least and below asked.
func lowerAmount(err error, least, asked int64) (int64, bool) {
	refusal, refused := errors.AsType[*RefusedError](err)
	if !refused {
		return 0, false
	}
	return refusal.Available, least <= refusal.Available && refusal.Available < asked
}
