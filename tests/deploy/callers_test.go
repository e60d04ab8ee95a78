package deploy

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/tlsauth"
	"github.com/ballastdb/ballast/server/config"
)

func TestAPageFiresIfNoMemberIsSeenAndNoneIfAHostIsReplaced(t *testing.T) {
	_, err := tool(t, "package prometheus", "promtool", "test", "rules", "testdata/target_alerts.yaml")
	must(t, err)
	_, steps, _ := strings.Cut(read(t, "../docs/operating/plans.md"), "## Add or replace a host")
	if scrape := strings.Index(steps, "Prometheus"); scrape < 0 || scrape > strings.Index(steps, "ballast cluster apply") {
		t.Error("the guide must give Prometheus the new host before that host votes")
	}
}

func TestFailingCallersAreTickets(t *testing.T) {
	_, err := tool(t, "package prometheus", "promtool", "test", "rules", "testdata/caller_alerts.yaml")
	must(t, err)
}

func TestChartWithdrawsCertificatesWithoutARestart(t *testing.T) {
	const value = "withdrawnCertificates={operator/anna,writer/shop}"
	pods := func(values ...string) string {
		text, err := template(t, values, "--show-only=templates/members.yaml")
		must(t, err)
		return string(text)
	}
	if before := pods(); before != pods(value) || strings.Contains(before, "subPath") {
		t.Error("the pods would have to restart for the list")
	}
	_, objects := render(t, []string{value})
	file := filepath.Join(t.TempDir(), "ballastd.toml")
	must(t, os.WriteFile(file, []byte(objects["ConfigMap/ballast-config"].Data["ballastd.toml"]), 0o600))
	c := accepted(t, map[string]string{config.FileVariable: file, "BALLAST_DATA_DIR": "/d"})
	if len(c.Withdrawn) != 2 || !c.Withdrawn.Has(tlsauth.Identity{Role: tlsauth.Operator, Name: "anna"}) {
		t.Errorf("withdrawn: %v", c.Withdrawn)
	}
	for wrong, says := range map[string]string{
		"withdrawnCertificates={anna}":                      "withdrawnCertificates",
		value + ",config.config=/my/file":                   "your own configuration file",
		value + ",config.withdrawn_certificates=reader/old": "remove config.withdrawn_certificates",
	} {
		if _, err := template(t, []string{wrong}); err == nil || !strings.Contains(strings.SplitN(err.Error(), "\n", 2)[1], says) {
			t.Errorf("%s: got %v, want an error that says %q", wrong, err, says)
		}
	}
}
