package client

import (
	"slices"
	"sync"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// reservedRequests is how many requests of urgent calls a lane may send although it has no room.
const reservedRequests = 2

// finishedHold reports whether an operation ends or continues work that has begun, and returns its
// hold. A charge may have none.
func finishedHold(op *ballastv1.Operation) (hold string, finishes bool) {
	switch k := op.GetKind().(type) {
	case *ballastv1.Operation_Charge:
		return k.Charge.GetHold(), true
	case *ballastv1.Operation_CaptureHold:
		return k.CaptureHold.GetHold(), true
	case *ballastv1.Operation_VoidHold:
		return k.VoidHold.GetHold(), true
	case *ballastv1.Operation_ExtendHold:
		return k.ExtendHold.GetHold(), true
	}
	return "", false
}

func startsWork(op *ballastv1.Operation) bool {
	_, finishes := finishedHold(op)
	return !finishes
}

// unansweredHolds counts the calls in progress that create each hold. Nothing may overtake them to
// end that hold.
type unansweredHolds struct {
	mu   sync.Mutex
	byID map[string]int
}

// add adds n to the count of each hold that ops create.
func (h *unansweredHolds) add(ops []*ballastv1.Operation, n int) {
	for _, op := range ops {
		if op.GetHold() == nil {
			continue
		}
		h.mu.Lock()
		h.byID[op.GetId()] += n
		if h.byID[op.GetId()] == 0 {
			delete(h.byID, op.GetId())
		}
		h.mu.Unlock()
	}
}

// precede reports whether ops end or extend one of the holds.
func (h *unansweredHolds) precede(ops []*ballastv1.Operation) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.ContainsFunc(ops, func(op *ballastv1.Operation) bool {
		hold, _ := finishedHold(op)
		return h.byID[hold] > 0
	})
}

// urgentDue reports whether to send a request of urgent calls. The caller holds the lane's mutex.
func (l *lane) urgentDue() bool {
	return len(l.urgent) > 0 && (l.urgentRequests < reservedRequests || l.urgentRequests < maxRequests/2 && l.hasRoom())
}
