package shadow

import (
	"hash/maphash"
	"maps"
)

// keptRefusals is how many of the newest refused ids are remembered, at least.
const keptRefusals = 100_000

// retry says how a record relates to an earlier one with its id.
type retry int

const (
	noRetry retry = iota
	// exactRetry repeats a refused operation, with its account and amount. Ballast takes that with
	// retry_refused.
	exactRetry
	// changedRetry follows the refusal of another request, and is a conflict for Ballast.
	changedRetry
	// refusedRepeat is the refusal of an id that has taken effect earlier in the batch. The cluster
	// may get the two in another order, if their accounts differ.
	refusedRepeat
)

// refusals remembers the ids that the source has refused. The cluster cannot do that, because no
// two operations of the shadow have the same content. Each map has the hash of an id, and that of
// the id's first request.
type refusals struct {
	older, newer map[uint64]uint64
	// ofBatch has the refusals of the current batch, which may have to be compared again.
	ofBatch map[uint64]uint64
	// accepted has the ids that have taken effect in that batch.
	accepted map[uint64]bool
}

var refusalSeed = maphash.MakeSeed()

func (f *refusals) beginBatch() { f.ofBatch, f.accepted = map[uint64]uint64{}, map[uint64]bool{} }

func (f *refusals) endBatch() {
	if f.newer == nil || len(f.newer) >= keptRefusals {
		f.older, f.newer = f.newer, map[uint64]uint64{}
	}
	maps.Copy(f.newer, f.ofBatch)
}

// note takes the records in the order of the queue.
func (f *refusals) note(r *record) retry {
	if r.ID == "" || r.Amount == 0 {
		return noRetry
	}
	id := maphash.String(refusalSeed, r.ID)
	request := maphash.Comparable(refusalSeed, record{Operation: r.Operation, Account: r.Account, Amount: r.Amount})
	for _, known := range []map[uint64]uint64{f.older, f.newer, f.ofBatch} {
		if first, found := known[id]; found && first == request {
			return exactRetry
		} else if found {
			return changedRetry
		}
	}
	switch {
	case !r.isRefused():
		f.accepted[id] = true
	case f.accepted[id]:
		return refusedRepeat
	default:
		f.ofBatch[id] = request
	}
	return noRetry
}
