package httpapi

import (
	"context"
	"errors"
	"net"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/overload"
)

// minBatchWait is how long a batch may always wait for its turn.
const minBatchWait = time.Second

// awaitTurn waits until a batch may be decoded, for half of its caller's time at most. If all
// batches were decoded at once, all would be late, and heartbeats would wait behind them.
func (c *call) awaitTurn() (err error) {
	ctx := c.r.Context()
	if errors.Is(ctx.Err(), context.Canceled) {
		return ctx.Err()
	}
	ctx, cancel := context.WithTimeout(ctx, max(overload.OfDoor(ctx).Within(answerTime)/2, minBatchWait))
	defer cancel()
	host, _, _ := net.SplitHostPort(c.r.RemoteAddr)
	if c.endTurn, err = c.places.batches.Take(ctx, host+" "+c.token); err != nil {
		return &client.StatusError{Code: codes.ResourceExhausted, Message: overload.Message}
	}
	return nil
}

// leaderContext returns the context for a read from the leader while a request is decoded. It ends
// a batch's turn, so that other batches do not wait for a distant or missing leader.
func (c *call) leaderContext() context.Context {
	if c.endTurn != nil {
		c.endTurn()
	}
	return c.r.Context()
}
