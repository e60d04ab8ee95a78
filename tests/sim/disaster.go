package sim

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/ballastdb/ballast/archive"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/offline"
)

// fate is what a disaster does to one member.
type fate string

const (
	spared   fate = "spared"   // it goes on running
	rebooted fate = "rebooted" // it starts again on its volume
	wiped    fate = "wiped"    // it starts on an empty volume
	older    fate = "older"    // it starts on an older copy of its volume
	away     fate = "away"     // the operator gives it up, and later it starts again
)

func (f fate) intact() bool { return f == spared || f == rebooted }

// returns reports whether the member starts again before the operator arrives.
func (f fate) returns() bool { return f != spared && f != away }

// agreeLimit is how soon members of two histories that reach each other must have stopped one.
const agreeLimit = 30 * time.Second

// disaster takes the majority away. The operator then recovers a member that has kept its volume,
// or else restores the archive.
type disaster struct {
	*world
	rand  *rand.Rand
	fates map[*host]fate
	// on has the power switches of the hosts that are away. up has those of the operator.
	on, up map[*host]func()
}

// playDisaster gives each member its fate.
func (w *world) playDisaster(c chapter) {
	fates := c.fates
	d := &disaster{world: w, rand: rand.New(rand.NewPCG(c.seed, 0)), fates: map[*host]fate{}, on: map[*host]func(){}, up: map[*host]func(){}}
	for i, h := range w.members() {
		d.fates[h] = fates[i]
	}
	if slices.Contains(fates, older) {
		w.copyVolumes()
	}
	before := w.observer.lookAtAll()
	old := archive.History{Cluster: w.clusterID, Epoch: w.epoch.Load()}
	archived := w.services.archived()
	time.Sleep(observeEvery / 10) // what a leader has applied reaches its own disk
	struck := time.Now()
	d.strike(c.outages)

	resume := w.services.down()
	for _, h := range w.hosts {
		if h.wanted.Load() {
			d.up[h] = h.down(terminate)
		} else {
			h.retire()
		}
	}
	var first *host
	var kept uint64
	if slices.ContainsFunc(fates, fate.intact) {
		first = d.recoverSurvivor()
		for h, f := range d.fates { // of all, so that a wrong choice of the survivor shows
			if f.intact() {
				kept = max(kept, before[h].GetJournalLength())
			}
		}
	} else {
		first, kept = d.restoreArchive(old, archived)
	}
	w.say("%s goes on in epoch %d; it has %d entries, and the archive %d", first.name, w.epoch.Load(), kept, archived)
	abandoned := d.keepAbandoned()
	d.rebuild(first)
	w.applyDropped(old)
	for _, dir := range abandoned {
		w.applyAbandoned(dir)
	}
	w.await("the restore cannot be finished", repairLimit, func(ctx context.Context) error { return w.client.Operator().AllowWorkers(ctx) })
	w.observer.settleLoss(struck, kept, archived)
	resume()
}

// keepAbandoned copies the data directories of the members that came back on older copies, if those
// are a majority. They may have charged cards before they noticed.
func (d *disaster) keepAbandoned() (dirs []string) {
	rolledBack := slices.DeleteFunc(d.members(), func(h *host) bool { return d.fates[h] != older })
	if len(rolledBack) <= len(d.fates)/2 {
		return nil
	}
	for _, h := range rolledBack {
		dir := d.newPath()
		check(os.Mkdir(dir, 0o700))
		check(os.CopyFS(dir, os.DirFS(h.offline().Config.DataDir)))
		dirs = append(dirs, dir)
	}
	return dirs
}

// shuffled returns the members in any order.
func (d *disaster) shuffled() []*host {
	hosts := d.members()
	d.rand.Shuffle(len(hosts), func(i, j int) { hosts[i], hosts[j] = hosts[j], hosts[i] })
	return hosts
}

func (d *disaster) pause() { time.Sleep(pick(d.rand, 0, between(d.rand, 0, 5*time.Second))) }

// strike deals out the fates, and leaves the members to themselves until the operator arrives.
func (d *disaster) strike(outages []time.Duration) {
	for _, h := range d.members() {
		d.say("%s is %s", h.name, d.fates[h])
		if d.fates[h] == spared {
			continue
		}
		d.countFault("disaster: " + string(d.fates[h]))
		d.on[h] = h.powerOff()
		if d.fates[h] == wiped {
			h.wipe()
		} else if d.fates[h] == older {
			h.rollBack()
			d.forked.Store(true)
		}
	}
	for i, h := range d.members() {
		if d.fates[h].returns() {
			time.AfterFunc(outages[i], d.on[h])
		}
	}
	time.Sleep(slices.Max(outages) + between(d.rand, 5*time.Second, 12*time.Second))
	for h, s := range d.observer.look() {
		if !d.forked.Load() && (s.GetPhase() == ballastv1.Phase_PHASE_SERVING || s.GetState() == "") {
			d.broken("a member without a majority does not say so", "%s is %s: %q", h.name, s.GetPhase(), s.GetState())
		}
	}
}

