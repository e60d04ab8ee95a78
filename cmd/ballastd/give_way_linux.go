package main

import (
	"errors"
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// giveWay lowers the priority of this process, and makes it the kernel's first choice if memory
// runs out. A trial restore needs as much memory as the member that may run beside it.
func giveWay() error {
	const nice = 10
	// Each thread has its own priority, which new threads inherit.
	threads, err := os.ReadDir("/proc/self/task")
	for _, thread := range threads {
		id, _ := strconv.Atoi(thread.Name()) // 0 would mean this thread
		if refused := unix.Setpriority(unix.PRIO_PROCESS, id, nice); errors.Is(refused, unix.EPERM) {
			err = os.NewSyscallError("setpriority", refused)
		}
	}
	return errors.Join(err, raiseOOMScore())
}

// raiseOOMScore adds to the score that this process has inherited, which may be high in a pod.
func raiseOOMScore() error {
	const file, step, most = "/proc/self/oom_score_adj", 500, 1000
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	inherited, _ := strconv.Atoi(strings.TrimSpace(string(text))) // the kernel writes a number
	return os.WriteFile(file, []byte(strconv.Itoa(min(max(inherited, 0)+step, most))), 0)
}
