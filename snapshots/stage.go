package snapshots

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/guard"
	"github.com/ballastdb/ballast/snapshots/pull"
)

// A token stands for a staged snapshot. It is all that raft reads during an install.
//
//	| magic 8 | random 16 |
const (
	tokenMagic = "BLSTTOKN"
	tokenBytes = 24
)

func newToken() []byte {
	token := append(make([]byte, 0, tokenBytes), tokenMagic...)
	token = token[:tokenBytes]
	_, _ = rand.Read(token[len(tokenMagic):]) // documented never to fail
	return token
}

// staged is another member's snapshot, complete except for its manifest.
type staged struct {
	install *install
	token   []byte
	theirs  *Manifest // the manifest as it was offered
}

// Guards against mixing up snapshots that are received.
const (
	guardWrongLeader guard.Name = "wrong-leader"
	guardOneStaging  guard.Name = "one-staging"
)

// is reports whether the staged snapshot is the one that another member offers. Index and term are
// not enough: the leader that offered the staged one may have stopped because its state was wrong.
// So the digest and the meta are compared too.
func (s *staged) is(m *Manifest) bool {
	t := s.theirs
	sameContent := m.Digest == t.Digest && bytes.Equal(m.Meta, t.Meta)
	return m.Index == t.Index && m.Term == t.Term && (sameContent || !guard.On(guardWrongLeader))
}

// Stage receives another member's snapshot. manifest is what reading its Opened returns. Stage
// compares it with the state in memory, the newest snapshot here, and what earlier calls have left
// in the staging area. It pulls what differs, verifies everything, and makes everything but the
// manifest durable. Meanwhile this member keeps serving and taking its own snapshots. Raft then
// gets the token instead of the stream, and the sink that receives the token writes the manifest.
//
// Only one snapshot can be staged at a time; otherwise Stage fails with ErrBusy. A staged snapshot
// stays until it is installed, another one is staged, this member's own snapshot passes it, or
// Close is called. If the same snapshot is offered again, Stage returns its token.
//
// If MustReload says so, Stage only puts the pages on disk, and returns a *pull.ReloadError.
//
// After an error, pages that were pulled stay in the staging area and are not requested again.
// Stage calls progress often, from one goroutine.
func (s *RaftStore) Stage(
	ctx context.Context, r *raft.InstallSnapshotRequest, manifest io.Reader, from pull.Puller, progress func(pull.Progress),
) (token []byte, err error) {
	if err := s.beginStaging(); err != nil {
		return nil, err
	}
	var ready *staged
	defer func() { s.endStaging(ready) }()
	if err := s.offered(r); err != nil {
		return nil, err
	}
	theirs, err := readManifest(r, manifest)
	if err != nil {
		return nil, err
	}
	if token, err := s.again(theirs); err != nil || token != nil {
		return token, err
	}
	if reload, err := s.MustReload(uint64(theirs.Pages())); err != nil {
		return nil, err
	} else if reload {
		return nil, s.stageOnDisk(ctx, theirs, from, progress)
	}
	in, err := s.stage(ctx, theirs, from, progress)
	if err != nil {
		return nil, err
	}
	in.configuration = r.ConfigurationIndex
	ready = &staged{install: in, token: newToken(), theirs: theirs}
	return ready.token, nil
}

// readManifest reads the manifest of the snapshot that raft announces.
func readManifest(r *raft.InstallSnapshotRequest, from io.Reader) (*Manifest, error) {
	bad := func(reason error) error {
		return fmt.Errorf("snapshots: the manifest received for index %d, term %d is invalid: %w", r.LastLogIndex, r.LastLogTerm, reason)
	}
	b, err := io.ReadAll(io.LimitReader(from, maxManifestSize+1))
	if err != nil {
		return nil, fmt.Errorf("snapshots: cannot read the manifest of index %d, term %d: %w", r.LastLogIndex, r.LastLogTerm, err)
	}
	if len(b) > maxManifestSize {
		return nil, bad(errMeaning)
	}
	m, err := decode(b)
	if err != nil {
		return nil, bad(err)
	}
	if m.Index != r.LastLogIndex || m.Term != r.LastLogTerm {
		return nil, bad(fmt.Errorf("the manifest belongs to index %d, term %d", m.Index, m.Term))
	}
	meta, err := decodeRaftMeta(m.Meta)
	if err != nil {
		return nil, bad(err)
	}
	if meta.configurationIndex != r.ConfigurationIndex {
		return nil, bad(fmt.Errorf("the manifest's Raft configuration is at index %d, want index %d",
			meta.configurationIndex, r.ConfigurationIndex))
	}
	return m, nil
}

