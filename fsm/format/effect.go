package format

import "slices"

// MaxPeriodCurrencies is how many currencies the plans of one period can have.
const MaxPeriodCurrencies = 4

// Effect is the sum of an operation's entries. Its own entry records it, so that a repeated answer
// can tell it too. It needs cluster version 5.
type Effect struct {
	// Unchanged means that the operation found everything as it asked for.
	Unchanged bool
	// Credit is what the account got, in minor units. It is negative if credit was taken.
	Credit int64
	// Charges has the money to charge in each currency. A refund is negative, and none is 0.
	Charges []Money

	// The fields below need cluster version 6.

	// OwedAgain is debt that a grant had paid, and that its refund brought back, in minor units.
	OwedAgain int64
	// NextGrant is when an allowance next grants credit, in Unix nanoseconds. It is set only if the
	// operation has set the allowance's terms and granted nothing.
	NextGrant int64

	// The fields below need cluster version 7.

	// Expired is credit that came back to grants that have ended, and expired at once. Unstarted is
	// what a revocation took of a grant that had not started, which Credit leaves out.
	Expired, Unstarted int64
	// Removed names the terms that the operation has removed, as ballast.v1.Effect does.
	Removed []string

	// Policy needs cluster version 12.
	Policy PolicyStatus

	// WriteOffCancelled is what a reversal has cancelled of write-offs. It needs cluster version
	// 14.
	WriteOffCancelled int64
}

// PolicyStatus says what keeps a top-up policy from charging its card. The zero value: nothing.
type PolicyStatus struct {
	Paused bool
	// RestsUntil is the log time at which the wait after a decline ends, or 0.
	RestsUntil int64
	// HeldBack has the numbers of ballast.v1.TopUpObstacle.
	HeldBack uint8
	// Obstacles has a bit for each obstacle that waiting does not end, at the place of its number.
	// It needs cluster version 14.
	Obstacles uint32
}

// maxRemoved is more than the terms of an allowance, a policy or a list of caps.
const maxRemoved = 16

// Money is an amount in minor units of a currency, or of the ledger if Currency is empty.
type Money struct {
	Amount   int64
	Currency string
}

// Add adds an entry, if it grants credit of an allowance or revokes credit. g is its grant.
func (v *Effect) Add(kind EntryKind, amount int64, g *GrantChange) {
	switch kind {
	case EntryAllowanceGranted:
		v.Credit += amount
		v.charge(g.Price, g.Value.Currency)
	case EntryGrantRevoked:
		v.Credit -= amount
		if g.HasReturned {
			v.charge(-g.Returned, g.Value.Currency)
		} else if g.Price != 0 {
			v.charge(g.Value.Change, g.Value.Currency)
		}
	}
}

func (v *Effect) charge(amount int64, currency string) {
	i := slices.IndexFunc(v.Charges, func(m Money) bool { return m.Currency == currency })
	if i < 0 {
		i = len(v.Charges)
		v.Charges = append(v.Charges, Money{Currency: currency})
	}
	v.Charges[i].Amount += amount
	if v.Charges[i].Amount == 0 {
		v.Charges = slices.Delete(v.Charges, i, i+1)
	}
}

func (v *Effect) code(c *coder) {
	hasOwedAgain, hasNextGrant := v.OwedAgain != 0, v.NextGrant != 0
	hasExpired, hasUnstarted := v.Expired != 0, v.Unstarted != 0
	hasRemoved := len(v.Removed) > 0
	rests, isHeldBack := v.Policy.RestsUntil != 0, v.Policy.HeldBack != 0
	hasObstacles := v.Policy.Obstacles != 0
	cancels := v.WriteOffCancelled != 0
	c.flags(&v.Unchanged, &hasOwedAgain, &hasNextGrant, &hasExpired, &hasUnstarted, &hasRemoved, &v.Policy.Paused, &rests, &isHeldBack,
		&hasObstacles, &cancels)
	c.ints(&v.Credit)
	c.optionalInt(hasOwedAgain, &v.OwedAgain)
	c.optionalInt(hasNextGrant, &v.NextGrant)
	length(c, &v.Charges, 2*MaxParts)
	for i := range v.Charges {
		c.ints(&v.Charges[i].Amount)
		c.text(&v.Charges[i].Currency)
	}
	c.optionalInt(hasExpired, &v.Expired)
	c.optionalInt(hasUnstarted, &v.Unstarted)
	if hasRemoved {
		length(c, &v.Removed, maxRemoved)
		c.require(len(v.Removed) > 0)
		for i := range v.Removed {
			c.text(&v.Removed[i])
		}
	}
	c.optionalInt(rests, &v.Policy.RestsUntil)
	c.optionalInt(cancels, &v.WriteOffCancelled)
	if isHeldBack {
		codeUint(c, &v.Policy.HeldBack)
		c.require(v.Policy.HeldBack != 0)
	}
	if hasObstacles {
		codeUint(c, &v.Policy.Obstacles)
		c.require(v.Policy.Obstacles != 0)
	}
}
