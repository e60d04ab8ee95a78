package node

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm/upkeep"
	"github.com/ballastdb/ballast/server/diskpolicy"
	"github.com/ballastdb/ballast/server/logstore"
	"github.com/ballastdb/ballast/server/status"
	"github.com/ballastdb/ballast/transport"
)

// consensus is raft and its transport, on a member's storage.
type consensus struct {
	*stores

	transport   *transport.Transport
	countingFSM *countingFSM // the state machine, as raft uses it
	raft        *transport.Raft
	// sessionCalls has a value for each callMember that runs.
	sessionCalls chan struct{}
}

func (co *consensus) openRaft() error {
	rc := raftConfig(co.Config, co.id, co.Logger.Named("raft"))
	last, err := co.log.LastIndex()
	if err != nil {
		return fmt.Errorf("start raft: %w", err)
	}
	co.machine.ExpectReplay(last)
	co.countingFSM = &countingFSM{machine: co.machine, self: co.id, applied: co.metrics.Applied, room: co.room.AwaitRoom}
	r, err := raft.NewRaft(rc, co.countingFSM, co.asyncLog, co.asyncLog.Stable(co.log), co.snapshots, co.transport)
	if err != nil {
		return fmt.Errorf("start raft: %w", err)
	}
	co.raft = co.transport.Wrap(r)
	co.asyncLog.Share(func() bool { return logstore.LeadsOthers(r) })
	return nil
}

// stopRaft stops raft. The state machine must know first, because during its shutdown raft may drop
// a batch and still deliver the next one. The transport is next, because raft waits for goroutines
// that wait for its calls.
func (co *consensus) stopRaft(ctx context.Context) error {
	co.room.StopWaiting()
	co.machine.BeginShutdown()
	co.transport.StopCalls()
	if err := runWithin(ctx, co.raft.Shutdown().Error); errors.Is(err, context.DeadlineExceeded) {
		// The parts that raft uses must not be closed while it runs.
		co.Fatal(fmt.Errorf("raft did not stop within %v", co.Config.ShutdownTimeout))
	} else if err != nil {
		return err
	}
	return nil
}

// leading reports whether this member believes that it leads.
func (co *consensus) leading() bool { return co.raft.State() == raft.Leader }

// servers returns the members of raft's latest configuration. Before raft runs, there are none.
func (co *consensus) servers() []raft.Server {
	if co.raft == nil {
		return nil
	}
	future := co.raft.GetConfiguration()
	if future.Error() != nil {
		return nil
	}
	return future.Configuration().Servers
}

// voters returns the voters' ids.
func (co *consensus) voters() (ids []raft.ServerID) {
	for _, s := range co.servers() {
		if s.Suffrage == raft.Voter {
			ids = append(ids, s.ID)
		}
	}
	return ids
}

// adaptElections gives raft an election timeout that is long enough for the disks.
func (co *consensus) adaptElections(diskTime time.Duration) {
	_, leader := co.raft.LeaderWithID()
	timeout := co.transport.ElectionTimeout(co.Config.ElectionTimeout, diskTime, leader != "")
	err := setElectionTimeout(co.raft.Raft, timeout, co.Config.ElectionTimeout)
	if err != nil { // cannot happen: it is at least the configured timeout
		co.Logger.Error("the election timeout could not be changed", "timeout", timeout, "error", err)
	}
}

// setTransfers applies the replicated settings to the transport.
func (co *consensus) setTransfers(s upkeep.Settings) {
	rate := func(v uint64) int { return int(min(v, math.MaxInt)) }
	for what, err := range map[string]error{
		"max_transfers": co.transport.SetMaxTransfers(int(s.MaxTransfers)),
		"transfer_rate": co.transport.SetTransferRate(rate(s.TransferRate)),
		"backfill_rate": co.transport.SetJournalRate(rate(s.BackfillRate)),
	} {
		if err != nil { // cannot happen: the settings have stricter bounds
			co.Logger.Error("a setting could not be applied", "setting", what, "error", err)
		}
	}
}

func (co *consensus) transferFacts() (list []status.TransferFacts) {
	for _, t := range co.transport.Transfers() {
		name, _, _ := strings.Cut(string(t.To), "/")
		list = append(list, status.TransferFacts{
			To: name, Waiting: t.State == transport.TransferWaiting, InstallFacts: diskpolicy.InstallFacts(t.Index, t.Since, t.Progress),
		})
	}
	return list
}
