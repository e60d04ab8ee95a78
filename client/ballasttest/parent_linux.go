//go:build !portable

package ballasttest

import "syscall"

// endWithParent stops the cluster if the test's process dies. Up to release 0.5.0, ballast dev
// needs this signal, because it ignores the end of its input.
func endWithParent() *syscall.SysProcAttr { return &syscall.SysProcAttr{Pdeathsig: syscall.SIGTERM} }
