package sim

import (
	"context"
	"slices"
	"time"

	"github.com/ballastdb/ballast/admin/membership"
	"github.com/ballastdb/ballast/fsm"
)

// An event is a fault that lasts: operators or their automation change the members or a volume. A
// chapter has at most one, among its other faults. What it leaves undone, repair finishes.
var (
	addMember     = fault{name: "add a member", do: (*blow).add}
	removeMember  = fault{name: "remove a member", do: (*blow).remove}
	replaceMember = fault{name: "replace a member", do: (*blow).replace}
	wipeVolume    = fault{name: "wipe a volume", do: (*blow).wipe}
	rollBack      = fault{name: "put back an older volume", do: (*blow).rollBack}
	raiseVersion  = fault{name: "raise the cluster version", do: func(b *blow) { b.command(b.raiseVersion) }}
)

// censusMemory is how long after a copy of a volume the others have stored that the member went
// further. The census cannot notice a shorter rollback.
const censusMemory = 22 * time.Second

// spare starts a host that is no member on a new volume.
func (w *world) spare() *host {
	h := w.hosts[slices.IndexFunc(w.hosts, func(h *host) bool { return !h.wanted.Load() })]
	h.wanted.Store(true)
	w.renew(h)
	return h
}

// dismiss notes that a host is to be no member.
func (h *host) dismiss() {
	h.wanted.Store(false)
	h.leaving.Store(true)
	h.stray.Store(&whenGivenUp)
}

func (b *blow) add() {
	address := b.spare().address(operatorPort)
	b.command(func(ctx context.Context) error {
		_, err := membership.Add(ctx, b.client.Operator(), address, false, membership.Silent)
		return err
	})
}

func (b *blow) remove() {
	b.host.dismiss()
	b.command(func(ctx context.Context) error {
		return membership.Remove(ctx, b.client.Operator(), b.host.name, false, membership.Silent)
	})
}

func (b *blow) replace() {
	address := b.spare().address(operatorPort)
	b.host.dismiss()
	b.command(func(ctx context.Context) error {
		_, err := membership.Replace(ctx, b.client.Operator(), b.host.name, address, false, membership.Silent)
		return err
	})
}

func (b *blow) wipe() {
	on := b.host.powerOff()
	b.host.wipe()
	b.until(on)
}

// wipe empties the volume of a host that is down. Only a member with peers starts on it.
func (h *host) wipe() {
	h.mount(h.w.newPath())
	if !h.w.shape.Peers {
		h.stray.Store(&whenWiped)
	}
}

func (b *blow) rollBack() {
	on := b.host.powerOff()
	b.host.rollBack()
	b.until(on)
}

// rollBack gives a host that is down the copy from copyVolumes.
func (h *host) rollBack() {
	h.mount(h.w.copies[h])
	h.stray.Store(&whenRolledBack)
}

// copyVolumes takes a snapshot of each member's volume, and lets the cluster move on from it.
func (w *world) copyVolumes() {
	w.say("all volumes are copied")
	w.copies = map[*host]string{}
	for _, h := range w.members() {
		w.copies[h] = h.copyVolume()
	}
	time.Sleep(censusMemory + 2*observeEvery)
}

func (w *world) raiseVersion(ctx context.Context) error {
	_, _, err := w.client.Operator().RaiseClusterVersion(ctx, fsm.SupportedVersion)
	return err
}
