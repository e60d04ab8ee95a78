package census

// Status is a member's place in its cluster, as far as the answers show it.
type Status string

// With these, a member keeps running.
const (
	// Unknown: no member that knows the cluster has answered.
	Unknown Status = "unknown"
	// Listed: another member lists it.
	Listed Status = "listed"
	// Unconfirmed: the members that answer do not list it, but their lists may be out of date.
	Unconfirmed Status = "unconfirmed"
	// NotAdded: the leader does not list it, and it does not know that it ever was a member.
	NotAdded Status = "not a member yet"
)

// With these, a member is refused.
const (
	// Removed: it was a member, and the leader no longer lists it.
	Removed Status = "removed"
	// Replaced: the leader lists its name with another incarnation. Either this disk was wiped, or
	// it is the old disk of a member that has a new one.
	Replaced Status = "another incarnation"
	// AddressTaken: it is new, and the leader lists its address as another member's.
	AddressTaken Status = "address of another member"
	// RolledBack: its disk lacks something that it had already reported to another member.
	RolledBack Status = "rolled back"
	// Duplicate: another process runs as this member, on the disk of which this one is a copy.
	Duplicate Status = "already runs elsewhere"
	// LeftBehind: the cluster was recovered from a lost majority without it.
	LeftBehind Status = "before a recovery"
)

// Refused reports whether a member with this status must stop.
func (s Status) Refused() bool {
	return s == Removed || s == Replaced || s == AddressTaken || s == RolledBack || s == Duplicate || s == LeftBehind
}

// Verdict is the result of all answers together.
type Verdict struct {
	Status
	// By names the members whose answers decide.
	By []string
	// Other is another member that is listed with this member's name or address, if there is one.
	Other Member
	// Index is the log index of the leader's configuration, if that decides.
	Index uint64
	// Epoch is the cluster's recovery epoch, for LeftBehind.
	Epoch uint64
	// Remembered is what the witness remembers, for RolledBack.
	Remembered Progress
	// Original is the member address of the other process, for Duplicate.
	Original string
}
