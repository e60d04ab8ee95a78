package money

import (
	"context"
	"runtime"
	"time"

	"github.com/ballastdb/ballast/internal/moneywire"
	"github.com/ballastdb/ballast/internal/overload"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/outcome"
)

// largeRequest is the number of operations from which a request yields before it is decoded.
const largeRequest = 256

// awaitDecoding lets heartbeats and proposals run between the large requests of all callers. It
// fails if the request's caller has left.
func (m *Service) awaitDecoding(ctx context.Context, operations int) *outcome.Failure {
	if operations >= largeRequest {
		m.yielding <- struct{}{}
		runtime.Gosched()
		<-m.yielding
	}
	if err := ctx.Err(); err != nil {
		return outcome.OfContext(err, ballastv1.Outcome_OUTCOME_NOT_DONE)
	}
	return nil
}

// withDelay tells the caller about a long wait. Older clients decode such an answer more slowly.
func (a streamAnswer) withDelay(delay time.Duration) streamAnswer {
	if delay <= overload.TargetDelay {
		return a
	}
	return moneywire.AppendNumber(a, moneywire.AnswerQueueDelay, uint64(delay))
}

func (m *Service) countShed(ctx context.Context) {
	if m.cfg.Shed != nil {
		m.cfg.Shed(ctx)
	}
}
