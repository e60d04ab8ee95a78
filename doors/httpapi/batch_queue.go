package httpapi

import (
	"context"
	"errors"
	"net"
	"net/http"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/connlimit"
	"github.com/ballastdb/ballast/internal/overload"
)

// minBatchWait is how long a batch may always wait for its turn.
const minBatchWait = time.Second

// awaitTurn waits until a batch may be decoded, for half of its caller's time at most.
func (c *call) awaitTurn() error {
	ctx := c.r.Context()
	if errors.Is(ctx.Err(), context.Canceled) {
		return ctx.Err()
	}
	ctx, cancel := context.WithTimeout(ctx, max(overload.OfDoor(ctx).Within(answerTime)/2, minBatchWait))
	defer cancel()
	local, _ := ctx.Value(http.LocalAddrContextKey).(net.Addr)
	began := time.Now()
	err := c.places.batches.Await(ctx, c.turnTaker())
	connlimit.NoteWait(local, time.Since(began))
	if err != nil {
		return &client.StatusError{Code: codes.ResourceExhausted, Message: overload.Message}
	}
	return nil
}

// awaitTurnToAnswer waits until a batch's answer may be encoded, because hundreds of batches can be
// shed at once. A caller's answers have turns of their own, so they keep up with its new batches.
func (c *call) awaitTurnToAnswer() {
	_ = c.places.batches.Await(c.r.Context(), "answer to "+c.turnTaker()) // a batch is answered even if its time is over
}

// turnTaker names the caller on its host.
func (c *call) turnTaker() string {
	host, _, _ := net.SplitHostPort(c.r.RemoteAddr)
	return host + " " + c.token
}