// offered refuses a snapshot early that could not be installed later.
func (s *RaftStore) offered(r *raft.InstallSnapshotRequest) error {
	if newest, err := s.newest(); err != nil {
		return err
	} else if newest != nil && newest.Index >= r.LastLogIndex {
		return fmt.Errorf("snapshots: index %d of term %d is not newer than the newest snapshot, index %d of term %d",
			r.LastLogIndex, r.LastLogTerm, newest.Index, newest.Term)
	}
	return nil
}

// beginStaging reserves staging for the caller.
func (s *RaftStore) beginStaging() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.closed:
		return errClosed
	case s.staging && guard.On(guardOneStaging):
		return ErrBusy
	}
	s.staging = true
	return nil
}

// again returns the token of the staged snapshot if another member offers the same one. Otherwise
// it drops what is staged.
func (s *RaftStore) again(theirs *Manifest) (token []byte, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.staged == nil {
		return nil, nil
	}
	if s.staged.is(theirs) {
		return bytes.Clone(s.staged.token), nil
	}
	s.Logger.Info("what was staged is dropped for another snapshot", "index", s.staged.theirs.Index, "offered", theirs.Index)
	return nil, s.dropStaged()
}

// endStaging stores the completed snapshot. nil: it keeps what was staged before, if anything.
func (s *RaftStore) endStaging(ready *staged) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.staging = false
	if ready != nil {
		s.staged = ready
	}
}

// dropStaged drops the staged snapshot, but keeps its pages in the staging area. The caller holds
// mu.
func (s *RaftStore) dropStaged() error {
	if s.staged == nil {
		return nil
	}
	in := s.staged.install
	s.staged = nil
	return in.abort()
}

// dropOlder drops what this member's own snapshot of index has made useless: a staged snapshot, and
// the staging area, if it has nothing newer. That includes the area of an earlier run, because a
// member that caught up from the log may never stage again.
func (s *RaftStore) dropOlder(index uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var errs []error
	if s.staged != nil && s.staged.install.writer.manifest.Index <= index {
		errs = append(errs, s.dropStaged())
	}
	if !s.staging && s.staged == nil && !s.closed {
		errs = append(errs, s.dropOlderArea(index))
	}
	if err := errors.Join(errs...); err != nil {
		s.Logger.Warn("cannot discard an outdated staged snapshot; the next start removes it", "error", err)
	}
}

// dropOlderArea removes the staging area if it has nothing newer than index. The caller holds mu,
// and no Stage is running.
func (s *RaftStore) dropOlderArea(index uint64) (err error) {
	if s.area == nil {
		if s.area, err = s.Store.leftArea(); err != nil {
			s.area = nil
			return err
		}
	}
	a := s.area
	if a == nil || a.newest() > index {
		return nil
	}
	s.area = nil
	return a.discard()
}

// Receiving reports whether pages of another member's snapshot are being staged, or wait in the
// staging area. Such a snapshot may build on packs that the newest one does not use.
func (s *RaftStore) Receiving() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.staging || s.staged != nil || s.area != nil
}

// claim returns the staged snapshot to the holder of its token.
func (s *RaftStore) claim(token []byte, index, term, configuration uint64) (*install, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.staged == nil || !bytes.Equal(s.staged.token, token) || !s.staged.install.announced(index, term, configuration) {
		return nil, fmt.Errorf("snapshots: no staged snapshot of index %d, term %d matches the given token (%d bytes)",
			index, term, len(token))
	}
	in := s.staged.install
	s.staged = nil
	return in, nil
}

// installed releases the staging area, whose pack has become part of the newest snapshot.
func (s *RaftStore) installed(a *area) {
	if a == nil {
		return
	}
	s.mu.Lock()
	if s.area == a {
		s.area = nil
	}
	s.mu.Unlock()
	if err := a.forget(); err != nil {
		s.Logger.Warn("the staging area's list of pages could not be removed; the next start removes it", "error", err)
	}
}

var errClosed = errors.New("snapshots: the snapshot store is closed")

// Close drops what is staged, but keeps the pages in the staging area for the next start. Later
// calls of Stage fail. Stage must have returned. The Store stays open.
func (s *RaftStore) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	err := errors.Join(s.dropStaged(), s.serving.close())
	if s.area != nil {
		err = errors.Join(err, s.area.save(), s.area.close())
		s.area = nil
	}
	return err
}
