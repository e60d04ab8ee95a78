package sums

import (
	"cmp"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
)

// entryCode is the code under which an entry counts.
type entryCode struct {
	number  uint32
	unknown bool // the entry that has the code has expired
	// inherited means that the code was found at the entry's hold, capture or charge.
	inherited bool
	// source is the oldest other entry that is needed to find the code. 0: none.
	source uint64
}

// codeFinder finds the codes of entries that have none of their own. A capture and its excess count
// under the code of their hold, and a reversal under that of the entry that it reverses.
type codeFinder struct {
	reader *fsm.Reader
	// expired is the newest expired entry. Its file may still be here, but not on every member.
	expired uint64
	// holds has the hold's code for some entries about holds, at their sequence number modulo its
	// length. It is made when the first hold is met.
	holds []holdCode
	size  int
}

type holdCode struct {
	sequence uint64
	code     entryCode
}

// How many codes of holds are remembered by a report, while a summary is written, and for usage.
const (
	scanHolds    = 1 << 18
	summaryHolds = 1 << 16
	walkHolds    = 1 << 10
)

// Codes finds the codes under which sums count entries.
type Codes struct{ finder codeFinder }

// CodesIn returns Codes that read earlier entries with reader. expired is the newest entry that has
// expired.
func CodesIn(reader *fsm.Reader, expired uint64) *Codes {
	return &Codes{codeFinder{reader: reader, expired: expired, size: walkHolds}}
}

// Of returns the code under which an entry counts, and whether that code is inherited from an
// earlier entry. If the earlier entry has expired, nothing is inherited, and the code is 0.
func (c *Codes) Of(e *format.Entry) (code uint32, inherited bool, err error) {
	c.finder.note(e)
	found, err := c.finder.of(e)
	return found.number, found.inherited, err
}

// mayBeExcess reports whether an entry is an overrun right after another entry of its account. A
// charge's first entry is never an excess.
func mayBeExcess(e *format.Entry) bool {
	return e.More().Overrun && !e.BeginsCharge() && e.PrevDebit == e.Sequence-1
}

// of returns the code under which an entry counts.
func (f *codeFinder) of(e *format.Entry) (entryCode, error) {
	switch {
	case e.Code != 0:
		return entryCode{number: e.Code}, nil
	case e.Kind == format.EntryHoldCaptured:
		return f.ofHold(e)
	case e.Kind == format.EntryReversal:
		return f.ofEarlier(e.Original, func(*format.Entry) bool { return true })
	case mayBeExcess(e):
		return f.ofEarlier(e.PrevDebit, func(capture *format.Entry) bool { return capture.More().Excess != 0 })
	}
	return entryCode{}, nil
}

// ofEarlier returns the code of an earlier entry if that applies, and otherwise none.
func (f *codeFinder) ofEarlier(sequence uint64, applies func(*format.Entry) bool) (entryCode, error) {
	if sequence <= f.expired {
		return entryCode{unknown: true, source: sequence}, nil
	}
	var e format.Entry
	if err := f.reader.Read(sequence, &e); err != nil || !applies(&e) {
		return entryCode{source: sequence}, err
	}
	code, err := f.of(&e)
	code.source = cmp.Or(code.source, sequence)
	code.inherited = !code.unknown
	return code, err
}

// ofHold follows a capture's hold back to its first entry, or to one whose code is remembered.
func (f *codeFinder) ofHold(capture *format.Entry) (entryCode, error) {
	var e format.Entry
	code, found := f.recall(capture.Sequence)
	for at := capture.PrevHold; !found; at = e.PrevHold {
		if code, found = f.recall(at); found {
			break
		}
		if at <= f.expired {
			code = entryCode{unknown: true, source: at}
			break
		}
		if err := f.reader.Read(at, &e); err != nil {
			return code, err
		}
		code, found = entryCode{number: e.Code, source: at}, e.Kind == format.EntryHoldCreated
	}
	// The hold's next capture needs one of these, in either direction.
	f.remember(capture.Sequence, code)
	f.remember(capture.PrevHold, code)
	code.inherited = !code.unknown
	return code, nil
}

// note takes the code from a new hold, which saves reading it again for its capture.
func (f *codeFinder) note(e *format.Entry) {
	if e.Kind == format.EntryHoldCreated {
		f.remember(e.Sequence, entryCode{number: e.Code, source: e.Sequence})
	}
}

func (f *codeFinder) remember(sequence uint64, code entryCode) {
	if f.holds == nil {
		f.holds = make([]holdCode, f.size)
	}
	f.holds[sequence%uint64(f.size)] = holdCode{sequence, code}
}

func (f *codeFinder) recall(sequence uint64) (entryCode, bool) {
	if f.holds == nil {
		return entryCode{}, false
	}
	if h := f.holds[sequence%uint64(f.size)]; h.sequence == sequence {
		return h.code, true
	}
	return entryCode{}, false
}
