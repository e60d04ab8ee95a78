package transport

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"

	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
)

// FollowerStatus is what a member reports to its leader with each answer to an append.
type FollowerStatus struct {
	// Settled is the latest snapshot mark that the member has applied and handled: it is ready for
	// the next one.
	Settled uint64
	// Outdated is the index after which the member needs a snapshot mark, or 0 if it needs none.
	Outdated uint64
}

// Follower is what this member, as leader, knows about another one from the answers to appends.
type Follower struct {
	FollowerStatus
	// UpTo is the last index at which its log is known to match the leader's, in Term.
	Term, UpTo uint64
	// Heard is the time of the last answer, including heartbeats.
	Heard time.Time
}

// silentAfter is how long a member may be silent and still count as present. It is long because
// heartbeats wait for raft's main loop.
const silentAfter = 3 * time.Second

// Follows reports whether a member currently answers and has the log up to index in this term.
func (f Follower) Follows(term, index uint64, now time.Time) bool {
	return f.Term == term && f.UpTo >= index && now.Sub(f.Heard) < silentAfter
}

// followers keeps what all members' answers say. Removed members stay in it, but need little
// memory.
type followers struct {
	mu  sync.Mutex
	all map[raft.ServerID]Follower
	// sentJournal is when a member last said that it sends its journal fast.
	sentJournal time.Time
}

// note records a successful answer to one of this member's appends.
func (f *followers) note(id raft.ServerID, r *raft.AppendEntriesRequest, m *raftv1.AppendEntriesResponse, now time.Time) {
	if !m.GetSuccess() {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.all == nil {
		f.all = map[raft.ServerID]Follower{}
	}
	one := f.all[id]
	if one.Term != r.Term {
		one = Follower{Term: r.Term}
	}
	if !isHeartbeat(r) { // heartbeats succeed whatever the log contains
		one.UpTo = max(one.UpTo, r.PrevLogEntry+uint64(len(r.Entries)))
	}
	one.Heard = now
	one.FollowerStatus = FollowerStatus{Settled: m.GetSettledMark(), Outdated: m.GetDamagedSnapshot()}
	f.all[id] = one
	if m.GetSendsJournal() {
		f.sentJournal = now
	}
}

// sendJournal reports whether a member is sending its journal so fast that callers may notice. A
// leader that did not know would soon take the slower commits for usual.
func (f *followers) sendJournal(now time.Time) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return now.Sub(f.sentJournal) < pulledSince
}

func (f *followers) get(id raft.ServerID) Follower {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.all[id]
}

// Follower returns what is known about a member, or zero.
func (t *Transport) Follower(id raft.ServerID) Follower { return t.followers.get(id) }
