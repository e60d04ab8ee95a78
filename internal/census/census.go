// Package census decides whether a member still matches what its data directory says, based on the
// other members' reports. docs/internals/census.md has the rules and their limits. The package only
// judges: server/node asks the members and writes to disk.
package census

import (
	"slices"
	"strings"
)

// Fact is what a member reports about itself. None of these values ever goes back, not even over
// restarts, unless its disk lost a write that it had acknowledged.
type Fact struct {
	// Boots counts how often the data directory was opened. Token is random and made at each
	// opening. Two openings with the same count and different tokens come from different disks.
	Boots, Token uint64
	// Term is its current term.
	Term uint64
	// Applied is the newest log index that it has applied: it is committed, and on the member's
	// disk.
	Applied uint64
}

// sameOpening reports whether both facts come from the same opening of a data directory.
func (f Fact) sameOpening(g Fact) bool { return f.Boots == g.Boots && f.Token == g.Token }

// Member is one member of a configuration.
type Member struct {
	// ID is its server id, name/incarnation. Address is where other members reach it.
	ID, Address string
	Voter       bool
}

func (m Member) name() string { return nameOf(m.ID) }

func nameOf(id string) string {
	name, _, _ := strings.Cut(id, "/")
	return name
}

// Self is the member that asks the others about itself.
type Self struct {
	// ID is its server id, name/incarnation. Address is where other members reach it.
	ID, Address string
	Epoch       uint64
	Fact
	// Last is the last index of its log, or of its newest snapshot if the log is empty. 0: it has
	// received nothing yet and belongs to no cluster.
	Last uint64
	// Configuration is the log index of its latest configuration, 0 if it has none. Sole means that
	// it is the only voter there, and so a majority by itself.
	Configuration uint64
	Sole          bool
	// Joining means that it has configurations, but none that lists it: it is being added and has
	// not received that entry yet.
	Joining bool
}

// Answer is how another member sees the one that asks.
type Answer struct {
	// ID is the answering member's server id.
	ID    string
	Epoch uint64
	// Configuration is the log index of its latest configuration. Committed reports whether it
	// knows that this one is committed. Members are those that it lists.
	Configuration uint64
	Committed     bool
	Members       []Member
	// Remembered is the most that the asking member reported to it before its present opening; nil
	// if it remembers nothing.
	Remembered *Fact
}

// lists reports whether the answering member lists id.
func (a Answer) lists(id string) bool {
	return slices.ContainsFunc(a.Members, func(m Member) bool { return m.ID == id })
}

// Standing is how the others regard a member.
type Standing string

// Standings. Those from Removed on are final: the member must not take part.
const (
	// Unknown: too few members answered, or their answers do not decide it.
	Unknown Standing = "unknown"
	// Listed: a majority lists it as a member.
	Listed Standing = "listed"
	// Unlisted: it is new, and nothing prevents adding it.
	Unlisted Standing = "not a member yet"
	// Removed: a majority no longer lists its incarnation.
	Removed Standing = "removed"
	// Replaced: a majority lists its name with another incarnation. Either this disk was wiped, or
	// it is the old disk of a member that was.
	Replaced Standing = "another incarnation"
	// Taken: a majority lists its address as another member's.
	Taken Standing = "address of another member"
	// RolledBack: its disk lacks something that the member had already reported to another member.
	RolledBack Standing = "rolled back"
	// LeftBehind: the cluster was recovered from a lost majority without this member.
	LeftBehind Standing = "before a recovery"
)

// Final reports whether a member of this standing must not take part.
func (s Standing) Final() bool {
	return s != Unknown && s != Listed && s != Unlisted && s != ""
}

// Verdict is the result of all answers together.
type Verdict struct {
	Standing
	// By names the members whose answers decide, in the order of the answers.
	By []string
	// Other is the member in the way, for Replaced and Taken.
	Other Member
	// Index is the log index of the configuration that decides. Epoch is the cluster's recovery
	// epoch, for LeftBehind.
	Index, Epoch uint64
	// Remembered is what another member remembers, for RolledBack.
	Remembered Fact
}