// recoverSurvivor recovers the intact member that has the most, as docs/runbooks/quorum-lost.md
// says.
func (d *disaster) recoverSurvivor() *host {
	d.countFault("recover")
	var best *host
	var most *offline.Survivor
	for _, h := range d.members() {
		if !d.fates[h].intact() {
			continue
		}
		options := h.offline()
		s, err := offline.Survey(options.Config.DataDir, options.Logger)
		if err != nil {
			d.abort("an intact volume cannot be recovered", "%s: %v", h.name, err)
		}
		if most == nil || s.Beyond(most) {
			best, most = h, s
		}
	}
	err := within(commandLimit, func(ctx context.Context) error {
		recovery, err := offline.PlanRecovery(ctx, best.offline().RecoverOptions())
		if err != nil {
			return err
		}
		done, err := recovery.Do(ctx, recovery.Phrase(offline.Recover))
		d.epoch.Store(done.Epoch)
		return err
	})
	if err != nil {
		d.abort("an intact volume cannot be recovered", "%s: %v", best.name, err)
	}
	return best
}

// restoreArchive restores the archive on a host whose volume is lost. It must have at least the
// entries that the archiver has reported.
func (d *disaster) restoreArchive(old archive.History, reported uint64) (first *host, entries uint64) {
	d.countFault("restore")
	members := d.shuffled()
	first = members[slices.IndexFunc(members, func(h *host) bool { return d.fates[h] == wiped })]
	first.wipe()
	options := first.offline()
	err := within(time.Minute, func(ctx context.Context) error {
		catalog, err := d.services.catalog(ctx, old)
		if err != nil {
			return err
		}
		restored, err := offline.RestoreArchive(ctx, catalog, archive.Until{}, offline.RestoreOptions{
			Dir: options.Config.DataDir, ClusterID: d.clusterID, Name: first.name, MemberAddress: options.Config.MemberAddress,
			LogKind: d.shape.LogStore, HasPeers: d.shape.Peers, Stopped: options.CheckStopped, Logger: options.Logger,
		})
		if err != nil {
			return err
		}
		d.epoch.Store(restored.Identity.RecoveryEpoch)
		if entries = restored.Point.Journal.Sequence; entries < reported {
			return fmt.Errorf("it ends at entry %d, but the archiver reported %d", entries, reported)
		}
		return nil
	})
	if err != nil {
		d.abort("the archive cannot be restored", "%v", err)
	}
	return first, entries
}

// rebuild starts the first member of the new epoch, and gives the others new volumes. Meanwhile the
// hosts that were away start on their old ones.
func (d *disaster) rebuild(first *host) {
	var old []*host
	for _, h := range d.members() {
		if d.fates[h] == away {
			old = append(old, h)
			h.stray.Store(&whenGivenUp)
		} else if h != first {
			d.renew(h)
		}
	}
	first.stray.Store(nil)
	d.forked.Store(len(old) > len(d.fates)/2)
	d.up[first]()
	d.observer.awaitPayment(serveLimit)

	var all sync.WaitGroup
	for _, h := range d.shuffled() {
		d.pause()
		switch {
		case h == first:
			off := between(d.rand, 0, 8*time.Second)
			d.countFault("kill")
			all.Go(func() {
				defer h.down(kill)()
				time.Sleep(off)
			})
		case d.fates[h] == away:
			d.countFault("start an old member again")
			d.on[h]()
			d.up[h]()
		default:
			d.up[h]()
		}
	}
	all.Wait()
	if d.forked.Load() {
		d.endOldHistory(first)
	} else if len(old) > 0 {
		time.Sleep(5 * time.Second) // they may end, or wait for the operator
		for _, h := range old {
			d.renew(h)
		}
	}
	d.repair()
}

// endOldHistory checks that soon only the new history takes money. The operator then wipes all
// members but those of the new one.
func (d *disaster) endOldHistory(first *host) {
	time.Sleep(agreeLimit)
	since := time.Now()
	time.Sleep(agreeLimit) // long enough for restarts and elections of the old one
	payments := d.observer.paidSince(since)
	for _, p := range payments {
		if p.epoch != d.epoch.Load() {
			d.abort("the old history takes money", "%s in epoch %d, %v after it could reach epoch %d", p.by, p.epoch, agreeLimit, d.epoch.Load())
		}
	}
	if len(payments) == 0 {
		d.abort("the new history takes no money", "%v after the old one has come back", agreeLimit)
	}
	v := d.observer.look()
	var starts []func()
	for _, h := range d.members() {
		starts = append(starts, h.down(terminate))
		if h != first && (d.fates[h] == away || v[h].GetRecoveryEpoch() != d.epoch.Load()) {
			d.renew(h)
		}
	}
	d.forked.Store(false)
	for _, start := range starts {
		start()
	}
}
