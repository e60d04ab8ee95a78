package connlimit

import (
	"errors"
	"net"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/internal/resolver"
)

const patience = time.Minute

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func dialFrom(t *testing.T, host string, to net.Listener, timeout time.Duration) error {
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(host)}, Timeout: timeout}
	c, err := dialer.Dial("tcp", to.Addr().String())
	if err == nil {
		t.Cleanup(func() { c.Close() })
	}
	return err
}

func TestOnlyDivertedHostsReachTheSecondSocket(t *testing.T) {
	for _, host := range []string{"127.0.0.1", "::1"} {
		t.Run(host, func(t *testing.T) {
			first, err := new(resolver.Resolver).Listen(net.JoinHostPort(host, "0"))
			if err != nil && host == "::1" {
				t.Skip("this machine has no IPv6:", err)
			}
			must(t, err)
			defer first.Close()
			second, err := listenOverflow(t.Context(), first)
			must(t, err)
			defer second.Close()
			arrivesAt := func(socket *net.TCPListener) {
				must(t, socket.SetDeadline(time.Now().Add(patience)))
				for range 20 {
					must(t, dialFrom(t, host, first, patience))
					c, err := socket.Accept()
					must(t, err)
					c.Close()
				}
			}
			arrivesAt(first.(*net.TCPListener))
			others := []string{"2001:db8::1"}
			for i := range byte(maxDiverted - 2) {
				others = append(others, net.IPv4(127, 0, 1, i).String())
			}
			must(t, second.divert(append(others, host)))
			arrivesAt(second.(reusePort).TCPListener)
			must(t, second.divert(others))
			arrivesAt(first.(*net.TCPListener))
			if _, err := net.Listen("tcp", first.Addr().String()); !errors.Is(err, syscall.EADDRINUSE) {
				t.Errorf("a second member at the same address gets %v", err)
			}
		})
	}
}

func TestTheKernelDropsAFloodButNoOtherHost(t *testing.T) {
	socket, err := new(resolver.Resolver).Listen("127.0.0.1:0")
	must(t, err)
	l := New(socket, "http", 128, hclog.NewNullLogger())
	l.EnableQueue(func(_, _ string) {})
	defer l.Close()
	serve := func() (host string) {
		c, err := l.Accept()
		must(t, err)
		defer c.Close()
		return c.(*Conn).host
	}
	must(t, dialFrom(t, "127.0.0.1", l, patience))
	serve()
	for n := 0; dialFrom(t, "127.0.0.2", l, longWait) == nil; n++ {
		if n == 5000 {
			t.Fatal("the port still accepts every connection of the flood")
		}
		time.Sleep(time.Millisecond) // the rate of the flood
	}
	must(t, dialFrom(t, "127.0.0.3", l, patience))
	for serve() != "127.0.0.3" {
	}
}
