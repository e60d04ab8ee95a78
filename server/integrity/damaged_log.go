package integrity

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/vfs"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/server/census"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/logstore"
	"github.com/ballastdb/ballast/snapshots"
	"github.com/ballastdb/ballast/transport"
)

// A member with a damaged raft log does not start raft until it has everything again that it may
// have promised. So it neither votes nor confirms an entry meanwhile, and its files stay as they
// are, for `ballastd join-logs`. server/logstore/README.md says why these rules are enough:
//
//   - Lost entries are replaced by a snapshot that covers them.
//   - If it is not known where the log ended, all other voters must say where theirs end. The
//     snapshot must reach the most up-to-date of them.
//   - Then, or if the term or the vote is lost, all other voters must say their terms. The member
//     takes the highest, and grants no vote in it.

const (
	// askEvery is the pause between two rounds of questions.
	askEvery = time.Second
	// patientRounds is how many rounds a cluster with a leader may take to offer a snapshot, before
	// the member reports the condition log-incomplete.
	patientRounds = 30
	unknown       = math.MaxUint64
)

// damagedLog is the plan for a damaged log. It implements Log, as the log will be.
type damagedLog struct {
	*logstore.SalvagedLog
	// needed is the lowest index of a snapshot that makes up for the lost entries, or unknown.
	needed uint64
	// from is the first entry that is kept, or unknown if none is.
	from uint64
	// term is the highest one in which the member may have voted, or unknown.
	term uint64
}

// FirstIndex implements Log.
func (l *damagedLog) FirstIndex() (uint64, error) { return l.needed + 1, nil }

// Verify implements Log. The entries that are kept have been read.
func (l *damagedLog) Verify(uint64) error { return nil }

// planDamagedLog returns what the member needs if its own snapshot has this index.
func planDamagedLog(r *logstore.SalvagedLog, snapshot uint64) *damagedLog {
	l := &damagedLog{SalvagedLog: r, from: r.IntactFrom(), needed: max(r.IntactFrom(), 1) - 1}
	if l.needed > snapshot && l.from <= r.Last {
		l.needed++ // the log must have the entry at another member's snapshot, to compare their terms
	}
	if r.EndLost {
		l.needed, l.from = unknown, unknown
	}
	if r.HardStateLost() {
		l.term = unknown
	}
	return l
}

// LoadWithDamagedLog is Load for a member whose log cannot be used as it is. It waits for the other
// members if it needs them, and ends with a new log in the data directory. cfg.Log is ignored.
func (ld *Loader) LoadWithDamagedLog(ctx context.Context, cfg LoaderConfig, damage error) (err error) {
	ld.cfg = cfg
	salvaged, err := logstore.Salvage(cfg.Dir.Raft())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, salvaged.Close()) }()
	salvaged.Kind = cmp.Or(salvaged.Kind, cfg.LogKind)
	cfg.Logger.Error("the raft log is damaged, so this member first repairs it", "damage", damage, "gaps", fmt.Sprint(salvaged.Gaps))
	plan, err := ld.awaitOthers(ctx, salvaged)
	if err != nil {
		return err
	}
	cfg.Log = plan
	if err := ld.Load(ctx, cfg); err != nil {
		return err
	}
	ld.Steps.Add(1)
	if err := ld.rebuildLog(ctx, plan); err != nil {
		return fmt.Errorf("write the repaired raft log: %w", err)
	}
	cfg.Logger.Warn("the raft log is repaired; check this member's disk")
	return nil
}

