package integrity

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/server/gate"
	"github.com/ballastdb/ballast/server/integrity/repair"
	"github.com/ballastdb/ballast/server/leader"
	"github.com/ballastdb/ballast/server/logstore"
	"github.com/ballastdb/ballast/server/status"
	"github.com/ballastdb/ballast/snapshots"
	"github.com/ballastdb/ballast/transport"
)

// CheckerConfig configures a Checker.
type CheckerConfig struct {
	ID        raft.ServerID
	Raft      cluster.Raft
	Dir       *datadir.Dir
	Machine   *fsm.FSM
	Snapshots *snapshots.RaftStore
	Log       *logstore.Store
	Members   Checkpointer
	Gate      *gate.Gate
	// Note is the record that the state was wrong in the last run, from Loader.Load. May be nil.
	Note *datadir.Corruption
	// KeepsLog reports whether this member has committed entries that its leader has lost.
	KeepsLog func() bool
	// Damaged asks for a snapshot that replaces the latest one.
	Damaged func(*snapshots.DamagedError)
	// Pace waits until that much bulk data may be read.
	Pace func(ctx context.Context, bytes int) error
	// Fail stops the member.
	Fail   func(error)
	Logger hclog.Logger
}

// Checkpointer asks another member for its checkpoints.
type Checkpointer interface {
	Checkpoints(ctx context.Context, id raft.ServerID, address raft.ServerAddress) ([]transport.Checkpoint, error)
}

// Checker checks this member's state, and stops the member if it is wrong.
type Checker struct {
	cfg CheckerConfig

	comparer        *leader.Comparer
	snapshotChecker *leader.SnapshotChecker
	scrub           *repair.Scrub
	// markCorruptOnce runs once, when the state is found wrong. note is the record of that from the
	// last run. Only the comparer's goroutine uses note.
	markCorruptOnce sync.Once
	note            *datadir.Corruption
}

// NewChecker makes the checks of this member's state: the comparison with the other members,
// the scrub, and the check that a leader can read its latest snapshot.
func NewChecker(cfg CheckerConfig) *Checker {
	in := &Checker{cfg: cfg, note: cfg.Note}
	in.comparer = leader.NewComparer(leader.ComparerConfig{
		Raft: in.cfg.Raft, LocalID: in.cfg.ID, Own: in.toCompare, Members: checkpointReader{in.cfg.Members}, Gate: in.cfg.Gate,
		Condemn: in.outvoted, Agreed: in.foundRight, Logger: in.cfg.Logger.Named("digests"),
	})
	in.snapshotChecker = leader.NewSnapshotChecker(leader.SnapshotCheckerConfig{
		Raft: in.cfg.Raft, Probe: in.cfg.Snapshots.Store.Probe, Logger: in.cfg.Logger.Named("snapshots"),
	})
	in.scrub = repair.NewScrub(repair.ScrubConfig{
		Parts: []repair.Part{in.cfg.Machine.MemoryScrub(), in.cfg.Snapshots.Store.Scrub(), in.cfg.Machine.JournalScrub(), in.cfg.Log.Scrub()},
		Found: in.foundDamage, Logger: in.cfg.Logger.Named("scrub"),
	})
	return in
}

// Run runs the checks until ctx ends.
func (in *Checker) Run(ctx context.Context) {
	var all sync.WaitGroup
	all.Go(func() { in.comparer.Run(ctx) })
	all.Go(func() { in.snapshotChecker.Run(ctx) })
	in.scrub.Run(ctx)
	all.Wait()
}

// Conditions returns what the checks have found.
func (in *Checker) Conditions() []conditions.Condition {
	return slices.Concat(in.comparer.Conditions(), in.snapshotChecker.Conditions())
}

// Verdict returns the result of the last comparison with the other members.
func (in *Checker) Verdict() leader.Verdict { return in.comparer.Last() }

// toCompare returns the checkpoints to compare with the others. There are none while this member
// keeps its log: the majority is wrong then, and a repair would destroy the only good copy.
func (in *Checker) toCompare() []fsm.Checkpoint {
	if in.cfg.KeepsLog() {
		return nil
	}
	return in.cfg.Machine.Checkpoints()
}

