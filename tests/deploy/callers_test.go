package deploy

import (
	"strings"
	"testing"
)

func TestAPageFiresIfNoMemberIsSeenAndNoneIfAHostIsReplaced(t *testing.T) {
	_, err := tool(t, "package prometheus", "promtool", "test", "rules", "testdata/target_alerts.yaml")
	must(t, err)
	_, steps, _ := strings.Cut(read(t, "../docs/operating/deployment.md"), "## Add or replace a host")
	if scrape := strings.Index(steps, "Prometheus"); scrape < 0 || scrape > strings.Index(steps, "ballast members replace") {
		t.Error("the guide must give Prometheus the new host before that host votes")
	}
}

func TestFailingCallersAreTickets(t *testing.T) {
	_, err := tool(t, "package prometheus", "promtool", "test", "rules", "testdata/caller_alerts.yaml")
	must(t, err)
}
