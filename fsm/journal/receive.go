package journal

import (
	"errors"
	"fmt"
	"os"

	"github.com/ballastdb/ballast/internal/vfs"
)

// arrival is a compressed segment whose file a Filler is receiving into a draft.
type arrival struct {
	vfs.File
	path      string
	size, got uint64   // bytes of the file: in all, and so far
	checked   Position // where the checked entries end
	cursor    Cursor
}

// Size returns the size that the file will have.
func (a *arrival) Size() (int64, error) { return int64(a.size), nil }

// Wants returns the request for the next part of the hole. It asks for files if they may be kept.
func (f *Filler) Wants(maxBytes int) Request {
	at, until := f.At(), f.hole.Until
	r := Request{After: at, MaxBytes: int(min(uint64(maxBytes), until.Bytes-at.Bytes))}
	if f.j.mayCompress() {
		r.FilesThrough = until.Sequence
	}
	return r
}

// Checked returns where the checked entries end. It is ahead of At while a file is received.
func (f *Filler) Checked() Position {
	if f.arrival != nil {
		return f.arrival.checked
	}
	return f.At()
}

// Receive takes a piece that another journal's Send passed on, and fails like Write. A file counts,
// and moves At, only when all its blocks have been checked. If that fails with ErrCorrupt, the
// other journal can still send the segment's intact entries.
func (f *Filler) Receive(p Piece) error {
	if p.FileSize == 0 {
		return f.Write(p.Data)
	}
	s, err := f.receivePart(p)
	if err != nil {
		return errors.Join(err, f.dropArrival())
	}
	if s == nil {
		return nil
	}
	err = f.startFinishing()
	if err == nil {
		s.file, f.arrival = f.arrival.File, nil
		f.segments = append(f.segments, s)
		f.j.noteCompressed(s.size, s.stored)
		err = f.startFinishing()
	}
	if err != nil {
		return errors.Join(err, f.Discard())
	}
	return nil
}

// receivePart writes a part of a file, and returns the segment once it is complete and checked.
func (f *Filler) receivePart(p Piece) (*segment, error) {
	at := f.At()
	if p.Offset == 0 {
		err := f.dropArrival()
		if err != nil {
			return nil, err
		}
		a := &arrival{path: f.j.pathOf(at.Sequence+1, fillDraft), size: p.FileSize, checked: at}
		a.File, err = f.j.fs.OpenFile(a.path, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o600)
		if err != nil {
			return nil, err
		}
		f.arrival, a.cursor = a, Cursor{j: f.j, file: a, seed: pointsSeed(at)}
	}
	a := f.arrival
	if a == nil || p.Offset != a.got || uint64(len(p.Data)) > a.size-a.got {
		return nil, fmt.Errorf("%w: the received parts of a segment file are not consecutive", ErrCorrupt)
	}
	_, err := a.WriteAt(p.Data, int64(a.got))
	if err != nil {
		return nil, err
	}
	a.got += uint64(len(p.Data))
	// Checking each part as it comes spreads the work at the sender's pace. A failure counts only
	// at the end, because the check also fails at the first block that has not arrived.
	s, err := a.check(at)
	switch {
	case a.got < a.size:
		return nil, nil
	case err == nil && f.beyond(s.until()):
		err = fmt.Errorf("%w: the received segment file extends past the range of missing entries", ErrCorrupt)
	}
	return s, err
}

// check checks as many more blocks as it can. The segment must begin at from.
func (a *arrival) check(from Position) (*segment, error) {
	e, err := readHeader(a, from.Sequence+1)
	if err != nil {
		return nil, damageIf(err)
	}
	s, c := e.compressed, &a.cursor
	if s == nil || s.from() != from {
		return nil, errors.Join(fmt.Errorf("%w: the file is not a compressed segment that follows entry %d", ErrCorrupt, from.Sequence), e.unfit)
	}
	for a.checked.Sequence < s.until().Sequence {
		b, err := c.expand(s, a.checked.Sequence+1, readAhead)
		if err != nil {
			return nil, err
		}
		rows := c.rows[1:]
		err = c.j.walk(b, func(pos Position, _ []byte) {
			if len(rows) > 0 && pos == rows[0].Position {
				rows = rows[1:]
			}
		})
		if err != nil {
			return nil, err
		}
		if b.from != a.checked || len(rows) > 0 {
			return nil, fmt.Errorf("%w: the segment's block table does not match the entries after entry %d", ErrCorrupt, a.checked.Sequence)
		}
		a.checked = b.to
	}
	return s, nil
}

// dropArrival removes a file that was received only in part.
func (f *Filler) dropArrival() error {
	a := f.arrival
	if a == nil {
		return nil
	}
	f.arrival = nil
	return errors.Join(a.Close(), removeIfThere(f.j.fs, a.path))
}

// keep makes a received file durable, and only then gives it the name of a Filler's file.
func (f *Filler) keep(s *segment) (err error) {
	for at := uint64(0); at < s.stored && err == nil; at += f.j.piece {
		err = s.file.WriteBack(int64(at), int64(min(f.j.piece, s.stored-at)))
	}
	draft := f.j.pathOf(s.first, fillDraft)
	err = errors.Join(err, s.settle())
	if err != nil {
		return errors.Join(err, removeIfThere(f.j.fs, draft))
	}
	return f.j.fs.Rename(draft, f.path(s))
}
