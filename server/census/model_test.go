package census

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

var (
	modelSeeds = flag.Uint64("census.seeds", 400, "how many seeds the model of the census runs")
	modelFirst = flag.Uint64("census.first", 1, "the first seed of the model of the census")
)

const modelSteps = 400

// addresses are the model's hosts. A member's name is its host's address.
var addresses = []string{"n1", "n2", "n3", "n4", "n5"}

// host is a machine with a data directory.
type host struct {
	address string
	disk    *disk
	process *process
	// backup is an older copy of the disk. original is the disk that the copy has replaced.
	backup, original *disk
}

// history is one recovery epoch of one cluster.
type history struct {
	cluster int
	epoch   uint64
}

// round is a census whose messages are on their way.
type round struct {
	asker   *process
	report  Report
	log     Log
	unasked []string
	answers []Answer
	// outsider is set if the asker was not a member at some moment of this round.
	outsider bool
}

// model is a cluster of members that run the real Census, with an operator that acts at random.
type model struct {
	t      *testing.T
	random *rand.Rand
	hosts  map[string]*host
	rounds []*round
	// current is the history that the operator works with. truth has the newest committed
	// configuration of each history.
	current history
	truth   map[history]Configuration
	// runs has, for each server id, a token for each time that raft ran with it, on any disk.
	runs map[string][]uint64
	// loss is the share of messages that get lost.
	loss float64
	// rollbacks lets the operator put older copies of disks back.
	rollbacks bool
	// beyondLimits is set when a rollback without a witness has reached raft. The run ends there.
	beyondLimits bool

	counter uint64
	trace   []string
	seen    map[Status]int
}

func newModel(t *testing.T, seed uint64, seen map[Status]int) *model {
	m := &model{
		t: t, random: rand.New(rand.NewPCG(seed, 0)), hosts: map[string]*host{}, seen: seen,
		truth: map[history]Configuration{}, runs: map[string][]uint64{},
	}
	m.logf("run this alone with -census.first %d -census.seeds 1", seed)
	for _, address := range addresses {
		m.hosts[address] = &host{address: address}
	}
	m.restore(m.hosts["n1"])
	return m
}

func (m *model) logf(format string, args ...any) {
	m.trace = append(m.trace, fmt.Sprintf(format, args...))
}

func (m *model) failf(format string, args ...any) {
	m.t.Helper()
	if m.beyondLimits {
		return
	}
	m.t.Fatalf("%s, after:\n%s", fmt.Sprintf(format, args...), strings.Join(m.trace, "\n"))
}

func (m *model) lost() bool { return m.random.Float64() < m.loss }

func (m *model) unique() uint64 {
	m.counter++
	return m.counter
}

func (d *disk) history() history { return history{d.cluster, d.epoch} }

// belongs reports whether the newest committed configuration of the current history lists a disk.
func (m *model) belongs(d *disk) bool {
	return d.history() == m.current && m.truth[m.current].Lists(d.id)
}

// untouched reports whether a disk is no older copy, and no copy of it has run in its place.
func (m *model) untouched(d *disk) bool { return !d.rolledBack && slices.Equal(d.runs, m.runs[d.id]) }

// committed records what a leader has committed.
func (m *model) committed(p *process) {
	if c := p.configurationAt(p.commit); c.Index > m.truth[p.history()].Index {
		m.truth[p.history()] = c
	}
	for _, r := range m.rounds {
		r.outsider = r.outsider || !m.belongs(r.asker.disk)
	}
}

// The invariants.

// checkVerdict fails if a member is refused although its data is untouched and it belongs to the
// cluster.
func (m *model) checkVerdict(r *round, v Verdict) {
	m.seen[v.Status]++
	d := r.asker.disk
	if v.Status == RolledBack && m.untouched(d) {
		m.failf("%s is on untouched data, and is refused as rolled back by %v", d.id, v.By)
	}
	if v.Refused() && v.Status != RolledBack && !r.outsider && m.belongs(d) {
		m.failf("%s belongs to the cluster, and is refused as %q by %v", d.id, v.Status, v.By)
	}
}

