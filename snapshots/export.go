package snapshots

import (
	"context"
	"fmt"

	"github.com/ballastdb/ballast/fsm/page"
)

// Export keeps the newest snapshot open while it is copied out. The caller must close it.
type Export struct {
	from  *served
	store *RaftStore
	meta  []byte
}

// Export opens the newest snapshot for copying, or returns nil if there is none yet.
func (s *RaftStore) Export() (*Export, error) {
	from, err := s.serving.acquire(0, 0)
	if err != nil || from == nil {
		return nil, err
	}
	meta, err := decodeRaftMeta(from.Meta)
	if err != nil {
		from.release()
		return nil, err
	}
	return &Export{from: from, store: s, meta: meta.owner}, nil
}

// Meta returns the owner's meta.
func (e *Export) Meta() []byte { return e.meta }

// Manifest returns the encoded manifest. The places of the pages in it are those on this disk, and
// mean nothing to the receiver.
func (e *Export) Manifest() []byte { return e.from.encoded() }

// Describe returns the snapshot in numbers.
func (e *Export) Describe() Description { return e.from.Describe() }

// Pages sends every page, checked, in the order of the manifest. It passes them as chunks of items,
// which send must not keep. If a page is damaged on disk, Pages reports it and fails.
func (e *Export) Pages(ctx context.Context, send func(items []byte) error) error {
	var out chunk
	c, buf := new(codec), make([]byte, page.Size)
	last := e.from.Manifest.Pages() - 1
	return e.from.each(func(i int, _ *tableRef, id page.ID) error {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if out.empty() {
			out.begin(i)
		}
		blocks, err := e.from.openPacks.readStored(c, id, e.from.pages[i], buf)
		if err != nil {
			e.store.damaged(err)
			return err
		}
		out.page(buf, blocks, 0, 0)
		if len(out.b) < chunkBytes && i < last {
			return nil
		}
		err = send(out.b)
		out.b = out.b[:0]
		return err
	})
}

// Close releases the snapshot.
func (e *Export) Close() { e.from.release() }

// Import receives the contents of an Export and checks each page. Use it from one goroutine.
type Import struct {
	*Manifest
	meta  raftMeta
	next  int // place of the next page
	buf   []byte
	codec codec
}

// NewImport starts an import with the manifest.
func NewImport(manifest []byte) (*Import, error) {
	m, err := decode(manifest)
	if err != nil {
		return nil, fmt.Errorf("snapshots: the manifest cannot be used: %w", err)
	}
	meta, err := decodeRaftMeta(m.Meta)
	if err != nil {
		return nil, err
	}
	return &Import{Manifest: m, meta: meta, buf: make([]byte, page.Size)}, nil
}

// OwnerMeta returns the owner's meta.
func (i *Import) OwnerMeta() []byte { return i.meta.owner }

// Items takes the next chunk and yields its pages. The data is valid until yield returns.
func (i *Import) Items(items []byte, yield func(page.Page) error) error {
	next, err := decodeItems(items, i.next, len(i.pages), func(int) int { return 0 }, func(it item) error {
		id, ref := i.id(it.place), i.pages[it.place]
		if it.kind != itemWhole && it.kind != itemBlocks {
			return fmt.Errorf("snapshots: page %d of table %d is missing or incomplete", id.Number, id.Table)
		}
		if it.apply(&i.codec, i.buf) != nil || page.Checksum(id, i.buf) != ref.checksum {
			return fmt.Errorf("snapshots: page %d of table %d: %w", id.Number, id.Table, errHash)
		}
		return yield(page.Page{ID: id, Index: ref.index, RecordSize: i.recordSize(id.Table), Data: i.buf})
	})
	i.next = next
	return err
}

// Complete returns nil if every page has arrived.
func (i *Import) Complete() error {
	if i.next != len(i.pages) {
		return fmt.Errorf("snapshots: expected %d pages, found %d", len(i.pages), i.next)
	}
	return nil
}
