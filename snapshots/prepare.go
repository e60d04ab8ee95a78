package snapshots

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/internal/guard"
)

// Prepared is a snapshot that is written before raft is asked for one. Everything but the manifest
// is made durable first. Then raft is asked for a snapshot, and its Sink publishes this one.
// Prepared is a sink for the state machine's pages.
type Prepared struct {
	store  *RaftStore
	writer *Writer // nil: the newest snapshot is identical
	index  uint64
	term   uint64
	digest page.Digest
	owner  []byte
	// configuration at index, and the configuration's own index. 0: the newest snapshot's
	// configuration still applies.
	configuration      raft.Configuration
	configurationIndex uint64
}

// preparing is the part of a RaftStore for a snapshot that is being prepared.
type preparing struct {
	mu    sync.Mutex
	ready *Prepared // sealed but not published; nil: none
}

// Prepare starts the snapshot of the state at index and term. Pass it the pages, then call Seal.
// Call Drop after raft has been asked, or to give the snapshot up. Only one can be prepared at a
// time; otherwise Prepare fails with ErrBusy. If the newest snapshot is identical and undamaged,
// nothing is written. If the newest snapshot is damaged, Prepare first reads all of it. Prepare
// calls ended between pages, whose error stops the writing.
func (s *RaftStore) Prepare(index, term uint64, clusterVersion uint32, ended func() error) (*Prepared, error) {
	p := &Prepared{store: s, index: index, term: term}
	if s.Store.DamagedIndex() > 0 {
		if err := s.findAllDamage(ended); err != nil {
			return nil, err
		}
	} else if at, its := s.Store.At(); at == index && its == term && index > 0 && guard.On(guardShouldSnapshot) {
		return p, nil
	}
	return s.prepare(p, clusterVersion, ended)
}

// PrepareWhole does the same as Prepare, but always writes all pages. Once the snapshot is
// published, and readers of older ones have ended, no pack has an older version of any page.
func (s *RaftStore) PrepareWhole(index, term uint64, clusterVersion uint32, ended func() error) (*Prepared, error) {
	p, err := s.prepare(&Prepared{store: s, index: index, term: term}, clusterVersion, ended)
	if err != nil {
		return nil, err
	}
	if err := p.writer.writeWhole(); err != nil {
		return nil, errors.Join(err, p.Drop())
	}
	return p, nil
}

func (s *RaftStore) prepare(p *Prepared, clusterVersion uint32, ended func() error) (*Prepared, error) {
	w, err := s.Store.Begin(p.index, p.term, clusterVersion)
	if err != nil {
		return nil, err
	}
	w.ended, w.pace = ended, s.Pace
	w.room = s.Room
	p.writer = w
	return p, nil
}

// findAllDamage scrubs the newest snapshot in one go, so that the next snapshot reuses no damaged
// page. Damage seldom hits a single page, and each later finding would cost all members another
// snapshot. The only error is that of ended.
func (s *RaftStore) findAllDamage(ended func() error) error {
	scrub := s.Store.Scrub()
	for more := true; more; {
		if ended != nil {
			if err := ended(); err != nil {
				return err
			}
		}
		var bytes int
		// The packs remember their damage. Any other error ends the pass, and must not prevent the
		// repair of the damage that is known.
		bytes, more, _ = scrub.Next(context.Background())
		if s.Pace != nil {
			s.Pace(bytes)
		}
	}
	return nil
}

// Configured sets the newest configuration at the snapshot's index, and the configuration's own
// index. 0: there is none since the newest snapshot.
func (p *Prepared) Configured(c raft.Configuration, index uint64) {
	p.configuration, p.configurationIndex = c, index
}

// Changed reports whether a page with this index must come with its data.
func (p *Prepared) Changed(id page.ID, index uint64) bool {
	return p.writer != nil && p.writer.Changed(id, index)
}

// Page adds a page, in order of table and number. If Data is nil, the page has not changed.
func (p *Prepared) Page(q page.Page) error {
	if p.writer == nil {
		return nil
	}
	return p.writer.Page(q)
}

// Finish receives the digest of all pages and the owner's meta.
func (p *Prepared) Finish(digest page.Digest, meta []byte) error {
	p.digest, p.owner = digest, append([]byte(nil), meta...)
	return nil
}

// Seal makes the pages durable. After that, a Sink may publish the snapshot.
func (p *Prepared) Seal() error {
	if p.owner == nil {
		return errIncomplete
	}
	if p.writer != nil {
		err := p.writer.Prepare()
		if _, damaged := errors.AsType[*DamagedError](err); damaged { // in a page that had to be moved
			p.store.Store.NoteDamage()
		}
		if err != nil {
			return err
		}
	}
	p.store.preparing.mu.Lock()
	defer p.store.preparing.mu.Unlock()
	p.store.preparing.ready = p
	return nil
}

// Written returns how many bytes Page and Seal have written.
func (p *Prepared) Written() uint64 {
	if p.writer == nil {
		return 0
	}
	return p.writer.written
}

// Drop gives the snapshot up if it was not published. Calling it again is harmless.
func (p *Prepared) Drop() error {
	p.store.preparing.mu.Lock()
	if p.store.preparing.ready == p {
		p.store.preparing.ready = nil
	}
	p.store.preparing.mu.Unlock()
	if p.writer == nil {
		return nil
	}
	return p.writer.Abort()
}

// takeReady returns the snapshot prepared for index and term.
func (s *RaftStore) takeReady(index, term uint64) (*Prepared, error) {
	s.preparing.mu.Lock()
	defer s.preparing.mu.Unlock()
	p := s.preparing.ready
	if p == nil || p.index != index || p.term != term {
		return nil, fmt.Errorf("snapshots: cannot publish the snapshot of index %d, term %d, because it was not prepared", index, term)
	}
	return p, nil
}

// errPastMark: the configuration is newer than the snapshot's state.
var errPastMark = errors.New("snapshots: the Raft configuration is newer than the mark, and the previous configuration is not known")

// configure sets the configuration in m to that at the mark. Raft knows only the newest one, which
// may be from after the mark. Recorded with the older state, it would go back when the log is
// replayed.
func (p *Prepared) configure(m *raftMeta) error {
	if m.configurationIndex <= p.index || !guard.On(guardConfiguration) {
		return nil
	}
	past := m.configurationIndex
	m.configuration, m.configurationIndex = p.configuration, p.configurationIndex
	newest, err := p.store.newest()
	if err != nil {
		return err
	}
	// It may have come from another member, with a newer configuration than was applied here.
	if newest != nil {
		before, err := decodeRaftMeta(newest.Meta)
		if err != nil {
			return err
		}
		if before.configurationIndex > m.configurationIndex {
			m.configuration, m.configurationIndex = before.configuration, before.configurationIndex
		}
	}
	if m.configurationIndex == 0 || m.configurationIndex > p.index {
		return fmt.Errorf("%w: the configuration is at index %d, and the mark is at index %d", errPastMark, past, p.index)
	}
	return nil
}
