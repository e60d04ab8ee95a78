package resolver

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/ballastdb/ballast/internal/wait"
)

// nextServerAfter is how long a lookup runs before all name servers are asked at once. The system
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

// maxNameServers is how many name servers the system uses.
const maxNameServers = 3

// lookUpAtAllServers asks the system's name servers in parallel, and returns the first addresses.
// With "options rotate", the silent server may be any of them.
func lookUpAtAllServers(ctx context.Context, host string) (found []net.IPAddr, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type answer struct {
		found []net.IPAddr
		err   error
	}
	answers := make(chan answer)
	var servers nameServers
	for i := range maxNameServers {
		go func() {
			found, err := servers.only(i).LookupIPAddr(ctx, host)
			answers <- answer{found, err}
		}()
	}
	for range maxNameServers {
		if a := <-answers; len(found) == 0 {
			found, err = a.found, a.err
		}
		if len(found) > 0 {
			cancel()
		}
	}
	return found, err
}

// nameServers numbers the system's name servers as they are dialled. Go does not list them.
type nameServers struct {
	mu   sync.Mutex
	seen []string
}

func (s *nameServers) number(server string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !slices.Contains(s.seen, server) {
		s.seen = append(s.seen, server)
	}
	return slices.Index(s.seen, server)
}

// only returns a resolver that asks only the name server with this number.
func (s *nameServers) only(number int) *net.Resolver {
	dial := func(ctx context.Context, network, server string) (net.Conn, error) {
		if s.number(server) != number {
			return nil, errSkipped
		}
		return new(net.Dialer).DialContext(ctx, network, server)
	}
	return &net.Resolver{PreferGo: true, Dial: dial}
}
