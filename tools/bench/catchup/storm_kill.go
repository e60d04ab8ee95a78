package catchup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/wait"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// usualElection is the longest time without a leader once a majority can vote. It is twice the
// three election timeouts that a follower may wait for its leader.
const usualElection = 3 * time.Second

// sentAgain limits how much the disturbed member receives, as a multiple of what it needs.
const sentAgain = 1.2

// phaseKilled lasts from the end of the leader until all members have caught up.
const phaseKilled = "killed"

// stormKill is a storm in which the leader is killed and restarted. That happens when the first
// returning member has staged a third of what it lacks.
//
// The load changes nearly every page within seconds. If a new snapshot were taken after the members
// return, the next leader would offer that one, and the staged pages would be outdated instead of
// being sent again. So there is no new snapshot until all have caught up. All members are then
// offered the same one, and the undisturbed members show how much of it the disturbed one needs.
func stormKill(ctx context.Context, r *rig) error {
	plan := shape{voters: 3, nonVoters: 3}
	if err := r.form(ctx, plan); err != nil {
		return err
	}
	if err := r.littleLog(ctx); err != nil {
		return err
	}
	rate, err := r.capacity(ctx)
	if err != nil {
		return err
	}
	r.report.add("rate", rate/2*float64(r.loadConfig("").Operations), "ops/s")
	leader, err := r.leader(ctx)
	if err != nil {
		return err
	}
	k := &stormKilling{rig: r, comers: r.others(leader, r.voterBut(leader, plan)), said: r.markLogs()}
	l := r.steady(ctx, "storm, and the leader is killed", rate/2)
	r.report.Timelines = append(r.report.Timelines, l.timeline)
	err = k.run(ctx, l.timeline)
	if err := errors.Join(err, l.stop(ctx)); err != nil {
		return err
	}
	r.report.holds("nothing_lost_or_doubled", true) // otherwise the witnesses end the run
	if _, err := r.equal(ctx, 2*time.Minute); err != nil {
		return err
	}
	r.report.holds("same_digest", true)
	k.reportLatencies(l.timeline)
	return k.reportSent()
}

// stormKilling is such a storm while it runs.
type stormKilling struct {
	*rig
	comers []*testcluster.Member
	said   logMark
	before []int64 // bytes of pages that each comer had received before it returned
}

func (k *stormKilling) run(ctx context.Context, t *Timeline) error {
	t.begin("before")
	if err := wait.For(ctx, k.scaled(stormBefore)); err != nil {
		return err
	}
	t.begin("away")
	if err := k.leaveBehind(ctx); err != nil {
		return err
	}
	t.begin("back")
	if err := k.heal(); err != nil {
		return err
	}
	if err := k.staging(ctx); err != nil {
		return err
	}
	t.begin(phaseKilled)
	if err := k.kill(ctx); err != nil {
		return err
	}
	t.begin("after")
	return wait.For(ctx, k.scaled(stormAfter))
}

// leaveBehind cuts the comers off until they need a snapshot, which is the last one for now. It
// limits the rate, so that receiving it takes each about 20 s.
func (k *stormKilling) leaveBehind(ctx context.Context) error {
	if err := k.cut(k.comers...); err != nil {
		return err
	}
	if err := errors.Join(wait.For(ctx, k.scaled(stormAway)), k.snapshotsAre(ctx, rare)); err != nil {
		return err
	}
	index, err := k.askSnapshot(ctx)
	if err != nil {
		return err
	}
	if err := k.beyondLog(ctx, index, k.comers...); err != nil {
		return err
	}
	leader, err := k.leader(ctx)
	if err != nil {
		return err
	}
	s, err := leader.Status(ctx)
	if err != nil {
		return err
	}
	slow := max(s.GetSnapshot().GetBytes()/20, 512<<10)
	if err := k.set(ctx, &ballastv1.Settings{TransferRate: &slow}); err != nil {
		return err
	}
	k.before, err = k.sent()
	return err
}

