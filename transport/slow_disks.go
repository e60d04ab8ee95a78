package transport

import (
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// An election waits for eight syncs in a row: the candidate and then each voter write a term and a
// vote, and each write takes two. If that is longer than the election timeout, no election ends. A
// longer timeout is not enough, because the other members would become candidates meanwhile and
// split the votes. So on slow disks a member also backs one candidate for a while: it seeks no
// votes itself, and grants no pre-vote to another candidate unless that one has a longer log.
//
// All this only delays elections, so safety does not depend on it. None of it applies while the
// configured timeout is enough.

const (
	// electionSyncs is how many syncs the election timeout allows for, with a margin.
	electionSyncs = 10
	// longestElection bounds the extended timeout. It allows for syncs of somewhat more than 1 s.
	longestElection = 12 * time.Second
	// voteLimitFactor is how many times Timeouts.Vote a request for a vote may take, because the
	// voter answers only after its writes.
	voteLimitFactor = 12
)

var errBacksAnother = errors.New("disks are slow, and another member's election is under way")

// candidacy is a member that seeks votes, with the end of its log.
type candidacy struct {
	id                  raft.ServerID
	lastTerm, lastIndex uint64
}

func preVoteCandidacy(r *raft.RequestPreVoteRequest) candidacy {
	return candidacy{raft.ServerID(r.ID), r.LastLogTerm, r.LastLogIndex}
}

func voteCandidacy(r *raft.RequestVoteRequest) candidacy {
	return candidacy{raft.ServerID(r.ID), r.LastLogTerm, r.LastLogIndex}
}

func (c candidacy) hasLongerLog(other candidacy) bool {
	return c.lastTerm > other.lastTerm || c.lastTerm == other.lastTerm && c.lastIndex > other.lastIndex
}

// slowElections has the state of elections on slow disks.
type slowElections struct {
	mu sync.Mutex
	// extended is the election timeout if it is above the configured one, and otherwise 0.
	extended time.Duration
	// slowestVote is the longest wait for a granted vote since a leader was last known.
	slowestVote time.Duration
	backed      candidacy
	since       time.Time
}

// ElectionTimeout returns the election timeout that raft needs at present: the configured one, or
// more if disks are slow. diskTime is how long a write takes on this member. Call it regularly.
func (t *Transport) ElectionTimeout(configured, diskTime time.Duration, hasLeader bool) time.Duration {
	e := &t.elections
	e.mu.Lock()
	defer e.mu.Unlock()
	if hasLeader {
		e.slowestVote = 0
	}
	// The voters' disks may be slower than this member's. A vote waits for half of the syncs.
	needed := min(max(electionSyncs*diskTime, 2*e.slowestVote), longestElection)
	e.extended = 0
	if needed > configured {
		e.extended = needed
	}
	return max(configured, needed)
}

// noteVote records how long a granted vote has taken.
func (e *slowElections) noteVote(took time.Duration) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.slowestVote = max(e.slowestVote, took)
}

// mayBack reports whether this member is free to support a candidate, which may be itself.
func (t *Transport) mayBack(c candidacy) bool {
	t.elections.mu.Lock()
	defer t.elections.mu.Unlock()
	return t.elections.allows(c, t.heard.last())
}

// back makes this member support a candidate if it is free to, and reports whether it was.
func (t *Transport) back(c candidacy) bool {
	e := &t.elections
	e.mu.Lock()
	defer e.mu.Unlock()
	if !e.allows(c, t.heard.last()) {
		return false
	}
	e.backed, e.since = c, time.Now()
	return true
}

// allows reports whether a candidate may take the place of the one that is backed. Support lasts
// for one side's writes, and ends when a leader is heard. The caller holds mu.
func (e *slowElections) allows(c candidacy, leaderHeard time.Time) bool {
	over := time.Since(e.since) >= e.extended/2 || leaderHeard.After(e.since)
	return over || c.id == e.backed.id || c.hasLongerLog(e.backed)
}

// backVoted makes this member support the candidate that has its vote, whichever it backed before.
func (e *slowElections) backVoted(c candidacy) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.backed, e.since = c, time.Now()
}
