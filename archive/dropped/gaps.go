package dropped

import (
	"github.com/ballastdb/ballast/internal/copies"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Gaps returns the dropped entries that the source cannot read, by their old numbers.
func (l *Loss) Gaps() (gaps copies.Ranges) {
	for _, item := range l.Items {
		if item.Status != Unreadable {
			continue
		}
		sequence := item.Entry.GetSequence()
		if n := len(gaps); n > 0 && gaps[n-1].Last+1 == sequence {
			gaps[n-1].Last = sequence
		} else {
			gaps = append(gaps, copies.Range{First: sequence, Last: sequence})
		}
	}
	return gaps
}

// Incomplete reports whether the old history may have changes that the source cannot read.
func (l *Loss) Incomplete() bool { return l.Old.Damage.EndUnknown || len(l.Gaps()) > 0 }

// holdBackParts keeps Apply from sending a part of an operation or of an atomic group, whose other
// entries may be in a gap.
func (l *Loss) holdBackParts() {
	for _, gap := range l.Gaps() {
		l.holdBackFrom(gap.First-1, -1)
		l.holdBackFrom(gap.Last+1, 1)
	}
	if last := len(l.Items) - 1; l.Old.Damage.EndUnknown && last >= 0 {
		l.holdBackFrom(l.Shared+uint64(last)+1, -1)
	}
}

// holdBackFrom walks away from a gap, over the entries that have the same time as the first one.
// Only those can have been written together with the gap's entries. An operation that was found in
// the log is whole, and so is its group.
func (l *Loss) holdBackFrom(sequence uint64, direction int) {
	first := l.oldEntry(sequence)
	for i := int(sequence - l.Shared - 1); first != nil && i >= 0 && i < len(l.Items); i += direction {
		item := l.Items[i]
		if item.Entry.GetLogTime() != first.GetLogTime() {
			return
		}
		grouped := item.Entry.GetGroupPlace() != ballastv1.GroupPlace_GROUP_PLACE_UNSPECIFIED
		continues := direction > 0 && item.Entry.GetOperationId() == first.GetOperationId()
		if (grouped || continues) && item.Status == Missing && l.Old.Steps[i].Operation == nil && !isPayment(item.Entry) {
			item.holdBack("it may belong to the same operation or group as an entry that cannot be read: " +
				"apply another member's data directory, " + byHand)
		}
	}
}
