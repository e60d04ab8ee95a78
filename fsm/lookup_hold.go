package fsm

import (
	"cmp"
	"context"
	"fmt"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
)

// Hold returns a hold by its id, from the state or else from history. It returns false if there is
// none, or if it has ended and its first entry has expired. It fails like Recall.
func (f *FSM) Hold(ctx context.Context, id []byte) (hold ledger.Hold, found bool, _ error) {
	var newest uint64
	var unused bool
	f.Read(func(s *ledger.State) {
		hold, found = s.Hold(id)
		newest, unused = s.Sequence(), s.SurelyUnused(id)
	})
	if found || unused {
		return hold, found, nil
	}
	made, found, err := f.Requested(ctx, id)
	if !found || made.Kind != format.EntryHoldCreated || made.Sequence > newest {
		return hold, false, err
	}
	end, err := f.LastOfHold(ctx, &made)
	if err != nil {
		return hold, false, err
	}
	f.Read(func(s *ledger.State) { hold = s.EndedHold(&made, &end) })
	return hold, true, nil
}

// LastOfHold returns the newest entry of the hold that an entry has made. It fails like Recall.
func (f *FSM) LastOfHold(ctx context.Context, made *format.Entry) (format.Entry, error) {
	var hold ledger.Hold
	var newest uint64
	f.Read(func(s *ledger.State) {
		hold, _ = s.Hold(made.OperationID)
		newest = s.Sequence()
	})
	if hold.FirstSequence == made.Sequence {
		return f.Entry(hold.LastSequence)
	}
	ends, err := f.searchAnywhere(ctx, f.ends, [][]byte{made.OperationID}, newest)
	for i := range ends {
		if ends[i].Sequence > made.Sequence { // an earlier hold may have had the same id
			return ends[i].Entry, nil
		}
	}
	// The entries have just expired, or made has come from a member that is ahead.
	return format.Entry{}, cmp.Or(err, fmt.Errorf("%w: the end of the hold of entry %d", ErrMissing, made.Sequence))
}

// recallHolds notes in operations how their holds have ended, as far as the entries up to newest
// tell.
func (f *FSM) recallHolds(ctx context.Context, ops []*format.Operation, newest uint64) error {
	if len(ops) == 0 {
		return nil
	}
	ids := make([][]byte, len(ops))
	for i, op := range ops {
		ids[i], op.HoldEnd = op.Hold, &format.HoldEnd{}
	}
	ends, err := f.searchAnywhere(ctx, f.ends, ids, newest)
	var charges []*format.Operation
	for i := range ends { // the newest entry comes last
		op := ops[ends[i].Key]
		*op.HoldEnd = format.HoldEndOf(&ends[i].Entry)
		if op.Kind == format.KindCharge {
			op.OwnFacts().HoldInParts = ends[i].InParts
			charges = append(charges, op)
		}
	}
	if err != nil {
		return err
	}
	return f.recallCodes(ctx, charges, newest)
}

// recallCodes notes in charges the codes of their ended holds. Only a hold's first entry has it.
func (f *FSM) recallCodes(ctx context.Context, charges []*format.Operation, newest uint64) error {
	ids := make([][]byte, len(charges))
	for i, op := range charges {
		ids[i] = op.Hold
	}
	made, err := f.firstEntries(ctx, ids, newest)
	for i, e := range made {
		if e != nil && e.Kind == format.EntryHoldCreated {
			charges[i].OwnFacts().HoldCode = e.Code
		}
	}
	return err
}
