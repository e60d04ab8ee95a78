//go:build !linux || portable

// Package testaddr gives tests loopback addresses that no other test uses. This system has only
// 127.0.0.1, so each pair of host and port stands for a free port of that address.
package testaddr

import (
	"fmt"
	"sync"

	"github.com/ballastdb/ballast/internal/childproc"
)

// batch is how many ports are reserved at a time.
const batch = 48

var (
	mu        sync.Mutex
	addresses = map[string]string{}
	firstPort int // of the newest batch
)

// Of returns the address that stands for a port of a loopback host. It panics if no port is free.
func Of(host string, port int) string {
	mu.Lock()
	defer mu.Unlock()
	wanted := fmt.Sprintf("%s:%d", host, port)
	if address, ok := addresses[wanted]; ok {
		return address
	}
	used := len(addresses) % batch
	if used == 0 {
		var err error
		if firstPort, err = childproc.FreePorts(batch); err != nil {
			panic(err)
		}
	}
	addresses[wanted] = fmt.Sprintf("127.0.0.1:%d", firstPort+used)
	return addresses[wanted]
}
