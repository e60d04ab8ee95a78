package node

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/server/census"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/server/raftlog"
)

// This file runs the census: when this member asks the others about itself, and what it does with
// the verdict. Package census has the rules.

const (
	// censusEvery is how often a listed member asks the others again. It also reports its progress.
	// The others detect a rolled-back disk by the last report, so a shorter loss than this stays
	// hidden.
	censusEvery = 10 * time.Second
	// censusSoon is how often a member asks if it has no leader, or does not know that it is
	// listed.
	censusSoon = time.Second
)

// censusState is this member's part in the census.
type censusState struct {
	*census.Census
	// note is what an operator should know about the last verdict, or "".
	note atomic.Pointer[string]
	// wake asks for a census now. It has a buffer of one.
	wake chan struct{}
	// logAtStart is what the log on disk says about this member, once it has been needed. Only one
	// goroutine at a time takes a census, and only that one uses it.
	logAtStart *census.Log
	// committedAtStart is the newest index that this member stored as applied in its last run.
	committedAtStart uint64

	// storing guards stored, the findings on disk.
	storing wait.Mutex
	stored  census.Findings

	mu sync.Mutex
	// callers has addresses of members that expect another incarnation or epoch of this one.
	callers []raft.ServerAddress
}

// openCensus notes what the disk has before raft runs, and reads the stored reports of the others.
func (n *node) openCensus() (err error) {
	var token [8]byte
	if _, err := rand.Read(token[:]); err != nil {
		return fmt.Errorf("make the token of this start: %w", err)
	}
	opening := census.Report{ID: string(n.id), Epoch: n.identity.Epoch}
	opening.Boots, opening.Token = n.dir.Boots(), binary.LittleEndian.Uint64(token[:])
	if opening.Last, err = n.log.LastIndex(); err != nil {
		return fmt.Errorf("read the raft log: %w", err)
	}
	opening.Last = max(opening.Last, n.snapshots.NewestIndex())
	if opening.Term, err = raftlog.CurrentTerm(n.log); err != nil {
		return fmt.Errorf("read the raft term: %w", err)
	}
	heard, err := n.dir.Heard()
	if err != nil {
		n.Logger.Warn("the stored reports of the other members cannot be read", "error", err)
	}
	saved := map[string]census.Progress{}
	for _, h := range heard {
		saved[h.ID] = census.Progress{Boots: h.Boots, Token: h.Token, Term: h.Term, Applied: h.Applied}
	}
	found, err := n.dir.Findings()
	if err != nil {
		return err
	}
	n.census = &censusState{
		Census: census.New(opening, n.Config.MemberAddress, saved), wake: make(chan struct{}, 1),
		committedAtStart: saved[opening.ID].Applied, stored: census.Findings(found),
	}
	n.census.Recall(n.census.stored)
	return nil
}

// takeFirstCensus asks the other members before raft runs. Unless their answers refuse this member,
// it starts.
func (n *node) takeFirstCensus(ctx context.Context) (err error) {
	if err := n.openCensus(); err != nil {
		return err
	}
	members, err := n.callers()
	if err != nil {
		return err
	}
	defer func() { err = joinClose(err, members) }()
	report := n.census.Opening()
	known := n.knownPeers(n.snapshotConfiguration().Configuration)
	answers := n.askMembers(ctx, members, report, known)
	log := census.Log{Empty: report.Last == 0}
	n.supersede(known, log, answers)
	verdict, err := n.judge(log, answers)
	if err == nil && n.mustEnd(verdict) {
		return n.refuse(verdict, report)
	}
	return err
}

// judge returns the verdict on this member. It reads the whole log only if the verdict depends on
// it, and only once, because that can take seconds.
func (n *node) judge(log census.Log, answers []census.Answer) (census.Verdict, error) {
	verdict := n.census.Judge(log, answers)
	if log.Empty || verdict.Status != census.NotAdded && verdict.Status != census.LeftBehind {
		return verdict, nil
	}
	if n.census.logAtStart == nil {
		stored, err := n.readCensusLog()
		if err != nil {
			return census.Verdict{Status: census.Unknown}, err
		}
		n.census.logAtStart = &stored
	}
	log.WasMember = log.WasMember || n.census.logAtStart.WasMember
	if log.Latest == nil {
		log.Latest = n.census.logAtStart.Latest
	}
	return n.census.Judge(log, answers), nil
}

// readCensusLog reads the configurations in the latest snapshot and the log.
func (n *node) readCensusLog() (census.Log, error) {
	list, err := n.snapshots.List()
	if err != nil {
		return census.Log{}, fmt.Errorf("list the snapshots: %w", err)
	}
	all, latest, err := raftlog.ConfigurationsOnDisk(n.log, list)
	if err != nil {
		return census.Log{}, err
	}
	var configurations []census.Configuration
	for _, c := range all {
		configurations = append(configurations, censusConfiguration(c))
	}
	var committed uint64
	if len(list) > 0 {
		committed = list[0].Index
	}
	return census.Log{Latest: censusMembers(latest.Configuration), WasMember: census.WasMember(string(n.id), configurations, committed)}, nil
}

// startCensus asks the other members regularly.
func (n *node) startCensus() error {
	n.undo.pushClose("end the census", run(n.repeatCensus))
	return nil
}