// rebuildLog writes the new log. The entries that the snapshot covers serve only other members, so
// they are left out unless the disk has ample room. For the later entries, it waits for room.
func (ld *Loader) rebuildLog(ctx context.Context, plan *damagedLog) error {
	room, from := ld.cfg.Room, plan.from
	rebuild := func() error { return plan.Rebuild(ld.cfg.Dir.Raft(), from, plan.term, ld.cfg.Logger.Named("log")) }
	room.Space.Check() // a snapshot may have been fetched
	if room.RoomFor(ld.cfg.Dir.Raft())(plan.RebuiltSize(from)) == nil {
		if err := rebuild(); !vfs.NoSpace(err) { // a quota does not show in the free space
			return err
		}
	}
	snapshot, err := snapshots.NewestNamed(ld.cfg.FS, ld.cfg.Dir.Snapshots())
	if err != nil {
		return err
	}
	from = max(from, snapshot)
	ld.repairs.Store(true)
	defer ld.repairs.Store(false)
	defer ld.stuck.Store(nil)
	for size := plan.RebuiltSize(from); room.RoomToStart(size) != nil; ld.Steps.Add(1) {
		ld.noteCondition("the raft log cannot be repaired yet",
			conditions.DiskLow.New("the repair of its raft log needs %s of free disk space in %s", render.Bytes(size), ld.cfg.Dir.Raft()))
		if err := wait.For(ctx, askEvery); err != nil {
			return err
		}
	}
	return room.WhenRoom(ctx, rebuild)
}

// awaitOthers returns a plan once it can be carried out. Meanwhile it serves this member's
// snapshot, which may cover what another member has lost.
func (ld *Loader) awaitOthers(ctx context.Context, salvaged *logstore.SalvagedLog) (_ *damagedLog, err error) {
	store, err := snapshots.OpenDamaged(ld.cfg.FS, ld.cfg.Dir.Snapshots())
	if err != nil {
		return nil, err
	}
	own := ld.raftStore(store)
	defer func() { err = errors.Join(err, own.Close(), store.Close()) }()
	snapshot, snapshotTerm := store.Named()
	salvaged.NoteApplied(ld.cfg.Dir.Applied(), snapshot)
	plan, loss := planDamagedLog(salvaged, snapshot), salvaged.Loss(snapshot)
	if loss == nil {
		return plan, nil
	}
	configuration, err := logstore.NewestConfiguration(salvaged.Entries(snapshot+1), store.Configuration())
	if err != nil {
		return nil, err
	}
	found, err := ld.cfg.Dir.Findings()
	if err != nil {
		return nil, err
	}
	if census.Findings(found).KeepsLog() { // the others have lost entries too
		return nil, ld.cfg.Dir.RefuseDamagedLog(loss)
	}
	var pages transport.Pages
	if note, err := ld.cfg.Dir.Corruption(); err == nil && note == nil {
		pages = own
	}
	members, peers, end, err := ld.cfg.Connect(configuration, pages)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, end()) }()
	p := newPoll(ld.cfg, members, slices.Concat(configuration.Servers, peers), snapshotTerm)
	// Lost entries may have added voters, so the configuration counts only if none is lost.
	onlyVoter := plan.needed <= snapshot && len(configuration.Servers) > 0 && len(otherVoters(configuration.Servers, ld.cfg.ID)) == 0
	if onlyVoter || len(p.servers) == 0 {
		if plan.needed > snapshot { // no other member had to store its entries
			return nil, ld.cfg.Dir.RefuseDamagedLog(loss)
		}
		plan.term = p.term
		return plan, nil
	}
	ld.repairs.Store(true)
	defer ld.repairs.Store(false)
	defer ld.stuck.Store(nil)
	for round := 1; ; round++ {
		answers := p.ask(ctx)
		plan.learn(answers, snapshot)
		if plan.term != unknown && plan.needed != unknown && (plan.needed <= snapshot || p.offered(ctx, plan.needed)) {
			return plan, nil
		}
		ld.Steps.Add(1)
		if !answers.leader || round > patientRounds {
			ld.noteCondition("the raft log cannot be repaired yet", plan.describeWait(loss, answers))
		}
		if err := wait.For(ctx, askEvery); err != nil {
			return nil, err
		}
	}
}

// learn uses the answers if all other voters have given one. Their logs may also end before the
// lost entries, which were never committed then.
func (l *damagedLog) learn(a answers, snapshot uint64) {
	if !a.complete {
		return
	}
	if l.term == unknown {
		l.term = a.term
	}
	if l.needed > snapshot && a.last < l.needed {
		l.needed, l.from = a.last, unknown
	}
}

