package index

import "time"

// Has reports whether Wait would return at once.
func (x *Index) Has(sequence uint64) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.has(sequence)
}

// has is Has for a caller that holds mu.
func (x *Index) has(sequence uint64) bool {
	return x.begun && x.live && x.end >= sequence && x.settled == x.changes
}

// Behind reports whether Wait would have to wait for the background work. That can take minutes
// after a start without index files, and for ever if they cannot be written.
func (x *Index) Behind() bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.begun && (!x.live || x.settled != x.changes)
}

// FellBehind returns when the index last began to be Behind.
func (x *Index) FellBehind() time.Time {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.fellAt
}

// Err returns why the last piece of background work failed, or nil if it succeeded. The work is
// tried again every second.
func (x *Index) Err() error {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.failure
}

func (x *Index) setErr(err error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.failure = err
}
