package childproc

import (
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
)

// FreePorts returns the first of n successive free ports on loopback; n is at most block. The ports
// are below those that the system uses for outgoing connections (32768 and up), because such a
// connection could take a port before the program listens. While this process runs, no other
// process gets these ports from FreePorts.
func FreePorts(n int) (int, error) {
	const lowest, end, tries = 20_000, 32_000, 100
	if n > block {
		return 0, fmt.Errorf("%d consecutive ports were requested, but the limit is %d", n, block)
	}
	for range tries {
		base := lowest + block*rand.IntN((end-lowest)/block)
		if claim(base) && allFree(base, n) {
			return base, nil
		}
	}
	return 0, fmt.Errorf("could not find %d consecutive free ports from %d to %d in %d tries", n, lowest, end, tries)
}

// block is how many ports are reserved together.
const block = 48

// claim reserves a block of ports for the lifetime of this process. It binds the UDP port with the
// block's first number, which only one process at a time can do.
func claim(base int) bool {
	l, err := net.ListenPacket("udp", fmt.Sprintf("127.0.0.1:%d", base))
	if err == nil {
		claimed.Store(base, l) // otherwise the garbage collector closes it
	}
	return err == nil
}

var claimed sync.Map

func allFree(base, n int) bool {
	for port := base; port < base+n; port++ {
		listener, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
		if err != nil {
			return false
		}
		_ = listener.Close()
	}
	return true
}
