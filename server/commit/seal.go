package commit

import (
	"fmt"
	"time"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/proposal"
)

// Part has the operations of one request: count of them, encoded one after the other.
type Part struct {
	Encoded []byte
	Count   int
	// Caller is the name for the operations' entries, at most format.MaxCallerLen bytes.
	Caller string
}

// size returns the most bytes that the part takes in a proposal.
func (p *Part) size() int {
	if p.Caller == "" {
		return len(p.Encoded)
	}
	return proposal.RunOverhead + len(p.Caller) + len(p.Encoded)
}

// SealOperations returns a CoalescerConfig.Seal for the cluster version that clusterVersion
// returns.
func SealOperations(clusterVersion func() uint32) func(now int64, parts []Part) ([]byte, error) {
	return func(now int64, parts []Part) ([]byte, error) {
		builder := proposal.NewBuilder(clusterVersion())
		for i := range parts {
			builder.Expect(parts[i].size())
		}
		for _, p := range parts {
			builder.SetCaller(p.Caller)
			if err := builder.Add(p.Encoded, p.Count); err != nil {
				return nil, err
			}
		}
		return builder.Finish(now), nil
	}
}

// OpenResponse is a CoalescerConfig.Open for the responses of *fsm.FSM.
func OpenResponse(response any) (Applied, error) {
	r, ok := response.(*fsm.Response)
	if !ok {
		return Applied{}, fmt.Errorf("the state machine returned a %T, expected a %T", response, r)
	}
	return Applied{Results: r.Results, LogTime: r.LogTime, response: r}, r.Err
}

// Applied is the result of an applied request.
type Applied struct {
	// Results has one result for each operation, in order.
	Results []format.Result
	// LogTime is the log time at which the request was applied, Unix nanoseconds.
	LogTime int64
	// QueueDelay is how long the request was queued beyond half the time of a commit. It is 0
	// unless its proposal left a backlog.
	QueueDelay time.Duration

	// The request has count of the results of response, which may be nil.
	response *fsm.Response
	count    int
}

// Release lets a later proposal use the memory of the results. It is optional. Do not use or
// release a copy of a afterwards.
func (a *Applied) Release() {
	if a.response != nil && a.count > 0 {
		a.response.Release(a.count)
	}
	*a = Applied{}
}
