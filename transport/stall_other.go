//go:build !linux

package transport

import "net"

// sendQueue is known only on Linux. Elsewhere, bytes count as delivered once they are written.
func sendQueue(net.Conn) int64 { return 0 }

func segmentSize(net.Conn) int64 { return 0 }
