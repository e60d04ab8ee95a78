package cluster

import (
	"context"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm/upkeep"
)

// Raft is the part of the raft library that the server uses. *raft.Raft implements it.
type Raft interface {
	Apply(data []byte, timeout time.Duration) raft.ApplyFuture
	State() raft.RaftState
	CurrentTerm() uint64
	CommitIndex() uint64
	LastIndex() uint64
	AppliedIndex() uint64
	LastContact() time.Time
	LeaderWithID() (raft.ServerAddress, raft.ServerID)
	GetConfiguration() raft.ConfigurationFuture
	VerifyLeader() raft.Future
	BootstrapCluster(raft.Configuration) raft.Future
	AddVoter(id raft.ServerID, address raft.ServerAddress, prevIndex uint64, timeout time.Duration) raft.IndexFuture
	AddNonvoter(id raft.ServerID, address raft.ServerAddress, prevIndex uint64, timeout time.Duration) raft.IndexFuture
	RemoveServer(id raft.ServerID, prevIndex uint64, timeout time.Duration) raft.IndexFuture
	LeadershipTransferToServer(id raft.ServerID, address raft.ServerAddress) raft.Future
}

var _ Raft = (*raft.Raft)(nil)

// Logs reads entries of the raft log. Every raft.LogStore implements it.
type Logs interface {
	GetLog(index uint64, log *raft.Log) error
}

// Confirmer asks another member for its current term, without waiting for its raft loop. The term
// must be read after the call began. If the answer comes from another cluster or incarnation, it
// must return an error.
type Confirmer interface {
	ConfirmTerm(ctx context.Context, id raft.ServerID, address raft.ServerAddress) (uint64, error)
}

// Leads reports whether r leads, and in which term. It reads the term before and after the state:
// if both are equal, the state belongs to that term.
func Leads(r Raft) (term uint64, ok bool) {
	before := r.CurrentTerm()
	state := r.State()
	return before, state == raft.Leader && r.CurrentTerm() == before
}

// Await waits for a raft future until ctx ends. answered reports whether err comes from the future.
// Raft's futures cannot be cancelled, and those of raft.Apply do not even end when raft shuts down.
// The goroutine that waits for such a future stays until the process ends. The few callers take
// turns, so there is at most one for each.
func Await(ctx context.Context, future raft.Future) (err error, answered bool) {
	result := make(chan error, 1)
	go func() { result <- future.Error() }()
	select {
	case err := <-result:
		return err, true
	case <-ctx.Done():
		return ctx.Err(), false
	}
}

// Name returns the name in a raft server id.
func Name(id raft.ServerID) string {
	name, _, _ := strings.Cut(string(id), "/")
	return name
}

// Latest returns the latest configuration of the cluster, committed or not, and its log index.
func Latest(r Raft) (raft.Configuration, uint64, error) {
	future := r.GetConfiguration()
	if err := future.Error(); err != nil {
		return raft.Configuration{}, 0, err
	}
	return future.Configuration(), future.Index(), nil
}

// Find returns the member with this name.
func Find(configuration raft.Configuration, name string) (raft.Server, bool) {
	for _, s := range configuration.Servers {
		if Name(s.ID) == name {
			return s, true
		}
	}
	return raft.Server{}, false
}

// FindKey returns the member that a setting names.
func FindKey(configuration raft.Configuration, key upkeep.MemberKey) (raft.Server, bool) {
	for _, s := range configuration.Servers {
		if upkeep.KeyOf(Name(s.ID)) == key {
			return s, true
		}
	}
	return raft.Server{}, false
}
