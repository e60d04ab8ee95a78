package transport

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// On a narrow link, a single entry can take seconds. If the socket got the whole entry at once,
// heartbeats would queue behind it, and the next term would make the append void. So a large
// append is written in bursts, and each waits until the previous one has arrived.

const (
	// minBurst is the size of the first burst, and of the smallest. It takes 64 ms at 256 kbit/s.
	minBurst = 2 << 10
	// burstTime is how long a burst may take, besides one and a half round trips.
	burstTime = 50 * time.Millisecond
	// lastSegment is how many bytes of a burst need not be acknowledged, unless the link's segments
	// are larger. TCP delays the acknowledgement of a single segment.
	lastSegment = 1500
	// arrivalPoll is how often the socket is asked whether a burst has arrived.
	arrivalPoll = time.Millisecond
	// burstGap is the pause in writing after which a new burst begins. A pause says nothing about
	// the link, so it must not count as a burst's time.
	burstGap = minSpacing / 2
	// wideBurst is the size of a burst that a narrow link cannot carry in time.
	wideBurst = 128 << 10
	// narrowBursts in a row show that a link is narrow. After a mere stall, fewer reach wideBurst.
	narrowBursts = 10
	// narrowFor is how long that is remembered: as long as a complaint about a slow leader.
	narrowFor = time.Minute
)

// peerState returns the time of a heartbeat, and whether the others commit without the peer.
type peerState func() (heartbeat time.Duration, spare bool)

// bursts paces the writes of one link.
type bursts struct {
	mu sync.Mutex
	// appends counts the paced appends in progress. An append of an earlier term may be among them.
	appends int
	// peer is asked after each burst, because an append can outlast a change of the route.
	peer peerState
	// small is the time of the smallest burst. If it is shorter than a heartbeat, it counts as the
	// round trip, because heartbeats get slower as the bursts grow.
	small time.Duration
	// narrow rules out distantStep, because a traffic shaper passes small bursts at full speed.
	narrow bool
	// limited counts the narrow bursts in a row, and limitedAt is when they were last narrowBursts.
	limited   int
	limitedAt time.Time
	// growth is what the bursts must outrun.
	growth *logGrowth
	// These describe the current burst. logBytes is the count of growth when the burst began.
	size, written, logBytes int
	began                   time.Time
}

// begin paces the link's writes until end is called.
func (b *bursts) begin(peer peerState, growth *logGrowth) (end func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.appends++
	b.peer, b.growth = peer, growth
	if b.appends == 1 {
		b.written = 0
	}
	return func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.appends--
	}
}

// fits reports whether one burst can carry so many bytes.
func (b *bursts) fits(bytes int) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return bytes <= max(b.size, minBurst)
}

func (b *bursts) active() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.appends > 0
}

// reset returns to the smallest size, because the link may have changed.
func (b *bursts) reset() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.size, b.written, b.limited = 0, 0, 0
}

// take returns how many of the wanted bytes may be written now. If they complete a burst, the
// writer must wait for their arrival, and then call arrived. idle is the time since the last write.
func (b *bursts) take(wanted int, idle time.Duration) (bytes int, complete bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.appends == 0 {
		return wanted, false
	}
	if b.written == 0 || idle > burstGap {
		b.size, b.written = max(b.size, minBurst), 0
		b.began, b.logBytes = time.Now(), b.growth.read()
	}
	bytes = min(wanted, b.size-b.written)
	b.written += bytes
	return bytes, b.written == b.size
}

// arrived sizes the next burst.
func (b *bursts) arrived() {
	b.mu.Lock()
	defer b.mu.Unlock()
	took := time.Since(b.began)
	if b.size == minBurst || took < b.small {
		b.small = took
	}
	heartbeat, spare := b.peer()
	allowed := burstTime + min(heartbeat, b.small)*3/2
	b.narrow = took > allowed || b.narrow && b.size < wideBurst
	next := bytesWithin(allowed, b.size, took, 2*b.size)
	b.limited++
	if !b.narrow || next >= wideBurst {
		b.limited, b.limitedAt = 0, time.Time{}
	} else if b.limited >= narrowBursts {
		b.limitedAt = time.Now()
	}
	if !b.narrow {
		next = max(next, distantStep(b.size, took, heartbeat))
	}
	if spare {
		next = max(next, windowGain*(b.growth.read()-b.logBytes))
	}
	b.size = next
	b.written = 0
}

// wasLimited reports whether the link's rate has recently held appends back.
func (b *bursts) wasLimited() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return time.Since(b.limitedAt) < narrowFor
}

// inBursts paces the writes to the peer until end is called. Bursts outrun the log's growth only if
// the others commit without this peer. Otherwise, heartbeats matter more.
func (p *peer) inBursts(r *raft.AppendEntriesRequest) (end func()) {
	term, first := r.Term, r.PrevLogEntry+1
	return p.appends.socket.bursts.begin(func() (time.Duration, bool) {
		return p.window.roundTrip(), p.transport.urgencyOf(p.id, term, first, time.Now()) != needed
	}, &p.transport.growth)
}

// Write implements net.Conn. Closing the socket ends the wait for a burst.
func (s *heldSocket) Write(b []byte) (written int, err error) {
	for written < len(b) && err == nil {
		n, complete := s.holder.bursts.take(len(b)-written, time.Since(s.lastWrite))
		n, err = s.Conn.Write(b[written : written+n])
		s.written.Add(int64(n))
		s.lastWrite = time.Now()
		written += n
		if complete {
			segment := max(lastSegment, segmentSize(s.Conn))
			for err == nil && unacknowledged(s.Conn) > segment && s.holder.bursts.active() {
				time.Sleep(arrivalPoll)
			}
			s.holder.bursts.arrived()
		}
	}
	return written, err
}
