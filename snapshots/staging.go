package snapshots

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/snapshots/pull"
)

const (
	// reportEvery is the number of compared pages, or steps of building, between two reports.
	reportEvery = 256
	// maxWaste is how many useless bytes the staging area may have, in addition to as many as are
	// useful.
	maxWaste = 16 << 20
)

// staging is the state of one call of Stage.
type staging struct {
	store    *RaftStore
	ctx      context.Context
	from     pull.Puller
	report   func(pull.Progress)
	progress pull.Progress
	steps    int
	// The received manifest. For pages that are already here, it is changed to their place on this
	// disk.
	theirs   *Manifest
	receiver Receiver
	writer   *Writer
	area     *area
	used     bool   // the snapshot uses a page in area
	onDisk   bool   // no state is built, so every page will be read from the disk: see stageOnDisk
	meta     []byte // the owner's meta
	began    time.Time
	buf      []byte // current page
	spare    []byte
	codec    codec

	wants []pending
	again []pending // wants that the current source must answer in another form
	trust map[raft.ServerID]*sourceRecord
	fault error // failure of this member itself, which no other source can solve
	lost  bool  // the contents of the staging area are unknown
}

// pending is a page that must be pulled.
type pending struct {
	place int
	id    page.ID
	size  int    // size of its records
	held  uint64 // index of the version that is here; 0: none
	area  bool   // that version is in the staging area, not in the current state
}

// stage prepares everything but the manifest.
func (s *RaftStore) stage(ctx context.Context, theirs *Manifest, from pull.Puller, report func(pull.Progress)) (*install, error) {
	g, err := s.newStaging(ctx, theirs, from, report)
	if err != nil {
		return nil, err
	}
	if err = g.run(); err != nil {
		return nil, errors.Join(err, g.release())
	}
	g.logStaged()
	in := &install{writer: g.writer, receiver: g.receiver, meta: g.meta, digest: theirs.Digest}
	if g.used {
		in.area = g.area
	}
	return in, nil
}

// newStaging opens the staging area, the owner's receiver and a writer.
func (s *RaftStore) newStaging(ctx context.Context, theirs *Manifest, from pull.Puller, report func(pull.Progress)) (*staging, error) {
	meta, err := decodeRaftMeta(theirs.Meta)
	if err != nil {
		return nil, err
	}
	g := &staging{
		store: s, ctx: ctx, from: from, report: report, theirs: theirs, buf: make([]byte, page.Size), spare: make([]byte, page.Size),
		trust: map[raft.ServerID]*sourceRecord{}, meta: meta.owner, began: time.Now(),
		progress: pull.Progress{PagesTotal: uint64(theirs.Pages()), BytesManifest: uint64(theirs.encodedBytes()), ByTable: map[uint8]uint64{}},
	}
	if g.area, err = s.areaFor(theirs); err != nil {
		return nil, err
	}
	if g.receiver, err = s.Owner.Receive(meta.owner, theirs.Digest); err != nil {
		return nil, err
	}
	if g.writer, err = s.Store.beginStaged(theirs); err != nil {
		return nil, errors.Join(err, g.receiver.Abort())
	}
	return g, nil
}

func (g *staging) logStaged() {
	g.store.Logger.Info("another member's snapshot is staged", "index", g.theirs.Index, "term", g.theirs.Term, "pages", g.progress.PagesTotal,
		"reused", g.progress.PagesReused, "bytes_from_leader", g.progress.BytesFromLeader, "bytes_from_others", g.progress.BytesFromOthers,
		"bytes_by_table", g.progress.ByTable, "took", time.Since(g.began))
}

// collect finds or fetches every page, and passes it to the receiver.
func (g *staging) collect() error {
	if err := g.compare(); err != nil {
		return err
	}
	return g.pull()
}

// run runs all steps of the staging.
func (g *staging) run() error {
	if err := g.collect(); err != nil {
		return err
	}
	g.progress.Phase, g.progress.Source = pull.PhaseBuilding, ""
	if err := g.receiver.Commit(g.alive); err != nil {
		return fmt.Errorf("snapshots: the received state of index %d, term %d could not be loaded: %w", g.theirs.Index, g.theirs.Term, err)
	}
	if err := g.alive(); err != nil {
		return err
	}
	return g.prepare()
}

// prepare makes everything but the manifest durable.
func (g *staging) prepare() error {
	w := g.writer
	w.manifest.tables, w.manifest.pages = g.theirs.tables, g.theirs.pages
	if g.used {
		if err := g.area.save(); err != nil {
			return g.broken(err)
		}
		w.pack, w.number, w.staged = g.area.pack, g.area.number, true
	}
	if err := w.Prepare(); err != nil {
		return g.broken(err)
	}
	return nil
}

// alive reports progress from time to time. It returns an error if the caller has stopped waiting.
func (g *staging) alive() error {
	if g.steps++; g.steps%reportEvery == 0 {
		g.reportProgress()
	}
	return context.Cause(g.ctx)
}

func (g *staging) reportProgress() {
	p := g.progress
	p.ByTable = make(map[uint8]uint64, len(g.progress.ByTable))
	maps.Copy(p.ByTable, g.progress.ByTable)
	g.report(p)
}

// broken records that the contents of the staging area are unknown.
func (g *staging) broken(err error) error {
	g.fault, g.lost = fmt.Errorf("snapshots: the staging area cannot be written: %w", err), true
	return g.fault
}

// release ends a staging that raft will not install. It keeps the staging area and makes it
// durable, unless the area can no longer be trusted.
func (g *staging) release() error {
	err := errors.Join(g.writer.Abort(), g.receiver.Abort())
	if !g.lost {
		if saveErr := g.area.save(); saveErr != nil {
			err = errors.Join(err, g.broken(saveErr))
		}
	}
	if !g.lost {
		return err
	}
	g.store.mu.Lock()
	g.store.area = nil
	g.store.mu.Unlock()
	return errors.Join(err, g.area.discard())
}

// areaFor returns the staging area: the one from this run or an earlier one, or a new one. If the
// area has too much that this snapshot cannot use, or another format, the useful part is copied to
// a new one.
func (s *RaftStore) areaFor(m *Manifest) (*area, error) {
	s.mu.Lock()
	a := s.area
	s.mu.Unlock()
	var err error
	if a == nil {
		if a, err = s.Store.leftArea(); err != nil {
			s.Logger.Warn("the snapshot pages that were staged earlier cannot be used, so they will be fetched again", "error", err)
			a = nil
		}
	}
	if a == nil {
		a, err = s.Store.newArea(m.format)
	} else if waste, useful := a.waste(m); waste > useful+maxWaste || a.format != m.format {
		a, err = s.moved(a, m)
	}
	if err != nil {
		a = nil
	}
	s.mu.Lock()
	s.area = a
	s.mu.Unlock()
	return a, err
}

// moved copies the useful part of an area to a new one, and discards the old one.
func (s *RaftStore) moved(from *area, m *Manifest) (*area, error) {
	to, err := s.Store.newArea(m.format)
	if err != nil {
		return nil, errors.Join(err, from.discard())
	}
	if err := from.moveTo(to, m); err != nil {
		return nil, errors.Join(err, to.discard(), from.discard())
	}
	return to, from.discard()
}
