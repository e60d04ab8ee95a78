package sim

import "time"

// block drops what the host sends to one port of the others, as a firewall does. Their connections
// to the host still work.
func (h *host) block(port uint16, others ...*host) (open func()) {
	return h.w.network.block(port, []*host{h}, others)
}

func (n *network) block(port uint16, from, to []*host) (open func()) {
	return n.impose(rule{from: ipsOf(from), to: ipsOf(to), ports: []uint16{port}, cut: true})
}

// lengthenRoute adds a time to the round trip between the host and each of the others.
func (h *host) lengthenRoute(by time.Duration, others ...*host) (restore func()) {
	return h.w.network.imposeBothWays(rule{from: []string{h.ip}, to: ipsOf(others), delay: by / 2})
}
