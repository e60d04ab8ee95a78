//go:build !portable

package childproc

import (
	"os/exec"
	"runtime"
	"syscall"
)

// startTied starts a command that is killed when this process ends. After the command has ended,
// the same goroutine must call release.
func startTied(cmd *exec.Cmd) (release func(), err error) {
	// Pdeathsig fires when the thread that started the process ends, so this goroutine keeps its
	// thread until then.
	runtime.LockOSThread()
	cmd.SysProcAttr.Pdeathsig = syscall.SIGKILL
	if err := cmd.Start(); err != nil {
		runtime.UnlockOSThread()
		return nil, err
	}
	return runtime.UnlockOSThread, nil
}
