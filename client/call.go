package client

import (
	"sync"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/internal/overload"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// call is one try of one caller's operations at one member. A retry makes a new call.
type call struct {
	operations []byte // encoded by encodeOperations, never changed
	count      int
	priority
	// alone: do not share the request with other callers.
	alone bool
	// skipped: the call was due, but its deadline did not suit the request. See lane.pack.
	skipped bool
	// expires is when the caller stops waiting. The try ends earlier, at stalls, unless the member
	// has made progress since the try began. If stalls is zero, the try lasts until it expires.
	began, stalls, expires time.Time
	// done receives the one answer, possibly after a report of a stall. Its buffer takes both, so
	// that the lane never waits for a caller.
	done chan answer
	// state, and in, the request that the call was sent in, are guarded by the lane's mutex.
	state callState
	in    *request
}

// priority says how a call is treated in an overload.
type priority struct {
	// finishes: all operations end or continue work that has begun, so the call is shed last.
	// urgent: it may also overtake waiting calls.
	finishes, urgent bool
	// door is the timeout of the caller for which a door makes the call, or nil.
	door *overload.Timeout
}

type callState uint8

const (
	callWaiting callState = iota // in the lane's queue
	callSent                     // handed to the stream, or about to be
	callLeft                     // given up without an answer from the member: see lane.giveUp
	callAnswered
)

// calls keeps answered calls with their channels for reuse. The lane has no reference to them.
var calls = sync.Pool{New: func() any { return &call{done: make(chan answer, 2)} }}

// reuse returns an answered call to the pool.
func (c *call) reuse() {
	c.operations, c.in = nil, nil
	calls.Put(c)
}

func newCall(operations []byte, count int, alone bool, expires time.Time) *call {
	c := calls.Get().(*call)
	*c = call{operations: operations, count: count, alone: alone, expires: expires, done: c.done}
	return c
}

// answer passes a to the caller, unless the call was given up before. The call's request has ended.
func (c *call) answer(a answer) {
	if c.state == callAnswered {
		c.done <- a
	}
}

// answer is how a call ended: with results or a failure.
type answer struct {
	results wireResults
	failure *failure
}

// open decodes the results, or returns the failure.
func (a answer) open(endpoint string) ([]*ballastv1.Result, *failure) {
	if a.failure != nil {
		return nil, a.failure
	}
	results, err := a.results.read()
	if err != nil {
		return nil, &failure{endpoint: endpoint, code: codes.Internal, message: "the member's answer cannot be decoded", cause: err, maybe: true}
	}
	return results, nil
}

// request is a stream request in flight. It carries one or more calls, which are answered together.
type request struct {
	tag     uint64
	calls   []*call
	count   int
	size    int  // of the operations, in bytes
	left    int  // calls that were given up
	load    int  // operations in flight when it was sent, with its own
	urgent  bool // its calls are from lane.urgent
	partial bool // the request was not full
	// unloaded: the request no longer counts in the lane's load.
	unloaded bool
	sent     time.Time
	// expires is the earliest and latest the last time at which one of its calls expires.
	expires, latest time.Time
}

// shared reports whether the request carries operations of several callers.
func (r *request) shared() bool { return len(r.calls) > 1 }

// settle marks the calls that still wait as answered. The caller holds the lane's mutex.
func (r *request) settle() {
	for _, c := range r.calls {
		if c.state == callSent {
			c.state = callAnswered
		}
	}
}
