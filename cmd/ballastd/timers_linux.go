//go:build !portable

package main

import (
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// timerSlack is how late the kernel may wake a sleeping thread of this process. Go's runtime has a
// thread that checks every 20 microseconds for long system calls, and every write to the log is
// one. With the usual slack of 50 microseconds, these checks take a fifth of a member's processor
// time, and half of an idle member's. All timers here are for milliseconds or more, so a larger
// slack does not matter to them.
const timerSlack = 4_000_000 // nanoseconds

// startedAgain is set in the environment when the program restarts itself for this setting, so
// that it does so only once.
const startedAgain = "_BALLASTD_STARTED_AGAIN"

// Go stays on the process's first thread only until main starts, so the restart has to happen in
// init. If another thread restarted the program, the process would no longer end with its parent,
// if that was requested (PR_SET_PDEATHSIG), because the kernel stores this request for each thread.
func init() {
	if len(os.Args) > 1 && os.Args[1] == "run" {
		restWell()
	}
}

// restWell sets timerSlack for all threads of the process. A thread inherits its slack from the
// thread that created it, but the runtime's own threads already exist, and only a privileged
// process may change theirs. So the program starts itself again, as the same process. If that
// fails, it continues unchanged. The caller must stay on one thread, because the slack of the
// thread that restarts the program is the one that remains.
func restWell() {
	if _, again := os.LookupEnv(startedAgain); again {
		_ = os.Unsetenv(startedAgain)
		return
	}
	program, err := os.Executable()
	if err != nil {
		return
	}
	if now, err := unix.PrctlRetInt(unix.PR_GET_TIMERSLACK, 0, 0, 0, 0); err == nil && now < timerSlack {
		_ = unix.Prctl(unix.PR_SET_TIMERSLACK, timerSlack, 0, 0, 0)
	}
	_ = syscall.Exec(program, os.Args, append(os.Environ(), startedAgain+"=1"))
}
