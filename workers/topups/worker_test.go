package topups

import (
	"context"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client/topup"
	"github.com/ballastdb/ballast/internal/panics"
)

type pausingProcessor struct {
	topup.Processor
	allowed time.Duration
}

func (p *pausingProcessor) AllowPauses(timeout time.Duration) { p.allowed = timeout }

// If a ping had less time than a handler, it would cut a slow charge off from its answer.
func TestAPingHasAsMuchTimeAsAHandler(t *testing.T) {
	processor := &pausingProcessor{}
	if _, err := New(nil, topup.Config{Processor: processor, Lease: 4 * time.Minute}); err != nil || processor.allowed != 3*time.Minute {
		t.Errorf("a ping has %s: %v", processor.allowed, err)
	}
}

func TestASettledTopUpEndsAProblem(t *testing.T) {
	failed := time.Now()
	for settled, want := range map[time.Duration]string{-time.Second: "connection refused", time.Second: ""} {
		stats := topup.Stats{LastError: "connection refused", LastErrorAt: failed, Settled: failed.Add(settled)}
		if got := stateOf(stats).Problem; got != want {
			t.Errorf("with a settlement %s after the error, the problem is %q", settled, got)
		}
	}
}

func TestAPanicOfTheProcessorIsAnUnknownOutcome(t *testing.T) {
	ctx, stop := context.WithCancelCause(t.Context())
	outcome, err := guarded{&pausingProcessor{}, &store{stop: stop}}.Charge(ctx, topup.Charge{})
	if outcome.Status != topup.Unknown || !panics.Is(err) || !panics.Is(context.Cause(ctx)) {
		t.Errorf("the charge gives %v, %v, and the worker ends with %v", outcome, err, context.Cause(ctx))
	}
}
