package status

import (
	"testing"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/unwell"
)

func TestALeaderReportsUnwellMembers(t *testing.T) {
	f := &Facts{Raft: RaftFacts{State: raft.Leader}, Progress: ProgressFacts{Phase: PhaseServing}}
	f.Fitness.Unwell = map[raft.ServerID]unwell.Cause{"b/1": unwell.Disk, "c/1": unwell.Unreachable}
	if got := Conditions(f); len(got) != 1 || !conditions.Unwell.Is(got[0]) || got[0].Member != "b" {
		t.Errorf("got %v, want only that b is unwell", got)
	}
}
