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
	// While a member is silent, the others are probed after a tenth of its silence, between
	// fastProbes and half of slowProbes. A member that answers its probe is only slow, and all are
	// probed at slowProbes.
	fastProbes = 2 * watchdogTick
	slowProbes = 500 * time.Millisecond
	// lingerFor is how long a prober outlasts its tries, for the sake of the next call.
	lingerFor = 250 * time.Millisecond
	// forwardAfter is how long a leader may be silent while its followers still hear it. After
	// that, calls go through a follower.
	forwardAfter = time.Second
	// uploadPerByte allows for links as narrow as 0.5 Mbit/s.
	uploadPerByte = 16 * time.Microsecond
)

// prober finds out why a link's answers are overdue. It probes the link's member first, and then
// the others. Tries move only if another member can answer them: a slow leader keeps its tries, so
// that no write is sent twice. The cost is the same for one waiting call as for thousands.
type prober struct {
	*watchdog
	ctx    context.Context
	cancel context.CancelFunc
	probes map[*link]*probe // the latest of each member
	// lastHeard is when the link's own member last answered. alive says that one of its probes has
	// ended, even with an error. term and committed come from those probes.
	lastHeard       time.Time
	alive           bool
	term, committed uint64
	// othersAnswer: another member has answered a probe.
	othersAnswer bool
	// redialed is a second connection to the client's only endpoint, or nil.
	redialed   *link
	redialedAt time.Time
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

func (q *prober) isProbing() bool { return q.cancel != nil }

// reset ends the probes, and forgets their answers.
func (q *prober) reset() {
	if q.isProbing() {
		q.cancel()
		q.closeRedialed()
		*q = prober{watchdog: q.watchdog}
	}
}

// step reads the answers, and sends the probes that are due. It returns true if the tries moved,
// or if it closed the link.
func (q *prober) step() bool {
	if !q.isProbing() {
		q.ctx, q.cancel = context.WithCancel(q.link.conn.link)
		q.probes, q.lastHeard = map[*link]*probe{}, time.Now().Add(-q.quiet)
	}
	silent := q.silentFor()
	for from, p := range q.probes {
		if p.status.Load().GetName() == "" {
			continue
		}
		q.othersAnswer = q.othersAnswer || from != q.link
		if q.moveIfAdvised(from, p, silent) {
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
			q.askOnNewConnection(every)
		}
	case q.alive && time.Since(q.lastHeard) >= slowProbes/2: // it may not know that it was replaced
		q.askOthers(slowProbes)
	}
	return false
}

// silentFor returns how long the link's member has been silent, or 0 if it may be only slow.
func (q *prober) silentFor() time.Duration {
	patience := fastProbes + q.links.latency.usual()
	if q.alive {
		patience = slowProbes
	}
	switch own := q.probes[q.link]; {
	case !q.link.isConnected(): // no probe can be sent, so the time below decides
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
func (q *prober) noteCommits(s *ballastv1.StatusResponse) {
	leads := s.GetLeader() != "" && s.GetLeader() == s.GetName()
	q.link.lane.noteProbe(leads, q.committed > 0 && s.GetCommitIndex() > q.committed)
	q.committed = max(q.committed, s.GetCommitIndex())
}

// uploadTime is how long the requests in flight may need to reach the member. Probes wait behind
// them.
func (q *prober) uploadTime() time.Duration {
	return time.Duration(q.link.lane.bytesInFlight()) * uploadPerByte
}

// moveIfAdvised moves the tries if a member's answer shows a better place, and reports whether
// the tries moved.
func (q *prober) moveIfAdvised(from *link, p *probe, silent time.Duration) bool {
	s := p.status.Load()
	leader := clientAddress(s, s.GetLeader())
	switch {
	case !q.forLeader && silent > 0: // any other member will do
		q.moveTo("", from, silent)
	case !q.forLeader, leader == "":
		return false
	case leader != q.link.destination() && q.isReplaced(p, silent):
		q.links.stopForwarding(q.link.route)
		if s.GetLeader() == s.GetName() {
			leader = from.endpoint // this address works, whatever the member calls itself
		}
		q.moveTo(leader, from, silent)
	case leader == q.link.destination() && q.isCutOff(p, silent):
		q.link.unreachable.Store(true)
		q.moveTo(from.endpoint, from, silent)
	default:
		return false
	}
	return true
}

// moveTo sends the tries to an endpoint, on the advice of another link's member.
func (q *prober) moveTo(endpoint string, adviser *link, silent time.Duration) {
	if silent > 0 {
		q.links.avoid(q.link)
	}
	q.links.directory.follow(q.link.endpoint, endpoint)
	if adviser == q.redialed {
		q.links.replace(q.redialed)
		q.redialed = nil
	}
	q.move()
}

// isReplaced reports whether the tries must leave for the other leader that a probe has named.
func (q *prober) isReplaced(p *probe, silent time.Duration) bool {
	if silent > 0 { // if the named leader is silent too, the endpoint may be its other address
		return !q.link.isConnected() || p.hearsLeader(silent)
	}
	// A member that answers redirects the tries, unless it forwards them or has missed a term.
	return q.link.leader != "" || q.alive && p.status.Load().GetTerm() > q.term
}

// isCutOff reports whether the leader is well, and silent only on this link. If the leader itself
// may have received the tries, it gets more time.
func (q *prober) isCutOff(p *probe, silent time.Duration) bool {
	if !p.hearsLeader(silent) {
		return false
	}
	return !q.link.isConnected() || q.link.leader != "" || silent >= forwardAfter+q.uploadTime()
}

// askOthers probes the other known members, and returns their number.
func (q *prober) askOthers(every time.Duration) (others int) {
	q.links.directory.doubt()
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

// askOnNewConnection probes the client's only endpoint again, unless another member answers. That
// endpoint may be a load balancer, where a new connection probably leads to another member.
func (q *prober) askOnNewConnection(every time.Duration) {
	seeds := q.links.directory.seeds
	if len(seeds) > 1 || q.redialed == nil && q.othersAnswer {
		return
	}
	if q.redialed != nil && !q.redialed.isConnected() && time.Since(q.redialedAt) > 2*q.links.latency.overdue() {
		q.closeRedialed() // it may lead to the silent member too
	}
	if q.redialed == nil {
		q.redialed, q.redialedAt = q.links.openUnlisted(seeds[0]), time.Now()
	}
	if q.redialed != nil {
		q.ask(q.redialed, every)
	}
}

func (q *prober) closeRedialed() {
	if q.redialed != nil {
		q.redialed.cancel()
		delete(q.probes, q.redialed)
		q.redialed = nil
	}
}

// ask probes a member, unless its last probe is recent or unanswered. If there is no connection, it
// only connects: across a distant link, the overdue connection is then ready first, and the client
// sends no probe at all.
func (q *prober) ask(l *link, every time.Duration) {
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

// briefStatus returns the part of the member's status that names the cluster and its members.
func (l *link) briefStatus(ctx context.Context) (*ballastv1.StatusResponse, error) {
	return l.operator.Status(metadata.AppendToOutgoingContext(ctx, moneywire.BriefHeader, "1"), &ballastv1.StatusRequest{})
}

// whoLeads returns the member's brief status. It is empty after an error, and if the member belongs
// to another cluster.
func (l *link) whoLeads(ctx context.Context) *ballastv1.StatusResponse {
	s, err := l.briefStatus(ctx)
	if err != nil || !l.conn.home.admits(pinOf(s)) {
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

// avoid keeps calls away from a silent member until it answers, or until its connection fails.
func (p *links) avoid(l *link) {
	if !p.directory.avoid(l.endpoint) {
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
