package resources

// There is enough memory while the state fits twice. A member that installs its leader's snapshot
// keeps the old state until the new one is complete.

const (
	// maxApart is what a member needs besides its state: buffers, the newest log entries, garbage.
	// In a small memory, it is 1/apartPart of the memory.
	maxApart  = 160 << 20
	apartPart = 3
	// idPart divides the memory for the state: 1/idPart of it is kept for remembered operation ids,
	// however many accounts there are, unless the settings allow fewer ids.
	idPart = 4
	// marginPart: memory is low while there is still room for 1/marginPart of a third state. That
	// is for the operations that are under way when growth is stopped.
	marginPart = 8
	// businessPart: new accounts and labels leave 1/businessPart of the memory unused, so that
	// existing customers still get their holds, grants and allowances.
	businessPart = 8
	// copyPart: 1/copyPart of the state is reserved for copies of the records that change while a
	// snapshot is written.
	copyPart = 4
)

// Footprint is how much memory a state takes, in bytes.
type Footprint struct {
	// Lasting is the part that only grows: accounts, holds, policies.
	Lasting uint64
	// IDs is the part for remembered operation ids. Their budget can be lowered.
	IDs uint64
	// MostIDs is what the settings allow that part to grow to. 0: not known.
	MostIDs uint64
}

// MemoryNeed is how much of a limited memory a state needs, in bytes.
type MemoryNeed struct {
	// State is the size of the state, with space for the ids that will at least be remembered.
	State uint64
	// Start is what a member needs to run with this state, also after a restart. Install is what it
	// needs while it installs a snapshot.
	Start, Install uint64
}

// AccountsFit reports whether limit bytes of memory have room for new accounts and labels. That
// room ends before the level becomes low. A limit of 0 is unknown.
func (n MemoryNeed) AccountsFit(limit uint64) bool {
	return limit == 0 || n.Install <= limit-limit/businessPart
}

// CopyLimit returns how much of limit bytes of memory the copies of changed records may take. That
// is their reserve, or more while the state leaves more unused. It is 0 if the limit is unknown.
func (n MemoryNeed) CopyLimit(limit uint64) uint64 {
	if limit == 0 {
		return 0
	}
	usable := limit - limit/businessPart
	return max(n.State/copyPart, usable-min(usable, n.Start))
}

// apart returns what a member needs besides its state.
func apart(limit uint64) uint64 { return min(maxApart, limit/apartPart) }

// LargestState returns the largest state that fits twice into limit bytes of memory.
func LargestState(limit uint64) uint64 { return (limit - apart(limit)) / 2 }

// Needs returns how much a state needs of limit bytes of memory.
func (s Footprint) Needs(limit uint64) MemoryNeed {
	reserved := LargestState(limit) / idPart
	if s.MostIDs != 0 {
		reserved = min(reserved, s.MostIDs)
	}
	state := s.Lasting + max(s.IDs, reserved)
	return MemoryNeed{State: state, Start: state + apart(limit), Install: 2*state + apart(limit)}
}

// Next returns the new level, given the current one. It is low shortly before the state stops
// fitting twice.
func (s Footprint) Next(now Level, limit uint64) Level {
	if limit == 0 {
		return Unwatched
	}
	need := s.Needs(limit)
	return Thresholds{Low: need.State + need.State/marginPart}.Next(now, limit-min(limit, need.Start), false)
}

// IDBudget returns how much memory the ids may take: half of what the rest of the state leaves. So
// the ids make room as the rest grows.
func (s Footprint) IDBudget(limit uint64) uint64 {
	most := LargestState(limit)
	return max((most-min(most, s.Lasting))/2, most/idPart)
}
