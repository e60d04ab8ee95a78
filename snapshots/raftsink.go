package snapshots

import (
	"errors"
	"fmt"

	"github.com/ballastdb/ballast/fsm/page"
)

// Sink is a raft.SnapshotSink. Through it, the state machine publishes what was prepared at a mark.
// For an install, raft writes a token to it. Nothing changes before Publish or Close.
type Sink struct {
	store       *RaftStore
	index, term uint64 // requested by raft
	meta        raftMeta
	id          string // of the published snapshot
	token       []byte // nil: none was written
	closed      bool
	err         error // result of Close
}

// ID implements raft.SnapshotSink. It returns the id of what was published.
func (s *Sink) ID() string {
	if s.id != "" {
		return s.id
	}
	return snapshotID(s.index, s.term)
}

// Publish makes the snapshot prepared for index and term the newest one. It records these instead
// of what raft asked for, which is later; the log from there on is still here. Close then returns
// the same result.
func (s *Sink) Publish(index, term uint64) error {
	if s.closed {
		return errors.Join(errIncomplete, s.err)
	}
	s.closed, s.id = true, snapshotID(index, term)
	s.err = s.publish(index, term)
	return s.err
}

func (s *Sink) publish(index, term uint64) error {
	p, err := s.store.takeReady(index, term)
	switch {
	case err != nil:
		return err
	case index > s.index:
		return fmt.Errorf("snapshots: raft has applied only up to index %d, so the snapshot of index %d cannot be published", s.index, index)
	case p.writer == nil:
		return nil
	}
	if err := p.configure(&s.meta); err != nil {
		return err
	}
	s.meta.owner = p.owner
	if err := s.store.publish(p.writer, p.digest, s.meta, p.writer.Abort); err != nil {
		return err
	}
	s.store.serving.forget(snapshotKey{index, term})
	s.store.dropOlder(index)
	return nil
}

// Write accepts the token of a staged snapshot, and nothing else.
func (s *Sink) Write(p []byte) (int, error) {
	if s.token == nil {
		if newest, _ := s.store.Store.At(); newest >= s.index {
			return 0, fmt.Errorf("snapshots: this member already has the snapshot of index %d, so the snapshot of index %d is not installed",
				newest, s.index)
		}
		if err := s.store.admit(s.index, s.term); err != nil {
			return 0, err
		}
		s.token = make([]byte, 0, tokenBytes)
	}
	if len(p) > tokenBytes-len(s.token) {
		return 0, fmt.Errorf("snapshots: expected a token of %d bytes, found more: a snapshot must be staged before raft is asked "+
			"to install it", tokenBytes)
	}
	s.token = append(s.token, p...)
	return len(p), nil
}

// admit returns an error if the snapshot must not be installed now.
func (s *RaftStore) admit(index, term uint64) error {
	if s.Admit == nil {
		return nil
	}
	return s.Admit(index, term)
}

var errIncomplete = errors.New("snapshots: the snapshot is not complete")

// Close installs the staged snapshot if its token was written. It fails if there is no token and
// nothing was published. Calling it again returns the same result.
func (s *Sink) Close() error {
	if s.closed {
		return s.err
	}
	s.closed = true
	if s.token == nil {
		s.err = errIncomplete
	} else {
		s.err = s.install()
	}
	return s.err
}

// install publishes the staged snapshot.
func (s *Sink) install() error {
	in, err := s.store.claim(s.token, s.index, s.term, s.meta.configurationIndex)
	if err != nil {
		return err
	}
	s.meta.owner = in.meta
	if err := s.store.publish(in.writer, in.digest, s.meta, in.abort); err != nil {
		return err
	}
	s.store.installed(in.area)
	return nil
}

// publish writes the manifest, which is the only commit point. If the manifest is certainly not on
// disk, it calls drop to give everything up.
func (s *RaftStore) publish(w *Writer, digest page.Digest, meta raftMeta, drop func() error) error {
	err := w.Commit(digest, meta.encode())
	if _, ok := errors.AsType[*LeftoverError](err); ok {
		s.Logger.Warn("older snapshot files were not removed, or the manifest has no spare copy; the snapshot is valid", "error", err)
		err = nil
	}
	if err == nil {
		return nil
	}
	if !s.Store.unused() {
		// It is unknown which manifest is on disk. Keep the new snapshot's files until the next
		// start has checked.
		err = fmt.Errorf("snapshots: cannot tell whether the snapshot %s was saved to disk: %w",
			snapshotID(w.manifest.Index, w.manifest.Term), err)
		s.Fatal(err)
		return err
	}
	return errors.Join(err, drop())
}

// Cancel implements raft.SnapshotSink. It gives the snapshot up, but what is staged stays. It is
// harmless after Close.
func (s *Sink) Cancel() error {
	if s.closed {
		return nil
	}
	s.closed, s.err = true, errIncomplete
	return nil
}
