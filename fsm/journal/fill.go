package journal

import (
	"errors"
	"fmt"
	"os"
	"slices"
)

// Errors of filling a hole.
var (
	// ErrForeign: these are not the missing entries.
	ErrForeign = errors.New("entries of another history")
	// ErrFilling: a hole is being filled already.
	ErrFilling = errors.New("missing journal entries are already being restored")
)

// Filler writes the entries of a hole, oldest first, into separate files. They join the journal
// only when they have led to the hash at which the hole ends. Use it from one goroutine. The caller
// must close it.
type Filler struct {
	j        *Journal
	hole     Hole
	segments []*segment // the last one is open for writing, the others are finished
	// finishing receives the result of finishing the last full file. nil: that is not under way.
	finishing chan error
	arrival   *arrival // nil: no file is being received
}

// Fill starts filling a hole, or resumes the work of an earlier Filler, even from an earlier run.
// h may also be the last part of a hole, because the hole's end proves that part too. Fill fails
// with ErrReplaced if there is no such hole, and with ErrFilling if one is being filled already.
func (j *Journal) Fill(h Hole) (*Filler, error) {
	j.mu.Lock()
	switch {
	case j.filling:
		j.mu.Unlock()
		return nil, ErrFilling
	case j.failed != nil:
		j.mu.Unlock()
		return nil, j.failed
	case !slices.ContainsFunc(j.holes(), h.ends):
		j.mu.Unlock()
		return nil, fmt.Errorf("%w: the journal has no gap from entry %d to %d", ErrReplaced, h.After.Sequence+1, h.Until.Sequence)
	}
	j.filling = true
	j.mu.Unlock()
	f := &Filler{j: j, hole: h}
	if err := f.resume(); err != nil {
		return nil, errors.Join(fmt.Errorf("cannot start filling a gap in the journal: %w", err), f.Close())
	}
	return f, nil
}

// At returns the end of the entries received so far.
func (f *Filler) At() Position {
	if n := len(f.segments); n > 0 {
		return f.segments[n-1].until()
	}
	return f.hole.After
}

// Hole returns the hole that is being filled.
func (f *Filler) Hole() Hole { return f.hole }

// resume reuses the valid files on disk and removes those that no hole needs.
func (f *Filler) resume() error {
	names, err := f.j.fs.ReadDir(f.j.dir)
	if err != nil {
		return err
	}
	holes, beginning := f.j.Holes(), f.j.Beginning().Position
	for _, first := range numbered(names, fillSuffix) {
		path := f.j.pathOf(first, fillSuffix)
		if !f.hole.has(first) && slices.ContainsFunc(holes, func(h Hole) bool { return h.has(first) }) {
			continue // belongs to another hole
		}
		taken := false
		isNext := first == f.At().Sequence+1 && f.hole.has(first)
		startsBeforeBeginning := len(f.segments) == 0 && f.hole.After == beginning && first <= beginning.Sequence
		if isNext || startsBeforeBeginning {
			if taken, err = f.take(path, first); err != nil {
				return err
			}
		}
		if !taken {
			if err := f.j.fs.Remove(path); err != nil {
				return err
			}
		}
	}
	return nil
}

// take reuses one file, or returns false if it is of no use. The oldest file may begin before the
// hole if history expired and made the hole shorter. Its end still proves it.
func (f *Filler) take(path string, first uint64) (bool, error) {
	e, err := f.j.readEndsOf(path, first)
	if err != nil || e.unfit != nil || e.from != f.At() && e.from.Sequence >= f.hole.After.Sequence {
		return false, err
	}
	s, err := f.j.openSegment(path, &e)
	if err != nil {
		return false, err
	}
	if s.fault != nil && !s.compressed() {
		s.fault, err = nil, s.file.Truncate(int64(headerLen+s.size))
	}
	if err != nil || s.fault != nil || s.until().Sequence <= f.hole.After.Sequence || f.beyond(s.until()) {
		return false, errors.Join(err, s.rest())
	}
	if err := f.finishLast(); err != nil {
		return false, errors.Join(err, s.rest())
	}
	f.segments = append(f.segments, s)
	return true, nil
}

// beyond reports whether a position is past the hole's end, or is at its end with another hash or
// length.
func (f *Filler) beyond(at Position) bool {
	return at.Sequence > f.hole.Until.Sequence || at.Sequence == f.hole.Until.Sequence && at != f.hole.Until
}

// Write takes whole entries that follow At. It fails with ErrCorrupt if they do not follow; At is
// then after the last one that did. It fails with ErrForeign if they reach the hole's end and are
// not the missing ones; everything is then dropped.
func (f *Filler) Write(entries []byte) error {
	err := f.dropArrival()
	if err != nil {
		return err
	}
	for len(entries) > 0 {
		n, err := f.writeSome(entries)
		if err != nil {
			return err
		}
		entries = entries[n:]
	}
	return nil
}

