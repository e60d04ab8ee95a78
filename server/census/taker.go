package census

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/copies"
	"github.com/ballastdb/ballast/internal/wait"
	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/server/gate"
	"github.com/ballastdb/ballast/server/logstore"
	"github.com/ballastdb/ballast/transport"
)

// This file runs the census: when this member asks the others about itself, and what it does with
// the verdict.

const (
	// censusEvery is how often a listed member asks the others again. It also reports its progress.
	// The others detect a rolled-back disk by the last report, so a shorter loss than this stays
	// hidden.
	censusEvery = 10 * time.Second
	// censusSoon is how often a member asks if it has no leader, or does not know that it is
	// listed.
	censusSoon = time.Second
)

// Ask sends a question to the member at an address.
type Ask func(ctx context.Context, address raft.ServerAddress, question *raftv1.CensusRequest) (*raftv1.CensusResponse, error)

// StoredLog is the raft log on disk.
type StoredLog interface {
	raft.LogStore
	raft.StableStore
	Contains(index, term uint64) (same, differs bool, err error)
}

// Snapshots lists this member's snapshots.
type Snapshots interface {
	List() ([]*raft.SnapshotMeta, error)
	NewestSnapshot() (index, term uint64)
}

// TakerConfig configures a Taker.
type TakerConfig struct {
	ID                             raft.ServerID
	Identity                       transport.Identity
	MemberAddress, OperatorAddress string
	// Peers has the configured member addresses.
	Peers     []string
	Dir       *datadir.Dir
	Log       StoredLog
	Snapshots Snapshots
	Gate      *gate.Gate
	Logger    hclog.Logger

	// The following are not used by the first census.
	Ask Ask
	// Cache reads the newest entries of the log.
	Cache cluster.Logs
	// Applied returns the last entry that the state machine has applied.
	Applied func() (index, term uint64)
	// Committed returns the latest configuration that was committed since the start, or nil.
	Committed func() *logstore.Configuration
	// Listed reports whether any of these configurations has included this member.
	Listed func() bool
	// Confirm returns nil once a quorum has confirmed that this member leads.
	Confirm func(context.Context) error
	// Holding returns the history that this member has.
	Holding func() copies.Holding
	// Fail stops the member.
	Fail func(error)
}

// Taker is this member's part in the census.
type Taker struct {
	cfg  TakerConfig
	raft cluster.Raft // nil before Attach

	rules *Census
	// advice is what an operator should know about the last verdict. Its What is empty if there is
	// nothing to know.
	advice atomic.Pointer[conditions.Condition]
	// wake asks for a census now. It has a buffer of one.
	wake chan struct{}
	// logAtStart is what the log on disk says about this member, once it has been needed. Only one
	// goroutine at a time takes a census, and only that one uses it.
	logAtStart *Log
	// committedAtStart is the newest index that this member stored as applied in its last run.
	committedAtStart uint64

	// storing guards stored, the findings on disk.
	storing wait.Mutex
	stored  Findings

	mu sync.Mutex
	// misaddressed has addresses of members that expect another incarnation or epoch of this one.
	misaddressed []raft.ServerAddress
}

// NewTaker notes what the disk has before raft runs, and reads the stored reports of the others.
func NewTaker(cfg TakerConfig) (_ *Taker, err error) {
	ct := &Taker{cfg: cfg, wake: make(chan struct{}, 1)}
	var token [8]byte
	if _, err := rand.Read(token[:]); err != nil {
		return nil, fmt.Errorf("cannot generate a random token for this start of the member: %w", err)
	}
	opening := Report{ID: string(ct.cfg.ID), Epoch: ct.cfg.Identity.Epoch}
	opening.Boots, opening.Token = ct.cfg.Dir.Boots(), binary.LittleEndian.Uint64(token[:])
	if opening.Last, err = ct.cfg.Log.LastIndex(); err != nil {
		return nil, fmt.Errorf("read the raft log: %w", err)
	}
	snapshot, _ := ct.cfg.Snapshots.NewestSnapshot()
	opening.Last = max(opening.Last, snapshot)
	if opening.Term, err = logstore.CurrentTerm(ct.cfg.Log); err != nil {
		return nil, fmt.Errorf("read the raft term: %w", err)
	}
	heard, err := ct.cfg.Dir.Heard()
	if err != nil {
		ct.cfg.Logger.Warn("the stored reports of the other members cannot be read", "error", err)
	}
	saved := map[string]Progress{}
	for _, h := range heard {
		saved[h.ID] = Progress{Boots: h.Boots, Token: h.Token, Term: h.Term, Applied: h.Applied}
	}
	found, err := ct.cfg.Dir.Findings()
	if err != nil {
		return nil, err
	}
	ct.rules = New(opening, ct.cfg.MemberAddress, saved)
	ct.committedAtStart = saved[opening.ID].Applied
	ct.stored = Findings(found)
	ct.rules.Recall(ct.stored)
	return ct, nil
}

