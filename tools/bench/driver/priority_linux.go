package driver

import (
	"errors"
	"fmt"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// Demote gives a process the lowest priority, so that it takes no processor from the others, as if
// it ran on another host. Its later threads and children inherit that priority.
func Demote(pid int) error {
	demoted := map[int]bool{}
	for {
		threads, err := procfs.AllThreads(pid)
		if err != nil {
			return err
		}
		before := len(demoted)
		for _, thread := range threads {
			err := unix.SchedSetAttr(thread.PID, &unix.SchedAttr{Policy: unix.SCHED_IDLE}, 0)
			if err != nil && !errors.Is(err, unix.ESRCH) {
				return fmt.Errorf("lower the priority of process %d: %w", pid, err)
			}
			demoted[thread.PID] = true
		}
		if len(demoted) == before { // no thread has started meanwhile
			return nil
		}
	}
}
