//go:build !linux || portable

package childproc

import (
	"os/exec"
	"syscall"
)

// watchdogScript kills its process group when its input ends. It ignores the SIGHUP that the group
// gets if this process ends while the command is paused.
const watchdogScript = `trap '' HUP; read -r line; kill -s KILL 0`

// startTied starts a command that is killed when this process ends. After the command has ended,
// the caller must call release.
//
// The command joins the process group of a shell that reads a pipe from this process. The kernel
// closes the pipe however this process ends, even by SIGKILL.
func startTied(cmd *exec.Cmd) (release func(), err error) {
	watchdog := exec.Command("/bin/sh", "-c", watchdogScript)
	watchdog.Env = []string{}
	watchdog.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if _, err := watchdog.StdinPipe(); err != nil { // it stays open until Wait
		return nil, err
	}
	if err := watchdog.Start(); err != nil {
		return nil, err
	}
	release = func() {
		_ = watchdog.Process.Kill() // fails only if the shell has ended
		_ = watchdog.Wait()         // reports the signal
	}
	cmd.SysProcAttr.Pgid = watchdog.Process.Pid
	if err := cmd.Start(); err != nil {
		release()
		return nil, err
	}
	return release, nil
}
