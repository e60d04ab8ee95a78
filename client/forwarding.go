package client

import "google.golang.org/grpc/connectivity"

// The leader may be out of this client's reach: behind a balancer, or across a broken network path.
// In the second case, the prober marks the leader's link as unreachable, and moves the tries to a
// follower. When a follower names that leader, the client asks the follower to forward its calls.
//
// gRPC keeps trying the leader's address meanwhile, and forwarding stops when the leader answers
// there. After an election, the client first tries the new leader's own address.

// route is what a link leads to.
type route struct {
	endpoint string
	// leader is the address to which the member may pass calls on, or empty.
	leader string
}

// startForwarding lets an endpoint forward later calls, if the leader cannot be reached directly.
// It reports whether this is a new way.
func (p *links) startForwarding(endpoint, leader string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if endpoint == leader || p.forwardsTo[endpoint] == leader || !p.isUnreachable(leader) {
		return false
	}
	p.forwardsTo[endpoint] = leader
	return true
}

// stopForwarding forgets a route whose leader was replaced.
func (p *links) stopForwarding(way route) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.forwardsTo[way.endpoint] == way.leader {
		delete(p.forwardsTo, way.endpoint)
	}
}

// routeTo returns the way for calls to an endpoint. The caller holds the mutex.
func (p *links) routeTo(endpoint string) route {
	leader, found := p.forwardsTo[endpoint]
	if found && !p.isUnreachable(leader) {
		delete(p.forwardsTo, endpoint)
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
