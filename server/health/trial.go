package health

import (
	"context"
	"time"

	"github.com/ballastdb/ballast/internal/stopwatch"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/server/cluster"
)

const (
	// trialRetry is the pause before a step of a dry run is tried again.
	trialRetry = 10 * time.Millisecond
	// naps is into how many parts the time between two dry runs is cut.
	naps = 5
)

// runTrials times one dry run in each round. If one hangs, its time grows.
func (m *Monitor) runTrials(ctx context.Context, member Member) {
	for round := 0; m.rest(ctx, member) == nil; round++ {
		member.Calls.Paused(time.Duration(m.late.Load()))
		m.trial(ctx, member)
		if round%reportLife != 0 {
			continue
		}
		standing := member.Standing()
		m.standing.Store(&standing)
		if standing.Ready {
			m.unready.Store(0)
		}
	}
}

// rest waits for one round, and notes how late it woke up. A throttled process runs in bursts, and
// a dry run or a check that falls into one looks fast.
func (m *Monitor) rest(ctx context.Context, member Member) error {
	var late time.Duration
	for end := time.Now().Add(m.period); time.Now().Before(end); {
		nap := wait.UntilTick(m.period / naps)
		began, used := time.Now(), member.ProcessorTime()
		if err := wait.For(ctx, nap); err != nil {
			return err
		}
		used = member.ProcessorTime() - used
		took := time.Since(began)
		late = max(late, took-nap)
		m.standstills.note(took, used, m.period)
	}
	m.late.Store(int64(late))
	return nil
}

// workTime returns how long a dry run takes, or the wait for a processor if that is longer.
func (m *Monitor) workTime() time.Duration {
	return max(m.work.Read().Longest(), time.Duration(m.late.Load()))
}

// trial repeats a dry run until it passes, or the member's role changes.
func (m *Monitor) trial(ctx context.Context, member Member) {
	m.work.Start()
	defer m.work.Stop()
	term, leads := cluster.Leads(member.Raft)
	last := member.Raft.CommitIndex()
	if leads {
		last = member.Raft.LastIndex()
	}
	for m.dryRun(ctx, member, leads, last) != nil && wait.For(ctx, trialRetry) == nil {
		if now, still := cluster.Leads(member.Raft); now != term || still != leads {
			return
		}
	}
}

// dryRun waits for all that a write after the entry last would wait for, but adds nothing to the
// log. A follower waits only for its own part, so that a slow leader does not make it look slow.
func (m *Monitor) dryRun(ctx context.Context, member Member, leads bool, last uint64) error {
	// Any answer shows that raft's main loop runs. There is no timeout, because the question cannot
	// be withdrawn.
	if err, answered := cluster.Await(ctx, member.Raft.VerifyLeader()); !answered {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, patience*m.period)
	defer cancel()
	member.Roster.Member(string(m.judge.self)) // waits for the lock of the state
	if !leads {
		return member.Reads.WaitFor(ctx, last)
	}
	if _, err := member.Reads.Wait(ctx); err != nil {
		return err
	}
	for member.Queued() && member.Raft.LastIndex() == last {
		if err := wait.For(ctx, trialRetry); err != nil {
			return err
		}
	}
	return member.Reads.WaitFor(ctx, last)
}

// diskTime returns how long a write to the disk takes. While the log is idle, trial writes tell.
func (m *Monitor) diskTime(member Member) (took time.Duration, idle bool) {
	log, probe := member.LogWrites(), member.Disk.Writes()
	switch {
	case log.Running > 0, time.Since(log.Ended) < m.period:
		return log.Longest(), false
	case log.Ended.After(probe.Ended):
		return max(log.Last, probe.Running), true
	}
	return probe.Longest(), true
}

// cannotRead reports whether reads from the disk hang, or one has just failed. Callers can make a
// healthy disk's queue long, but they cannot make it stand still.
func cannotRead(reads stopwatch.Totals) bool {
	return reads.Stuck >= stopwatch.Slow || time.Since(reads.Failing.Ended) < time.Second
}
