//go:build !portable

package testcluster

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestPauseReturnsOnlyWhenTheProcessHasStopped(t *testing.T) {
	p, err := startProcess(filepath.Join(t.TempDir(), "log"), "sleep", []string{"60"}, nil)
	if err != nil {
		t.Fatal(err)
	}
	m := &Member{cluster: &Cluster{}, Name: "node-1", process: p}
	defer p.Kill()
	for round := range 100 {
		paused := m.Pause()
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", m.PID()))
		if err := errors.Join(paused, err, m.Resume()); err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(string(stat), ") T ") {
			t.Fatalf("in round %d, the paused process still runs: %.30s", round, stat)
		}
	}
	if err := errors.Join(m.Kill(), m.Pause()); err != nil {
		t.Fatalf("pausing a process that was killed: %v", err)
	}
}
