package health

import (
	"net"
	"slices"

	"github.com/ballastdb/ballast/internal/loopback"
)

// HTTPAddresses returns where the other voters serve HTTP, as they last reported. A silent voter
// keeps its address. Do not change the result.
func (m *Monitor) HTTPAddresses() []string { return *m.httpAddresses.Load() }

// noteHTTPAddresses collects the addresses from the peers.
func (m *Monitor) noteHTTPAddresses() {
	var addresses []string
	for _, p := range m.peers {
		p.mu.Lock()
		address := p.httpAddress
		p.mu.Unlock()
		// A member on another machine may serve HTTP only on that machine's loopback address.
		if address != "" && (!isLoopback(address) || isLoopback(p.address)) {
			addresses = append(addresses, address)
		}
	}
	slices.Sort(addresses)
	m.httpAddresses.Store(&addresses)
}

func isLoopback(address string) bool {
	host, _, _ := net.SplitHostPort(address)
	return loopback.Is(host)
}
