//go:build !linux

package transport

import "net"

// unacknowledged is known only on Linux. Elsewhere, bytes count as delivered once they are written.
func unacknowledged(net.Conn) int64 { return 0 }
