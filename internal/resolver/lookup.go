package resolver

import (
	"context"
	"errors"
	"net"
	"sync"
	"time"

	"github.com/ballastdb/ballast/internal/wait"
)

// nextServerAfter is how long a lookup runs before the next name server is asked too. The system
// waits 5 s for a silent name server, which is a caller's whole default timeout.
const nextServerAfter = time.Second

// lookUpFunc returns the addresses of a host.
type lookUpFunc func(ctx context.Context, host string) ([]net.IPAddr, error)

// hedged returns what the first function returns. If that takes long, it also calls the second
// function, whose answer counts only if it has addresses.
func hedged(first, second lookUpFunc) lookUpFunc {
	return func(ctx context.Context, host string) ([]net.IPAddr, error) {
		ctx, cancel := context.WithCancel(ctx)
		var hedge sync.WaitGroup
		var others []net.IPAddr
		hedge.Go(func() {
			if wait.For(ctx, nextServerAfter) != nil {
				return
			}
			others, _ = second(ctx, host)
			if len(others) > 0 {
				cancel()
			}
		})
		found, err := first(ctx, host)
		cancel()
		hedge.Wait()
		if err != nil && len(others) > 0 {
			return others, nil
		}
		return found, err
	}
}

var errSkipped = errors.New("this name server is skipped")

// lookUpAtOtherServers asks the system's name servers, except the first.
func lookUpAtOtherServers(ctx context.Context, host string) ([]net.IPAddr, error) {
	var once sync.Once
	var first string
	dial := func(ctx context.Context, network, server string) (net.Conn, error) {
		once.Do(func() { first = server })
		if server == first {
			return nil, errSkipped
		}
		return new(net.Dialer).DialContext(ctx, network, server)
	}
	return (&net.Resolver{PreferGo: true, Dial: dial}).LookupIPAddr(ctx, host)
}
