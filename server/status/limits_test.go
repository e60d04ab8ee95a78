package status

import (
	"slices"
	"testing"

	"github.com/ballastdb/ballast/internal/connlimit"
	"github.com/ballastdb/ballast/internal/resources"
)

func TestEachLimitHasItsOwnCondition(t *testing.T) {
	f := &Facts{
		Counts: []resources.Count{
			{Resource: resources.Inodes, Level: resources.Low},
			{Resource: resources.OpenFiles, Level: resources.Ample},
			{Resource: resources.Threads, Level: resources.Tight},
		},
		QuotaExceeded: true,
		Connections:   []connlimit.Stats{{Name: "client", ClosedIdle: 7}, {Name: "redis", Full: true}},
	}
	var got []string
	for _, c := range detect(f) {
		got = append(got, c.Severity.String()+" "+c.Check)
	}
	want := []string{"warning inodes-low", "critical threads-low", "critical quota-exceeded", "warning connections-full"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
