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
	if n > block {
		return 0, fmt.Errorf("%d consecutive ports were requested, but the limit is %d", n, block)
	}
	spare.Lock()
	defer spare.Unlock()
	if base := spare.next; base+n <= spare.end && allFree(base, n) {
		spare.next += n
		return base, nil
	}
	for _, i := range rand.Perm((end - lowest) / block) {
		if base := lowest + block*i; claim(base) && allFree(base, n) {
			if n <= block/2 {
				spare.next, spare.end = base+n, base+block
			}
			return base, nil
		}
	}
	return 0, fmt.Errorf("could not find %d consecutive free ports from %d to %d", n, lowest, end)
}

const (
	lowest, end = 20_000, 32_000
	// block is how many ports are reserved together.
	block = 48
)

// spare is the rest of the block that the last small request has begun. All processes share 250
// blocks, which would run out if each single port took one.
var spare struct {
	sync.Mutex
	next, end int
}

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
