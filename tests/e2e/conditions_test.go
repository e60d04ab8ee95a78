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
	b.waitSays(1, "(no-spare): only 2 of 3 voters replicate", "cluster", "doctor")
	must(t, testcluster.Until(b.ctx(), "the leader's metrics say so", func(ctx context.Context) error {
		_, text, err := get(ctx, b.leader(), "/metrics")
		if err == nil && !strings.Contains(text, `ballast_condition{name="no-spare",severity="warning"} 1`) {
			err = errors.New("the condition is missing")
		}
		return err
	}))
	must(t, b.cluster.Heal())
	b.waitSays(0, "3 of 3 voters answer and replicate", "status")
}
