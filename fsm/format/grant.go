package format

import (
	"cmp"

	"github.com/ballastdb/ballast/internal/limits"
)

// Limits of grants.
const (
	// MaxOpenGrants is how many grants with money in them an account may have before a caller's
	// next one is refused.
	MaxOpenGrants = limits.OpenGrants
	// MaxActiveGrants limits the grants that an entry can name. Refunds and top-ups can take an
	// account beyond MaxOpenGrants, but not beyond this. Allowances may add a few: see MaxParts.
	MaxActiveGrants = 2 * MaxOpenGrants
	// MaxPriority is the highest priority number, which is spent last.
	MaxPriority = limits.MaxPriority
	// MaxGrantLifetime is the longest time for which a grant can be made or extended, in
	// nanoseconds.
	MaxGrantLifetime = limits.MaxGrantLifetime
)

// GrantOrigin says what made a grant. The numbers are those of ballast.v1.GrantOrigin and never
// change.
type GrantOrigin uint8

// Origins of grants.
const (
	OriginCaller    GrantOrigin = 1
	OriginAllowance GrantOrigin = 2
	OriginRollover  GrantOrigin = 3
	OriginTopUp     GrantOrigin = 4
)

// GrantExtras are the terms that few grants have. They need cluster version 4.
type GrantExtras struct {
	Only CodeSet
	// Starts is the instant for which the grant was scheduled, or 0. Warn is as in Terms.
	Starts, Warn int64
	// Allowance is the name of the allowance that made it.
	Allowance string
}

func (x *GrantExtras) code(c *coder) {
	x.Only.code(c)
	c.ints(&x.Starts, &x.Warn)
	c.text(&x.Allowance)
	c.require(*x != GrantExtras{})
}

var (
	errOnly   = &FieldError{"only", "want 1 to 8 codes, each at least 1"}
	errStarts = &FieldError{"starts_at", "want a time after 1970, and before expires_at"}
	errWarn   = &FieldError{"warn", "want 1 ns to 100 years, and only for a grant that ends"}

	errGrant    = &FieldError{"grant", "want 1 to 255 bytes of UTF-8 without control characters: the id of the operation that made the grant"}
	errExpires  = &FieldError{"expires_at", "want a time after 1970, and not together with expires_in"}
	errLifespan = &FieldError{"expires_in", "want 1 ns to 100 years"}
	errNoEnd    = &FieldError{"expires_in", "want the new end: expires_in or expires_at"}
	errPriority = &FieldError{"priority", "want 0 to 100"}

	errGrantRefund = &FieldError{"refund", "want at least 0 minor units, and not together with amount: a refund ends the grant"}
	errNoRefund    = &FieldError{"currency", "only together with a refund"}

	errDerivedID = &FieldError{"id", "want no UUID of version 8: that version is reserved for the grants of allowances and top-ups"}
)

func validateGrant(op *Operation) *FieldError {
	t := op.GetTerms()
	switch {
	case t.HasPrice && t.Price == 0:
		return errPrice
	case t.HasOnly && t.Only.IsAll():
		return errOnly
	case t.Starts < 0, t.Expires > 0 && t.Starts >= t.Expires:
		return errStarts
	case t.Warn < 0 || t.Warn > MaxGrantLifetime, t.Warn > 0 && t.Expires == 0 && t.Lifetime == 0:
		return errWarn
	}
	return cmp.Or(validateAmountOf(op.Credit, op), validateEnd(t), validateCreditTerms(t), validateNewGrantID(op))
}

// validateCreditTerms checks the terms that grants and allowances have in common.
func validateCreditTerms(t *Terms) *FieldError {
	switch {
	case t.Priority > MaxPriority:
		return errPriority
	case !t.Only.IsAll() && !t.HasOnly, t.Only != CodeSet{} && !t.Only.Valid():
		return errOnly
	}
	return validatePrice(t)
}

func validateRevokeGrant(op *Operation) *FieldError {
	t := op.GetTerms()
	switch {
	case t.Refund < 0, t.Refund > 0 && !t.HasRefund, t.HasRefund && op.Amount != 0:
		return errGrantRefund
	case t.Currency != "" && !t.HasRefund:
		return errNoRefund
	}
	return cmp.Or(validateGrantID(op), validateAllOrPart(op), validateCurrency(t))
}

// validateNewGrantID keeps callers from taking an id that derivedUUID may return later. Such ids
// can be computed in advance, also those of other tenants.
func validateNewGrantID(op *Operation) *FieldError {
	id, isUUID := ParseAnyUUID(op.ID)
	if op.UUID {
		isUUID = copy(id[:], op.ID) == len(id)
	}
	if isUUID && isDerived(id) {
		return errDerivedID
	}
	return nil
}

// MayBeDerivedID reports whether a text could be the id of an allowance's grant or of a top-up.
func MayBeDerivedID(text []byte) bool {
	id, isUUID := ParseAnyUUID(text)
	return isUUID && isDerived(id)
}

func isDerived(id [16]byte) bool { return id[6]>>4 == 8 }

func validateExtendGrant(op *Operation) *FieldError {
	t := op.GetTerms()
	if e := cmp.Or(validateGrantID(op), validateEnd(t)); e != nil || t.Expires != 0 || t.Lifetime != 0 {
		return e
	}
	return errNoEnd
}

func validateGrantID(op *Operation) *FieldError {
	if id := op.GetTerms().Grant; len(id) == 0 || len(id) > MaxIDLen || !isText(id) {
		return errGrant
	}
	return nil
}

func validateEnd(t *Terms) *FieldError {
	switch {
	case t.Expires < 0, t.Expires != 0 && t.Lifetime != 0:
		return errExpires
	case t.Lifetime < 0 || t.Lifetime > MaxGrantLifetime:
		return errLifespan
	}
	return nil
}
