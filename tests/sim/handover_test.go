package sim

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/testing/slow"
)

// slowestWriteDuring writes until do has returned, and returns the time of the slowest write.
func (w *world) slowestWriteDuring(do func()) (slowest time.Duration) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		do()
	}()
	for ; !isClosed(done); time.Sleep(20 * time.Millisecond) {
		began := time.Now()
		w.credit()
		slowest = max(slowest, time.Since(began))
	}
	w.say("the slowest write took %v", slowest)
	return slowest
}

// electionsDuring returns by how much the term of a member rises within a time.
func (w *world) electionsDuring(h *host, d time.Duration) uint64 {
	term := w.status(h).GetTerm()
	time.Sleep(d)
	return w.status(h).GetTerm() - term
}

func (w *world) wantRefusal(to *host, says string) {
	_, err := w.client.Operator().TransferLeadership(context.Background(), to.name)
	w.want(err != nil && strings.Contains(err.Error(), says), "the answer to a transfer to %s is %v", to.name, err)
}

func TestAFailedHandOverLetsWritesGoOn(t *testing.T) {
	scene(t, three, func(w *world) {
		target := w.followers()[0]
		defer w.keepWriting()()
		defer target.slowSyncs(600 * time.Millisecond)()
		time.Sleep(8 * time.Second)
		w.keepsLeader(func() { w.wantRefusal(target, "would lead badly") })
		slowest := w.slowestWriteDuring(func() {
			_, err := w.client.Operator().ForceLeadership(context.Background(), target.name)
			w.say("the answer is %v", err)
			w.want(err != nil || w.leader() == target, "the transfer has succeeded, but %s does not lead", target.name)
		})
		w.want(slowest < 4*time.Second, "writes were paused for too long")
	})
}

// With five voters, a majority would find the leader slow if the pause counted as its work.
func TestATargetThatGetsStuckCostsAShortPauseAndNoElection(t *testing.T) {
	scene(t, shape{Members: 5, LogStore: "wal"}, func(w *world) {
		leader, target := w.leader(), w.followers()[0]
		defer w.keepWriting()()
		defer raise(&target.stuck)()
		w.credit()
		w.keepsLeader(func() {
			slowest := w.slowestWriteDuring(func() {
				err := within(7*time.Second, func(ctx context.Context) error { return errorOf(w.client.Operator().ForceLeadership(ctx, target.name)) })
				w.want(err != nil, "%s has handed over", leader.name)
			})
			w.want(slowest > time.Second && slowest < 2500*time.Millisecond, "writes were not paused, or for too long")
		})
		time.Sleep(time.Second)
	})
}

func TestATransferToAClosedClientPortIsRefused(t *testing.T) {
	scene(t, three, func(w *world) {
		target := w.followers()[0]
		defer target.closePorts(clientPort)()
		time.Sleep(5 * time.Second)
		w.keepsLeader(func() { w.wantRefusal(target, "does not answer at its client address") })
	})
}

func TestAStopBesideASilentVoterHardlyPausesWrites(t *testing.T) {
	scene(t, shape{Members: 5, LogStore: "wal"}, func(w *world) {
		leader := w.leader()
		defer w.isolate(w.followers()[0])()
		time.Sleep(time.Second)
		var up func()
		slowest := w.slowestWriteDuring(func() { up = leader.down(terminate) })
		up()
		w.want(slowest < 500*time.Millisecond && w.report().Counts[handedOver] == 1, "writes waited for the silent voter")
	})
}

func TestASlowLeaderStaysIfNoOtherVoterCanBeElected(t *testing.T) {
	scene(t, three, func(w *world) {
		followers := w.followers()
		defer followers[0].block(memberPort, followers[1])()
		defer followers[1].block(memberPort, followers[0])()
		time.Sleep(noticeTime)
		defer w.keepWriting()()
		defer w.leader().slowSyncs(200 * time.Millisecond)()
		w.keepsLeader(func() { time.Sleep(15 * time.Second) })
		w.want(w.reports(conditions.LeaderStays), "no member says why the leader stays")
	})
}

func TestAnUnreachableLeaderGivesWayToFollowersThatAreCutApart(t *testing.T) {
	scene(t, three, func(w *world) {
		followers := w.followers()
		defer followers[0].block(memberPort, followers[1])()
		time.Sleep(noticeTime)
		defer w.leader().closePorts(clientPort)()
		w.demandService(5 * time.Second)
		w.keepsLeader(func() { time.Sleep(10 * time.Second) })
	})
}

// The followers do not depose the leader, because only one of them could win an election.
//
// The sickness begins at a half second, because the handover has a gap. If syncs become slow at a
// whole second, the other follower often gets entries that the successor lacks. The successor then
// loses its election, and there is no leader while both faults last.
func TestASickLeaderGivesWayToTheFollowerThatReachesTheOther(t *testing.T) {
	t.Parallel()
	for _, s := range sicknesses {
		if s.name == "lossy link" {
			continue // chance decides how many tries the handover needs
		}
		t.Run(s.name, func(t *testing.T) {
			scene(t, three, func(w *world) {
				sick, followers := w.leader(), w.followers()
				defer followers[0].block(memberPort, followers[1])()
				time.Sleep(noticeTime + time.Second/2)
				defer s.begin(sick)()
				w.demandService(recoveryLimit)
				w.want(w.leader() == followers[1], "%s leads", w.leader().name)
			})
		})
	}
}

func TestAPreferredLeaderBehindAFirewallCostsOneElection(t *testing.T) {
	scene(t, three, func(w *world) {
		preferred, followers := w.leader(), w.followers()
		check(w.prefer(preferred.name))
		open := preferred.block(memberPort, followers...)
		elections := w.electionsDuring(followers[0], 40*time.Second)
		w.want(elections <= 1, "there were %d elections", elections)
		w.wantRefusal(preferred, "cannot be elected")
		open()
		time.Sleep(15 * time.Second)
		w.want(w.leader() == preferred, "%s does not lead again", preferred.name)
	})
}

func TestADistantPreferredLeaderOnALossyLinkStaysAway(t *testing.T) {
	slow.Test(t)
	scene(t, thirdSite(260*time.Millisecond), func(w *world) {
		preferred := w.hosts[2]
		w.leadFrom(preferred)
		check(w.prefer(preferred.name))
		began := time.Now()
		defer preferred.losePackets()()
		time.Sleep(170 * time.Second)
		// The preferred leader loses the lead, gets it back, and loses it for good. On the way, it
		// may win an election as its own successor. A further handover would make five elections.
		elections := len(w.electionsSince(began))
		w.want(elections <= mostMoves+1, "there were %d elections", elections)
	})
}

func TestAPreferredLeaderWhoseRouteGrowsComesBackAndStays(t *testing.T) {
	slow.Test(t)
	scene(t, three, func(w *world) {
		preferred, followers := w.leader(), w.followers()
		check(w.prefer(preferred.name))
		defer w.keepWriting()()
		defer preferred.lengthenRoute(70*time.Millisecond, followers...)()
		elections := w.electionsDuring(followers[0], 3*time.Minute)
		w.want(elections <= 2 && w.leader() == preferred, "after %d elections, %s leads", elections, w.leader().name)
	})
}