// staging waits until a comer has staged a third of what it lacks.
func (k *stormKilling) staging(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	return testcluster.Until(ctx, "a member has staged a third of the pages that it lacks", func(ctx context.Context) error {
		told := ""
		for _, m := range k.comers {
			s, err := m.Status(ctx)
			if err != nil {
				return err
			}
			p := s.GetCatchUp().GetPages()
			if staged, lacking := p.GetDone()-p.GetReused(), p.GetTotal()-p.GetReused(); staged > 0 && 3*staged >= lacking {
				k.tell("%s has staged %d of %d pages that it lacks", m.Name, staged, lacking)
				return nil
			}
			told += fmt.Sprintf(" [%s applied %d, %v]", m.Name, s.AppliedIndex, p)
		}
		return fmt.Errorf("none has:%s", told)
	})
}

// kill kills the leader, measures how long there is none, restarts it, and waits until all have
// caught up.
func (k *stormKilling) kill(ctx context.Context) error {
	leader, err := k.leader(ctx)
	if err != nil {
		return err
	}
	if err := leader.Kill(); err != nil {
		return err
	}
	killed := time.Now()
	next, err := k.leader(ctx)
	if err != nil {
		return err
	}
	elected := time.Since(killed)
	k.tell("%s leads %v after the kill", next.Name, elected)
	k.report.atMost("leaderless", elected.Seconds(), unitSeconds, usualElection.Seconds())
	writing, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	err = testcluster.Until(writing, "a write is answered", func(ctx context.Context) error { return k.creditOnce(ctx, []int{0}) })
	if err != nil {
		return err
	}
	usual := uint64(64 << 20) // it may be fast again from now on
	if err := errors.Join(k.set(ctx, &ballastv1.Settings{TransferRate: &usual}), leader.Start()); err != nil {
		return err
	}
	if _, err := k.applied(ctx, stormBack*time.Duration(1+k.Accounts/4_000_000), append(k.comers, leader)...); err != nil {
		return err
	}
	caughtUp := time.Since(killed)
	k.tell("all had caught up %v after the kill", caughtUp)
	k.report.add("caught_up", caughtUp.Seconds(), unitSeconds)
	return nil
}

// reportLatencies reports what callers noticed. There is no bar, because they wait while there is
// no leader.
func (k *stormKilling) reportLatencies(t *Timeline) {
	k.report.add("writes_away", t.silence(phaseKilled).Seconds(), unitSeconds)
	k.report.add("failed_calls", float64(t.failed()), unitCount)
	for _, phase := range []string{"before", "back", phaseKilled, "after"} {
		k.report.add(phase+"/p99", milliseconds(t.of(phase).p99), "ms")
	}
	k.report.add(phaseKilled+"/max", milliseconds(t.of(phaseKilled).longest), "ms")
}

// sent returns how many bytes of pages each comer has received so far, including requests.
func (k *stormKilling) sent() (all []int64, err error) {
	for _, m := range k.comers {
		c, err := k.carriedTo(m, m) // from any member
		if err != nil {
			return nil, err
		}
		all = append(all, c.pages())
	}
	return all, nil
}

// reportSent compares what the disturbed member received with what the others did.
func (k *stormKilling) reportSent() error {
	sent, err := k.sent()
	if err != nil {
		return err
	}
	offered := map[any]bool{}
	for i, m := range k.comers {
		sent[i] -= k.before[i]
		k.report.note("to %s: %d bytes of pages", m.Name, sent[i])
		lines, err := k.said.said(m, stagedMessage)
		if err != nil {
			return err
		}
		for _, line := range lines {
			offered[line["index"]] = true
		}
	}
	// Otherwise the next figures are not comparable.
	k.report.atMost("snapshots_offered", float64(len(offered)), unitCount, 1)
	// The leader sends to one member at a time, so exactly one was disturbed.
	most, least := slices.Max(sent), slices.Min(sent)
	k.report.add("pages_to_one_member", float64(most), unitBytes)
	k.report.atMost("pages_sent_again", float64(most)/float64(max(least, 1)), "times needed", sentAgain)
	return nil
}