// Attach gives the Taker the running raft. Call it before other members are answered.
func (ct *Taker) Attach(r cluster.Raft) { ct.raft = r }

// Findings returns what this member knows of a second history.
func (ct *Taker) Findings() Findings { return ct.rules.Findings() }

// Opening describes this member's disk as it was at the start.
func (ct *Taker) Opening() *raftv1.Opening { return openingToWire(ct.rules.Opening()) }

// First asks the other members before raft runs. Unless their answers refuse this member,
// it starts.
func (ct *Taker) First(ctx context.Context, members Ask) error {
	report := ct.rules.Opening()
	known := KnownPeers(ct.cfg.Dir, ct.cfg.ID, ct.snapshotConfiguration().Configuration, ct.cfg.Logger)
	answers := ct.askBeforeStart(ctx, members, known)
	log := Log{Empty: report.Last == 0}
	ct.supersede(known, log, answers)
	verdict, err := ct.judge(log, answers)
	if err == nil && ct.mustEnd(verdict) {
		return ct.refuse(verdict, report)
	}
	return err
}

// judge returns the verdict on this member. It reads the whole log only if the verdict depends on
// it, and only once, because that can take seconds.
func (ct *Taker) judge(log Log, answers []Answer) (Verdict, error) {
	verdict := ct.rules.Judge(log, answers)
	if log.Empty || verdict.Status != NotAdded && verdict.Status != LeftBehind {
		return verdict, nil
	}
	if ct.logAtStart == nil {
		stored, err := ct.readCensusLog()
		if err != nil {
			return Verdict{Status: Unknown}, err
		}
		ct.logAtStart = &stored
	}
	log.WasMember = log.WasMember || ct.logAtStart.WasMember
	if log.Latest == nil {
		log.Latest = ct.logAtStart.Latest
	}
	return ct.rules.Judge(log, answers), nil
}

// readCensusLog reads the configurations in the latest snapshot and the log.
func (ct *Taker) readCensusLog() (Log, error) {
	list, err := ct.cfg.Snapshots.List()
	if err != nil {
		return Log{}, fmt.Errorf("list the snapshots: %w", err)
	}
	all, latest, err := logstore.ConfigurationsOnDisk(ct.cfg.Log, list)
	if err != nil {
		return Log{}, err
	}
	var configurations []Configuration
	for _, c := range all {
		configurations = append(configurations, censusConfiguration(c))
	}
	var committed uint64
	if len(list) > 0 {
		committed = list[0].Index
	}
	was := WasMember(string(ct.cfg.ID), configurations, committed)
	return Log{Latest: censusMembers(latest.Configuration), WasMember: was}, nil
}

// Run asks the other members regularly, until ctx ends or this member is refused.
func (ct *Taker) Run(ctx context.Context) {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-timer.C:
		case <-ct.wake:
		case <-ctx.Done():
			ct.saveReports()
			return
		}
		status, refused := ct.takeCensus(ctx)
		if refused {
			return
		}
		ct.saveReports()
		if _, leader := ct.raft.LeaderWithID(); leader != "" && status == Listed {
			timer.Reset(censusEvery)
		} else {
			timer.Reset(censusSoon)
		}
	}
}

// takeCensus asks once while raft runs, and stops this member if it is refused.
func (ct *Taker) takeCensus(ctx context.Context) (_ Status, refused bool) {
	latest, _, err := cluster.Latest(ct.raft)
	if err != nil {
		return Unknown, false
	}
	report := ct.report()
	log := Log{Empty: report.Last == 0, Latest: censusMembers(latest), WasMember: ct.cfg.Listed()}

	answers := ct.askMembers(ctx, ct.cfg.Ask, report, slices.Concat(ct.calling(), latest.Servers, ct.formerPeers()))
	if ctx.Err() != nil {
		return Unknown, false
	}
	ct.rules.Review(log.Latest, ct.raft.State() == raft.Leader)
	ct.supersede(latest.Servers, log, answers)
	verdict, err := ct.judge(log, answers)
	if err != nil {
		ct.cfg.Logger.Warn("the census cannot read the log, and tries again", "error", err)
	}
	if !ct.mustEnd(verdict) {
		ct.noteVerdict(verdict, log, answers)
		return verdict.Status, false
	}
	ct.keepFindings()
	refusal := ct.refuse(verdict, report)
	ct.cfg.Logger.Error("this member must not take part in the cluster any more; it stops", "reason", refusal)
	ct.cfg.Gate.Dismiss("stops, because the cluster refuses it (" + string(verdict.Status) + "); its log says what to do; " +
		"calls go to the other members")
	ct.cfg.Fail(refusal)
	return verdict.Status, true
}

