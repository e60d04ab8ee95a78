package sim

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"time"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/vfs"
	"github.com/ballastdb/ballast/server/offline"
	"github.com/ballastdb/ballast/snapshots"
	"github.com/ballastdb/ballast/tests/internal/rot"
)

// rotDisks is an event, because a volume that is lost meanwhile may have the only good copy.
var rotDisks = fault{name: "damage the disks of all", do: (*blow).rot}

// healLimit is how long the members may take to find and repair all damage.
const healLimit = 5 * time.Minute

// drawRot returns a chapter with rotDisks for one seed in four. It draws from a source of its own,
// so the other chapters do not depend on it.
func drawRot(seed uint64, members int) []chapter {
	r := rand.New(rand.NewPCG(seed, 12))
	if r.IntN(4) > 0 {
		return nil
	}
	return []chapter{drawChapter(r, &rotDisks, members)}
}

// rot damages the snapshots, journals and raft logs of all members, of which some are killed first.
// It leaves one good copy of everything, and waits until every disk is intact again. If the members
// have no leader and say that the logs must be joined, the operator does that.
func (b *blow) rot() {
	b.command(b.flood)
	b.command(b.takeSnapshot)
	time.Sleep(time.Second) // the followers write it too
	var ups []func()
	stopped := pick(b.rand, 0, 0.5, 1)
	for _, h := range b.members() {
		if b.rand.Float64() < stopped {
			ups = append(ups, h.down(kill))
		}
	}
	awaitIdle()
	var disks []rot.Disk
	for _, h := range b.members() {
		disks = append(disks, h.files())
	}
	hits, err := rot.Spread(b.rand, disks)
	b.say("%d members are stopped; damaged: %v, %v", len(ups), hits, err) // a failing disk ends it early
	for _, up := range ups {
		up()
	}
	stuck := 0
	b.await("the members do not repair their disks", healLimit, func(context.Context) error {
		time.Sleep(2 * time.Second) // reading all disks takes real time
		stuck++
		if !b.logsNeedJoining() {
			stuck = 0
		} else if stuck == 10 {
			b.joinLogs()
		}
		var errs []error
		for _, h := range b.members() {
			errs = append(errs, intact(h.files()))
		}
		return errors.Join(errs...)
	})
}

func (b *blow) logsNeedJoining() (needed bool) {
	v := b.observer.look()
	for _, status := range v {
		for _, c := range status.GetConditions() {
			needed = needed || c.GetName() == conditions.LogIncomplete.Name
		}
	}
	return needed && v.leader(b.epoch.Load()) == nil
}

// joinLogs follows docs/runbooks/damaged.md.
func (b *blow) joinLogs() {
	var dirs []string
	hosts := b.members()
	for _, h := range hosts {
		defer h.down(terminate)()
		dirs = append(dirs, h.files().Dir)
	}
	join, into := must(offline.PlanJoin(dirs, b.logger("operator", nil))), b.newPath()
	err := errors.Join(join.Write(into, ""), join.Close())
	b.say("the operator joins the logs up to index %d", join.Last)
	b.count("the logs were joined", 1)
	if err != nil {
		b.broken("the logs cannot be joined without a loss", "%s: %v", join.Doubt, err)
		return
	}
	for _, h := range hosts {
		h.mount(filepath.Join(into, h.name))
	}
}

// files returns a host's data directory as its member sees it, whether that runs or not.
func (h *host) files() rot.Disk {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.process != nil {
		return rot.Disk{FS: h.process.disk.loaded(), Dir: h.process.disk.root}
	}
	return rot.Disk{FS: vfs.OS{}, Dir: h.volume}
}

// intact reads a disk's raft log, snapshot and journal.
func intact(d rot.Disk) error {
	if err := rot.CheckLog(d); err != nil {
		return err
	}
	snapshot, err := snapshots.Check(d.FS, filepath.Join(d.Dir, "snapshots"), true)
	if err != nil {
		return err
	}
	if len(snapshot.Damage) > 0 {
		return snapshot.Damage[0]
	}
	journal, _, held, err := fsm.CheckJournal(d.FS, filepath.Join(d.Dir, "journal"), snapshot.Meta)
	if err == nil && (!held || len(journal.Damage)+len(journal.Holes) > 0) {
		err = fmt.Errorf("the journal in %s: %+v", d.Dir, journal)
	}
	return err
}
