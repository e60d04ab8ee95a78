package health

import (
	"cmp"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/unwell"
	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
)

// These times are counted in rounds, which take 250 ms by default. So a member that was paused does
// not hold the pause against the others.
const (
	// patience is by how many the failed checks must outnumber the passed ones for a complaint.
	patience = 8
	// reportLife is how long a report counts while the next one is awaited.
	reportLife = 4
	// loadLimit is the longest delay that load may explain.
	loadLimit = 20
	// settling is how long a successor must be fast to prove that load was not the cause. Without
	// that proof, load explains its delays for probation.
	settling, probation = 20, 2400
	// leaderless is how long a majority may fail to elect one of its own. Then any voter may lead,
	// for the time of amnesty.
	leaderless, amnesty = 20, 240
)

const (
	// slowFactor is how many times slower than a majority a voter may be. A leader's write can wait
	// for several syncs and round trips, where a follower's check has one of each.
	slowFactor = 4
	// futileChanges is how many leaders in a row are deposed before the next gets an amnesty. The
	// fault then comes with the lead, whatever it is.
	futileChanges = 3
	// distanceDrift lets a longer route become the usual one, by 1 ms in 10 s.
	distanceDrift = 10_000
)

// sample is what one round knows about a member.
type sample struct {
	// report is its last answer; nil if the last check brought none.
	report *raftv1.CheckFitnessResponse
	// failed means that the last check got no answer.
	failed bool
	// roundTrip is the time of the last check, or of the current one once that is longer.
	roundTrip time.Duration
}

// unknown reports whether the member cannot be judged: it is of an older release, or its address is
// not known.
func (s sample) unknown() bool { return s.report == nil && !s.failed }

// cost is about how long a caller would wait for this member.
func (s sample) cost() time.Duration {
	return s.roundTrip + time.Duration(max(s.report.GetWork(), s.report.GetDisk()))
}

// fault returns why the cost is above a limit, or "".
func (s sample) fault(limit time.Duration) unwell.Cause {
	switch {
	case s.failed:
		return unwell.Unreachable
	case s.cost() <= limit:
		return ""
	case time.Duration(s.report.GetDisk()) > limit:
		return unwell.Disk
	case s.roundTrip > time.Duration(s.report.GetWork()):
		return unwell.Answers
	}
	return unwell.Work
}

// record is what a judge remembers about a member.
type record struct {
	sample
	// costs has those of the last rounds.
	costs [patience]time.Duration
	// delays has the same costs without what distance explains.
	delays [patience]time.Duration
	// distance is its shortest round trip. Being far away is no fault.
	distance time.Duration
	strikes  int
	// doubtEnds is the round at which its last late answer is forgotten.
	doubtEnds int
	// away counts the rounds in a row without an answer.
	away int
	// complaint is set when strikes reaches patience, until it is 0 again.
	complaint unwell.Cause
	stalls    stalls
	// stutter is the complaint about its stalls.
	stutter unwell.Cause
}

func (r *record) peak() time.Duration { return slices.Max(r.costs[:]) }

func (r *record) mean() (mean time.Duration) {
	for _, cost := range r.costs {
		mean += cost / patience
	}
	return mean
}

// count notes a check that has failed for a cause, or has passed if the cause is empty.
func (r *record) count(cause unwell.Cause) {
	switch {
	case cause != "":
		r.strikes = min(r.strikes+1, patience)
		if r.strikes == patience {
			r.complaint = cause
		}
	case r.strikes <= 1, r.complaint == unwell.Unreachable:
		r.acquit()
	default:
		r.strikes--
	}
}

// returns notes a check, and reports whether it brought the first answer after a long time.
func (r *record) returns(cause unwell.Cause) bool {
	if cause == unwell.Unreachable {
		r.away++
		return false
	}
	long := r.away >= patience
	r.away = 0
	return long
}

func (r *record) acquit() { r.strikes, r.complaint = 0, "" }

// reign is a leader in its term.
type reign struct {
	leader raft.ServerID
	term   uint64
}

// observation is the input of one round.
type observation struct {
	// reign is zero if no leader is known.
	reign
	own      sample
	votes    bool
	standing Standing
	// others has the other voters.
	others map[raft.ServerID]sample
}

// judge turns observations into complaints and verdicts. It uses no clock and no network.
type judge struct {
	self   raft.ServerID
	period time.Duration

	round    int
	votes    bool
	standing Standing
	own      record
	others   map[raft.ServerID]*record
	// reign is the last one that was known.
	reign reign
	// began is the round in which its leader took over, and leastWork that leader's shortest work.
	began     int
	leastWork time.Duration
	// fast counts the rounds since the leader was last slow. vacant counts those in which a voter
	// was unwell and there was no leader.
	fast, vacant int
	// deposed is the last reign that was deposed. changes counts those since a leader has settled.
	deposed reign
	changes int
	// banEnds is the round from which the deposed leader may be elected again. A lossy link passes
	// many checks, so the complaints can end before the election does.
	banEnds int
	// probationEnds and amnestyEnds are rounds.
	probationEnds, amnestyEnds int
	blamed                     blame
	// needsLeader means that no majority answers without the leader.
	needsLeader bool
}

// grace is the delay that is never a fault: 100 ms by default.
func (j *judge) grace() time.Duration { return j.period * 2 / 5 }

func (j *judge) majority() int {
	voters := len(j.others)
	if j.votes {
		voters++
	}
	return voters/2 + 1
}

// answers reports whether a member's report is current.
func (j *judge) answers(r *record) bool { return r.report != nil && r.roundTrip < reportLife*j.period }