// checkSuperseded fails unless a member stops writing exactly if it has met a later history.
func (m *model) checkSuperseded(r *round) {
	p := r.asker
	met := slices.ContainsFunc(r.answers, func(a Answer) bool { return a.Epoch > p.epoch && a.Lists(a.ID) })
	if stopped := p.census.Findings().Superseded(); met && !stopped || stopped && p.history() == m.current {
		m.failf("%s has met a later history: %v; it has stopped writing: %v", p.id, met, stopped)
	}
}

// checkVote fails if p exchanges a vote with a member that remembers what p's disk has lost.
func (m *model) checkVote(p, witness *process) {
	if m.untouched(p.disk) {
		return
	}
	if remembered, ok := witness.census.progress[p.id]; ok && p.census.Opening().Contradicts(remembered) {
		m.failf("%s was rolled back, and exchanges a vote with %s, which remembers %+v", p.id, witness.id, remembered)
	}
	m.beyondLimits = true
}

// checkSettled heals the network and starts every host. All healthy members must run. If there is a
// leader, those that were removed or replaced must have stopped.
func (m *model) checkSettled() {
	m.loss, m.rounds = 0, nil
	m.logf("the network heals")
	for range 4 {
		for _, h := range m.shuffled() {
			if h.disk != nil && h.process == nil {
				m.start(h)
			}
		}
		m.elect()
		for _, p := range m.running() {
			m.finish(m.beginRound(p))
		}
	}
	for _, h := range m.shuffled() {
		if h.disk != nil && m.belongs(h.disk) && m.untouched(h.disk) && h.process == nil {
			m.failf("%s is healthy, and does not run", h.disk.id)
		}
	}
	leader := m.leader()
	if leader == nil || !m.confirmed(leader) {
		return
	}
	for _, p := range m.running() {
		if p.history() != m.current || m.belongs(p.disk) {
			continue
		}
		_, replaced := leader.latest().find(func(o Member) bool { return Name(o.ID) == Name(p.id) })
		if replaced || WasMember(p.id, p.configurations(), p.commit) {
			m.failf("%s was removed or replaced, and still runs beside the leader %s", p.id, leader.id)
		}
	}
}

// A member's side, as in Taker.

func (m *model) start(h *host) {
	d := h.disk
	d.boots++
	token := m.unique()
	opening := Report{ID: d.id, Epoch: d.epoch, Boots: d.boots, Token: token, Term: d.term, Last: d.last()}
	p := &process{disk: d, host: h, census: New(opening, h.address, d.heard), commit: d.snapshot}
	m.logf("%s starts", d.id)
	r := m.beginRound(p)
	r.report = p.census.Opening()
	if m.finish(r) {
		h.process, d.runs, m.runs[d.id] = p, append(d.runs, token), append(m.runs[d.id], token)
	}
}

func (m *model) stop(h *host) {
	m.rounds = slices.DeleteFunc(m.rounds, func(r *round) bool { return r.asker == h.process })
	h.process = nil
}

func (m *model) beginRound(p *process) *round {
	report := p.census.Report(p.term, p.commit, p.last())
	log := Log{Empty: p.last() == 0, Latest: p.latest(), WasMember: WasMember(p.id, p.configurations(), p.commit)}
	return &round{asker: p, report: report, log: log, unasked: slices.Clone(addresses), outsider: !m.belongs(p.disk)}
}

// ask delivers a report to q. It returns nil if q does not answer.
func (m *model) ask(p, q *process, report Report) []Answer {
	if q == nil || q == p || q.cluster != p.cluster || m.lost() {
		return nil
	}
	view := View{Leads: m.confirmed(q), Latest: q.latest(), Committed: q.configurationAt(q.commit)}
	answer := q.census.Answer(report, view)
	answer.Address = q.host.address
	if m.lost() {
		return nil
	}
	return []Answer{answer}
}

// advance delivers one report of a round.
func (m *model) advance(r *round) {
	i := m.random.IntN(len(r.unasked))
	r.answers = append(r.answers, m.ask(r.asker, m.hosts[r.unasked[i]].process, r.report)...)
	r.unasked = slices.Delete(r.unasked, i, i+1)
}

