package client

import (
	"crypto/rand"
	"encoding/binary"
	"time"
	"uuid"
)

// idEpoch is the oldest plausible time in an id: 2020-01-01, in Unix seconds.
const idEpoch = 1577836800

// idLength is the length of a UUID's canonical text.
const idLength = len(uuid.UUID{})*2 + 4

// NewID makes an operation id: a UUIDv7 in canonical text. It has the current time in milliseconds
// and 74 random bits, and sorts by time. The store keeps it in 16 bytes.
func NewID() string { return newIDs(time.Now(), 1) }

// NewID makes an operation id with the cluster's current time.
func (c *Client) NewID() string { return newIDs(c.clock.now(), 1) }

// idsAtOnce ids are made together, because random bits and memory cost more than the ids
// themselves. They share one string, so keeping one of them keeps about a kilobyte.
const idsAtOnce = 32

// newIDs makes 1 to idsAtOnce ids with the same time and joins them.
func newIDs(now time.Time, count int) string {
	const drawn = len(uuid.UUID{}) - 6
	var random [idsAtOnce * drawn]byte
	var text [idsAtOnce * idLength]byte
	_, _ = rand.Read(random[:count*drawn]) // never fails
	written := text[:0]
	for i := range count {
		var u uuid.UUID
		binary.BigEndian.PutUint64(u[:8], uint64(now.UnixMilli())<<16)
		copy(u[6:], random[i*drawn:])
		u[6] = u[6]&0x0f | 0x70  // version 7
		u[8] = u[8]&0x3f | 0x80  // RFC 9562 variant
		id, _ := u.MarshalText() // never fails
		written = append(written, id...)
	}
	return string(written)
}

// idGenerator makes the ids for the operations of one call that have none. Its zero value is ready.
type idGenerator struct {
	now  time.Time // the time in the ids
	text string    // ids that are made but not taken yet
}

// time returns the time of the call. It reads the clock once.
func (s *idGenerator) time(clock *logClock) time.Time {
	if s.now.IsZero() {
		s.now = clock.now()
	}
	return s.now
}

// take returns an id and its time. wanted is how many ids the call may still need, including this
// one.
func (s *idGenerator) take(clock *logClock, wanted int) (id string, now time.Time) {
	if s.text == "" {
		s.text = newIDs(s.time(clock), min(wanted, idsAtOnce))
	}
	id, s.text = s.text[:idLength], s.text[idLength:]
	return id, s.now
}

// IssuedAt reads the time in an id, as Unix nanoseconds. It accepts ids from NewID and other
// UUIDv7s in canonical text, and returns false for all others.
func IssuedAt(id string) (int64, bool) {
	if len(id) != idLength {
		return 0, false
	}
	u, err := uuid.Parse(id)
	if err != nil || u[6]>>4 != 7 || u[8]>>6 != 0b10 { // the version and the variant
		return 0, false
	}
	milliseconds := int64(binary.BigEndian.Uint64(u[:8]) >> 16)
	if !plausibleIDTime(milliseconds) {
		return 0, false
	}
	return milliseconds * int64(time.Millisecond), true
}

// plausibleIDTime reports whether a time in Unix milliseconds may come from an id.
func plausibleIDTime(milliseconds int64) bool {
	// Later times do not fit 64 bits as nanoseconds.
	const last = int64(1<<63-1) / int64(time.Millisecond)
	return milliseconds >= idEpoch*1000 && milliseconds <= last
}
