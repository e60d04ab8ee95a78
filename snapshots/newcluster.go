package snapshots

import (
	"errors"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm/page"
)

// errNotEmpty: the store already has a snapshot, but a new cluster needs an empty one.
var errNotEmpty = errors.New("snapshots: a snapshot already exists, but a new cluster needs an empty store")

// Begin starts writing the imported snapshot to a store without snapshots. Pass every page to the
// Writer, then call Found.
func (i *Import) Begin(s *Store) (*Writer, error) {
	if index, _ := s.At(); index != 0 {
		return nil, errNotEmpty
	}
	return s.begin(i.Index, i.Term, i.format, &s.writing)
}

// Found commits the snapshot as that of a new cluster with a single member. Index, term and state
// stay the same, but the members of the original cluster are left out.
func (i *Import) Found(w *Writer, only raft.Server) error {
	return w.Found(i.Digest, i.meta.owner, only)
}

// Found commits a snapshot as the first of a new cluster with a single member.
func (w *Writer) Found(digest page.Digest, ownerMeta []byte, only raft.Server) error {
	meta := raftMeta{
		version: raft.SnapshotVersionMax, owner: ownerMeta,
		configuration: raft.Configuration{Servers: []raft.Server{only}}, configurationIndex: 1,
	}
	return w.Commit(digest, meta.encode())
}
