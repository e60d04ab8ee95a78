//go:build !linux

package ballasttest

import "syscall"

func endWithParent() *syscall.SysProcAttr { return nil }
