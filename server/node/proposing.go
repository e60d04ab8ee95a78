package node

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/ballastdb/ballast/internal/pace"
	"github.com/ballastdb/ballast/server/commit"
	"github.com/ballastdb/ballast/server/leader"
	"github.com/ballastdb/ballast/server/metrics"
)

// proposing puts writes into the log, and orders reads after them.
type proposing struct {
	*consensus

	clock     *leader.Clock
	coalescer *commit.Coalescer
	writing   atomic.Pointer[commit.Coalescer] // coalescer, for raft's goroutine, which starts earlier
	commits   pace.Tally                       // this member's proposals that were committed
	proposer  *commit.Proposer
	duties    *leader.TermLoop
	reads     *commit.ReadIndex
}

// startWriting starts the parts that make proposals: for callers' operations, and for a leader's
// own duties.
func (pr *proposing) startWriting() error {
	pr.clock = leader.NewClock(leader.ClockConfig{
		Own: pr.Host.Clock, Raft: pr.raft, LocalID: pr.id, Members: pr.transport, State: pr.machine, Logger: pr.Logger.Named("clock"),
		StepLimit: pr.Config.ClockStepLimit,
	})
	pr.clock.StartAt(pr.testClock.Load()) // the founder is the first leader: no other member has a log
	pr.clusterClock.Store(pr.clock)
	pr.coalescer = commit.NewCoalescer(commit.CoalescerConfig{
		Raft: pr.raft, Now: pr.clock.Now, Logger: pr.Logger.Named("coalescer"),
		Seal: commit.SealOperations(pr.machine.ClusterVersion), Open: commit.OpenResponse,
		Observer: observer{pr.metrics, &pr.commits}, Calls: &pr.calls,
	})
	pr.writing.Store(pr.coalescer)
	pr.proposer = commit.NewProposer(commit.ProposerConfig{
		Raft: pr.raft, Now: pr.clock.Now, ClusterVersion: pr.machine.ClusterVersion, Open: commit.OpenResponse,
	})
	pr.duties = leader.NewTermLoop(leader.TermLoopConfig{
		Raft: pr.raft, Duties: pr.proposer, Clock: pr.clock, LogTime: pr.logTime, Elected: pr.raft.LeaderCh(), Self: pr.self(),
		Announced: pr.machine.Member, FirstVersion: pr.Host.FirstVersion, ClockJumped: pr.clock.Jumped,
		New: pr.machine.New, TestTime: pr.clock.TestTime, Survey: pr.machine.NewSurvey().Step,
		Applied: pr.machine.Applied, NextDue: pr.machine.NextDue, Expirable: pr.machine.Expirable,
		// During a handover, the target would have to store the checkpoint too.
		Covered: func() bool { return pr.coalescer.Paused() || pr.machine.LastCheckpointCovers() },
		Logger:  pr.Logger.Named("leader"),
	})
	pr.spawn("end the leader's duties", pr.duties.Run)
	return nil
}

// startReading starts the rounds that make reads linearizable.
func (pr *proposing) startReading() error {
	pr.reads = commit.NewReadIndex(commit.ReadIndexConfig{
		Raft: pr.raft, LocalID: pr.id, Logs: pr.cache, State: pr.machine, Confirmer: pr.transport,
		Logger: pr.Logger.Named("reads"), Marked: pr.duties.Marked,
	})
	pr.undo.pushClose("end the reads that wait", func() error {
		pr.reads.Close()
		return nil
	})
	return nil
}

// awaited reports whether a caller may wait for the results of the commands being applied. Only
// this member's own proposals have callers here.
func (pr *proposing) awaited() bool {
	c := pr.writing.Load()
	return c != nil && c.Awaits()
}

// drain waits until everything that was accepted is answered, for at most a quarter of the
// shutdown's time.
func (pr *proposing) drain(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, pr.Config.ShutdownTimeout/4)
	defer cancel()
	if err := pr.coalescer.Drain(ctx); err != nil {
		pr.Logger.Warn("some requests were not answered; their callers will retry elsewhere", "error", err)
	}
}

// endWriting must follow the stop of raft, which has then sent every answer that it ever will.
func (pr *proposing) endWriting(ctx context.Context) error {
	if pr.coalescer == nil {
		return nil
	}
	return pr.coalescer.Close(ctx)
}

// observer updates the metrics for requests and proposals. It also passes commit latencies to the
// pace of transfers.
type observer struct {
	*metrics.Metrics
	commits *pace.Tally
}

// Committed implements commit.Observer.
func (o observer) Committed(took time.Duration) {
	o.Metrics.Committed(took)
	o.commits.Add(took)
}
