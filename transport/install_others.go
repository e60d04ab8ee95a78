package transport

import (
	"context"
	"time"

	"github.com/hashicorp/raft"
)

// awaitOthers waits until another member can also serve pages of the snapshot, if one is about to.
// All members write a snapshot at the same mark. If the leader offered it before any other had
// finished, it would have to send every page itself. The same happens if the others have already
// replaced it by the next one, which this member is still writing. A snapshot for a needed voter
// does not wait.
func (s *sending) awaitOthers() error {
	t := s.peer.transport
	limit, tick := time.NewTimer(t.config.Timeouts.InstallOthers), time.NewTicker(termCheck)
	defer limit.Stop()
	defer tick.Stop()
	for s.urgency() != needed && t.followers.writing(s.peer.id, s.args, t.config.Tell().Settled, time.Now()) {
		select {
		case <-tick.C:
		case <-limit.C:
			return nil
		case <-s.ctx.Done():
			return context.Cause(s.ctx)
		}
	}
	return nil
}

// writing reports whether it is worth waiting: no follower except the receiver has the snapshot
// yet, but some will soon have the same as this member. They are either still before its mark, or
// at a later mark that this member has not finished. ours is this member's last finished mark.
// Followers that have not reported a mark do not count.
func (f *followers) writing(to raft.ServerID, r *raft.InstallSnapshotRequest, ours uint64, now time.Time) (some bool) {
	if ours < r.LastLogIndex { // this member took the snapshot without a mark, so nobody else writes it
		return false
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for id, one := range f.all {
		if id == to || one.Settled == 0 || !one.Follows(r.Term, r.LastLogIndex, now) {
			continue
		}
		if one.Settled == r.LastLogIndex {
			return false
		}
		some = some || one.Settled < r.LastLogIndex || one.Settled > ours
	}
	return some
}
