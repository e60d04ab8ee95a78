package snapshots

import (
	"context"
	"errors"
	"runtime"
	"sync"

	"golang.org/x/sync/errgroup"
)

// Load passes the newest snapshot, with every page checked, to the state machine, as if another
// member had sent it. Raft restores it next and finds it ready. Damage shows up while it can still
// be repaired. Load does nothing if there is no snapshot. It calls alive from time to time with the
// number of loaded pages and the total, and continues to do so while indexes are rebuilt. An error
// from alive ends it.
//
// A *DamagedError means that the files are damaged. Other errors come from the state machine, which
// reports damage that it finds itself.
func (s *RaftStore) Load(alive func(done, total int) error) (err error) {
	sn, err := s.Store.Newest()
	if err != nil || sn == nil {
		return err
	}
	defer func() { err = errors.Join(err, sn.Close()) }()
	meta, err := decodeRaftMeta(sn.Manifest.Meta)
	if err != nil {
		return readError(s.Store.newestPath(), err)
	}
	r, err := s.Owner.Receive(meta.owner, sn.Digest)
	if err != nil {
		return err
	}
	if err := load(sn, r, alive); err != nil {
		return errors.Join(err, r.Abort())
	}
	return nil
}

func load(sn *Snapshot, r Receiver, alive func(done, total int) error) error {
	for _, t := range sn.tables {
		if err := r.Reserve(t.id, int(t.record), t.first, t.count); err != nil {
			return err
		}
	}
	if err := loadPages(sn, r, alive); err != nil {
		return err
	}
	return r.Commit(func() error { return alive(sn.Pages(), sn.Pages()) })
}

// loadPages reads, unpacks and checks runs of pages on all processors. Calls of alive do not
// overlap.
func loadPages(sn *Snapshot, r Receiver, alive func(done, total int) error) error {
	var mu sync.Mutex
	done := 0
	group, failed := errgroup.WithContext(context.Background())
	group.SetLimit(runtime.GOMAXPROCS(0))
	for from := 0; from < sn.Pages() && failed.Err() == nil; from += reportEvery {
		to := min(from+reportEvery, sn.Pages())
		group.Go(func() error {
			if err := sn.walk(from, to, r.Page); err != nil {
				return err
			}
			mu.Lock()
			defer mu.Unlock()
			done += to - from
			return alive(done, sn.Pages())
		})
	}
	return group.Wait()
}
