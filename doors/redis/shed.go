package redis

import (
	"context"
	"errors"
	"os"
	"time"
)

// After a command was shed or has timed out, the rest of its turn fails too. Later commands would
// otherwise overtake that command, and run twice if the client repeats its pipeline.
//
// The protocol does not mark the end of a pipeline, and the commands of a shared connection belong
// to unrelated callers. So later turns fail only if the client was still sending when the turn
// began. The last answers are then held back until the client is silent, as it must be if it waits
// for them.

const (
	// pipelinePause is the silence that ends a pipeline.
	pipelinePause = 100 * time.Millisecond
	// maxPauseWait limits the sum of the waits for that silence, because a shared connection may
	// never pause. After that, any silence between two commands ends the pipeline.
	maxPauseWait = 500 * time.Millisecond
)

var errAfterShed = errors.New("an earlier command of this pipeline was shed or has timed out")

// stoppedPipeline is a pipeline that continues after a turn that was stopped.
type stoppedPipeline struct {
	// waited is how long the connection has waited for the pipeline's end.
	waited time.Duration
}

// stopTurnAfter makes the rest of the turn fail if the reply is that of a command that was shed or
// has timed out. The library gives up before the deadline if no time is left for another try.
func (c *session) stopTurnAfter(r reply) {
	timedOut := r.asksForRetry() && c.calls != nil && time.Since(c.turnBegan) > c.server.config.AnswerTime/2
	if !r.isShed && !timedOut {
		return
	}
	c.turnStopped = true
	if c.calls != nil {
		c.cancelCalls()
	}
}

// stopUnfinishedPipeline makes later turns fail too, if this turn was stopped and the client was
// still sending when the turn began.
func (c *session) stopUnfinishedPipeline() {
	wasSending := c.inCommand || c.queue != nil || c.filledBuffer
	if c.turnStopped && wasSending && c.stopped == nil {
		c.stopped = &stoppedPipeline{}
	}
}

// stoppedContext returns a context that has ended, so that its calls send nothing.
func (c *session) stoppedContext() context.Context {
	ctx, cancel := context.WithCancelCause(c.server.calls)
	cancel(errAfterShed)
	return ctx
}

// readStoppedPipeline reads more of a stopped pipeline, without sending the answers so far. It
// returns 0 if the client has paused, or the connection is ending.
func (c *session) readStoppedPipeline(p []byte) int {
	for c.stopped != nil && c.reasonToEnd() == nil {
		began := time.Now()
		pauseEnds := c.lastRead.Add(min(pipelinePause, maxPauseWait-c.stopped.waited))
		n, err := c.readUntil(pauseEnds, p)
		c.stopped.waited += time.Since(began)
		switch {
		case n > 0, err != nil: // the next read repeats an error
			return n
		case time.Now().Before(pauseEnds): // woken
		case c.inCommand: // the pipeline cannot end here
			return 0
		default:
			c.stopped = nil
		}
	}
	return 0
}

// readUntil waits for bytes until a deadline, and returns 0 if none have arrived.
func (c *session) readUntil(deadline time.Time, p []byte) (int, error) {
	if err := c.conn.SetReadDeadline(deadline); err != nil {
		return 0, err
	}
	if n, err := c.conn.Read(p); !errors.Is(err, os.ErrDeadlineExceeded) || n > 0 {
		return n, err
	}
	// A read after its deadline does not look at the socket.
	if err := c.conn.SetReadDeadline(time.Time{}); err != nil {
		return 0, err
	}
	return c.busy.ReadArrived(c.conn, p)
}
