package roster

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
)

// A restore must take its precautions at the cluster version of its backup, so it cannot add a
// table or a command. The roster is the one table of texts that every version can write. A
// precaution is a record with an id that no member can have, and with its value in place of the
// client address. It is stored as a non-voter.
const (
	precautionPrefix = "restore: "
	originID         = precautionPrefix + "origin"
	lostNumbersID    = precautionPrefix + "numbers after %d"
	lostNumbersValue = "to %d since %d"
	// stoppedEarly may follow that value. Older programs ignore it.
	stoppedEarly = ", stopped early"
	// nowhere is its member address, which the format requires.
	nowhere = "127.0.0.1:0"

	// Each of these records holds workers back until it is removed. They are two, because a
	// recovery writes its record without reading the state, and a copy must stay a copy.
	unfinishedID = precautionPrefix + "unfinished"
	copyID       = precautionPrefix + "workers wait"
	// expirySuspended is the value of a copy's record while entries do not expire by time.
	expirySuspended = "expiry suspended"
)

// Precautions is what restores and recoveries have left for leaders to enforce. No decision of the
// state machine depends on it.
type Precautions struct {
	// Origin names the history that the cluster was last restored or recovered from, as an archive
	// does. After a restore from a backup it is only a cluster id.
	Origin string
	// Unfinished means that the cluster has kept its id, and may lack dropped entries and payments.
	Unfinished bool
	// MayBeCopy means that the cluster has a new id, so the old one may still do all work outside.
	MayBeCopy bool
	// ExpirySuspended means that such a copy keeps entries that are older than its retention.
	ExpirySuspended bool
	// Lost is in order of After.
	Lost []LostNumbers
}

// WorkersWait reports whether the cluster must charge no card and send no event.
func (p Precautions) WorkersWait() bool { return p.Unfinished || p.MayBeCopy }

// WaitRecords returns the ids of the records that make workers wait.
func (p Precautions) WaitRecords() (ids []string) {
	if p.Unfinished {
		ids = append(ids, unfinishedID)
	}
	if p.MayBeCopy {
		ids = append(ids, copyID)
	}
	return ids
}

// NoEnd is LostNumbers.Highest unless the lost history's end is known.
const NoEnd = math.MaxUint64

// LostNumbers are the sequence numbers above After and up to Highest, which callers may have got
// from a lost history. GuardedSince was the newest entry when they were recorded.
type LostNumbers struct {
	After, Highest, GuardedSince uint64
	// StoppedEarly means that the restore was told where to stop, so a mistake may follow After.
	StoppedEarly bool
}

// LostAfter returns the lost numbers of a history that begins after an entry.
func LostAfter(sequence uint64) LostNumbers {
	return LostNumbers{After: sequence, Highest: NoEnd, GuardedSince: sequence}
}

// IsLost reports whether a caller may have got this number for another entry.
func (p Precautions) IsLost(sequence uint64) bool {
	return slices.ContainsFunc(p.Lost, func(n LostNumbers) bool { return n.After < sequence && sequence <= n.Highest })
}

// HighestLost returns the highest lost number, or 0. New entries are in doubt until they pass it.
func (p Precautions) HighestLost() (highest uint64) {
	for _, n := range p.Lost {
		highest = max(highest, n.Highest)
	}
	return highest
}

// Record returns the record that stores the numbers. It replaces one with the same After.
func (n LostNumbers) Record() Member {
	value := fmt.Sprintf(lostNumbersValue, n.Highest, n.GuardedSince)
	if n.StoppedEarly {
		value += stoppedEarly
	}
	return precaution(fmt.Sprintf(lostNumbersID, n.After), value)
}

// Records returns the records that add these precautions to a roster's.
func (p Precautions) Records() []Member {
	records := []Member{precaution(originID, p.Origin)}
	if p.Unfinished {
		records = append(records, precaution(unfinishedID, ""))
	}
	if p.MayBeCopy {
		records = append(records, CopyRecord(p.ExpirySuspended))
	}
	for _, n := range p.Lost {
		records = append(records, n.Record())
	}
	return records
}

// CopyRecord returns the record that marks a cluster as a possible copy.
func CopyRecord(suspendExpiry bool) Member {
	if suspendExpiry {
		return precaution(copyID, expirySuspended)
	}
	return precaution(copyID, "")
}

func precaution(id, value string) Member {
	return Member{ID: id, MemberAddress: nowhere, ClientAddress: value, StayNonVoter: true}
}

func isPrecaution(rec []byte) bool {
	return string(rec[offID:offID+len(precautionPrefix)]) == precautionPrefix
}

// Precautions returns the roster's precautions. It skips those that it does not know.
func (r *Roster) Precautions() (p Precautions) {
	for slot := range r.table.Len() {
		rec := r.table.Get(slot)
		if !isPrecaution(rec) {
			continue
		}
		switch m := decode(rec); m.ID {
		case originID:
			p.Origin = m.ClientAddress
		case unfinishedID:
			p.Unfinished = true
		case copyID:
			p.MayBeCopy, p.ExpirySuspended = true, m.ClientAddress == expirySuspended
		default:
			n := LostNumbers{StoppedEarly: strings.HasSuffix(m.ClientAddress, stoppedEarly)}
			_, err := fmt.Sscanf(m.ID+" "+m.ClientAddress, lostNumbersID+" "+lostNumbersValue, &n.After, &n.Highest, &n.GuardedSince)
			if err == nil {
				p.Lost = append(p.Lost, n)
			}
		}
	}
	slices.SortFunc(p.Lost, func(a, b LostNumbers) int { return cmp.Compare(a.After, b.After) })
	return p
}
