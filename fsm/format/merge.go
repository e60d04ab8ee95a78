package format

// An operation that merges names the terms that it keeps, in Terms.Keep. It has their defaults in
// their places, which count if there is nothing to keep. All of this needs cluster version 7.

// TermSet is a set of terms of an allowance, a list of caps or a top-up policy. The bits are
// stored, so they never change.
type TermSet uint32

// Terms that an operation can keep.
const (
	TermAmount TermSet = 1 << iota // of a policy: with its target
	TermEvery
	TermRollover
	TermTimes
	TermPriority
	TermFree
	TermCaps // those that the operation does not name, and alerts
	TermThreshold
	TermSource
	TermCountCap
	TermSumCap
	TermBackOff
	TermKeyLifetime
	TermPayment
	TermRoundTo
	TermIgnoreHolds
	TermExpiresIn
)

// keepable has the terms of each kind of operation that can merge.
var keepable = map[Kind]TermSet{
	KindSetAllowance: TermAmount | TermEvery | TermRollover | TermTimes | TermPriority | TermFree,
	KindSetVelocity:  TermCaps,
	KindSetTopUp: TermAmount | TermThreshold | TermSource | TermCountCap | TermSumCap | TermBackOff | TermKeyLifetime | TermPayment |
		TermRoundTo | TermIgnoreHolds | TermExpiresIn,
}

// Keeps reports whether the operation keeps any of these terms.
func (op *Operation) Keeps(terms TermSet) bool { return op.GetTerms().Keep&terms != 0 }

// HasValidTerms reports whether the fields of the operation's kind are within their limits. A merge
// asks that once it has filled in the terms that it keeps.
func (op *Operation) HasValidTerms() bool { return kinds[op.Kind].validate(op) == nil }
