package snapshots

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/internal/vfs"
)

// maxIdleServed is how many unused snapshots are kept open. Usually there is one, and a second if a
// newer one was taken during a transfer.
const maxIdleServed = 2

// serving keeps snapshots open whose pages other members pull. A snapshot that is being pulled must
// not change between two calls, even if this member takes newer ones. It closes snapshots that have
// not been used for a while.
type serving struct {
	store  *Store
	idle   time.Duration
	logger hclog.Logger

	mu     sync.Mutex
	open   map[snapshotKey]*served
	closed bool
}

type snapshotKey struct{ index, term uint64 }

// served is a snapshot that is kept open for other members.
type served struct {
	*Snapshot
	from  *serving
	users int
	since time.Time   // when it became unused
	timer *time.Timer // closes it; nil while it is in use

	// pulled is set once another member may be pulling pages. Raft also opens a snapshot to load
	// it.
	pulled atomic.Bool

	encodeOnce sync.Once
	manifest   []byte
}

// encoded returns the encoded manifest. It encodes it only once for all callers.
func (o *served) encoded() []byte {
	o.pulled.Store(true)
	o.encodeOnce.Do(func() { o.manifest = o.encode() })
	return o.manifest
}

// acquire opens the snapshot with this index and term if it is still open here, and otherwise the
// newest one. It returns nil if there is none. The caller must call release.
func (v *serving) acquire(index, term uint64) (*served, error) {
	v.mu.Lock()
	o := v.open[snapshotKey{index, term}]
	if o != nil {
		o.use()
	}
	v.mu.Unlock()
	if o != nil {
		return o, nil
	}
	sn, err := v.store.Newest()
	if err != nil || sn == nil {
		return nil, err
	}
	return v.adopt(sn)
}

// adopt takes over an open snapshot. The caller must call release.
func (v *serving) adopt(sn *Snapshot) (*served, error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.closed {
		return nil, errors.Join(errClosed, sn.Close())
	}
	key := snapshotKey{sn.Index, sn.Term}
	if o := v.open[key]; o != nil {
		o.use()
		return o, sn.Close()
	}
	o := &served{Snapshot: sn, from: v}
	v.open[key] = o
	o.use()
	return o, nil
}

// use counts a reader. The caller holds from.mu.
func (o *served) use() {
	if o.timer != nil {
		o.timer.Stop()
		o.timer = nil
	}
	o.users++
}

// release ends a reader's use. A snapshot that is being pulled stays open for a while. Calling it
// on nil does nothing.
func (o *served) release() {
	if o == nil {
		return
	}
	v := o.from
	v.mu.Lock()
	defer v.mu.Unlock()
	o.users--
	if o.users > 0 {
		return
	}
	if v.closed || !o.pulled.Load() || v.open[snapshotKey{o.Index, o.Term}] != o {
		v.drop(o)
		return
	}
	o.since = time.Now()
	o.timer = time.AfterFunc(v.idle, o.expire)
	v.bound()
}

// expire closes the snapshot unless it is in use again.
func (o *served) expire() {
	v := o.from
	v.mu.Lock()
	defer v.mu.Unlock()
	if o.users == 0 && o.timer != nil {
		v.drop(o)
	}
}

// bound closes the snapshot that has been unused longest, if there are too many. The caller holds
// mu.
func (v *serving) bound() {
	idle, oldest := 0, (*served)(nil)
	for _, o := range v.open {
		if o.users > 0 {
			continue
		}
		idle++
		if oldest == nil || o.since.Before(oldest.since) {
			oldest = o
		}
	}
	if idle > maxIdleServed {
		v.drop(oldest)
	}
}

// drop closes an unused snapshot. The caller holds mu.
func (v *serving) drop(o *served) {
	key := snapshotKey{o.Index, o.Term}
	if v.open[key] == o {
		delete(v.open, key)
	}
	if o.timer != nil {
		o.timer.Stop()
		o.timer = nil
	}
	if err := o.Snapshot.Close(); err != nil {
		v.logger.Warn("packs of an older snapshot could not be removed; the next start removes them", "error", err)
	}
}

