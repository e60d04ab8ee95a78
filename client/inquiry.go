package client

import (
	"cmp"
	"context"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/metadata"

	"github.com/ballastdb/ballast/internal/moneywire"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const (
	// While a member is silent, the others are probed after a tenth of its silence, within these
	// bounds. A member that answers its probe is only slow, and all are probed at slowProbes.
	fastProbes = 2 * watchdogTick
	slowProbes = 500 * time.Millisecond
	// lingerFor is how long an inquiry outlasts its tries, for the sake of the next call.
	lingerFor = 250 * time.Millisecond
	// detourAfter is how long a leader may be silent while its followers still hear it. After that,
	// calls go through a follower.
	detourAfter = time.Second
	// uploadPerByte allows for links as narrow as 0.5 Mbit/s.
	uploadPerByte = 16 * time.Microsecond
)

// inquiry finds out why a link's answers are overdue. It probes the link's member first, and then
// the others. Tries move only if another member can answer them: a slow leader keeps its tries, so
// that no write is sent twice. The cost is the same for one waiting call as for thousands.
type inquiry struct {
	*watchdog
	ctx    context.Context
	cancel context.CancelFunc
	probes map[*link]*probe // the latest of each member
	// lastHeard is when the link's own member last answered. It is alive if that was a probe, which
	// reported this term and this commit index.
	lastHeard       time.Time
	alive           bool
	term, committed uint64
	// othersAnswer: another member has answered a probe.
	othersAnswer bool
	scout        *link
	scouted      time.Time // when the scout was opened
}

// probe asks a member who leads.
type probe struct {
	sent time.Time
	// status is set when the probe ends. It is empty after an error.
	status atomic.Pointer[ballastv1.StatusResponse]
}

// hearsLeader reports whether the member has heard its leader in the second half of a silence.
func (p *probe) hearsLeader(silent time.Duration) bool {
	contact := p.status.Load().GetLastContact()
	return contact != nil && contact.AsDuration()+time.Since(p.sent) < silent/2
}

func (q *inquiry) isOpen() bool { return q.cancel != nil }

// reset ends the inquiry and its probes.
func (q *inquiry) reset() {
	if q.isOpen() {
		q.cancel()
		q.closeScout()
		*q = inquiry{watchdog: q.watchdog}
	}
}

// step reads the answers, and sends the probes that are due. It returns true if the tries moved.
func (q *inquiry) step() bool {
	if !q.isOpen() {
		q.ctx, q.cancel = context.WithCancel(q.link.conn.link)
		q.probes, q.lastHeard = map[*link]*probe{}, time.Now().Add(-q.quiet)
	}
	silent := q.silentFor()
	for from, p := range q.probes {
		if p.status.Load().GetName() == "" {
			continue
		}
		q.othersAnswer = q.othersAnswer || from != q.link
		if q.moveBy(from, p, silent) {
			return true
		}
	}
	if q.link.isConnected() && silent >= silence+q.uploadTime() { // perhaps only this connection is dead
		q.links.directory.leave(q.link.endpoint)
		q.links.drop(q.link)
		return true
	}
	q.ask(q.link, slowProbes)
	switch {
	case silent > 0:
		every := min(max(silent/10, fastProbes), slowProbes/2)
		if q.askOthers(every) == 0 || silent >= q.links.latency.overdue()+3*fastProbes {
			q.askScout(every)
		}
	case q.alive && time.Since(q.lastHeard) >= slowProbes/2: // it may not know that it was replaced
		q.askOthers(slowProbes)
	}
	return false
}

// silentFor returns how long the link's member has been silent, or 0 if it may be only slow.
func (q *inquiry) silentFor() time.Duration {
	patience := fastProbes + q.links.latency.usual()
	if q.alive {
		patience = slowProbes
	}
	switch own := q.probes[q.link]; {
	case !q.link.isConnected():
	case own == nil:
		return 0
	case own.status.Load() != nil:
		q.lastHeard = own.sent
		q.alive = true
		q.term = own.status.Load().GetTerm()
		q.noteCommits(own.status.Load())
		return 0
	case time.Since(own.sent) < patience:
		return 0
	}
	if silent := q.link.conn.silentFor(time.Since(q.lastHeard)); silent >= q.links.latency.overdue() {
		return silent
	}
	return 0
}

// noteCommits tells the lane if the link's member leads, and has committed since its last probe.
func (q *inquiry) noteCommits(s *ballastv1.StatusResponse) {
	leads := s.GetLeader() != "" && s.GetLeader() == s.GetName()
	q.link.lane.noteProbe(leads, q.committed > 0 && s.GetCommitIndex() > q.committed)
	q.committed = max(q.committed, s.GetCommitIndex())
}

// uploadTime is how long the requests in flight may need to reach the member. Probes wait behind
// them.
func (q *inquiry) uploadTime() time.Duration {
	return time.Duration(q.link.lane.bytesInFlight()) * uploadPerByte
}

// moveBy moves the tries if a member's answer shows a better place, and reports whether it did.
func (q *inquiry) moveBy(from *link, p *probe, silent time.Duration) bool {
	s := p.status.Load()
	leader := clientAddress(s, s.GetLeader())
	to := leader
	switch {
	case !q.forLeader && silent > 0:
		to = ""
	case !q.forLeader, leader == "":
		return false
	case leader != q.link.destination():
		if silent == 0 && q.link.leader == "" && (!q.alive || s.GetTerm() <= q.term) {
			return false // the member will answer by itself
		}
		if silent > 0 && q.link.isConnected() && !p.hearsLeader(silent) {
			return false // the endpoint may be another address of that leader
		}
		q.links.endDetour(q.link.route)
		if s.GetLeader() == s.GetName() {
			to = from.endpoint // this address works, whatever the member calls itself
		}
	case q.isCutOff(p, silent):
		q.link.unreachable.Store(true)
		to = from.endpoint
	default:
		return false
	}
	if silent > 0 {
		q.links.shun(q.link)
	}
	q.links.directory.follow(q.link.endpoint, to)
	if from == q.scout {
		q.adoptScout()
	}
	q.move()
	return true
}

// isCutOff reports whether the leader is well, and silent only on this link. If the leader itself
// may have received the tries, it gets more time.
func (q *inquiry) isCutOff(p *probe, silent time.Duration) bool {
	if !p.hearsLeader(silent) {
		return false
	}
	return !q.link.isConnected() || q.link.leader != "" || silent >= detourAfter+q.uploadTime()
}

// askOthers probes the other known members, and returns their number.
func (q *inquiry) askOthers(every time.Duration) (others int) {
	for _, endpoint := range q.links.directory.all() {
		if endpoint == q.link.endpoint {
			continue
		}
		if other, err := q.links.get(endpoint); err == nil {
			q.ask(other, every)
			others++
		}
	}
	return others
}

// ask probes a member, unless its last probe is recent or unanswered. If there is no connection, it
// only connects: across a distant link, the overdue connection is then ready first, and the client
// sends no probe at all.
func (q *inquiry) ask(l *link, every time.Duration) {
	if last := q.probes[l]; last != nil && (last.status.Load() == nil || time.Since(last.sent) < every) {
		return
	}
	if !l.isConnected() {
		l.conn.Connect()
		return
	}
	ctx, p := q.ctx, &probe{sent: time.Now()}
	q.probes[l] = p
	q.links.spawn(func() { p.status.Store(l.whoLeads(ctx)) })
}

// whoLeads returns the part of the member's status that says who leads. It is empty after an error.
func (l *link) whoLeads(ctx context.Context) *ballastv1.StatusResponse {
	s, err := l.operator.Status(metadata.AppendToOutgoingContext(ctx, moneywire.BriefHeader, "1"), &ballastv1.StatusRequest{})
	if err != nil {
		return &ballastv1.StatusResponse{}
	}
	l.member.Store(new(clientAddress(s, s.GetName())))
	return s
}

// clientAddress returns the client address of a member that a status lists, or "".
func clientAddress(s *ballastv1.StatusResponse, name string) string {
	for _, m := range s.GetMembers() {
		if m.GetName() == name {
			return m.GetClientAddress()
		}
	}
	return ""
}

// destination returns the client address of the member that answers this link's calls to the
// leader. An endpoint may be another name for that address.
func (l *link) destination() string {
	if member := l.member.Load(); member != nil {
		return cmp.Or(l.leader, *member, l.endpoint)
	}
	return cmp.Or(l.leader, l.endpoint)
}

func (l *link) isConnected() bool { return l.conn.GetState() == connectivity.Ready }

// shun keeps calls away from a silent member until it answers, or until its connection fails.
func (p *links) shun(l *link) {
	if !p.directory.shun(l.endpoint) {
		return
	}
	p.spawn(func() {
		l.whoLeads(l.conn.link)
		l.unreachable.Store(false)
		l.forLeader.answered.Store(true)
		l.forAny.answered.Store(true)
		p.directory.readmit(l.endpoint)
	})
}
