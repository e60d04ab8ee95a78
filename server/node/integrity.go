package node

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/server/leader"
	"github.com/ballastdb/ballast/server/status"
	"github.com/ballastdb/ballast/snapshots"
	"github.com/ballastdb/ballast/snapshots/repair"
	"github.com/ballastdb/ballast/transport"
)

// integrity checks this member's state, and stops the member if it is wrong.
type integrity struct {
	*consensus
	leadership *leadership
	census     *censusTaker

	comparer        *leader.Comparer
	snapshotChecker *leader.SnapshotChecker
	scrub           *repair.Scrub
	// markCorruptOnce runs once, when the state is found wrong. note is the record of that from the
	// last run. Once the comparer runs, only its goroutine uses note.
	markCorruptOnce sync.Once
	note            *datadir.Corruption
}

// startComparing starts the checks of this member's state: the comparison with the other members,
// the scrub, and the check that a leader can read its latest snapshot.
func (in *integrity) startComparing() error {
	in.comparer = leader.NewComparer(leader.ComparerConfig{
		Raft: in.raft, LocalID: in.id, Own: in.toCompare, Members: checkpointReader{in.transport}, Gate: in.gate,
		Condemn: in.outvoted, Agreed: in.foundRight, Logger: in.Logger.Named("digests"),
	})
	in.spawn("end the comparison of states", in.comparer.Run)
	in.snapshotChecker = leader.NewSnapshotChecker(leader.SnapshotCheckerConfig{
		Raft: in.raft, Probe: in.snapshots.Store.Probe, HandOver: in.leadership.toAnyOther, Logger: in.Logger.Named("snapshots"),
	})
	in.spawn("end the watch over the newest snapshot", in.snapshotChecker.Run)
	in.scrub = repair.NewScrub(repair.ScrubConfig{
		Parts: []repair.Part{in.machine.MemoryScrub(), in.snapshots.Store.Scrub(), in.machine.JournalScrub()}, Found: in.foundDamage,
		Logger: in.Logger.Named("scrub"),
	})
	in.spawn("end the scrub", in.scrub.Run)
	if in.Host.damage != nil {
		in.spawn("end what damages memory", func(ctx context.Context) { in.Host.damage(ctx, in.machine) })
	}
	return nil
}

// toCompare returns the checkpoints to compare with the others. There are none while this member
// keeps its log: the majority is wrong then, and a repair would destroy the only good copy.
func (in *integrity) toCompare() []fsm.Checkpoint {
	if in.census.rules.Findings().KeepsLog() {
		return nil
	}
	return in.machine.Checkpoints()
}

// foundDamage acts on damage that the scrub found. If memory is damaged, nothing in the state can
// be trusted, so this member stops. If a page on disk is damaged, the next snapshot writes it
// again, and the leader is asked for one.
func (in *integrity) foundDamage(part string, err error) {
	var memory *page.MemoryError
	if errors.As(err, &memory) {
		index, _ := in.machine.Applied()
		in.markCorrupt(datadir.Corruption{Reason: memory.Error(), Index: index, Agreed: in.comparer.LastAgreed()})
		return
	}
	in.Logger.Error("the scrub found damage", "part", part, "error", err)
	var file *snapshots.DamagedError
	if errors.As(err, &file) {
		in.foundDamaged(file)
	}
}

// outvoted marks this member as corrupt, because the majority has a different state.
func (in *integrity) outvoted(v leader.Verdict) {
	in.markCorrupt(datadir.Corruption{Reason: v.String(), Index: v.Index, Agreed: v.LastAgreed})
}

// markCorrupt stops this member because its state is wrong. From now on, nothing of the state is
// served, stored or sent to others. A note in the data directory tells the next start not to trust
// the data on disk either. The member then stops in order, which also hands leadership over. Only
// the first call has an effect.
func (in *integrity) markCorrupt(why datadir.Corruption) {
	in.markCorruptOnce.Do(func() {
		message := fmt.Sprintf("stops, because its state is wrong: %s; to repair it, start it again (ballastd run); "+
			"calls go to the other members", why.Reason)
		in.gate.MarkCorrupt(message)
		in.machine.Halt(fmt.Errorf("the state is wrong: %s", why.Reason))
		in.Logger.Error("the state of this member is wrong; it stops", "reason", why.Reason, "index", why.Index, "right_until", why.Agreed)
		why.At = time.Now().UTC().Truncate(time.Second)
		if err := in.dir.MarkCorrupt(why); err != nil {
			in.Logger.Error("could not record that the state is wrong; the next start will detect it again", "error", err)
		}
		in.failed <- fmt.Errorf("the state of this member was wrong: %s; start it again and it repairs itself", why.Reason)
	})
}

// foundRight removes the note once the state was found right at a later checkpoint.
func (in *integrity) foundRight(index uint64) {
	if in.note == nil || index < in.note.Index {
		return
	}
	if err := in.dir.ClearCorruption(); err != nil {
		in.Logger.Warn("could not remove the record that the state was wrong", "error", err)
		return
	}
	in.Logger.Info("the state is that of the majority again", "checkpoint", index)
	in.note = nil
}

// repaired removes the note, because the state has come from another member.
func (in *integrity) repaired() error {
	in.note = nil
	return in.dir.ClearCorruption()
}

// checkCorruptionNote checks whether the state was found wrong in the last run. If the latest
// snapshot is from before that time, it is trusted once: the member computes and compares
// everything after it again. Otherwise the data on disk may be wrong too, and damage says so.
func (in *integrity) checkCorruptionNote(newest uint64) (damage, err error) {
	if in.note, err = in.dir.Corruption(); err != nil || in.note == nil {
		return nil, err
	}
	in.Logger.Warn("the state of this member was wrong in its last run", "reason", in.note.Reason, "index", in.note.Index,
		"right_until", in.note.Agreed, "times", in.note.Times, "newest_snapshot", newest)
	if newest == 0 || newest <= in.note.Agreed && in.note.Times < 2 {
		in.Logger.Info("the latest snapshot is older than the fault: the state is computed again from there")
		return nil, nil
	}
	return fmt.Errorf("the snapshot of index %d may contain the wrong state found at index %d: %s", newest, in.note.Index, in.note.Reason), nil
}

// uncorruptedPages serves snapshots to other members, unless this member's state is wrong.
type uncorruptedPages struct{ *storage }

// ServePages implements transport.Pages.
func (p uncorruptedPages) ServePages(ctx context.Context, index, term uint64, wants []byte, send func(items []byte) error) error {
	if err := p.machine.Halted(); err != nil {
		return err
	}
	return p.snapshots.ServePages(ctx, index, term, wants, send)
}

// Manifest implements transport.Pages.
func (p uncorruptedPages) Manifest() ([]byte, error) {
	if err := p.machine.Halted(); err != nil {
		return nil, err
	}
	return p.snapshots.Manifest()
}

// checkpoints returns this member's checkpoints for another one that compares.
func (in *integrity) checkpoints() []transport.Checkpoint {
	own := in.machine.Checkpoints()
	list := make([]transport.Checkpoint, len(own))
	for i, c := range own {
		list[i] = transport.Checkpoint{Index: c.Index, Digest: [16]byte(c.Digest.Bytes())}
	}
	return list
}

// checkpointReader adapts the transport for the comparer.
type checkpointReader struct{ transport *transport.Transport }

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

func (in *integrity) scrubFacts() (list []status.ScrubFacts) {
	for _, s := range in.scrub.Status() {
		list = append(list, status.ScrubFacts{Part: s.Part, Bytes: s.Bytes, Passes: s.Passes, Last: s.Last, Damaged: s.Found})
	}
	return list
}
