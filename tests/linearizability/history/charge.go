package history

import (
	"slices"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// provisional reports whether an answer leaves its attempt free to take effect later. That is so
// for a charge of 0 that finds no hold to void. It is also so for a refused charge over HTTP that
// has a hold, or is a new attempt by itself: the door gives such a call the present time, so it
// counts as new once its refusal is forgotten.
// finalize takes that back if the store has forgotten nothing so recent.
func (a *attempt) provisional(c *Call) bool {
	if c.Applied() {
		return c.Idle()
	}
	charge := a.operations[0].GetCharge()
	timeless := charge.GetHold() != "" || charge != nil && a.number > 1 && len(a.operations) == 1
	return timeless && slices.ContainsFunc(a.calls, func(c *Call) bool { return c.Door == HTTP })
}

// finalize makes an attempt's provisional refusals final, unless the store can have forgotten them.
// A refusal for a call's time does not bind a copy that has another time.
func (t *Truth) finalize(a *attempt) {
	if t.mayHaveForgotten(a) {
		return
	}
	interim := a.interim
	a.interim = nil
	for _, c := range interim {
		if c.Idle() || refusalOf(c).byTime() {
			a.interim = append(a.interim, c)
		} else {
			a.refusals = append(a.refusals, c)
		}
	}
}

// mayHaveForgotten reports whether the store has evicted refusals as recent as the attempt.
func (t *Truth) mayHaveForgotten(a *attempt) bool {
	return a.operations[0].GetIssuedAt() < t.Operations[a.id].GetHorizon()
}

// startedOver reports whether the store may have forgotten a refusal, and then taken a provisional
// attempt with a lower number for a new call.
func (t *Truth) startedOver(refused *attempt, attempts []*attempt) bool {
	op, now := refused.operations[0], t.Operations[refused.id]
	booked := attemptKey{refused.id, now.GetResult().GetAttempt()}
	if op.GetCharge().GetHold() == "" || !t.mayHaveForgotten(refused) || booked.number >= refused.number {
		return false
	}
	return slices.ContainsFunc(attempts, func(a *attempt) bool {
		afterTheBooking := func(c *Call) bool { return c.Start > a.end && !refusalOf(c).byTime() }
		return a.attemptKey == booked && a.mayHaveBookedOverHTTP() && !slices.ContainsFunc(refused.refusals, afterTheBooking)
	})
}

// mayHaveBookedOverHTTP reports whether a call over HTTP may have made the attempt's entry.
func (a *attempt) mayHaveBookedOverHTTP() bool {
	return slices.ContainsFunc(a.calls, func(c *Call) bool {
		return c.Door == HTTP && c.Start <= a.end && (c.Outcome == Unknown || c.Applied() && !c.Idle())
	})
}

// bindingRefusals returns the refusals that rule out an entry of the attempt. A call over HTTP has
// the door's time, so a refusal for its time says nothing about a copy that has another.
func (a *attempt) bindingRefusals() []*Call {
	if a.mayHaveBookedOverHTTP() {
		return a.refusals
	}
	bindsNothing := func(c *Call) bool { return c.Idle() || c.Door == HTTP && refusalOf(c).byTime() }
	return append(slices.DeleteFunc(slices.Clone(a.interim), bindsNothing), a.refusals...)
}

// Idle reports whether the call was a charge of 0 that had nothing to do.
func (c *Call) Idle() bool {
	if !c.Applied() || len(c.Operations) > 1 {
		return false
	}
	charge, r := c.Operations[0].GetCharge(), c.Results[0]
	return charge != nil && charge.GetAmount() == 0 && r.GetSequence() == 0 && r.GetAmount() == 0 && r.GetUncharged() == 0
}

// leavesIDFree reports whether a lookup of the id shows nothing of the refusal.
func (r refusal) leavesIDFree() bool {
	return slices.Contains([]ballastv1.ResultCode{
		ballastv1.ResultCode_RESULT_CODE_HOLD_MISMATCH, ballastv1.ResultCode_RESULT_CODE_HOLD_IN_PARTS,
		ballastv1.ResultCode_RESULT_CODE_HOLD_RESERVED, ballastv1.ResultCode_RESULT_CODE_CONFLICT,
	}, r.code)
}

// explainsIdle reports whether a charge of 0 has nothing to do in the state after step i.
func (c *cell) explainsIdle(i int, call *Call) bool {
	books := c.steps[i].books
	return slices.ContainsFunc(books.Instants(c.lastsUntil(i)), func(at int64) bool {
		answer := books.At(at).Apply(call.Operations[0], 0)
		return answer.Idle && answer.Available == call.Results[0].GetAvailable()
	})
}
