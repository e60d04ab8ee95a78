package sim

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/ballastdb/ballast/admin/membership"
	"github.com/ballastdb/ballast/internal/wait"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// slowCopy is how long a slow copy of the history takes. It stands for days: what matters is that
// two more members can be replaced meanwhile.
const slowCopy = 25 * time.Second

// replaceDisks is an event: automation gives each member an empty disk, in turn. It knows nothing
// of history, and goes on as soon as all members are ready and vote.
var replaceDisks = fault{name: "replace all disks in turn", do: func(b *blow) {
	defer b.slowCopies(slowCopy)()
	b.outgrowLog()
	members := b.members()
	first := slices.Index(members, b.host)
	for _, h := range slices.Concat(members[first:], members[:first]) {
		b.await("the members do not become ready", repairLimit, b.allReady)
		b.replaceDisk(h)
	}
}}

// outgrowLog makes a new member begin with a snapshot, if the shape is small.
func (w *world) outgrowLog() {
	w.await("the cluster takes no flood", repairLimit, w.flood)
	w.await("the cluster takes no snapshot", repairLimit, w.takeSnapshot)
	time.Sleep(3 * time.Second) // until the log has expired
}

// joinsByItself reports whether every member that may lead has a host among its peers. A member
// that is down gets the current list when it starts.
func (w *world) joinsByItself(h *host) bool {
	return w.shape.Peers && !slices.ContainsFunc(w.members(), func(other *host) bool {
		p, _ := other.state()
		return p != nil && !other.hasPeer(h)
	})
}

// replaceDisk follows docs/runbooks/disk-replaced.md.
func (w *world) replaceDisk(h *host) {
	if w.joinsByItself(h) {
		w.renew(h)
		return
	}
	up := h.down(kill)
	w.renew(h)
	w.await("the old member cannot be removed", repairLimit, func(ctx context.Context) error {
		v := w.observer.look()
		leader := v[v.leader(w.epoch.Load())]
		if leader != nil && !slices.ContainsFunc(leader.GetMembers(), func(m *ballastv1.Member) bool { return m.GetName() == h.name }) {
			return nil // an earlier attempt has done it
		}
		return membership.Remove(ctx, w.client.Operator(), h.name, false, membership.Silent)
	})
	up()
	w.await("the new member cannot be added", repairLimit, func(ctx context.Context) error {
		_, err := membership.Add(ctx, w.client.Operator(), h.address(operatorPort), false, membership.Silent)
		return err
	})
}

// allReady returns nil if the probes of all members pass. One that has joined by itself then votes.
func (w *world) allReady(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	for _, h := range w.members() {
		answer, err := w.get(ctx, h.address(operatorPort), "/readyz")
		if err != nil {
			return err
		}
		if answer.StatusCode != http.StatusOK {
			err = fmt.Errorf("%s is not ready", h.name)
		}
		if err := errors.Join(err, answer.Body.Close()); err != nil {
			return err
		}
	}
	return nil
}

// get returns the answer to an HTTP request. The caller closes its body.
func (w *world) get(ctx context.Context, address, path string) (*http.Response, error) {
	transport := &http.Transport{DialContext: w.network.socketsAt(operatorIP).dialTCP, DisableKeepAlives: true}
	return transport.RoundTrip(must(http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+path, http.NoBody)))
}

// slowCopies lets each copy of missing history take this long, until end is called.
func (w *world) slowCopies(each time.Duration) (end func()) {
	w.copyTime.Store(int64(each))
	return func() { w.copyTime.Store(0) }
}

// copyAttempt is how long one attempt of a slow copy takes. A member can cancel a real copy, but
// not this wait, so it must be shorter than the time that a member has to stop for a reload.
const copyAttempt = 5 * time.Second

// copyDelay returns the beforeCopy of one process. After each wait it fails, so that the member
// must fetch again: a small history would otherwise be in its memory all along.
func (w *world) copyDelay(ctx context.Context) func() error {
	began := sync.OnceValue(func() time.Time {
		w.count("a slow copy of the history", 1)
		return time.Now()
	})
	isSlow := func() bool {
		each := time.Duration(w.copyTime.Load())
		return each > 0 && time.Since(began()) < each
	}
	return func() error {
		if !isSlow() {
			return nil
		}
		for attempt := time.Now(); isSlow() && time.Since(attempt) < copyAttempt; {
			if err := wait.For(ctx, 250*time.Millisecond); err != nil {
				return err
			}
		}
		return errors.New("the simulator has delayed this copy")
	}
}

// checkEntries reads the feed from the first entry to the newest that a member has applied.
func (w *world) checkEntries() {
	var newest, read uint64
	for _, s := range w.observer.look() {
		if s.GetRecoveryEpoch() == w.epoch.Load() {
			newest = max(newest, s.GetJournalLength())
		}
	}
	w.await("an acknowledged entry cannot be read", commandLimit, func(ctx context.Context) error {
		read = 0
		for part, err := range w.client.Watch(ctx) {
			if err != nil {
				return fmt.Errorf("after entry %d of %d: %w", read, newest, err)
			}
			for _, entry := range part.GetEntries() {
				read++
				if entry.GetSequence() != read {
					return fmt.Errorf("entry %d stands in the place of entry %d", entry.GetSequence(), read)
				}
			}
			if read >= newest {
				return nil
			}
		}
		return fmt.Errorf("the feed ends at entry %d of %d", read, newest)
	})
	w.judged("entries read back", int(read))
}
