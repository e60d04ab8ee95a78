package snapshots

import (
	"bytes"
	"sync"

	"github.com/ballastdb/ballast/fsm/page"
)

// Opened is a snapshot opened for raft. Walk returns its pages and Meta the owner's meta. Reading
// it returns the manifest, which another member needs first. While it is open, and for some time
// after it was read, other members can pull its pages.
type Opened struct {
	*served
	meta []byte
	// Created at the first read, so an Opened that waits for its turn costs nothing.
	reader *bytes.Reader
	closed sync.Once
}

// Meta returns the owner's meta.
func (o *Opened) Meta() []byte { return o.meta }

// Read implements io.Reader.
func (o *Opened) Read(b []byte) (int, error) {
	if o.reader == nil {
		o.reader = bytes.NewReader(o.encoded())
	}
	return o.reader.Read(b)
}

// Walk reads and checks every page in order: see Snapshot.Walk.
func (o *Opened) Walk(yield func(page.Page) error) error { return o.served.Walk(yield) }

// Close implements io.Closer.
func (o *Opened) Close() error {
	o.closed.Do(o.release)
	return nil
}

// opened turns a snapshot into an Opened. It takes over the snapshot, even if it fails.
func (s *RaftStore) opened(sn *Snapshot, meta []byte) (*Opened, error) {
	v, err := s.serving.adopt(sn)
	if err != nil {
		return nil, err
	}
	return &Opened{served: v, meta: meta}, nil
}