// forget stops serving a damaged snapshot that was written again at the same index and term.
func (v *serving) forget(key snapshotKey) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if o := v.open[key]; o != nil && o.users == 0 {
		v.drop(o)
	}
	delete(v.open, key)
}

// close closes all unused snapshots. Those in use close after their last reader.
func (v *serving) close() error {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.closed = true
	for _, o := range v.open {
		if o.users == 0 {
			v.drop(o)
		}
	}
	return nil
}

// Manifest returns the newest snapshot's encoded manifest, which is what reading its Opened
// returns, or nil if there is none. The snapshot's pages can then be pulled for a while.
func (s *RaftStore) Manifest() ([]byte, error) {
	o, err := s.serving.acquire(0, 0)
	if err != nil || o == nil {
		return nil, err
	}
	defer o.release()
	if o.borrowed {
		return nil, nil
	}
	return o.encoded(), nil
}

// ServePages sends pages of the snapshot with this index and term to a member that is staging it.
// wants is the encoded list of the pages that it asks for. They come from that snapshot if it is
// still open here. Otherwise the newest snapshot supplies those that have not changed since.
//
// The answer has one item for each requested page. If a page is not here, or is damaged on disk,
// its item says that it is missing. No item is split between two calls of send, which must not keep
// the slice.
func (s *RaftStore) ServePages(ctx context.Context, index, term uint64, wants []byte, send func(items []byte) error) error {
	asked, format, err := decodeWants(wants)
	if err != nil {
		return err
	}
	from, err := s.serving.acquire(index, term)
	if err != nil {
		return err
	}
	defer from.release()
	if from != nil {
		from.pulled.Store(true)
	}
	var out chunk
	c, buf := new(codec), make([]byte, page.Size)
	for place, w := range asked {
		if err := ctx.Err(); err != nil {
			return context.Cause(ctx)
		}
		if out.empty() {
			out.begin(place)
		}
		if err := s.answer(&out, from, w, format, c, buf); err != nil {
			return err
		}
		if len(out.b) >= chunkBytes || place == len(asked)-1 {
			if err := send(out.b); err != nil {
				return err
			}
			out.b = out.b[:0]
		}
	}
	return nil
}

// answer adds the item for one want, in a form that a member that asks in this format can read.
func (s *RaftStore) answer(out *chunk, from *served, w want, format fileFormat, c *codec, buf []byte) error {
	if from == nil {
		out.missing()
		return nil
	}
	at, ok := from.find(w.id)
	if !ok || from.pages[at].index != w.index {
		out.missing()
		return nil
	}
	known := s.Store.lenient && from.bad(at) // a member in repair is asked again and again
	var blocks stored
	var err error
	ref := from.pages[at]
	asStored := format == compressed && from.openPacks[ref.pack].format == compressed && w.held == 0
	if asStored && !from.bad(at) {
		// Unpacking would be most of the work here, and the receiver checks the page anyway.
		blocks, err = from.openPacks.readBlocks(c, w.id, ref)
	} else {
		blocks, err = from.openPacks.readStored(c, w.id, ref, buf)
	}
	if err != nil {
		if !vfs.IsDamage(err) {
			return err // the asking member must not conclude that this one lacks the page
		}
		if !known {
			s.damaged(err)
		}
		out.missing()
		return nil
	}
	if format == plain {
		blocks = stored{}
	}
	out.page(buf, blocks, from.recordSize(w.id.Table), w.held)
	return nil
}

// damaged reports damage found on this member's disk. The damaged page is not served.
func (s *RaftStore) damaged(err error) {
	d, ok := errors.AsType[*DamagedError](err)
	if !ok {
		return
	}
	s.Logger.Error("a page of the newest snapshot is damaged on this disk; the page is not used, and the next snapshot will rewrite it",
		"error", err)
	if s.Damaged != nil {
		s.Damaged(d)
	}
}
