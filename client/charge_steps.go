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

// This file books a charge with captures and debits. Those steps are for clusters before version
// 10, and for what the operation Charge leaves out: reserved holds, and all-or-nothing calls.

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

// settleInSteps books a charge as far as the cluster answers.
func (c *Client) settleInSteps(ctx context.Context, record chargeRecord) Charge {
	s := settlement{client: c, record: record}
	charge := record.charge()
	charge.Err = s.run(ctx)
	refused := isFinal(charge.Err)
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
		if s.booked > 0 && charge.Uncharged == 0 {
			charge.Err = nil
		}
		c.voidRefused(ctx, record)
	default:
		return record.pending(charge.Err)
	}
	return charge
}

func (s *settlement) run(ctx context.Context) error {
	hasHold, err := s.checkHold(ctx)
	if err != nil {
		return err
	}
	if s.record.Amount == 0 {
		return s.void(ctx, hasHold)
	}
	r, ids := s.record, opid.LateCharges(s.record.ID)
	lateID := ids[0]
	s.partIDs = ids[1:]
	if !hasHold {
		err := s.book(ctx, r.ID, r.debit)
		refusal, _ := errors.AsType[*RefusedError](err)
		if r.Hold == holdNone || !errors.Is(err, ErrConflict) {
			return err
		}
		if refusal.Result.GetSequence() == 0 { // the hold did arrive, and was refused
			return s.book(ctx, lateID, r.lateDebit)
		}
	}
	err = s.book(ctx, opid.OfCharge(r.ID, "/charge"), r.capture)
	if errors.Is(err, ErrHoldExpired) || r.Hold == holdMaybe && errors.Is(err, ErrHoldVoided) {
		return s.book(ctx, lateID, r.lateDebit)
	}
	return err
}

// checkHold reports whether the hold is known to exist. It reads a foreign hold, because a capture
// names no account, and would take the money of any hold.
func (s *settlement) checkHold(ctx context.Context) (exists bool, err error) {
	r := &s.record
	if !r.Foreign {
		return r.Hold == holdMade, nil
	}
	hold, err := s.client.GetHold(ctx, r.ID)
	switch {
	case errors.Is(err, ErrUnknownHold):
		return false, nil
	case err != nil:
		return false, &NotDoneError{Cause: err}
	case cmp.Or(hold.GetSpender(), hold.GetAccount()) != r.Account:
		return false, &RefusedError{ID: r.ID, Code: ballastv1.ResultCode_RESULT_CODE_HOLD_MISMATCH, Account: r.Account}
	case hold.GetInParts():
		return false, &RefusedError{ID: r.ID, Code: ballastv1.ResultCode_RESULT_CODE_HOLD_IN_PARTS, Account: r.Account}
	}
	r.Held = hold.GetAmount()
	return true, nil
}

// void is the only step for a cost of 0.
func (s *settlement) void(ctx context.Context, hasHold bool) error {
	if !hasHold {
		return nil
	}
	result, err := s.client.VoidHold(ctx, s.record.ID, s.record.details)
	if errors.Is(err, ErrHoldVoided) || errors.Is(err, ErrHoldExpired) {
		return nil
	}
	s.effect = result.GetEffect()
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
		if !errors.Is(err, ErrInsufficientFunds) || s.record.Whole || len(s.partIDs) == 0 {
			return err
		}
		less, readErr := s.nextPart(ctx, op, err)
		if less <= 0 || less >= amount {
			return first(readErr, err)
		}
		s.shortfall = first(s.shortfall, err)
		amount, id = less, s.partIDs[0]
		s.partIDs = s.partIDs[1:]
	}
}

// nextPart returns the amount to ask for after a lack of funds. Other spending can take all but the
// held money, so no capture asks for less than the hold, and the last part asks for no more.
func (s *settlement) nextPart(ctx context.Context, refused *ballastv1.Operation, lack error) (int64, error) {
	refusal, _ := errors.AsType[*RefusedError](lack)
	if refused.GetCaptureHold() == nil {
		return refusal.Available, nil
	}
	switch hold, err := s.client.GetHold(ctx, s.record.ID); {
	case errors.Is(err, ErrUnknownHold):
		return refusal.Available, nil
	case err != nil:
		return 0, &NotDoneError{Cause: err}
	case len(s.partIDs) == 1:
		return hold.GetAmount(), nil
	default:
		return max(hold.GetAmount(), refusal.Available), nil
	}
}

// findBooked looks up what another run has booked. That run may have had other options, or the
// cluster has forgotten the refusals that lead to its id. An entry for more than the cost, a part
// that is not less than the cost, or an entry with another reference may be other work.
func (s *settlement) findBooked(ctx context.Context) error {
	late, captureID := opid.LateCharges(s.record.ID), opid.OfCharge(s.record.ID, "/charge")
	for part, id := range append(late, captureID) {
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
		if id == captureID {
			fits = s.record.Hold != holdNone && e.GetHold() != nil && booked == s.record.Amount && e.GetUncharged() == 0
		}
		sameReference := cmp.Or(e.GetReference(), s.record.ID) == cmp.Or(s.record.Reference, s.record.ID)
		if fits && spender == s.record.Account && (e.GetOverrun() && sameReference || e.GetHold().GetId() == s.record.ID) {
			s.booked = booked
			return nil
		}
	}
	return nil
}
