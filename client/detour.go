package client

import "google.golang.org/grpc/connectivity"

// Behind a balancer, the leader's own address may be out of reach. The client then takes a detour:
// it asks the member that named this leader to pass its calls on. gRPC keeps trying the leader's
// address meanwhile, and the detour ends when that answers. If another member comes to lead, the
// client learns that, and tries that one's address first.

// route is what a link leads to.
type route struct {
	endpoint string
	// leader is the address to which the member may pass calls on, or empty.
	leader string
}

// beginDetour sends later calls for an endpoint through it to a leader, if that cannot be reached.
// It reports whether this is a new way.
func (p *links) beginDetour(endpoint, leader string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if endpoint == leader || p.detours[endpoint] == leader || !p.isUnreachable(leader) {
		return false
	}
	p.detours[endpoint] = leader
	return true
}

// endDetour forgets a detour whose leader was replaced.
func (p *links) endDetour(way route) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.detours[way.endpoint] == way.leader {
		delete(p.detours, way.endpoint)
	}
}

// routeTo returns the way for calls to an endpoint. The caller holds the mutex.
func (p *links) routeTo(endpoint string) route {
	leader, found := p.detours[endpoint]
	if found && !p.isUnreachable(leader) {
		delete(p.detours, endpoint)
		leader = ""
	}
	return route{endpoint, leader}
}

// isUnreachable reports whether the last try to connect to an address has failed, or whether its
// member is silent only for this client.
func (p *links) isUnreachable(address string) bool {
	direct := p.byRoute[route{endpoint: address}]
	return direct != nil && (direct.unreachable.Load() || direct.conn.GetState() == connectivity.TransientFailure)
}
