package status

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/server/cluster"
)

const (
	// reachEvery is the pause between two rounds of probes, and reachAgain that while a failure is
	// being confirmed. Lasting quick probes would fill a narrow link with handshakes.
	reachEvery = 2 * time.Second
	reachAgain = 250 * time.Millisecond
	// reachLimit bounds one probe.
	reachLimit = 2 * time.Second
	// reachFailures is how many probes in a row must fail before a voter counts as unreachable.
	reachFailures = 3
)

// Reachability finds the voters that this voter cannot connect to. Followers need each other only
// in an election, so a closed firewall between them would otherwise stay hidden until then.
type Reachability struct {
	Raft cluster.Raft
	Self raft.ServerID
	// Probe opens a new connection to a member address, and makes a request.
	Probe func(context.Context, raft.ServerID, raft.ServerAddress) (time.Time, error)

	// failures counts the failed probes in a row. Only Run uses it.
	failures map[raft.ServerID]int
	found    atomic.Pointer[[]conditions.Condition]
}

// Run probes until ctx ends.
func (r *Reachability) Run(ctx context.Context) {
	for pause := time.Duration(0); wait.For(ctx, pause) == nil; pause = r.pause() {
		r.round(ctx)
	}
}

func (r *Reachability) pause() time.Duration {
	for _, n := range r.failures {
		if n < reachFailures {
			return reachAgain
		}
	}
	return reachEvery
}

// Conditions has one condition about each voter that cannot be reached.
func (r *Reachability) Conditions() []conditions.Condition {
	if found := r.found.Load(); found != nil {
		return *found
	}
	return nil
}

// Unreached returns the names of the voters that cannot be reached.
func (r *Reachability) Unreached() (names []string) {
	for _, c := range r.Conditions() {
		names = append(names, c.Member)
	}
	return names
}

func (r *Reachability) round(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, reachLimit)
	defer cancel()
	voters := r.otherVoters()
	errs := make([]error, len(voters))
	var all sync.WaitGroup
	for i, s := range voters {
		all.Go(func() { _, errs[i] = r.Probe(ctx, s.ID, s.Address) })
	}
	all.Wait()
	failures := map[raft.ServerID]int{}
	var found []conditions.Condition
	for i, s := range voters {
		if errs[i] != nil {
			failures[s.ID] = r.failures[s.ID] + 1
		}
		if failures[s.ID] >= reachFailures {
			c := conditions.Unreachable.New("%s cannot reach it at its member address %s", cluster.Name(r.Self), s.Address)
			found = append(found, c.About(cluster.Name(s.ID)))
		}
	}
	r.failures = failures
	r.found.Store(&found)
}

// otherVoters returns none if this member does not vote.
func (r *Reachability) otherVoters() (others []raft.Server) {
	servers := r.Raft.GetConfiguration().Configuration().Servers
	if !slices.ContainsFunc(servers, func(s raft.Server) bool { return s.ID == r.Self && s.Suffrage == raft.Voter }) {
		return nil
	}
	for _, s := range servers {
		if s.ID != r.Self && s.Suffrage == raft.Voter {
			others = append(others, s)
		}
	}
	return others
}
