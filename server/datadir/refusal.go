package datadir

import "fmt"

// Problem names why a data directory was refused.
type Problem string

// Problems of Open and Init.
const (
	// Missing: there is nothing at the path.
	Missing Problem = "missing"
	// NotDirectory: the path is not a directory.
	NotDirectory Problem = "not a directory"
	// WrongOwner: the directory does not belong to the user that runs the process.
	WrongOwner Problem = "wrong owner"
	// WrongMode: users outside its group may read it, or users other than the owner may write to
	// it.
	WrongMode Problem = "wrong mode"
	// Locked: another live process holds it.
	Locked Problem = "in use"
	// Empty: there is nothing in it.
	Empty Problem = "empty"
	// HalfInitialised: an init started and did not finish.
	HalfInitialised Problem = "half initialised"
	// Foreign: it holds files but no identity, so it is not a data directory, or has lost its
	// identity.
	Foreign Problem = "foreign"
	// Corrupt: its identity or boot record has a wrong checksum or cannot be parsed.
	Corrupt Problem = "corrupt"
	// Newer: it was written by a newer version of the program.
	Newer Problem = "newer format"
	// Incomplete: it has an identity but lacks something that Init made.
	Incomplete Problem = "incomplete"
	// OtherVolume: a subdirectory is on the volume of an earlier member, or would be after a
	// reboot.
	OtherVolume Problem = "another member's volume"
	// OtherLog: its raft log is not of the configured kind.
	OtherLog Problem = "other kind of raft log"
	// Damaged: its newest snapshot is damaged or known to be wrong, and no other member is known
	// that has one. Or its raft log is damaged.
	Damaged Problem = "damaged"
	// Removed: the leader no longer lists its incarnation as a member.
	Removed Problem = "no longer a member"
	// Replaced: the leader lists its name with another incarnation.
	Replaced Problem = "another incarnation"
	// AddressTaken: the leader lists its member address as another member's.
	AddressTaken Problem = "address of another member"
	// RolledBack: it lacks something that the member had reported to others, as an older copy
	// would.
	RolledBack Problem = "rolled back to an older copy"
	// Duplicate: it is a copy of the disk of a member that still runs.
	Duplicate Problem = "a copy of a running member"
	// LeftBehind: the cluster was recovered from a lost majority without it.
	LeftBehind Problem = "from before a recovery"
	// Initialised: Init found a complete data directory.
	Initialised Problem = "already initialised"
)

// RefusedError says why a data directory was refused. Nothing in it was changed.
type RefusedError struct {
	// Problem is the reason in a word or two. It is stable, so programs may match it.
	Problem Problem
	// Dir is the data directory.
	Dir string
	// Expected, Found and Remedy are for people. Remedy names the command to run.
	Expected, Found, Remedy string
}

func (e *RefusedError) Error() string {
	return fmt.Sprintf("data directory %s is refused (%s): expected %s; found %s; to go on: %s",
		e.Dir, e.Problem, e.Expected, e.Found, e.Remedy)
}
