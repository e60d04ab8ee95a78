//go:build !linux || portable

package ballasttest

import "syscall"

func endWithParent() *syscall.SysProcAttr { return nil }
