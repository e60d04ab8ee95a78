package e2e

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// The follower answers the command line, but gets no entries, so the cluster has no spare.
func TestStatusNamesAFollowerThatIsCutOff(t *testing.T) {
	b := openBank(t, testcluster.Options{})
	b.waitSays(0, "3 of 3 voters answer and replicate", "status")
	leader := b.leader()
	follower := b.cluster.Members[slices.IndexFunc(b.cluster.Members, func(m *testcluster.Member) bool { return m != leader })]
	must(t, b.cluster.Isolate(follower))
	b.credit(4)
	b.waitSays(0, "2 of 3 voters replicate, and this machine reaches 3", "status")
	b.waitSays(0, follower.Name+": it does not keep up with the leader's log", "status")
	b.waitSays(1, "(no-spare): writes would stop without", "cluster", "doctor")
	b.awaitNoSpareMetric()
	must(t, b.cluster.Heal())
	b.waitSays(0, "3 of 3 voters answer and replicate", "status")
}

// Both followers replicate, but they could not elect a leader.
func TestFollowersThatCannotReachEachOtherAreNoSpare(t *testing.T) {
	b := openBank(t, testcluster.Options{ByHand: true})
	leader := b.leader()
	followers := slices.DeleteFunc(slices.Clone(b.cluster.Members), func(m *testcluster.Member) bool { return m == leader })
	must(t, errors.Join(b.cluster.Cut(followers[0], followers[1]), b.cluster.Cut(followers[1], followers[0])))
	reason := followers[0].Name + " and " + followers[1].Name + " cannot reach each other"
	b.waitSays(0, "No spare: writes would stop without "+leader.Name+", because "+reason, "status")
	b.waitSays(1, reason, "members", "remove", leader.Name)
	b.awaitNoSpareMetric()
	must(t, b.cluster.Heal())
	must(t, testcluster.Until(b.ctx(), "no member reports a condition", func(ctx context.Context) error {
		for _, s := range b.cluster.Statuses(ctx) {
			if len(s.GetConditions()) > 0 {
				return errors.New(s.GetState())
			}
		}
		return nil
	}))
}

func (b *bank) awaitNoSpareMetric() {
	must(b.t, testcluster.Until(b.ctx(), "the leader's metrics say that there is no spare", func(ctx context.Context) error {
		_, text, err := get(ctx, b.leader(), "/metrics")
		if err == nil && !strings.Contains(text, `ballast_condition{name="no-spare",severity="warning"} 1`) {
			err = errors.New("the condition is missing")
		}
		return err
	}))
}
