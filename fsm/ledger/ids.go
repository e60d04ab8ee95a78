package ledger

import (
	"slices"

	. "github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger/internal/ids"
)

// This file connects the state to its memory of operation ids (internal/ids), and offers what
// readers need of that.

type (
	// Refusal is an operation that was refused.
	Refusal = ids.Refusal
	// IDKey is an operation id, packed into 17 bytes.
	IDKey = ids.Key
	// EarlyIDs collects the times of ids that took effect before the time that they carry.
	EarlyIDs = ids.EarlyIDs
)

const (
	// RememberedIDBytes is what an operation id's record takes from the id budget.
	RememberedIDBytes = ids.RecordBytes
	// RefusalBuckets is the number of buckets that RefusedFor can search.
	RefusalBuckets = ids.Buckets
)

// KeyOfID returns the same key for two texts exactly if they name the same operation. The letter
// case of a UUID does not matter.
func KeyOfID(id []byte) IDKey { return ids.KeyOf(id) }

// log returns where the log stands, as far as that matters for ids.
func (s *State) log() ids.Log {
	return ids.Log{
		Index: s.index, Time: s.meta.logTime, Expired: s.meta.beginning.Sequence, LegacyThrough: s.LegacyThrough(),
		ScopedHorizons: s.follows(horizonsAreScoped), TestClock: s.clock.on,
	}
}

// EnableHistoryLookup makes an id take effect only once for as long as its history is kept. From
// then on, an operation's payload excludes its id, attempt and issued_at, the letter case of a UUID
// does not matter, and ids and references may be longer than MaxShortText. Only the first call does
// this; later calls just advance log time.
func (s *State) EnableHistoryLookup(index uint64, now int64) {
	s.begin(index, now)
	s.ids.EnableHistoryLookup(s.meta.sequence)
	s.flush()
}

// HistoryLookupEnabled reports whether EnableHistoryLookup was called.
func (s *State) HistoryLookupEnabled() bool { return s.ids.HistoryLookupEnabled() }

// Unsurveyed returns the entry up to which a leader must look for early ids, or 0 if none has to.
func (s *State) Unsurveyed() uint64 { return s.ids.Unsurveyed() }

// Surveyed notes the times of all early ids up to the entry that Unsurveyed names. If no survey is
// due, it only advances log time.
func (s *State) Surveyed(index uint64, now int64, early []int64) {
	s.begin(index, now)
	s.ids.Surveyed(early)
	s.flush()
}

// RemembersSince returns the time from which ids that carry a time need no search, as far as one
// number can say. It allows for the operations that wait to be applied, because an operation that
// comes back for a search loses its place in the order. It returns 0 if EnableHistoryLookup was not
// called.
func (s *State) RemembersSince() int64 { return s.ids.WillRememberSince() }

// SurelyUnused reports whether the state knows without a search that an id has never taken effect.
func (s *State) SurelyUnused(id []byte) bool { return s.ids.SurelyUnused(id) }

// Horizon returns the time, in Unix nanoseconds, before which ids of operations that took effect
// may have been forgotten. An unknown operation that was issued earlier is refused as TOO_OLD. The
// horizon never goes back.
func (s *State) Horizon() int64 { return s.ids.Horizon() }

// SureHorizon returns the newest horizon that any operation can meet, including those of accounts
// with many refusals. It is at least Horizon. If an id was issued at or after it and Operation does
// not know the id, then it was never answered, or it took effect and is in the journal: see
// EnableHistoryLookup.
func (s *State) SureHorizon() int64 { return s.ids.SureHorizon() }

// RememberedIDs returns the number of operation id records, including forgotten ones that have not
// been removed yet.
func (s *State) RememberedIDs() uint64 {
	size := s.ids.Size()
	return size.Done + size.Refused
}

// Operation returns the answer to the newest attempt of an operation id, as a replay. It returns
// false if the id is not remembered: see SureHorizon for what that means.
func (s *State) Operation(id []byte) (Result, bool) { return s.ids.Answer(id) }

// BindsID reports whether the answer that Operation returns binds the id. A refusal that does not,
// such as a conflict, may outlast the record of an operation that took effect under that id.
func (s *State) BindsID(id []byte) bool { return s.ids.IsBound(id) }

// RefusalOf describes the refusal that Operation returns for an id: whether the operation was in a
// group, and whether it was refused before cluster version 3. Both are false if there is none.
func (s *State) RefusalOf(id []byte) (inGroup, legacy bool) { return s.ids.RefusalOf(id) }

// RefusedBeforeVersion3 reports whether cluster version 3 is in force, and the newest answer to an
// id is a refusal from before that.
func (s *State) RefusedBeforeVersion3(id []byte) bool {
	if !s.follows(horizonsAreScoped) {
		return false
	}
	_, legacy := s.RefusalOf(id)
	return legacy
}

// CauseOf returns the refusal for which the operation with this id was refused with its group, or
// the zero value if that is not known.
func (s *State) CauseOf(id []byte) Result { return s.ids.CauseOf(id) }

// Refusals returns an account's newest refusals, newest first, at most limit. It reads the
// remembered answers. These are kept in 64 buckets, chosen by account. So a flood of refusals on
// one account evicts only refusals of accounts in the same bucket. The list begins below a Place,
// or with 0 at the newest refusal.
func (s *State) Refusals(account []byte, below uint64, limit int) (list []Refusal) {
	slot, ok := s.find(account)
	if !ok {
		return nil
	}
	for refusal := range s.ids.RefusalsAt(slot, below) {
		// A lease that another worker has won does not concern the customer. A refused settlement
		// does: the card may have been charged, and the account not credited.
		if refusal.Kind == KindLeaseTopUp && (refusal.Code == CodeTopUpLeased || refusal.Code == CodeTopUpEnded) {
			continue
		}
		if list = append(list, refusal); len(list) >= limit {
			break
		}
	}
	return list
}

// RefusedFor returns the refusals in a bucket that have this operation id or reference, newest
// first, at most limit. For an operation that was refused with its group, it returns the refusal
// that caused that. They are on accounts of the named ledgers, or of all if none is named. Search
// one bucket at a time, so that callers need not wait for all. below is as for Refusals.
func (s *State) RefusedFor(text []byte, ledgers []string, bucket int, below uint64, limit int) (list []Refusal) {
	for refusal := range s.ids.RefusalsWith(text, bucket, below) {
		if _, of, _, known := s.AccountNames(refusal.Account - 1); known && (len(ledgers) == 0 || slices.Contains(ledgers, of)) {
			list = append(list, refusal)
		}
		if len(list) >= limit {
			break
		}
	}
	return list
}
