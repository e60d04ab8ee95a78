package transport

import (
	"context"
	"errors"
	"net"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/wait"
)

// Raft notices a lost leader only by its silence, after one to three election timeouts. If the
// leader's process has ended, its host proves that at once: it closes the process's connections
// and refuses new ones. A follower that sees both starts an election early. So does a follower
// whose leader has been silent for one timeout: see silence.go.
//
// Raft's own rules decide that election, so a wrong suspicion cannot lose data. Nor can it unseat a
// healthy leader: the follower first asks for pre-votes, and a member grants one only if it has
// itself found the leader dead or silent.

const (
	// checkTime bounds the check whether a leader is dead, and checkDials its connections.
	checkTime  = 250 * time.Millisecond
	checkDials = 4
	// lateMessages is how long after a refused connection a message still counts as one that the
	// leader sent before it died.
	lateMessages = 20 * time.Millisecond
	// earlyElectionTime bounds an early election. After it, raft's timeouts take over.
	earlyElectionTime = 400 * time.Millisecond
	// preVoteTime bounds a round of pre-votes, which waits for all voters.
	preVoteTime = 200 * time.Millisecond
	// electionPoll is how often a member looks whether an early election is over, and its first
	// pause between two rounds of pre-votes.
	electionPoll = 2 * time.Millisecond
	// longestPause bounds the pause between two rounds. The other voters may have heard the leader
	// up to one heartbeat later, and refuse until their own timeout has passed.
	longestPause = 32 * time.Millisecond
)

// Position is where raft stands on this member.
type Position struct {
	Term uint64
	// Leader is the member that leads in Term, which may be this one. It is zero if none is known.
	Leader raft.Server
	// Contact is when raft last handled a message of a leader.
	Contact time.Time
	// LastIndex and LastTerm are those of the newest entry, in the log or in a snapshot.
	LastIndex, LastTerm uint64
	// Voters are those of the latest configuration.
	Voters []raft.Server
}

// failover has the state of early elections.
type failover struct {
	running   wait.Mutex                 // locked during a check and its election
	current   atomic.Pointer[deadLeader] // nil between early elections
	pipelines atomic.Int32               // of appends to this member, open at present
	watching  sync.Once                  // starts the watch for silence
}

// deadLeader is a leader that is silent or deposed, or whose address has refused a connection.
type deadLeader struct {
	raft.Server
	term uint64
	// since is the time after which a message shows that the leader is alive.
	since time.Time
	// won is set when this member has enough pre-votes.
	won atomic.Bool
	// over is closed when the early election is over.
	over chan struct{}
}

// AwaitElection waits while an early election is under way, so that a caller can be sent to the new
// leader instead of the dead one. It waits for 400 ms at most.
func (t *Transport) AwaitElection(ctx context.Context) {
	if dead := t.failover.current.Load(); dead != nil {
		select {
		case <-dead.over:
		case <-ctx.Done():
		}
	}
}

// checkLeaderInTurn checks the leader. If a check is under way, it may concern an earlier leader,
// so another one follows.
func (t *Transport) checkLeaderInTurn() {
	t.failover.running.Lock()
	defer t.failover.running.Unlock()
	t.checkLeader()
}

// refusedPreVote checks the leader if this member has no pipeline whose end would tell it. That is
// so while it is behind, receives a snapshot or has a full disk. Without the check, it would vote
// against every early election. After a granted pre-vote there must be no check, because this
// member would then stand against that candidate.
func (t *Transport) refusedPreVote() {
	if t.failover.pipelines.Load() == 0 {
		t.checkLeaderSoon()
	}
}

// checkLeaderSoon starts a check of the leader, unless one is under way. It does not wait.
func (t *Transport) checkLeaderSoon() {
	if !t.enter() {
		return
	}
	go func() {
		defer t.running.Done()
		if t.failover.running.TryLock() {
			defer t.failover.running.Unlock()
			t.checkLeader()
		}
	}()
}

// checkLeader holds an early election if the leader is silent, dead or deposed. The caller has
// locked running.
func (t *Transport) checkLeader() {
	at := t.config.Position()
	if !t.follows(at) {
		return
	}
	dead := &deadLeader{Server: at.Leader, term: at.Term, since: time.Now(), over: make(chan struct{})}
	switch {
	case t.config.Fitness.Deposes(at.Leader.ID, at.Term):
		dead.since = time.Now().Add(lateMessages)
	case t.newlySilent(at):
		t.config.Logger.Info("the leader has sent nothing for heartbeat_timeout", "leader", at.Leader.ID)
	case t.refusesConnections(at.Leader.Address):
		t.config.Logger.Info("the leader's address refuses connections: its process seems to have ended", "leader", at.Leader.ID)
		dead.since = time.Now().Add(lateMessages)
	default:
		return
	}
	t.failover.current.Store(dead)
	defer close(dead.over)
	defer t.failover.current.Store(nil)

	ctx, cancel := context.WithTimeout(t.calls, earlyElectionTime)
	defer cancel()
	var campaigning sync.WaitGroup
	campaigning.Go(func() { t.campaign(ctx, dead) })
	for wait.For(ctx, electionPoll) == nil {
		if at := t.config.Position(); at.Leader.ID != "" && !t.stillFollows(dead, at) {
			break
		}
	}
	cancel()
	campaigning.Wait()
}

// refusesConnections reports whether nothing listens at an address. A process that is ending may
// still accept a connection, but then closes it at once.
func (t *Transport) refusesConnections(address raft.ServerAddress) bool {
	ctx, cancel := context.WithTimeout(t.calls, checkTime)
	defer cancel()
	for range checkDials {
		conn, err := t.config.Dial(ctx, string(address))
		if errors.Is(err, syscall.ECONNREFUSED) {
			return true
		}
		if err == nil && staysOpen(ctx, conn) || wait.For(ctx, electionPoll) != nil {
			return false
		}
	}
	return false
}

