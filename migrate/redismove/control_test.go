package redismove

import (
	"os"
	"os/exec"
	"testing"
)

// A child process shares the folder's lock between its fork and its exec.
func TestTheNextMoverGetsTheFolderWhileProgramsStart(t *testing.T) {
	dir, err := os.MkdirTemp("", "move") // the path of t.TempDir may be too long for a socket
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	started := make(chan error, 1)
	go func() {
		var err error
		for i := 0; i < 100 && err == nil; i++ {
			err = exec.Command("true").Run()
		}
		started <- err
	}()
	for len(started) == 0 {
		_, unlock, err := listen(t.Context(), dir)
		if err != nil {
			t.Error(err)
			break
		}
		unlock()
	}
	if err := <-started; err != nil {
		t.Fatal(err)
	}
}