func (n *node) repeatCensus(ctx context.Context) {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-timer.C:
		case <-n.census.wake:
		case <-ctx.Done():
			n.saveReports()
			return
		}
		status, refused := n.takeCensus(ctx)
		if refused {
			return
		}
		n.saveReports()
		if _, leader := n.raft.LeaderWithID(); leader != "" && status == census.Listed {
			timer.Reset(censusEvery)
		} else {
			timer.Reset(censusSoon)
		}
	}
}

// takeCensus asks once while raft runs, and stops this member if it is refused.
func (n *node) takeCensus(ctx context.Context) (_ census.Status, refused bool) {
	latest, err := raftlog.LatestConfiguration(n.raft)
	if err != nil {
		return census.Unknown, false
	}
	report := n.report()
	log := census.Log{Empty: report.Last == 0, Latest: censusMembers(latest), WasMember: n.countingFSM.listed.Load()}

	answers := n.askMembers(ctx, n.transport, report, slices.Concat(n.census.calling(), latest.Servers, n.formerPeers()))
	if ctx.Err() != nil {
		return census.Unknown, false
	}
	n.census.Review(log.Latest, n.leading())
	n.supersede(latest.Servers, log, answers)
	verdict, err := n.judge(log, answers)
	if err != nil {
		n.Logger.Warn("the census cannot read the log, and tries again", "error", err)
	}
	if !n.mustEnd(verdict) {
		n.noteVerdict(verdict, log, answers)
		return verdict.Status, false
	}
	n.keepFindings()
	refusal := n.refuse(verdict, report)
	n.Logger.Error("this member must not take part in the cluster any more; it stops", "reason", refusal)
	n.gate.MarkCorrupt("stops, because the cluster refuses it (" + string(verdict.Status) + "); its log says what to do; " +
		"calls go to the other members")
	n.failed <- refusal
	return verdict.Status, true
}

// mustEnd reports whether a verdict ends this member. One with peers that has stopped writing keeps
// running, because in a container only then can an operator set its data aside.
func (n *node) mustEnd(v census.Verdict) bool {
	waits := v.Status == census.LeftBehind && len(n.Config.Peers) > 0 && n.census.Findings().Superseded()
	return v.Refused() && !waits
}

// report returns how far this running member has come.
func (n *node) report() census.Report {
	// In this order, the applied index is never above the end of the log.
	applied, _ := n.machine.Applied()
	return n.census.Report(n.raft.CurrentTerm(), applied, n.raft.LastIndex())
}

// formerPeers returns the configured peers of a cluster that was restored or recovered. Members of
// the old history may run there, and the question tells them of this one.
func (n *node) formerPeers() (servers []raft.Server) {
	if n.identity.Epoch == 0 {
		return nil
	}
	for _, address := range n.Config.Peers {
		servers = append(servers, raft.Server{Address: raft.ServerAddress(address)})
	}
	return servers
}

// beforeVote returns an error unless this member may vote for a peer, or ask for its vote. If the
// peer has not answered a census since the start, it is asked now.
func (n *node) beforeVote(ctx context.Context, id raft.ServerID, address raft.ServerAddress) error {
	if err := n.takesPart(); err != nil {
		return err
	}
	if n.census.MayVoteWith(string(id)) {
		return nil
	}
	answers := askAll(ctx, n.transport, n.census.Opening(), n.identity, []raft.ServerAddress{address})
	if _, rolledBack := n.census.Check(answers); rolledBack {
		n.census.soon()
		return fmt.Errorf("%s does not vote: its disk is an older copy", census.Name(string(n.id)))
	}
	if !n.census.MayVoteWith(string(id)) {
		return fmt.Errorf("%s exchanges no vote with %s yet: that member has not answered its census at %s",
			census.Name(string(n.id)), census.Name(string(id)), address)
	}
	return nil
}

// boots returns how often a member's data directory was opened, by its last report.
func (n *node) boots(id raft.ServerID) uint64 {
	if id == n.id {
		return n.dir.Boots()
	}
	return n.census.Boots(string(id))
}

// noteMisaddressed records the address of a member that expects another incarnation or epoch of
// this one, and starts a census that asks it.
func (n *node) noteMisaddressed(_ raft.ServerID, address raft.ServerAddress) {
	c := n.census
	c.mu.Lock()
	defer c.mu.Unlock()
	if !slices.Contains(c.callers, address) && len(c.callers) < maxCensus {
		c.callers = append(c.callers, address)
		c.soon()
	}
}

// soon asks for a census now.
func (c *censusState) soon() {
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

func (c *censusState) calling() (servers []raft.Server) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, address := range c.callers {
		servers = append(servers, raft.Server{Address: address})
	}
	return servers
}

// saveReports stores the members' reports on disk, for the next start. Its own report tells it then
// how much of its log is committed.
func (n *node) saveReports() {
	latest, err := raftlog.LatestConfiguration(n.raft)
	if err != nil {
		return
	}
	members := censusMembers(latest)
	n.census.Exchange(n.report())
	err = n.census.Save(members, func(progress map[string]census.Progress) error {
		var heard []datadir.Heard
		for _, m := range members {
			if p, ok := progress[m.ID]; ok {
				heard = append(heard, datadir.Heard{ID: m.ID, Boots: p.Boots, Token: p.Token, Term: p.Term, Applied: p.Applied})
			}
		}
		return n.dir.WriteHeard(heard)
	})
	if err != nil {
		n.Logger.Warn("the reports of the other members could not be stored", "error", err)
	}
}
