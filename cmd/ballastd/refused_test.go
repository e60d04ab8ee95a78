package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/testaddr"
)

// The only member of a cluster, whose newest snapshot is damaged, is refused with commands that
// need nothing to be filled in but the backup.
func TestRefusalGivesTheCommands(t *testing.T) {
	dir := initialised(t)
	if err := os.WriteFile(filepath.Join(dir, "snapshots", "0000000000000009-0000000000000001.manifest"), []byte("not one"),
		0o600); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "ballast.toml")
	content := fmt.Sprintf("data_dir = %q\noperator_address = %q\nclient_address = %q\nmember_address = %q\n",
		dir, testaddr.Of(network+"4", 7421), testaddr.Of(network+"4", 7401), testaddr.Of(network+"4", 7411))
	if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	code, out := ballastd(t.Context(), "run", "--config", file)
	_, refusal, _ := strings.Cut(out, "ballastd: data directory")
	if code != exitConfig {
		t.Errorf("exit code %d: %s", code, out)
	}
	for _, want := range []string{
		"mv " + dir + " " + dir + ".old && ballastd restore --config " + file + " --cluster-id " + clusterID + " --name node-1 BACKUP",
		"ballast members remove node-1",
		"ballastd init --config " + file + " --cluster-id " + clusterID + " --name node-1;",
		"ballast members add " + testaddr.Of(network+"4", 7421),
	} {
		if !strings.Contains(refusal, want) {
			t.Errorf("%q is not in: %s", want, refusal)
		}
	}
}