// foundDamage acts on damage that the scrub found. If memory is damaged, nothing in the state can
// be trusted, so this member stops. If a page on disk is damaged, the next snapshot writes it
// again, and the leader is asked for one.
func (in *Checker) foundDamage(part string, err error) {
	if memory, ok := errors.AsType[*page.MemoryError](err); ok {
		index, _ := in.cfg.Machine.Applied()
		in.markCorrupt(datadir.Corruption{Reason: memory.Error(), Index: index, Agreed: in.comparer.LastAgreed()})
		return
	}
	in.cfg.Logger.Error("the scrub found damage", "part", part, "error", err)
	if file, ok := errors.AsType[*snapshots.DamagedError](err); ok {
		in.cfg.Damaged(file)
	}
}

// outvoted marks this member as corrupt, because the majority has a different state.
func (in *Checker) outvoted(v leader.Verdict) {
	in.markCorrupt(datadir.Corruption{Reason: v.String(), Index: v.Index, Agreed: v.LastAgreed})
}

// markCorrupt stops this member because its state is wrong. From now on, nothing of the state is
// served, stored or sent to others. A note in the data directory tells the next start not to trust
// the data on disk either. The member then stops in order, which also hands leadership over. Only
// the first call has an effect.
func (in *Checker) markCorrupt(why datadir.Corruption) {
	in.markCorruptOnce.Do(func() {
		message := fmt.Sprintf("stops, because its state is wrong: %s; to repair it, start it again; "+
			"calls go to the other members", why.Reason)
		in.cfg.Gate.MarkCorrupt(message)
		in.cfg.Machine.Halt(fmt.Errorf("the state is wrong: %s", why.Reason))
		in.cfg.Logger.Error("the state of this member is wrong; it stops", "reason", why.Reason, "index", why.Index, "right_until", why.Agreed)
		why.At = time.Now().UTC().Truncate(time.Second)
		if err := in.cfg.Dir.MarkCorrupt(why); err != nil {
			in.cfg.Logger.Error("could not record that the state is wrong; the next start will detect it again", "error", err)
		}
		in.cfg.Fail(fmt.Errorf("the state of this member was wrong: %s; start it again and it repairs itself", why.Reason))
	})
}

// foundRight removes the note once the state was found right at a later checkpoint.
func (in *Checker) foundRight(index uint64) {
	if in.note == nil || index < in.note.Index {
		return
	}
	if err := in.cfg.Dir.ClearCorruption(); err != nil {
		in.cfg.Logger.Warn("could not remove the record that the state was wrong", "error", err)
		return
	}
	in.cfg.Logger.Info("the state is that of the majority again", "checkpoint", index)
	in.note = nil
}

// UncorruptedPages serves snapshots to other members, unless this member's state is wrong.
type UncorruptedPages struct {
	Machine   *fsm.FSM
	Snapshots transport.Pages
}

// ServePages implements transport.Pages.
func (p UncorruptedPages) ServePages(ctx context.Context, index, term uint64, wants []byte, send func(items []byte) error) error {
	if err := p.Machine.Halted(); err != nil {
		return err
	}
	return p.Snapshots.ServePages(ctx, index, term, wants, send)
}

// Manifest implements transport.Pages.
func (p UncorruptedPages) Manifest() ([]byte, error) {
	if err := p.Machine.Halted(); err != nil {
		return nil, err
	}
	return p.Snapshots.Manifest()
}

// Checkpoints returns this member's checkpoints for another one that compares.
func Checkpoints(machine *fsm.FSM) []transport.Checkpoint {
	own := machine.Checkpoints()
	list := make([]transport.Checkpoint, len(own))
	for i, c := range own {
		list[i] = transport.Checkpoint{Index: c.Index, Digest: [16]byte(c.Digest.Bytes())}
	}
	return list
}

// checkpointReader adapts the transport for the comparer.
type checkpointReader struct{ transport Checkpointer }

// Checkpoints implements leader.CheckpointReader.
func (r checkpointReader) Checkpoints(ctx context.Context, id raft.ServerID, address raft.ServerAddress) ([]fsm.Checkpoint, error) {
	told, err := r.transport.Checkpoints(ctx, id, address)
	if err != nil {
		return nil, err
	}
	list := make([]fsm.Checkpoint, len(told))
	for i, c := range told {
		list[i] = fsm.CheckpointOf(c.Index, c.Digest)
	}
	return list, nil
}

// ScrubFacts describes the scrub for the status.
func (in *Checker) ScrubFacts() (list []status.ScrubFacts) {
	for _, s := range in.scrub.Status() {
		list = append(list, status.ScrubFacts{Part: s.Part, Bytes: s.Bytes, Passes: s.Passes, Last: s.Last, Damaged: s.Found})
	}
	return list
}
