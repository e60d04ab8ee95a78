package fsm

import (
	"slices"

	"github.com/ballastdb/ballast/fsm/format"
)

// Kinds is a set of kinds of entries.
type Kinds uint64

const (
	// Incoming is no kind, but marks entries that bring an account money. As a part of a filter, it
	// rules out all other entries.
	Incoming Kinds = 1
	// AllKinds has every kind. It stops compiling when the kinds outgrow the set.
	AllKinds Kinds = 1<<(format.EntryNewest+1) - 2
)

// KindOf returns the set of one kind.
func KindOf(kind format.EntryKind) Kinds { return 1 << kind }

// Direction returns Incoming if an entry credits an amount to the account at slot, or to the root
// that pays for that account. Otherwise it returns 0.
func Direction(e *format.Entry, slot uint32) Kinds {
	if x := e.More(); slices.ContainsFunc(x.Levels, func(l format.Level) bool { return l.Slot == slot }) {
		slot = x.Payer
	}
	if e.ChangeOf(slot) > 0 {
		return Incoming
	}
	return 0
}

// Selects reports whether a filter may select any of some entries, given their kinds and
// directions.
func (k Kinds) Selects(entries Kinds) bool {
	return k&entries&AllKinds != 0 && k&Incoming&^entries == 0
}

// AccountIndex finds an account's entries without reading the journal. Each call searches a short
// stretch. Where the index is missing or damaged, a call returns the position that it was given,
// and the caller reads the journal instead. One goroutine may use it at a time.
type AccountIndex interface {
	// Forward returns the account's entries of some kinds above after and up to through, oldest
	// first.
	Forward(slot uint32, kinds Kinds, after uint64) (found []uint64, through uint64)
	// Backward returns the account's entries of some kinds from its entry from down to above floor,
	// newest first. next is the account's newest entry that was not searched, or 0.
	Backward(slot uint32, kinds Kinds, from, floor uint64) (found []uint64, next uint64)
	// Close closes the index's file.
	Close()
}

// UseAccountIndex makes statements, past balances and watches use an index. Each read calls open.
func (f *FSM) UseAccountIndex(open func() AccountIndex) { f.accountIndex.Store(&open) }

func (f *FSM) openAccountIndex() AccountIndex {
	if open := f.accountIndex.Load(); open != nil {
		return (*open)()
	}
	return noIndex{}
}

// JournalCuts returns a number that changes whenever entries may have been replaced. Derived data
// must then be compared with the journal again.
func (f *FSM) JournalCuts() uint64 { return f.journal.Cuts() }

type noIndex struct{}

func (noIndex) Forward(_ uint32, _ Kinds, after uint64) ([]uint64, uint64)    { return nil, after }
func (noIndex) Backward(_ uint32, _ Kinds, from, _ uint64) ([]uint64, uint64) { return nil, from }
func (noIndex) Close()                                                        {}
