//go:build !portable

package main

import (
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"
)

// tellTimers is set for a program that is this test, and ends when it has told what it is like
// behind restWell.
const tellTimers = "BALLASTD_TEST_TIMERS"

var deathSignal int32 // prctl writes to it

func init() {
	if os.Getenv(tellTimers) == "" {
		return
	}
	_ = unix.Prctl(unix.PR_GET_PDEATHSIG, uintptr(unsafe.Pointer(&deathSignal)), 0, 0, 0)
	slack := make(chan int)
	go func() { // on another thread
		now, _ := unix.PrctlRetInt(unix.PR_GET_TIMERSLACK, 0, 0, 0, 0)
		slack <- now
	}()
	_, again := os.LookupEnv(startedAgain)
	fmt.Println("pid", os.Getpid(), "slack", <-slack, "again", again, "dies by", deathSignal)
	os.Exit(0)
}

// TestTimersAreCoarse: a member started itself again as the same process, which still dies with the
// one that started it.
func TestTimersAreCoarse(t *testing.T) {
	runtime.LockOSThread() // whose end is that of what it started
	defer runtime.UnlockOSThread()
	program := exec.CommandContext(t.Context(), os.Args[0], "run")
	program.Env = append(os.Environ(), tellTimers+"=1")
	program.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	out, err := program.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if want := fmt.Sprintf("pid %d slack %d again false dies by 9\n", program.Process.Pid, timerSlack); string(out) != want {
		t.Errorf("expected %s, found %s", want, out)
	}
}
