package snapshots

import (
	"errors"
	"io"
	"sync"

	"github.com/ballastdb/ballast/fsm/page"
)

// packSet has open packs in the order of a manifest.
type packSet []*pack

var codecs = sync.Pool{New: func() any { return new(codec) }}

// read reads a page into buf, which has page.Size bytes, and checks it.
func (ps packSet) read(id page.ID, ref pageRef, buf []byte) error {
	c := codecs.Get().(*codec)
	defer codecs.Put(c)
	_, err := ps.readStored(c, id, ref, buf)
	return err
}

// readStored does the same as read, and also returns the blocks of a compressed page, which lie in
// c.
func (ps packSet) readStored(c *codec, id page.ID, ref pageRef, buf []byte) (s stored, err error) {
	p := ps[ref.pack]
	if p.format == plain {
		clear(buf[ref.length:])
		_, err = p.read(id, ref.extent, buf)
	} else if s, err = ps.readBlocks(c, id, ref); err == nil {
		if wrong := c.decode(s, buf); wrong != nil {
			err = p.damage(id, ref.offset, wrong)
		}
	}
	if err == nil && page.Checksum(id, buf) != ref.checksum {
		err = p.damage(id, ref.offset, errHash)
	}
	return s, err
}

// readBlocks reads the blocks of a compressed page into c, and checks only their CRCs.
func (ps packSet) readBlocks(c *codec, id page.ID, ref pageRef) (s stored, err error) {
	s.base, err = ps[ref.pack].read(id, ref.extent, c.base[:])
	if err == nil && ref.patched() {
		s.patch, err = ps[ref.patch.pack].read(id, ref.patch, c.patch[:])
	}
	return s, err
}

// damaged reports whether a part of the page was found damaged.
func (ps packSet) damaged(ref pageRef) bool {
	return ps[ref.pack].damaged(ref.offset) || ref.patched() && ps[ref.patch.pack].damaged(ref.patch.offset)
}

// unfit reports whether a part of the page lies in an unfit pack.
func (ps packSet) unfit(ref pageRef) bool {
	return ps[ref.pack].unfit.Load() || ref.patched() && ps[ref.patch.pack].unfit.Load()
}

// read reads a part of a page into room. It checks a block's CRC, so that damage is reported for
// the file that has it.
func (p *pack) read(id page.ID, at extent, room []byte) ([]byte, error) {
	b := room[:at.length]
	if n, err := p.file.ReadAt(b, int64(at.offset)); err != nil && (!errors.Is(err, io.EOF) || n < len(b)) {
		return nil, p.damage(id, at.offset, err)
	}
	if p.format == compressed && !intact(b) {
		return nil, p.damage(id, at.offset, errHash)
	}
	return b, nil
}