// finish delivers the remaining reports of a round. It reports whether the member goes on.
func (m *model) finish(r *round) bool {
	for len(r.unasked) > 0 {
		m.advance(r)
	}
	p := r.asker
	v := p.census.Judge(r.log, r.answers)
	m.checkVerdict(r, v)
	p.census.Supersede(addresses, r.answers)
	m.checkSuperseded(r)
	if !v.Refused() {
		_ = p.census.Save(p.latest(), func(heard map[string]Progress) error { p.heard = heard; return nil })
		return true
	}
	m.logf("%s is refused as %q by %v", p.id, v.Status, v.By)
	if v.Status == RolledBack {
		p.boots--
	}
	m.stop(p.host)
	return false
}

// beforeVote reports whether p may exchange a vote with q. It asks q first if it has to.
func (m *model) beforeVote(p, q *process) bool {
	if !p.census.MayVoteWith(q.id) {
		p.census.Check(m.ask(p, q, p.census.Opening()))
	}
	return p.census.MayVoteWith(q.id)
}

// The operator's side.

func (m *model) shuffled() (hosts []*host) {
	for _, i := range m.random.Perm(len(addresses)) {
		hosts = append(hosts, m.hosts[addresses[i]])
	}
	return hosts
}

func (m *model) running() (all []*process) {
	for _, h := range m.shuffled() {
		if h.process != nil {
			all = append(all, h.process)
		}
	}
	return all
}

// leader returns the leader of the current history with the highest term, or nil.
func (m *model) leader() (leader *process) {
	for _, p := range m.running() {
		if p.leads && p.history() == m.current && (leader == nil || p.term > leader.term) {
			leader = p
		}
	}
	return leader
}

// elect lets members campaign until one leads, and lets it replicate.
func (m *model) elect() {
	for _, p := range slices.Concat(m.running(), m.running(), m.running()) {
		if leader := m.leader(); leader != nil {
			if m.replicate(leader); m.confirmed(leader) {
				m.replicate(leader)
				return
			}
		}
		m.campaign(p)
	}
}

// wipe gives a host a new data directory for the current history.
func (m *model) wipe(h *host) {
	m.stop(h)
	h.disk = &disk{cluster: m.current.cluster, epoch: m.current.epoch, id: fmt.Sprintf("%s/%d", h.address, m.unique())}
	h.backup, h.original = nil, nil
	m.logf("%s is made", h.disk.id)
}

// restore begins a new cluster from a backup: one member, whose snapshot lists only itself.
func (m *model) restore(h *host) {
	m.current = history{cluster: m.current.cluster + 1}
	m.logf("a backup is restored")
	m.wipe(h)
	d := h.disk
	d.term, d.snapshot, d.log = 1, 1, []entry{{term: 1, members: Members{{ID: d.id, Address: h.address, Voter: true}}}}
	m.truth[m.current] = d.configurationAt(1)
	m.start(h)
}

// recover makes a stopped member the only one of a new recovery epoch.
func (m *model) recover(h *host) {
	d := h.disk
	if d == nil || !m.belongs(d) || !m.untouched(d) || !d.latest().Lists(d.id) {
		return
	}
	m.killAll()
	m.logf("%s is recovered", d.id)
	m.current.epoch++
	d.epoch, d.log = m.current.epoch, append(d.log, entry{term: d.term, members: Members{{ID: d.id, Address: h.address, Voter: true}}})
	h.backup, h.original = nil, nil
	m.truth[m.current] = d.configurationAt(d.last())
	m.start(h)
}

func (m *model) killAll() {
	m.logf("all are killed")
	for _, h := range m.hosts {
		m.stop(h)
	}
}

// add takes a host one step further: it gets a disk, starts, is added, and is promoted.
func (m *model) add(leader *process, h *host) {
	if h.disk == nil || h.disk.history() != m.current {
		m.wipe(h)
	}
	if h.process == nil {
		m.start(h)
	}
	members, id := slices.Clone(leader.latest()), h.disk.id
	switch i := slices.IndexFunc(members, func(o Member) bool { return o.Address == h.address }); {
	case i < 0:
		m.change(leader, "adds "+id, append(members, Member{ID: id, Address: h.address}))
	case members[i].ID != id:
		m.remove(leader, h)
	case !members[i].Voter && leader.matched[id] == leader.last():
		members[i].Voter = true
		m.change(leader, "promotes "+id, members)
	}
}

