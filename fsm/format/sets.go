package format

import (
	"math/bits"
	"slices"

	"github.com/ballastdb/ballast/internal/limits"
)

// Sets are arrays with their members in rising order, and then zeros. So each has one form, and ==
// compares them.

// CodeSet is the codes that a grant or a cap is for. The zero value stands for all charges, with
// or without a code.
type CodeSet [limits.OnlyCodes]uint32

// CodeSetBytes is the length of a CodeSet in a record.
const CodeSetBytes = 4 * limits.OnlyCodes

// NewCodeSet returns the set of at most limits.OnlyCodes codes, in any order.
func NewCodeSet(codes ...uint32) (s CodeSet) {
	copy(s[:], normalize(codes))
	return s
}

// List returns the codes in rising order.
func (s *CodeSet) List() []uint32 { return members(s[:]) }

// IsAll reports whether the set stands for all charges.
func (s *CodeSet) IsAll() bool { return s[0] == 0 }

// Covers reports whether the set is for a charge with this code. 0: the charge has none.
func (s *CodeSet) Covers(code uint32) bool {
	return s.IsAll() || code != 0 && slices.Contains(s[:], code)
}

// Valid reports whether the set has the form that NewCodeSet gives it.
func (s *CodeSet) Valid() bool { return *s == NewCodeSet(s[:]...) }

// Put writes the set into CodeSetBytes of a record.
func (s *CodeSet) Put(rec []byte) {
	for i, code := range s {
		le.PutUint32(rec[4*i:], code)
	}
}

// CodeSetAt reads what Put wrote.
func CodeSetAt(rec []byte) (s CodeSet) {
	for i := range s {
		s[i] = le.Uint32(rec[4*i:])
	}
	return s
}

func (s *CodeSet) code(c *coder) { codeSet(c, s[:]) }

// Alerts is the shares of an amount, in percent, at which an alert is written. The zero value has
// none. A record has its bytes.
type Alerts [limits.Alerts]uint8

// NewAlerts returns the set of at most limits.Alerts levels, in any order.
func NewAlerts(levels ...uint8) (a Alerts) {
	copy(a[:], normalize(levels))
	return a
}

// List returns the levels in rising order.
func (a *Alerts) List() []uint8 { return members(a[:]) }

// Valid reports whether the set has the form that NewAlerts gives it, and no level above 100.
func (a *Alerts) Valid() bool { return *a == NewAlerts(a[:]...) && slices.Max(a[:]) <= 100 }

// Reached returns the levels that an amount has reached of a whole, which is at least 0. An amount
// of 0 reaches none.
func (a *Alerts) Reached(amount, whole int64) []uint8 {
	if amount <= 0 {
		return nil
	}
	high, low := bits.Mul64(uint64(amount), 100)
	for i, level := range a {
		shareHigh, shareLow := bits.Mul64(uint64(whole), uint64(level))
		if level == 0 || high < shareHigh || high == shareHigh && low < shareLow {
			return a[:i]
		}
	}
	return a[:]
}

func (a *Alerts) code(c *coder) { codeSet(c, a[:]) }

// normalize returns the values other than 0, each once and in rising order.
func normalize[T uint8 | uint32](values []T) []T {
	sorted := slices.Compact(slices.Sorted(slices.Values(values)))
	return slices.DeleteFunc(sorted, func(v T) bool { return v == 0 })
}

func members[T uint8 | uint32](set []T) []T {
	if n := slices.Index(set, 0); n >= 0 {
		return set[:n]
	}
	return set
}

// codeSet codes the number of a set's members, and then each.
func codeSet[T uint8 | uint32](c *coder, set []T) {
	n := uint8(len(members(set)))
	codeUint(c, &n)
	c.require(int(n) <= len(set))
	for i := range min(int(n), len(set)) {
		codeUint(c, &set[i])
		c.require(set[i] != 0 && (i == 0 || set[i] > set[i-1]))
	}
}
