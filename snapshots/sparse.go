package snapshots

import "github.com/ballastdb/ballast/fsm/page"

// maxPacks is how many packs a snapshot may have. Each is an open file.
const maxPacks = 256

// rewriteSparse copies what is live in some packs into the new one, until there are at most
// maxPacks, and they take at most twice the size of the live pages. The second bound gives way if
// the disk has no room for the copy.
func (w *Writer) rewriteSparse() error {
	live := make([]uint64, w.place+1)
	w.manifest.eachExtent(func(e *extent) { live[e.pack] += uint64(e.length) })
	for {
		worst := worstPack(w.manifest.packs, live)
		if worst < 0 {
			return nil
		}
		if w.room != nil && len(w.manifest.packs) < maxPacks && w.room(live[w.place]+live[worst]) != nil {
			return nil // the snapshot is complete as it is, and a later one tries again
		}
		if err := w.rewrite(uint32(worst)); err != nil {
			return err
		}
		live[w.place] += live[worst]
		live[worst] = 0
	}
}

// worstPack returns the place of the pack to rewrite next, or -1 if the packs are within their
// bounds. live has the live bytes of each pack, and then those of the new one.
func worstPack(packs []packRef, live []uint64) int {
	density := func(i int) float64 { return float64(live[i]) / float64(packs[i].length) }
	held, total := live[len(packs)], live[len(packs)]
	sparsest, smallest := -1, -1
	count := 1
	for i, p := range packs {
		if live[i] == 0 {
			continue // removed anyway
		}
		count++
		held += p.length - packHeader
		total += live[i]
		if sparsest < 0 || density(i) < density(sparsest) {
			sparsest = i
		}
		if smallest < 0 || live[i] < live[smallest] {
			smallest = i
		}
	}
	switch {
	case held > 2*total:
		return sparsest
	case count > maxPacks:
		return smallest
	}
	return -1
}

// rewrite copies what is live in one pack, checked, as it is stored.
func (w *Writer) rewrite(pack uint32) error {
	room := make([]byte, maxBlock)
	return w.manifest.each(func(i int, _ *tableRef, id page.ID) error {
		ref := &w.manifest.pages[i]
		if ref.pack == pack {
			if err := w.move(id, ref, &ref.extent, room); err != nil {
				return err
			}
		}
		if ref.patched() && ref.patch.pack == pack {
			return w.move(id, ref, &ref.patch, room)
		}
		return nil
	})
}

// move copies one part of a page to the new pack.
func (w *Writer) move(id page.ID, ref *pageRef, part *extent, room []byte) (err error) {
	if w.manifest.format == plain { // it has no CRC of its own
		err = w.base.openPacks.read(id, *ref, room[:page.Size])
	} else {
		_, err = w.base.openPacks[part.pack].read(id, *part, room)
	}
	if err == nil {
		*part, err = w.add(room[:part.length])
	}
	return err
}
