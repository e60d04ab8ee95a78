package transport

import (
	"net"
	"syscall"

	"golang.org/x/sys/unix"
)

// unacknowledged returns how many written bytes the peer's host has not received yet, or 0 if that
// is not known. The kernel can take a whole append at once, however slow the link is.
func unacknowledged(conn net.Conn) (bytes int64) {
	socket, ok := conn.(syscall.Conn)
	if !ok {
		return 0
	}
	raw, err := socket.SyscallConn()
	if err != nil {
		return 0
	}
	_ = raw.Control(func(fd uintptr) { // it fails only if the socket is closed
		if queued, err := unix.IoctlGetUint32(int(fd), unix.SIOCOUTQ); err == nil {
			bytes = int64(queued)
		}
	})
	return bytes
}
