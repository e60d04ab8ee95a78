package clusterapply

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/uuid"

	"github.com/ballastdb/ballast/internal/testing/testbuild"
)

// The report is that of the real ballastd, so the test fails if a new wording escapes forOperator.
func TestARestoredBackupIsComparedWithTheArchive(t *testing.T) {
	backup, err := os.Open("../../tests/compat/testdata/295f951c/cluster.backup")
	must(t, err)
	defer backup.Close()
	restore := exec.CommandContext(t.Context(), filepath.Join(testbuild.Programs(t, "ballastd"), "ballastd"),
		"restore", "-", "--data-dir", filepath.Join(t.TempDir(), "data"), "--cluster-id", uuid.NewString(), "--name", "n1")
	restore.Stdin, restore.Stderr = backup, t.Output()
	report, err := restore.Output()
	must(t, err)

	got := forOperator(string(report), "bank.backup", "/srv/archive", []string{"key"})
	wantText(t, got, "ballast dropped list /srv/archive --identity key\n")
	wantText(t, got, "ballast dropped apply /srv/archive --identity key --all")
	if strings.Contains(got, "Start this member") {
		t.Errorf("the member runs already, but the report says:\n%s", got)
	}
	got = forOperator(string(report), "bank.backup", "", nil)
	wantText(t, got, "ballast dropped apply bank.backup --all")
	wantText(t, got, "warning: the backup cannot show later entries")
}
