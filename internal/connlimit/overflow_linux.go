package connlimit

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"net"
	"net/netip"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"
)

// reusePort is the second socket of a SO_REUSEPORT group. It needs no privileges.
type reusePort struct{ *net.TCPListener }

// listenOverflow returns a socket to which no host is diverted yet. The first socket was bound
// without SO_REUSEPORT, so a second member at the same address still fails to start.
func listenOverflow(ctx context.Context, first net.Listener) (overflow, error) {
	tcp, is := first.(*net.TCPListener)
	if !is {
		return nil, errors.ErrUnsupported
	}
	share := func(fd int) error { return unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEPORT, 1) }
	if err := control(tcp, share); err != nil {
		return nil, err
	}
	config := net.ListenConfig{Control: func(_, _ string, raw syscall.RawConn) error { return controlRaw(raw, share) }}
	config.SetMultipathTCP(false)
	l, err := config.Listen(ctx, "tcp", first.Addr().String())
	if err != nil {
		return nil, err
	}
	second := reusePort{l.(*net.TCPListener)}
	if err := cmp.Or(second.divert(nil), control(second, func(fd int) error { return unix.Listen(fd, overflowBacklog) })); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return second, nil
}

func (r reusePort) divert(hosts []string) error {
	program := chooseSocket(hosts)
	return control(r, func(fd int) error {
		return unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_REUSEPORT_CBPF,
			&unix.SockFprog{Len: uint16(len(program)), Filter: &program[0]})
	})
}

func (r reusePort) backlog() (n int) {
	_ = control(r, func(fd int) error { // after an error, the flood counts as over
		info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
		if err == nil {
			n = int(info.Unacked) // its meaning for a listening socket
		}
		return err
	})
	return n
}

// chooseSocket returns a classic BPF program whose result is 1 for packets from these hosts, and 0
// for others. It compares an IPv4 address as it is, and an IPv6 address by a hash of its four
// words.
func chooseSocket(hosts []string) []unix.SockFilter {
	const (
		ipHeader           = 1<<32 - 0x100000 // SKF_NET_OFF
		sourceV4, sourceV6 = ipHeader + 12, ipHeader + 8
		multiplier         = 0x9e3779b1
		loadWord, ifEqual  = unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, unix.BPF_JMP | unix.BPF_JEQ
	)
	hashV6 := []unix.SockFilter{{Code: loadWord, K: sourceV6}}
	for offset := uint32(4); offset < net.IPv6len; offset += 4 {
		hashV6 = append(hashV6, []unix.SockFilter{
			{Code: unix.BPF_ALU | unix.BPF_MUL, K: multiplier},
			{Code: unix.BPF_MISC | unix.BPF_TAX},
			{Code: loadWord, K: sourceV6 + offset},
			{Code: unix.BPF_ALU | unix.BPF_ADD | unix.BPF_X},
		}...)
	}
	program := append([]unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_B | unix.BPF_ABS, K: ipHeader},
		{Code: unix.BPF_ALU | unix.BPF_RSH, K: 4}, // leaves the IP version
		{Code: ifEqual, K: 6, Jt: 2},
		{Code: loadWord, K: sourceV4},
		{Code: unix.BPF_JMP | unix.BPF_JA, K: uint32(len(hashV6))},
	}, hashV6...)
	for _, host := range hosts {
		ip, _ := netip.ParseAddr(host) // it comes from a TCP socket
		var hash uint32
		for word := range slices.Chunk(ip.AsSlice(), 4) {
			hash = hash*multiplier + binary.BigEndian.Uint32(word)
		}
		program = append(program, unix.SockFilter{Code: ifEqual, K: hash, Jf: 1}, unix.SockFilter{Code: unix.BPF_RET, K: 1})
	}
	return append(program, unix.SockFilter{Code: unix.BPF_RET, K: 0})
}

func control(socket syscall.Conn, do func(fd int) error) error {
	raw, err := socket.SyscallConn()
	if err != nil {
		return err
	}
	return controlRaw(raw, do)
}

func controlRaw(raw syscall.RawConn, do func(fd int) error) error {
	var result error
	err := raw.Control(func(fd uintptr) { result = do(int(fd)) })
	return cmp.Or(err, result)
}
