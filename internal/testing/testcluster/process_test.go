package testcluster

import (
	"path/filepath"
	"syscall"
	"testing"
)

// TestEndsThatNothingExplains are errors, whatever the test does next with the member; those that
// the test asked for, or waited for, are not.
func TestEndsThatNothingExplains(t *testing.T) {
	for _, row := range []struct {
		name, script string
		ask          syscall.Signal
		noticed      bool
		fails        bool
	}{
		{name: "it refuses to go on", script: "exit 78", fails: true},
		{name: "it ends well, unasked", script: "exit 0", fails: true},
		{name: "somebody else kills it", script: "kill -9 $$", fails: true},
		{name: "a test waits for its end", script: "exit 78", noticed: true},
		{name: "killed", script: "sleep 60", ask: syscall.SIGKILL},
		{name: "stopped", script: "sleep 60", ask: syscall.SIGTERM},
	} {
		t.Run(row.name, func(t *testing.T) {
			p, err := startProcess(filepath.Join(t.TempDir(), "log"), "/bin/sh", []string{"-c", row.script}, nil)
			if err != nil {
				t.Fatal(err)
			}
			m := &Member{cluster: &Cluster{}, Name: "node-1", process: p}
			if row.ask != 0 {
				if err := m.signal(row.ask); err != nil {
					t.Fatal(err)
				}
			}
			<-p.Exited()
			if row.noticed {
				if _, err := m.Wait(t.Context()); err != nil {
					t.Fatal(err)
				}
			}
			for what, call := range map[string]func() error{"resume": m.Resume, "kill": m.Kill, "close": m.close} {
				if err := call(); (err != nil) != row.fails {
					t.Errorf("%s: %v", what, err)
				}
			}
		})
	}
}
