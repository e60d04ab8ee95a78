package transport

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/snapshots/pull"
)

// TransferState is the stage of a snapshot transfer.
type TransferState string

const (
	// TransferWaiting: the transfer waits for others to end. It uses no resources.
	TransferWaiting TransferState = "waiting"
	// TransferSending: the manifest is being sent.
	TransferSending TransferState = "sending"
	// TransferStaging: the receiver pulls, verifies and installs; Progress has the details.
	TransferStaging TransferState = "staging"
)

// TransferStatus describes a snapshot that this member, the leader, sends to another.
type TransferStatus struct {
	To      raft.ServerID
	Address raft.ServerAddress
	// Index and Term identify the snapshot.
	Index, Term uint64
	State       TransferState
	// Since is when the call began. Begun is when its turn came, or zero.
	Since, Begun time.Time
	// Progress is the receiver's last report, which came at Reported. Zero: there is none yet.
	Progress pull.Progress
	Reported time.Time
}

// transfers has the snapshots in transfer. There is at most one for each member, because raft makes
// no concurrent calls to a member.
type transfers struct {
	mu  sync.Mutex
	all map[*transfer]struct{}
}

type transfer struct {
	owner  *transfers
	status TransferStatus // guarded by owner.mu
	// pulled is the rate, in bytes per second, at which the receiver got pages from other members
	// between its last two reports. Guarded by owner.mu.
	pulled float64
}

func (t *transfers) begin(p *peer, r *raft.InstallSnapshotRequest, now time.Time) *transfer {
	t.mu.Lock()
	defer t.mu.Unlock()
	one := &transfer{owner: t, status: TransferStatus{
		To: p.id, Address: p.address, Index: r.LastLogIndex, Term: r.LastLogTerm, State: TransferWaiting, Since: now,
	}}
	if t.all == nil {
		t.all = map[*transfer]struct{}{}
	}
	t.all[one] = struct{}{}
	return one
}

func (t *transfers) end(one *transfer) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.all, one)
}

func (t *transfer) set(state TransferState, now time.Time) {
	t.owner.mu.Lock()
	defer t.owner.mu.Unlock()
	t.status.State = state
	if t.status.Begun.IsZero() {
		t.status.Begun = now
	}
}

func (t *transfer) report(p pull.Progress, now time.Time) {
	t.owner.mu.Lock()
	defer t.owner.mu.Unlock()
	if length := now.Sub(t.status.Reported); !t.status.Reported.IsZero() && length > 0 {
		t.pulled = float64(p.BytesFromOthers-min(p.BytesFromOthers, t.status.Progress.BytesFromOthers)) / length.Seconds()
	}
	t.status.Progress, t.status.Reported = p, now
}

// pulledSince is how long a progress report counts as current.
const pulledSince = time.Second

// pulled returns the rate, in bytes per second, at which receivers get pages from members other
// than this one.
func (t *transfers) pulled(now time.Time) (rate float64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for one := range t.all {
		if now.Sub(one.status.Reported) < pulledSince {
			rate += one.pulled
		}
	}
	return rate
}

const (
	// paceStart is the initial rate in bytes per second after a pause. The rate doubles four times
	// a second until callers feel it.
	paceStart = 8 << 20
	// paceGrowth is the share by which the rate grows in each interval without disturbance. It
	// rises from the lowest rate to 250 MB/s in about 6 s.
	paceGrowth = 0.25
	// paceShare is the share of the limit that a transfer always gets. If commits stay slow at this
	// rate, the transfer is not the cause. Slowing it further would leave the cluster one member
	// short for an hour, while its log grows.
	paceShare = 0.25
	// journalLowest is the rate in bytes per second that copying the journal always gets, because
	// the history is one copy short meanwhile. journalStart is its initial rate.
	journalLowest = 8 << 20
	journalStart  = 32 << 20
)

// Felt reports whether transfers to members that catch up may slow down callers. It counts what
// this member sends and, on a leader, what it knows of the others.
func (t *Transport) Felt() bool {
	now := time.Now()
	return t.pace.Felt(t.transfers.pulled(now)) || t.journalPace.Felt(0) || t.followers.sendJournal(now)
}

// Transfers returns the snapshots that this member is sending, in order of receiver. Do not change
// Progress.ByTable.
func (t *Transport) Transfers() []TransferStatus {
	t.transfers.mu.Lock()
	defer t.transfers.mu.Unlock()
	var list []TransferStatus
	for one := range t.transfers.all {
		list = append(list, one.status)
	}
	slices.SortFunc(list, func(a, b TransferStatus) int { return cmp.Compare(a.To, b.To) })
	return list
}

// Sent is how many bytes of snapshots and journal this member has sent to others since it started.
type Sent struct {
	// Pages includes records. Manifests includes those of offers. Journal is entries of the
	// journal.
	Pages, Manifests, Journal uint64
}

// sent counts these bytes.
type sent struct{ pages, manifests, journal atomic.Uint64 }

// Sent returns how much this member has sent.
func (t *Transport) Sent() Sent {
	return Sent{Pages: t.sent.pages.Load(), Manifests: t.sent.manifests.Load(), Journal: t.sent.journal.Load()}
}
