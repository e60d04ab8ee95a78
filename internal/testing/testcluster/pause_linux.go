//go:build !portable

package testcluster

import (
	"errors"

	"golang.org/x/sys/unix"
)

// awaitStop waits until all threads of a child process have stopped, or until the process has
// ended. On a busy machine, a member can still answer several calls after SIGSTOP was sent.
func awaitStop(pid int) error {
	for {
		var info unix.Siginfo
		err := unix.Waitid(unix.P_PID, pid, &info, unix.WSTOPPED|unix.WEXITED|unix.WNOWAIT, nil)
		switch {
		case errors.Is(err, unix.ECHILD): // the process has ended
			return nil
		case !errors.Is(err, unix.EINTR):
			return err
		}
	}
}
