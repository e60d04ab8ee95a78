package commit

import (
	"runtime"
	"time"
)

// A leader that is short of processor time has most of its backlog inside raft and Go's scheduler,
// and not in the queue. Commits are then as slow as on a slow disk, but fewer operations in flight
// would speed them up. The wait for a processor tells the two cases apart.
const (
	// sampleInterval is the pause between two samples of that wait.
	sampleInterval = 10 * time.Millisecond
	// sampledOps is the size of a proposal that starts the sampling.
	sampledOps = 512
)

// ProcessorWait returns a total that grows while large proposals wait for a processor.
func (c *Coalescer) ProcessorWait() time.Duration { return time.Duration(c.processorWait.Load()) }

// startSampling measures the wait for a processor until that wait is short, and no proposal is in
// flight. Only the packer calls it.
func (c *Coalescer) startSampling() {
	if c.isSampling.Swap(true) {
		return
	}
	c.sampler.Go(func() {
		defer c.isSampling.Store(false)
		for waited := time.Duration(0); c.Awaits() || waited > sampleInterval; {
			due := time.Now().Add(sampleInterval)
			select {
			case <-time.After(sampleInterval):
			case <-c.closing:
				return
			}
			runtime.Gosched() // a timer's goroutine skips the run queue
			waited = time.Since(due)
			c.processorWait.Add(int64(waited))
		}
	})
}
