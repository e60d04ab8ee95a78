package fsm

import (
	"errors"
	"fmt"

	"github.com/ballastdb/ballast/fsm/page"
)

// Errors of a Receiver.
var (
	// ErrReceiving: another snapshot is being received or waiting to be restored.
	ErrReceiving = errors.New("another snapshot is being received or is waiting to be restored")
	// ErrOvertaken: the log went past the snapshot while it was being received. What was received
	// is of no use here.
	ErrOvertaken = errors.New("this member has already applied the log past the snapshot that it is receiving")
)

// Receiver builds the state of another member's snapshot in memory, next to the current state, and
// reuses the current pages that are the same. Nothing that is served changes until Restore. The
// snapshot does not contain the journal, so its missing entries are fetched later. For one
// goroutine, except that several may call Page at once.
//
// Pages are shared, not copied. This is safe because the snapshot is at an index M that this member
// has not passed. A page with the same index here and there is final up to M, so nothing writes to
// it before then. An entry after M may write to it. Before such an entry is applied, the Receiver
// counts as overtaken, and what it built is dropped. Pages that may be shared are only read under
// the state machine's lock, a few at a time.
type Receiver struct {
	f       *FSM
	header  snapshotHeader
	present *state // current state, with which pages are shared

	// Guarded by f.mu.
	next      *state
	ready     bool // complete and verified, so Restore may take it
	overtaken bool
}

// Receive starts receiving a snapshot with this meta and this digest of its pages. The snapshot may
// be at the same index as the state here: raft's own index is then higher because of entries that
// are not commands. Only one snapshot can be received at a time; otherwise it fails with
// ErrReceiving.
func (f *FSM) Receive(meta []byte, digest page.Digest) (*Receiver, error) {
	header, err := decodeSnapshotHeader(meta)
	if err != nil {
		return nil, err
	}
	if err := header.applicable(); err != nil {
		return nil, err
	}
	if header.digest != digest {
		return nil, corruptSnapshot("the expected digest is %v, but its header says %v", digest, header.digest)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if header.index < f.index {
		return nil, fmt.Errorf("%w: the snapshot is at index %d, but the state is already at index %d", ErrOrder, header.index, f.index)
	}
	if f.receiver != nil {
		return nil, ErrReceiving
	}
	f.receiver = &Receiver{f: f, header: header, present: f.state, next: newState()}
	return f.receiver, nil
}

// overtake drops a snapshot that is being received, or is waiting, if its index is lower than the
// one about to be applied. The caller holds mu.
func (f *FSM) overtake(index uint64) {
	if r := f.receiver; r != nil && index > r.header.index {
		r.overtaken, r.next, f.receiver = true, nil, nil
	}
}

// usable returns nil if the snapshot can still be installed. The caller holds f.mu.
func (r *Receiver) usable() error {
	switch {
	case r.overtaken:
		return ErrOvertaken
	case r.f.receiver != r:
		return ErrReplaced
	case r.f.state != r.present:
		return ErrReplaced
	}
	return r.f.halted()
}

// Reserve makes room for the pages of a table: see page.Space.Reserve.
func (r *Receiver) Reserve(table uint8, recordSize int, first, count uint64) error {
	r.f.mu.RLock()
	defer r.f.mu.RUnlock()
	if err := r.usable(); err != nil {
		return err
	}
	return r.next.space().Reserve(table, recordSize, first, count)
}

// Held copies the current version of a page into buf, which has page.Size bytes, and returns the
// page's index, or 0 if there is none.
func (r *Receiver) Held(id page.ID, buf []byte) (index uint64) {
	r.f.mu.RLock()
	defer r.f.mu.RUnlock()
	p, ok := r.present.space().Peek(id)
	if !ok || r.usable() != nil {
		return 0
	}
	copy(buf, p.Data)
	return p.Index
}

// Share reuses the page of the current state if it has this index and checksum, and copies it into
// buf. damaged means that the index matches but the bytes differ, so the page was damaged in
// memory.
func (r *Receiver) Share(id page.ID, index, checksum uint64, buf []byte) (shared, damaged bool, err error) {
	r.f.mu.RLock()
	defer r.f.mu.RUnlock()
	if err := r.usable(); err != nil {
		return false, false, err
	}
	from := r.present.space()
	p, ok := from.Peek(id)
	if !ok || p.Index != index {
		return false, false, nil
	}
	if page.Checksum(id, p.Data) != checksum {
		return false, true, nil
	}
	copy(buf, p.Data)
	return true, false, r.next.space().Share(from, id)
}

// Page adds a page that the current state does not have. Its checksum has been verified.
func (r *Receiver) Page(p page.Page) error {
	r.f.mu.RLock()
	defer r.f.mu.RUnlock()
	if err := r.usable(); err != nil {
		return err
	}
	return r.next.space().Put(p)
}

// Commit reads and verifies the whole state, and syncs the part of the journal that is here. After
// that, the caller may make the snapshot durable, and Restore finds both. It calls alive from time
// to time, in one goroutine at a time. Its error ends the work.
func (r *Receiver) Commit(alive func() error) error {
	f := r.f
	f.mu.RLock()
	err := r.usable()
	if err == nil {
		c := crew{size: f.crewSize(), alive: alive, access: f.mu.RLocker(), usable: r.usable}
		err = r.next.complete(&r.header, c.do)
	}
	f.mu.RUnlock()
	if err == nil {
		err = f.syncJournal()
	}
	if err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	r.ready = true
	return r.usable()
}

// Abort drops what was received. After Commit, call it only if the snapshot is certainly not on
// disk.
func (r *Receiver) Abort() error {
	r.f.mu.Lock()
	defer r.f.mu.Unlock()
	if r.f.receiver == r {
		r.f.receiver = nil
	}
	r.next = nil
	return nil
}

// takeReceived returns the received state with exactly this header, or nil if there is none.
func (f *FSM) takeReceived(header *snapshotHeader) *state {
	f.mu.Lock()
	defer f.mu.Unlock()
	r := f.receiver
	if r == nil || !r.ready || r.header != *header || r.present != f.state {
		return nil
	}
	f.receiver = nil
	next := r.next
	r.next = nil
	return next
}
