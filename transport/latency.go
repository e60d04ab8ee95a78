package transport

import (
	"math"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
)

// The latency ratio is the commit latency as a multiple of the usual one. Only a leader can measure
// it, but the pages that may cause it are mostly sent by followers. So the leader reports it with
// each append, including heartbeats.

// latencyReportLifetime is how long the leader's last report is valid. Several heartbeats come
// within it.
const latencyReportLifetime = 2 * time.Second

// reportedLatency is the leader's last report.
type reportedLatency struct {
	mu    sync.Mutex
	ratio float64
	at    time.Time // has a monotonic reading, so a clock that is set back does not prolong the report
}

func (h *reportedLatency) note(m *raftv1.AppendEntriesRequest, now time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.ratio, h.at = float64(m.GetCommitStrain())/100, now
}

// last returns when the newest append or heartbeat arrived.
func (h *reportedLatency) last() time.Time {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.at
}

// read returns the reported latency ratio, or 0 if there was no recent report.
func (h *reportedLatency) read(now time.Time) float64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	if now.Sub(h.at) > latencyReportLifetime {
		return 0
	}
	return h.ratio
}

// LatencyRatio returns this member's own measurement (Config.Strain) or the leader's report,
// whichever is higher.
func (t *Transport) LatencyRatio() float64 { return max(t.config.Strain(), t.heard.read(time.Now())) }

// appendMessage encodes an append and adds the latency ratio and the leader's times.
func (p *peer) appendMessage(r *raft.AppendEntriesRequest) *raftv1.AppendEntriesRequest {
	p.transport.growth.note(r)
	m := appendToWire(p.leaderEnvelope(), r)
	m.CommitStrain = uint32(min(p.transport.config.Strain()*100, math.MaxUint32))
	m.ClusterTime, m.MedianTime = p.transport.config.Times()
	return m
}