// staysOpen reports whether the other end sends something, or keeps the connection until ctx ends.
// It closes the connection.
func staysOpen(ctx context.Context, conn net.Conn) bool {
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })() // ends the Read
	_, err := conn.Read(make([]byte, 1))
	return err == nil || ctx.Err() != nil
}

// stillFollows reports whether raft still follows a dead leader that has shown no sign of life.
func (t *Transport) stillFollows(dead *deadLeader, at Position) bool {
	return at.Term == dead.term && at.Leader.ID == dead.ID && t.heard.last().Before(dead.since)
}

// campaign asks for pre-votes until it has enough, and then makes raft start an election. Raft has
// only one way to start one at once, the order that a leader sends to its successor. That election
// has no pre-vote of its own.
func (t *Transport) campaign(ctx context.Context, dead *deadLeader) {
	for pause := electionPoll; ; pause = min(2*pause, longestPause) {
		at := t.config.Position()
		if !t.stillFollows(dead, at) || !t.mayStand(at) {
			return
		}
		if t.winsPreVote(ctx, at) && t.stillFollows(dead, t.config.Position()) {
			dead.won.Store(true)
			_, _ = t.ask(ctx, &raft.TimeoutNowRequest{RPCHeader: t.raftHeader()}) // if it fails, raft's timeouts remain
			return
		}
		if wait.For(ctx, pause) != nil {
			return
		}
	}
}

// winsPreVote reports whether a majority would vote for this member, and no voter that answers is
// against it. A voter is against it if it still hears the leader or is the better candidate. So
// only one member wins, and the votes are not split.
func (t *Transport) winsPreVote(ctx context.Context, at Position) bool {
	ctx, cancel := context.WithTimeout(ctx, preVoteTime)
	defer cancel()
	request := &raft.RequestPreVoteRequest{RPCHeader: t.raftHeader(), Term: at.Term + 1, LastLogIndex: at.LastIndex, LastLogTerm: at.LastTerm}
	var others, against atomic.Int32
	var asking sync.WaitGroup
	for _, voter := range at.Voters {
		if voter.ID == t.config.LocalID || voter.ID == at.Leader.ID {
			continue
		}
		asking.Go(func() {
			p, err := t.peer(voter.ID, voter.Address)
			if err != nil {
				return
			}
			switch answer, err := p.control.client.RequestPreVote(ctx, preVoteToWire(p.envelope(), request)); {
			case answer.GetGranted():
				others.Add(1)
			case err == nil:
				against.Add(1)
				cancel()
			}
		})
	}
	asking.Wait()
	return against.Load() == 0 && 1+int(others.Load()) > len(at.Voters)/2
}

// followsDead reports whether raft still follows the leader that an early election replaces.
func (t *Transport) followsDead(at Position) bool {
	dead := t.failover.current.Load()
	return dead != nil && t.stillFollows(dead, at)
}

// stands reports whether this member is a candidate in an early election, or is about to be. If
// raft's own timer has ended its campaign, the member must not be in the way of other candidates.
func (t *Transport) stands(at Position) bool {
	if dead := t.failover.current.Load(); dead != nil && dead.won.Load() {
		return true
	}
	return (t.followsDead(at) || t.newlySilent(at)) && t.mayStand(at)
}

// outranks reports whether this member goes before a candidate in an early election: of two voters
// with the same log, the one with the lower id does. Raft itself refuses a candidate with a shorter
// log.
func (t *Transport) outranks(at Position, candidate *raft.RequestPreVoteRequest) bool {
	sameLog := at.LastIndex == candidate.LastLogIndex && at.LastTerm == candidate.LastLogTerm
	return sameLog && t.stands(at) && t.config.LocalID < raft.ServerID(candidate.ID)
}

// mayStand reports whether this member is a voter that could be elected.
func (t *Transport) mayStand(at Position) bool {
	votes := slices.ContainsFunc(at.Voters, func(s raft.Server) bool { return s.ID == t.config.LocalID })
	return votes && !t.config.Fitness.Bars(t.config.LocalID) && t.config.BeforePreVote() == nil
}

// follows reports whether raft follows another member.
func (t *Transport) follows(at Position) bool {
	return at.Leader.ID != "" && at.Leader.ID != t.config.LocalID
}

// raftHeader returns the header that raft puts on this member's messages.
func (t *Transport) raftHeader() raft.RPCHeader {
	return raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(t.config.LocalID), Addr: []byte(t.config.LocalAddress)}
}

// PositionOf returns the position of a raft. It does not wait for raft's main loop.
func PositionOf(r *raft.Raft) Position {
	stats := r.Stats() // raft tells the term of its newest entry in no other way
	number := func(name string) uint64 {
		n, _ := strconv.ParseUint(stats[name], 10, 64)
		return n
	}
	at := Position{Term: r.CurrentTerm(), LastIndex: number("last_log_index"), LastTerm: number("last_log_term")}
	if index := number("last_snapshot_index"); index > at.LastIndex {
		at.LastIndex, at.LastTerm = index, number("last_snapshot_term")
	}
	at.Leader.Address, at.Leader.ID = r.LeaderWithID()
	at.Contact = r.LastContact()
	for _, s := range r.GetConfiguration().Configuration().Servers {
		if s.Suffrage == raft.Voter {
			at.Voters = append(at.Voters, s)
		}
	}
	return at
}