// observe plays one round.
func (j *judge) observe(o observation) {
	j.round++
	if o.leader != "" && o.reign != j.reign {
		j.succeed(o.reign)
	}
	j.remember(o)
	j.noteDelays()
	j.noteLeastWork()
	j.reviewBlame()
	for id, r := range j.others {
		j.check(id, r)
	}
	if o.leader == j.self {
		j.settle(j.own.cost() > j.grace())
	}
	v := j.verdict()
	if v.deposed && j.deposed != j.reign {
		j.deposed, j.banEnds = j.reign, j.round+settling
		j.changes++
	}
	j.vacant++
	if o.leader != "" || len(v.Unwell) == 0 {
		j.vacant = 0
	}
	if j.vacant >= leaderless {
		j.amnestyEnds = j.round + amnesty
	}
}

func (j *judge) remember(o observation) {
	j.votes, j.standing = o.votes, o.standing
	j.note(&j.own, o.own)
	others := make(map[raft.ServerID]*record, len(o.others))
	for id, s := range o.others {
		r := j.others[id]
		if r == nil {
			r = &record{}
		}
		j.note(r, s)
		others[id] = r
	}
	j.others = others
}

func (j *judge) note(r *record, s sample) {
	r.sample = s
	r.costs[j.round%patience] = s.cost()
	if s.report != nil {
		r.distance = min(s.roundTrip, cmp.Or(r.distance, s.roundTrip)+j.period/distanceDrift)
	}
	r.stalls.note(j.round, s, j.period+slowFactor*r.distance)
}

// succeed begins a reign. A leader is judged only by what happens in its own term.
func (j *judge) succeed(next reign) {
	former, leader := j.others[j.reign.leader], j.others[next.leader]
	if former != nil && former.stutter != "" {
		j.blamed = blame{leader: j.reign.leader, since: j.round, ends: j.round + probation}
	}
	if next.leader != j.reign.leader {
		j.began = j.round
	}
	j.reign, j.fast = next, 0
	if former != nil && (former.complaint == unwell.Work || former.complaint == unwell.Answers) {
		j.probationEnds = j.round + probation
	}
	if leader == nil {
		return
	}
	if j.changes >= futileChanges && leader != former && leader.complaint == "" {
		j.amnestyEnds = j.round + amnesty
	}
	leader.acquit()
	if leader != former {
		leader.stalls, leader.stutter = nil, ""
	}
	if leader.mean() > j.grace()+leader.distance+j.own.peak() { // it was slow without the load too
		j.probationEnds = 0
	}
}

// check compares one voter with a majority of the others.
func (j *judge) check(id raft.ServerID, r *record) {
	usual, usualStalls, ok := j.usualWithout(id)
	if id == j.reign.leader {
		j.needsLeader = !ok
		ok = ok || j.votes && j.standing.CouldLead
	}
	if !ok || r.unknown() {
		r.acquit()
		r.stutter = ""
		return
	}
	near := j.limitsWithoutDistance(id, r)
	cause := near.fault(r)
	if cause != unwell.Disk { // a slow disk also delays the work, and load would excuse that
		cause = cmp.Or(r.fault(j.grace()+slowFactor*max(usual, r.distance)), cause)
	}
	loaded := r.report.GetBusy()
	if id == j.reign.leader {
		j.settle(cause != "" || r.stutter != "")
		// If slowness has moved on with the lead, its cause is load, and no change would help.
		loaded = loaded || j.round < j.probationEnds
		if j.standing.Hinders && cause == unwell.Work {
			cause = "" // a successor would wait too, and could not even answer reads
		}
	}
	if loaded && cause != unwell.Disk && j.answers(r) && r.cost() < loadLimit*j.period {
		cause = ""
	}
	if cause == unwell.Answers && !j.answers(r) {
		cause = unwell.Unreachable
	}
	if r.returns(cause) && id != j.reign.leader {
		r.acquit() // its first answers after a start or a pause are often slow
	}
	if cause == unwell.Answers {
		r.doubtEnds = j.round + patience
	}
	// A lossy link lets many answers through in time, but it delays the leader's work too.
	doubtful := j.round < r.doubtEnds && !loaded && time.Duration(r.report.GetWork()) > near.delay+slowFactor*j.leastWork
	if cause != "" || !doubtful {
		r.count(cause)
	}
	j.checkStalls(id, r, usualStalls, cause != "")
}

// settle ends probation and amnesty once the leader has been fast for long enough.
func (j *judge) settle(slow bool) {
	j.fast++
	if slow {
		j.fast = 0
	}
	if j.fast >= settling {
		j.probationEnds, j.amnestyEnds = 0, 0
		j.changes = 0
	}
}

// usualWithout returns the highest recent cost and the most stalled rounds in the best majority
// without a voter, and of this member. If no such majority answers, it returns false, with the
// values of the voters that do.
func (j *judge) usualWithout(suspect raft.ServerID) (cost time.Duration, stalled int, ok bool) {
	var peaks []time.Duration
	var counts []int
	for _, r := range j.witnesses(suspect) {
		peaks, counts = append(peaks, r.peak()), append(counts, len(r.stalls))
	}
	n := j.majority()
	return max(ofBest(peaks, n), j.own.peak()), max(ofBest(counts, n), len(j.own.stalls)), len(peaks) >= n
}

// witnesses returns the voters that answer, without the suspect.
func (j *judge) witnesses(suspect raft.ServerID) (records []*record) {
	if j.votes && suspect != j.self {
		records = append(records, &j.own)
	}
	for id, r := range j.others {
		if id != suspect && j.answers(r) {
			records = append(records, r)
		}
	}
	return records
}

// ofBest sorts the values, and returns the highest of the n lowest, or 0 if there are none.
func ofBest[T int | time.Duration](values []T, n int) T {
	if len(values) == 0 {
		return 0
	}
	slices.Sort(values)
	return values[min(len(values), n)-1]
}
