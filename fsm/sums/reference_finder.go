package sums

import (
	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
)

// rememberedHolds is how many references of holds are remembered. Without them, each capture of a
// hold in parts would read all earlier captures.
const rememberedHolds = 1 << 14

// References finds the references under which totals count entries. A reversal counts under the
// reference of the entry that it reverses. A later entry of a hold, or the excess of a capture,
// counts under its own reference if it has one, and otherwise under that of the hold.
type References struct {
	reader  *fsm.Reader
	expired uint64
	goOn    func() error
	holds   map[string]string // by the hold's id
	// hidesJobs leaves out the references that only repeat the id of a hold.
	hidesJobs bool
}

// ReferencesIn returns References that read earlier entries with reader. expired is the newest
// entry that has expired. A search for a hold's first entry ends if goOn returns an error.
func ReferencesIn(reader *fsm.Reader, expired uint64, goOn func() error) *References {
	return &References{reader: reader, expired: expired, goOn: goOn, holds: map[string]string{}}
}

// Of returns the reference under which an entry counts. It is empty if the entry that has the
// reference has expired.
func (f *References) Of(e *format.Entry) (string, error) {
	switch {
	case e.Kind == format.EntryReversal:
		return f.ofEarlier(e.Original)
	case f.hidesJobs && e.HasJobAsReference():
		return "", nil
	case len(e.Reference) > 0:
		return string(e.Reference), nil
	case e.Hold != nil:
		return f.ofHold(string(e.Hold), e.PrevHold)
	}
	isExcess, err := f.isExcess(e)
	if !isExcess {
		return "", err
	}
	return f.ofEarlier(e.PrevDebit)
}

// isExcess reports whether an entry books what the capture before it took above its hold.
func (f *References) isExcess(e *format.Entry) (bool, error) {
	if !mayBeExcess(e) || e.PrevDebit <= f.expired {
		return false, nil
	}
	var capture format.Entry
	if err := f.reader.Read(e.PrevDebit, &capture); err != nil {
		return false, err
	}
	return capture.More().Excess != 0, nil
}

func (f *References) ofEarlier(sequence uint64) (string, error) {
	if sequence <= f.expired {
		return "", nil
	}
	var e format.Entry
	if err := f.reader.Read(sequence, &e); err != nil {
		return "", err
	}
	return f.Of(&e)
}

// ofHold follows a hold's entries back to the first, beginning at the entry previous.
func (f *References) ofHold(id string, previous uint64) (string, error) {
	reference, known := f.holds[id]
	if known {
		return reference, nil
	}
	var e format.Entry
	for at := previous; at > f.expired; at = e.PrevHold {
		if err := f.goOn(); err != nil {
			return "", err
		}
		if err := f.reader.Read(at, &e); err != nil {
			return "", err
		}
		if e.Kind == format.EntryHoldCreated {
			reference = string(e.Reference)
			break
		}
	}
	if len(f.holds) == rememberedHolds {
		clear(f.holds)
	}
	f.holds[id] = reference
	return reference, nil
}
