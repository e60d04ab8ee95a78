package snapshots

import (
	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/internal/vfs"
	"github.com/ballastdb/ballast/snapshots/pull"
)

// compare finds out, page by page, what is already here, and collects what is not. It looks in the
// state in memory, whose pages the next state can share, then in the staging area, and then in the
// newest snapshot. A page that is only in memory is also written to the staging area, because the
// snapshot must not depend on memory.
func (g *staging) compare() error {
	g.progress.Phase = pull.PhaseComparing
	for _, t := range g.theirs.tables {
		if err := g.receiver.Reserve(t.id, int(t.record), t.first, t.count); err != nil {
			return err
		}
	}
	return g.theirs.each(func(i int, t *tableRef, id page.ID) error {
		if err := g.alive(); err != nil {
			return err
		}
		if err := g.comparePage(i, t, id); err != nil {
			return err
		}
		return g.keepTrack()
	})
}

func (g *staging) comparePage(i int, t *tableRef, id page.ID) error {
	ref := &g.theirs.pages[i]
	shared, damaged, err := g.receiver.Share(id, ref.index, ref.checksum, g.buf)
	if err != nil {
		return err
	}
	if damaged {
		g.store.Logger.Error("a page in memory is damaged; a copy from disk or from another member will replace it",
			"table", id.Table, "page", id.Number, "index", ref.index)
	}
	p := page.Page{ID: id, Index: ref.index, RecordSize: int(t.record), Data: g.buf}
	here, held, err := g.find(id, *ref, shared)
	switch {
	case err != nil:
		return err
	case !shared && !held:
		return g.want(i, t, id, damaged)
	case !shared:
		if err := g.receiver.Page(p); err != nil {
			return err
		}
	case !held:
		if here, err = g.keep(p, ref.checksum, stored{}); err != nil {
			return err
		}
	}
	*ref = here
	g.progress.PagesDone++
	g.progress.PagesReused++
	return nil
}

// find looks for exactly this page on disk, and returns its place. It reads the page into buf
// unless it is shared. If the state in memory is about to be freed, it checks shared pages too.
func (g *staging) find(id page.ID, ref pageRef, shared bool) (pageRef, bool, error) {
	buf := g.buf
	if shared {
		buf = g.spare
	}
	if a, ok := g.area.pages[id]; ok && a.index == ref.index && a.checksum == ref.checksum {
		here, good, err := g.area.get(id, buf)
		if err != nil {
			return here, false, g.broken(err)
		}
		if good {
			g.used = true
			return here.in(g.writer.place), true, nil
		}
	}
	here, ok := g.writer.has(id, ref)
	if !ok {
		return ref, false, nil
	}
	packs := g.writer.base.openPacks
	suspect := packs.damaged(here)
	if shared && !g.onDisk {
		return here, !suspect, nil
	}
	blocks, err := packs.readStored(&g.codec, id, here, buf)
	switch {
	case err == nil && suspect: // the page is good, but the next snapshot must not depend on its pack
		here, err = g.keep(page.Page{ID: id, Index: ref.index, RecordSize: g.theirs.recordSize(id.Table), Data: buf}, ref.checksum, blocks)
	case vfs.IsDamage(err):
		if !suspect {
			g.store.damaged(err)
		}
		return ref, false, nil
	}
	return here, err == nil, err
}

// want records that a page must be pulled, and which older version of it is here.
func (g *staging) want(i int, t *tableRef, id page.ID, damaged bool) error {
	p := pending{place: i, id: id, size: int(t.record)}
	index := g.theirs.pages[i].index
	if p.size > 0 && !damaged {
		if held := g.receiver.Held(id, g.buf); held < index {
			p.held = held
		}
		if a, ok := g.area.pages[id]; ok && a.index > p.held && a.index < index {
			p.held, p.area = a.index, true
		}
	}
	g.wants = append(g.wants, p)
	return nil
}

// keep writes a page to the staging area. If it arrived as one block, it is not compressed again.
// The block under a patch is never kept: it is an older version of the page, and may have a value
// that this member has already erased.
func (g *staging) keep(p page.Page, checksum uint64, s stored) (pageRef, error) {
	if s.base == nil || len(s.patch) > 0 || g.area.format == plain {
		s = stored{base: g.codec.encode(g.area.format, p)}
	}
	here, err := g.area.add(p, checksum, s)
	if err != nil {
		return here, g.broken(err)
	}
	g.used = true
	return here.in(g.writer.place), nil
}

// keepTrack lists new pages from time to time, and makes them durable less often. So little is left
// to write at the end, and little is lost if the process ends before.
func (g *staging) keepTrack() error {
	a := g.area
	if a.unsavedPages() < listEvery {
		return nil
	}
	keep := a.write
	if a.unsynced+a.unsavedPages() >= saveEvery {
		keep = a.save
	}
	if err := keep(); err != nil {
		return g.broken(err)
	}
	return nil
}
