package client

import "time"

// A client's only endpoint may be a balancer, whose connection has led to the silent member. The
// client then knows no other member to ask. So the inquiry opens a second connection, the scout,
// which probably leads elsewhere.

// askScout probes through a new connection to the only endpoint, unless another member answers.
func (q *inquiry) askScout(every time.Duration) {
	seeds := q.links.directory.seeds
	if len(seeds) > 1 || q.scout == nil && q.othersAnswer {
		return
	}
	if q.scout != nil && !q.scout.isConnected() && time.Since(q.scouted) > 2*q.links.latency.overdue() {
		q.closeScout() // it may lead to the silent member too
	}
	if q.scout == nil {
		q.scout, q.scouted = q.links.openUnlisted(seeds[0]), time.Now()
	}
	if q.scout != nil {
		q.ask(q.scout, every)
	}
}

// adoptScout makes the scout the link to its endpoint, in place of the silent ones.
func (q *inquiry) adoptScout() {
	q.links.replace(q.scout)
	q.scout = nil
}

func (q *inquiry) closeScout() {
	if q.scout != nil {
		q.scout.cancel()
		delete(q.probes, q.scout)
		q.scout = nil
	}
}

// openUnlisted returns a link that get does not return, or nil. The caller must cancel it, or pass
// it to replace.
func (p *links) openUnlisted(endpoint string) *link {
	p.mu.Lock()
	defer p.mu.Unlock()
	l, _ := p.open(route{endpoint: endpoint}, nil) // the endpoint has worked before, so the client is closed
	return l
}

// replace closes the links to the endpoint of l, and lists l instead.
func (p *links) replace(l *link) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.dropEndpoint(l.endpoint)
	p.byRoute[l.route] = l
	if p.closed {
		l.cancel()
	}
}
