package clusterapply

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"uuid"

	"github.com/ballastdb/ballast/admin/clusterplan"
	"github.com/ballastdb/ballast/internal/testing/testbuild"
)

// The report is that of the real ballastd, which must understand the variables of the request.
func TestARestoredBackupIsComparedWithTheArchive(t *testing.T) {
	program := filepath.Join(testbuild.Programs(t, "ballastd"), "ballastd")
	report := func(plan clusterplan.Recovery) string {
		backup, err := os.Open("../../tests/compat/testdata/295f951c/cluster.backup")
		must(t, err)
		defer backup.Close()
		what := restoration{plan: plan, source: "bank.backup", backup: "bank.backup"}
		request, preface := what.request("plan"), what.preface()
		restore := exec.CommandContext(t.Context(), program,
			"restore", "-", "--data-dir", filepath.Join(t.TempDir(), "data"), "--cluster-id", uuid.New().String(), "--name", "n1")
		restore.Stdin, restore.Stderr = backup, t.Output()
		for name, value := range request.Archive.Env {
			restore.Env = append(restore.Env, name+"="+value)
		}
		text, err := restore.Output()
		must(t, err)
		return strings.Join(append(preface, string(text)), "\n")
	}
	got := report(clusterplan.Recovery{Archive: clusterplan.Worker{Target: "/srv/archive"}})
	wantText(t, got, "ballast cluster finish-restore bank.backup --plan plan\n")
	wantText(t, got, "reads /srv/archive")
	if strings.Contains(got, "Start this member") || strings.Contains(got, "URL") {
		t.Errorf("the member runs already, and the processor is known, but the report says:\n%s", got)
	}
	got = report(clusterplan.Recovery{})
	wantText(t, got, "warning: the backup cannot show later entries")
}
