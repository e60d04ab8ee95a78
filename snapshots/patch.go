package snapshots

import "github.com/ballastdb/ballast/fsm/page"

const (
	// maxPatch is the size above which a page is written whole instead. A patch repeats all changes
	// since the page was last written whole, so larger ones would cost more than they save.
	maxPatch = 512
	// maxPatchRecords is the number of changed records above which no patch is tried. It would
	// hardly fit, and trying costs a read.
	maxPatchRecords = 20
)

// patchFor returns a patch for a changed page, and the place of the block that it applies to. It
// returns nil if the page is to be written whole, which also replaces a block that is damaged.
//
// The patch is computed from the block on disk, so it is right however the page has changed.
func (w *Writer) patchFor(p page.Page) (patch []byte, base extent) {
	if w.base == nil || w.manifest.format == plain {
		return nil, extent{}
	}
	i, ok := w.base.find(p.ID)
	if !ok || w.base.bad(i) {
		return nil, extent{}
	}
	old := w.base.pages[i]
	if newerRecords(p.Data, p.RecordSize, old.index) > maxPatchRecords {
		return nil, extent{}
	}
	block, err := w.base.openPacks[old.pack].read(p.ID, old.extent, w.codec.base[:])
	if err == nil {
		patch, err = w.codec.diff(block, p.Data)
	}
	if err != nil || len(patch) > min(maxPatch, len(block)) {
		return nil, extent{}
	}
	return patch, old.extent
}