func (m *model) remove(leader *process, h *host) {
	members := slices.DeleteFunc(slices.Clone(leader.latest()), func(o Member) bool { return o.Address == h.address })
	if h != leader.host && len(members) < len(leader.latest()) {
		m.change(leader, "removes "+h.address, members)
	}
}

// rollBack copies a disk, puts the copy back, or undoes that.
func (m *model) rollBack(h *host) {
	switch {
	case h.disk == nil || !m.rollbacks:
	case h.original != nil && m.untouched(h.original):
		m.logf("%s gets its true disk again", h.disk.id)
		m.stop(h)
		h.disk, h.original = h.original, nil
	case h.backup == nil:
		h.backup = h.disk.clone()
	case h.original == nil:
		m.logf("%s is rolled back", h.disk.id)
		m.stop(h)
		h.disk, h.original, h.backup = h.backup, h.disk, nil
		h.disk.rolledBack = true
	}
}

// step does one random thing.
func (m *model) step() {
	h, leader := m.shuffled()[0], m.leader()
	p := h.process
	switch n := m.random.IntN(200); {
	case n < 30 && p == nil && h.disk != nil:
		m.start(h)
	case n < 30 && p != nil:
		m.rounds = append(m.rounds, m.beginRound(p))
	case n < 70 && len(m.rounds) > 0:
		i := m.random.IntN(len(m.rounds))
		if r := m.rounds[i]; len(r.unasked) > 0 && m.random.IntN(3) > 0 {
			m.advance(r)
		} else {
			m.rounds = slices.Delete(m.rounds, i, i+1)
			m.finish(r)
		}
	case n < 110 && p != nil && p.leads:
		p.log = append(p.log, entry{term: p.term})
		m.replicate(p)
	case n < 120:
		m.elect()
	case n < 124 && p != nil:
		m.campaign(p)
	case n < 164 && leader != nil:
		m.add(leader, h)
	case n < 164:
	case n < 170 && leader != nil:
		m.remove(leader, h)
	case n < 176 && p != nil:
		m.logf("%s takes a snapshot at index %d", p.id, p.commit)
		p.snapshot = p.commit
	case n < 176:
	case n < 184:
		m.logf("%s is killed", h.address)
		m.stop(h)
	case n < 188:
		m.killAll()
	case n < 196:
		m.rollBack(h)
	case n < 198:
		m.wipe(h)
	case m.random.IntN(2) == 0:
		m.loss = m.random.Float64() * 0.4
	case m.random.IntN(2) == 0:
		m.recover(h)
	default:
		m.restore(h)
	}
}

// runModel runs the seeds, and fails unless all wanted verdicts occur.
func runModel(t *testing.T, rollbacks bool, wanted ...Status) {
	seen, ended := map[Status]int{}, 0
	for seed := *modelFirst; seed < *modelFirst+*modelSeeds; seed++ {
		m := newModel(t, seed, seen)
		m.rollbacks = rollbacks
		for step := 0; step < modelSteps && !m.beyondLimits; step++ {
			m.step()
		}
		if m.checkSettled(); m.beyondLimits {
			ended++
		}
	}
	t.Logf("verdicts: %v; %d of %d runs ended at a rollback without a witness", seen, ended, *modelSeeds)
	for _, status := range wanted {
		if seen[status] == 0 && *modelSeeds >= 100 {
			t.Errorf("the model never reached the verdict %q", status)
		}
	}
}

// TestModel runs random additions, removals, replacements, snapshots, restores, recoveries, kills
// and starts, with messages that are late or lost. It checks the invariants of the package comment.
//
// Guard "confirmed-members". Without it, a member answers with the newest configuration that it
// knows to be committed. After a restart of all, that is the one in its snapshot, and members that
// were added since then are refused as removed.
func TestModel(t *testing.T) {
	runModel(t, false, Unknown, Listed, Unconfirmed, NotAdded, Removed, Replaced, LeftBehind)
}

// TestModelWithRollbacks also puts older copies of disks back, and then the true disks again.
//
// Guard "census-before-vote". Without it, a rolled-back member that started alone votes for the
// next member that starts, before that one can tell it what it has lost.
func TestModelWithRollbacks(t *testing.T) { runModel(t, true, RolledBack) }
