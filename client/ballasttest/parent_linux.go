package ballasttest

import "syscall"

// endWithParent stops the cluster if the test's process dies, as it does when go test times out.
func endWithParent() *syscall.SysProcAttr { return &syscall.SysProcAttr{Pdeathsig: syscall.SIGTERM} }