// describeWait says what the member waits for, and what to do.
func (l *damagedLog) describeWait(loss error, a answers) conditions.Condition {
	c, silent := conditions.LogIncomplete.New("%v", loss), strings.Join(a.silent, " and ")
	switch {
	case a.leader && (l.term == unknown || l.needed == unknown):
		return c.Advise("start %s, because this member needs an answer from every voter; or replace this member", silent)
	case a.leader:
		return c.Advise("run ballast snapshot take, because this member needs a snapshot of index %d or later", l.needed)
	}
	return c
}

// poll asks the other members what they have.
type poll struct {
	cfg     LoaderConfig
	members *transport.Transport
	// servers has all other members that were ever named, at all their addresses.
	servers map[raft.Server]bool
	// term is the highest term that is known without asking, and committed the highest such index.
	term, committed uint64
}

// answers is the result of a round of questions.
type answers struct {
	// complete means that all other voters have answered. silent names those that have not.
	complete bool
	silent   []string
	// leader means that a member has a leader.
	leader bool
	// last is the end of the most up-to-date log, and term the highest term.
	last, term uint64
}

func newPoll(cfg LoaderConfig, members *transport.Transport, servers []raft.Server, term uint64) *poll {
	p := &poll{cfg: cfg, members: members, servers: map[raft.Server]bool{}, term: term}
	p.add(servers)
	heard, _ := cfg.Dir.Heard() // the others remember the same
	for _, h := range heard {
		p.term, p.committed = max(p.term, h.Term), max(p.committed, h.Applied)
	}
	return p
}

func (p *poll) add(servers []raft.Server) {
	for _, s := range servers {
		if s.ID != p.cfg.ID {
			p.servers[raft.Server{ID: s.ID, Address: s.Address}] = true
		}
	}
}

// ask asks every member once. The most up-to-date one says who the voters are.
func (p *poll) ask(ctx context.Context) answers {
	question := census.Question(p.cfg.ID, p.cfg.Identity)
	question.WantsData = true
	a := answers{term: p.term}
	lastTerm := uint64(0)
	answered := map[raft.ServerID]bool{}
	var configuration []raft.Server
	for _, s := range slices.Collect(maps.Keys(p.servers)) {
		answer, err := p.members.Census(ctx, s.Address, question)
		data := answer.GetData()
		if err != nil || data == nil || raft.ServerID(answer.GetId()) != s.ID || answer.GetRecoveryEpoch() != p.cfg.Identity.Epoch {
			continue
		}
		term, err := p.members.ConfirmTerm(ctx, s.ID, s.Address)
		if err != nil {
			continue
		}
		answered[s.ID], a.leader = true, a.leader || data.GetHasLeader()
		a.term = max(a.term, term, answer.GetRemembered().GetTerm())
		if data.GetLastTerm() < lastTerm || data.GetLastTerm() == lastTerm && data.GetLastIndex() <= a.last {
			continue
		}
		a.last = data.GetLastIndex()
		lastTerm = data.GetLastTerm()
		configuration = nil
		for _, m := range answer.GetMembers() {
			listed := raft.Server{ID: raft.ServerID(m.GetId()), Address: raft.ServerAddress(m.GetAddress())}
			if !m.GetVoter() {
				listed.Suffrage = raft.Nonvoter
			}
			configuration = append(configuration, listed)
		}
	}
	p.add(configuration)
	voters := otherVoters(configuration, p.cfg.ID)
	for _, s := range voters {
		if !answered[s.ID] {
			a.silent = append(a.silent, cluster.Name(s.ID))
		}
	}
	a.complete = len(voters) > 0 && len(a.silent) == 0 && a.last >= p.committed // or they have lost entries too
	return a
}

// offered reports whether a member has a snapshot of at least an index. The question makes a member
// take one if it can.
func (p *poll) offered(ctx context.Context, index uint64) bool {
	for s := range p.servers {
		manifest, err := p.members.FetchManifestFrom(ctx, s, index)
		if err != nil {
			continue
		}
		if offer, err := snapshots.ReadOffer(manifest); err == nil && offer.Index >= index {
			return true
		}
	}
	return false
}

func otherVoters(servers []raft.Server, self raft.ServerID) []raft.Server {
	return slices.DeleteFunc(slices.Clone(servers), func(s raft.Server) bool { return s.ID == self || s.Suffrage != raft.Voter })
}
