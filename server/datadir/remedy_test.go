package datadir

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A refusal gives the commands whole: with what the identity tells, and with what the process was
// started with.
func TestRemedyNamesWhatIsKnown(t *testing.T) {
	dir := mustInit(t)
	must(t, os.RemoveAll(filepath.Join(dir, journalName)))
	_, err := Open(dir)
	wantProblem(t, err, Incomplete, "ballast members remove node-1; mv "+dir+" "+dir+".old && ballastd init --data-dir "+dir+
		" --cluster-id 0190c0de-0000-7000-8000-000000000001 --name node-1 --log-store boltdb; start it; ballast members add ITS_OPERATOR_ADDRESS")

	var refused *RefusedError
	errors.As(err, &refused)
	refused.StartedWith("", "10.0.0.1:7421")
	if !strings.Contains(err.Error(), "init --data-dir "+dir) || !strings.Contains(err.Error(), "ballast members add 10.0.0.1:7421") {
		t.Errorf("started with --data-dir: %v", err)
	}
	refused.StartedWith("/etc/b.toml", "10.0.0.1:7421")
	if !strings.Contains(err.Error(), "ballastd init --config /etc/b.toml --cluster-id 0190c0de") ||
		strings.Contains(err.Error(), "--data-dir") {
		t.Errorf("started with --config: %v", err)
	}
}
