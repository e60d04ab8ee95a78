package transport

import (
	"net"
	"syscall"

	"golang.org/x/sys/unix"
)

// sendQueue returns the bytes in the kernel's send queue, or 0 if conn is not an open socket.
func sendQueue(conn net.Conn) int64 {
	return askSocket(conn, func(fd int) (uint32, error) { return unix.IoctlGetUint32(fd, unix.SIOCOUTQ) })
}

// segmentSize returns TCP's maximum segment size, or 0 if conn is not an open socket.
func segmentSize(conn net.Conn) int64 {
	return askSocket(conn, func(fd int) (int, error) { return unix.GetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_MAXSEG) })
}

func askSocket[N int | uint32](conn net.Conn, ask func(fd int) (N, error)) (bytes int64) {
	socket, ok := conn.(syscall.Conn)
	if !ok {
		return 0
	}
	raw, err := socket.SyscallConn()
	if err != nil {
		return 0
	}
	_ = raw.Control(func(fd uintptr) { // it fails only if the socket is closed
		if n, err := ask(int(fd)); err == nil {
			bytes = int64(n)
		}
	})
	return bytes
}
