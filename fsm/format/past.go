package format

import "slices"

// This file has what an account brings from another system beside its balance. A *past payment* is
// a credit that the other system has booked, so it moves nothing. A cap may start part-used.

var (
	errAlreadyBooked = &FieldError{"already_booked", "not together with opening_balance, because a past payment moves nothing"}
	errAlreadyUsed   = &FieldError{"already_used", "want at least 0 minor units, for a cap that the operation sets"}
)

// AsPastPayment returns the content that a credit has as a past payment: only its account and its
// amount. The other system may not know the reference, code or time that a redelivery will have.
func (op *Operation) AsPastPayment() *Operation {
	return &Operation{Kind: KindCredit, Credit: op.Credit, Amount: op.Amount, Terms: &Terms{AlreadyBooked: true}}
}

// UsedCap is the count with which a cap starts. It names a rolling cap by its Window, or a calendar
// cap by its Period.
type UsedCap struct {
	Window int64
	Period Period
	Used   int64 // minor units, at least 0
}

// AlreadyUsed returns the count with which a cap starts, or nil if the cap keeps its count.
func (t *Terms) AlreadyUsed(window int64, period Period) *int64 {
	if i := slices.IndexFunc(t.UsedCaps, func(c UsedCap) bool { return c.Window == window && c.Period == period }); i >= 0 {
		return new(t.UsedCaps[i].Used)
	}
	return nil
}

func codeUsedCaps(c *coder, caps *[]UsedCap) {
	length(c, caps, MaxAllCaps)
	c.require(len(*caps) > 0)
	for i := range *caps {
		v := &(*caps)[i]
		c.ints(&v.Window, &v.Used)
		codeUint(c, &v.Period)
	}
}

func validateUsedCaps(op *Operation) *FieldError {
	t := op.GetTerms()
	for _, used := range t.UsedCaps {
		isRolling := used.Period == 0 && used.Window != 0 && slices.ContainsFunc(op.Caps[:], func(c Cap) bool { return c.Window == used.Window })
		isCalendar := used.Window == 0 && slices.ContainsFunc(t.Caps, func(c CalendarCap) bool { return c.Period == used.Period })
		if used.Used < 0 || !isRolling && !isCalendar || len(t.UsedCaps) > op.CapCount() {
			return errAlreadyUsed
		}
	}
	return nil
}