// mustEnd reports whether a verdict ends this member. One with peers that has stopped writing keeps
// running, because in a container only then can an operator set its data aside.
func (ct *Taker) mustEnd(v Verdict) bool {
	waits := v.Status == LeftBehind && len(ct.cfg.Peers) > 0 && ct.rules.Findings().Superseded()
	return v.Refused() && !waits
}

// report returns how far this running member has come.
func (ct *Taker) report() Report {
	// In this order, the applied index is never above the end of the log.
	applied, _ := ct.cfg.Applied()
	return ct.rules.Report(ct.raft.CurrentTerm(), applied, ct.raft.LastIndex())
}

// formerPeers returns the configured peers of a cluster that was restored or recovered. Members of
// the old history may run there, and the question tells them of this one.
func (ct *Taker) formerPeers() (servers []raft.Server) {
	if ct.cfg.Identity.Epoch == 0 {
		return nil
	}
	for _, address := range ct.cfg.Peers {
		servers = append(servers, raft.Server{Address: raft.ServerAddress(address)})
	}
	return servers
}

// BeforeVote returns an error unless this member may vote for a peer, or ask for its vote. If the
// peer has not answered a census since the start, it is asked now.
func (ct *Taker) BeforeVote(ctx context.Context, id raft.ServerID, address raft.ServerAddress) error {
	if err := ct.TakesPart(); err != nil {
		return err
	}
	if ct.rules.MayVoteWith(string(id)) {
		return nil
	}
	answers := askAll(ctx, ct.cfg.Ask, ct.rules.Opening(), ct.cfg.Identity, []raft.ServerAddress{address})
	if v, refused := ct.rules.Check(answers); refused {
		ct.soon()
		if v.Status == Duplicate {
			return fmt.Errorf("this copy of %s does not vote, because the original runs at %s", Name(string(ct.cfg.ID)), v.Original)
		}
		return fmt.Errorf("%s does not vote, because its disk is an older copy of its data", Name(string(ct.cfg.ID)))
	}
	if !ct.rules.MayVoteWith(string(id)) {
		return fmt.Errorf("%s cannot exchange votes with %s yet: the other member has not answered the membership check (census) at %s",
			Name(string(ct.cfg.ID)), Name(string(id)), address)
	}
	return nil
}

// Boots returns how often a member's data directory was opened, by its last report.
func (ct *Taker) Boots(id raft.ServerID) uint64 {
	if id == ct.cfg.ID {
		return ct.cfg.Dir.Boots()
	}
	return ct.rules.Boots(string(id))
}

// NoteMisaddressed records the address of a member that expects another incarnation or epoch of
// this one, and starts a census that asks it.
func (ct *Taker) NoteMisaddressed(_ raft.ServerID, address raft.ServerAddress) {
	ct.mu.Lock()
	defer ct.mu.Unlock()
	if !slices.Contains(ct.misaddressed, address) && len(ct.misaddressed) < maxCensus {
		ct.misaddressed = append(ct.misaddressed, address)
		ct.soon()
	}
}

// soon asks for a census now.
func (ct *Taker) soon() {
	select {
	case ct.wake <- struct{}{}:
	default:
	}
}

func (ct *Taker) calling() (servers []raft.Server) {
	ct.mu.Lock()
	defer ct.mu.Unlock()
	for _, address := range ct.misaddressed {
		servers = append(servers, raft.Server{Address: address})
	}
	return servers
}

// saveReports stores the members' reports on disk, for the next start. Its own report tells it then
// how much of its log is committed.
func (ct *Taker) saveReports() {
	latest, _, err := cluster.Latest(ct.raft)
	if err != nil {
		return
	}
	members := censusMembers(latest)
	ct.rules.Exchange(ct.report())
	err = ct.rules.Save(members, func(progress map[string]Progress) error {
		var heard []datadir.Heard
		for _, m := range members {
			if p, ok := progress[m.ID]; ok {
				heard = append(heard, datadir.Heard{ID: m.ID, Boots: p.Boots, Token: p.Token, Term: p.Term, Applied: p.Applied})
			}
		}
		return ct.cfg.Dir.WriteHeard(heard)
	})
	if err != nil {
		ct.cfg.Logger.Warn("the reports of the other members could not be stored", "error", err)
	}
}
