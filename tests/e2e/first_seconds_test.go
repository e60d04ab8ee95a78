package e2e

import (
	"context"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/faults"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

func TestARestartedMemberBlamesNothing(t *testing.T) {
	t.Parallel()
	cluster := testcluster.Start(t, testcluster.Options{Members: 2})
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	must(t, cluster.StopAll(ctx))
	m := cluster.Member(1)
	must(t, m.SetFaults(faults.Faults{LogStall: 2 * time.Second})) // it delays the first trial write too
	must(t, m.Start())
	for _, c := range awaitReport(ctx, t, m, conditions.Starting, "has not heard from a leader yet") {
		if c.Member == m.Name && c.Severity > conditions.Note {
			t.Errorf("it reports %v", c)
		}
	}
	must(t, m.SetFaults(faults.Faults{}))
}