// writeSome writes as many entries as fit into one file and returns their length.
func (f *Filler) writeSome(entries []byte) (int, error) {
	size, err := f.j.format.Size(entries)
	if err != nil {
		return 0, fmt.Errorf("%w: after sequence %d: %w", ErrCorrupt, f.At().Sequence, err)
	}
	var s *segment
	if n := len(f.segments); n > 0 && f.segments[n-1].fits(size, f.j.limit) {
		s = f.segments[n-1]
	} else {
		s = newSegment(f.At())
	}
	grown, n, err := f.j.measure(s, entries, f.j.format.Chain)
	if err != nil {
		return 0, err
	}
	if f.beyond(grown.until()) {
		return 0, errors.Join(fmt.Errorf("%w: the received entries end at %+v, but the missing range ends at %+v",
			ErrForeign, grown.until(), f.hole.Until), f.Discard())
	}
	if s.file == nil {
		if err := f.begin(s); err != nil {
			return 0, errors.Join(err, f.Discard())
		}
	}
	if _, err := s.file.WriteAt(entries[:n], int64(headerLen+s.size)); err != nil {
		return 0, errors.Join(err, f.Discard())
	}
	s.take(&grown)
	if err := f.writeBack(s); err != nil {
		return 0, errors.Join(err, f.Discard())
	}
	return n, nil
}

// writeBack writes a file's complete pieces to the device, so that its fsync has little left to do.
func (f *Filler) writeBack(s *segment) error {
	if f.j.mayCompress() {
		return nil // only the compressed file needs to reach the device
	}
	for piece := f.j.piece; s.written+piece <= headerLen+s.size; s.written += piece {
		if err := s.file.WriteBack(int64(s.written), int64(piece)); err != nil {
			return err
		}
	}
	return nil
}

// begin makes the next file. The last one is compressed while this one is written.
func (f *Filler) begin(s *segment) error {
	err := f.startFinishing()
	if err == nil && !f.j.mayCompress() {
		err = f.awaitFinishing()
	}
	if err != nil {
		return err
	}
	file, err := f.j.fs.OpenFile(f.path(s), os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	s.file = file
	f.segments = append(f.segments, s)
	_, err = file.WriteAt(encodeHeader(s.from()), 0)
	return err
}

// finishLast makes all files durable and closes them.
func (f *Filler) finishLast() error { return errors.Join(f.startFinishing(), f.awaitFinishing()) }

// startFinishing finishes the last file in the background, once the one before it is finished.
func (f *Filler) startFinishing() error {
	err := f.awaitFinishing()
	n := len(f.segments)
	if err != nil || n == 0 || f.segments[n-1].file == nil {
		return err
	}
	s, done := f.segments[n-1], make(chan error, 1)
	f.finishing = done
	go func() { done <- f.finish(s) }()
	return nil
}

func (f *Filler) awaitFinishing() (err error) {
	if f.finishing != nil {
		err = <-f.finishing
		f.finishing = nil
	}
	return err
}

// finish makes a file durable and closes it.
func (f *Filler) finish(s *segment) error {
	settle := (*segment).settle
	if s.compressed() {
		settle = f.keep
	} else if f.j.mayCompress() {
		settle = f.compress
	}
	if err := settle(s); err != nil {
		return err
	}
	f.j.savePoints(s)
	s.points = nil
	return f.j.fs.SyncDir(f.j.dir)
}

func (f *Filler) path(s *segment) string { return f.j.pathOf(s.first, fillSuffix) }

// Discard drops everything received, so that filling starts again.
func (f *Filler) Discard() error {
	err := f.closeFile()
	for _, s := range slices.Backward(f.segments) {
		err = errors.Join(err, removeIfThere(f.j.fs, f.path(s)))
	}
	f.segments = nil
	return err
}

// Close stops filling. The next Filler resumes from what is here. If no hole is left, Close removes
// the files that were set aside.
func (f *Filler) Close() error {
	err := f.awaitFinishing()
	if err != nil { // after a failed sync, what can be read may not be on the disk
		err = errors.Join(err, f.Discard())
	}
	err = errors.Join(err, f.closeFile())
	f.j.mu.Lock()
	f.j.filling = false
	f.j.mu.Unlock()
	return errors.Join(err, f.j.tidy())
}

func (f *Filler) closeFile() error {
	err := errors.Join(f.awaitFinishing(), f.dropArrival())
	n := len(f.segments)
	if n == 0 || f.segments[n-1].file == nil {
		return err
	}
	err = errors.Join(err, f.segments[n-1].file.Close())
	f.segments[n-1].file = nil
	return err
}
