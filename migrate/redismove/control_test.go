package redismove

import (
	"os/exec"
	"testing"
)

// A child process shares the folder's lock between its fork and its exec.
func TestUnlockWhileForking(t *testing.T) {
	dir := t.TempDir()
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
