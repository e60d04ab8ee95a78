package redis

import (
	"context"
	"errors"
	"os"
	"time"
)

// After a command was shed, the rest of its pipeline fails too. Later commands would otherwise
// overtake that command, and run twice if the client repeats its pipeline. The protocol does not
// mark the end of a pipeline. So the last answers are held back until the client is silent, as it
// must be if it waits for them.

const (
	// pipelinePause is the silence that ends a pipeline.
	pipelinePause = 100 * time.Millisecond
	// maxPauseWait limits the sum of the waits for that silence. A client that keeps sending would
	// never be served again, so its connection is closed.
	maxPauseWait = 500 * time.Millisecond
)

var (
	errAfterShed = errors.New("an earlier command of this pipeline was shed or has timed out")
	errNoPause   = errors.New("a command was shed, and the client did not wait for its answers")
)

// shedPipeline is a pipeline in which a command was shed.
type shedPipeline struct {
	// calls is the context of its remaining commands. It has ended, so they send nothing.
	calls context.Context
	// waited is how long the connection has waited for the pipeline's end.
	waited time.Duration
}

// stopIfShed makes the rest of the pipeline fail if the reply is that of a shed command.
func (c *session) stopIfShed(r reply) {
	if r.isShed {
		c.stopPipeline()
	}
}

// noteTimeout makes the rest of the turn fail if the reply is that of a command that has timed out.
// The library gives up before the deadline if no time is left for another try.
func (c *session) noteTimeout(r reply) {
	if r.asksForRetry() && c.calls != nil && time.Since(c.turnBegan) > c.server.config.AnswerTime/2 {
		c.timedOut = true
		c.cancelCalls()
	}
}

// stopIfTimedOut makes the rest of the pipeline fail if a command has timed out, and the client was
// still sending when the turn began. Commands that were sent during the wait get their own time,
// because on a shared connection they belong to other callers.
func (c *session) stopIfTimedOut() {
	wasSending := c.inCommand || c.filledBuffer
	if c.timedOut && wasSending {
		c.stopPipeline()
	}
}

func (c *session) stopPipeline() {
	if c.shed != nil {
		return
	}
	ctx, cancel := context.WithCancelCause(c.server.calls)
	cancel(errAfterShed)
	c.shed = &shedPipeline{calls: ctx}
	if c.calls != nil {
		c.cancelCalls()
	}
}

// readShedPipeline reads more of a shed pipeline, without sending the answers so far. It returns 0
// if the client has paused, or the connection is ending.
func (c *session) readShedPipeline(p []byte) (int, error) {
	for c.shed != nil && c.reasonToEnd() == nil {
		if c.shed.waited > maxPauseWait {
			return 0, errors.Join(errNoPause, c.flush())
		}
		began, pauseEnds := time.Now(), c.lastRead.Add(pipelinePause)
		n, err := c.readUntil(pauseEnds, p)
		c.shed.waited += time.Since(began)
		switch {
		case n > 0, err != nil: // the next read repeats an error
			return n, nil
		case time.Now().Before(pauseEnds): // woken
		case c.inCommand: // the pipeline cannot end here
			return 0, nil
		default:
			c.shed = nil
		}
	}
	return 0, nil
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
