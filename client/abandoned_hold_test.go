package client_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestAHoldThatItsCallerGaveUpIsVoided(t *testing.T) {
	openHold := func(options ...client.OpOption) clientCall {
		return func(ctx context.Context, c *client.Client) error {
			_, err := c.OpenHold(ctx, "alice", 1, options...)
			return err
		}
	}
	for name, test := range map[string]struct {
		call  clientCall
		voids int
	}{
		"OpenHold":                      {openHold(), 1},
		"OpenHold with the caller's id": {openHold(client.ID("job-1")), 0},
		"a meter": {func(ctx context.Context, c *client.Client) error {
			_, err := c.OpenMeter(ctx, "alice", 1)
			return err
		}, 1},
		"Hold": {func(ctx context.Context, c *client.Client) error {
			_, _, err := c.Hold(ctx, "alice", 1, client.HoldTerms{})
			return err
		}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T, v *virtualCluster) {
				c, leader := v.client(), v.members[0]
				succeed(t, soon, c, creditAlice)
				v.writeTakes = time.Second
				var voids []*ballastv1.Operation
				leader.play(func(e *exchange) error {
					if op := e.request.GetOperations()[0]; op.GetVoidHold() != nil {
						if voids = append(voids, op); v.store.timesApplied(op.GetVoidHold().GetHold()) != 1 {
							t.Error("the void has overtaken its hold")
						}
					}
					return leader.write(e)
				})
				ctx, cancel := context.WithCancel(t.Context())
				time.AfterFunc(soon, cancel)
				if err := test.call(ctx, c); !errors.Is(err, context.Canceled) || !errors.Is(err, client.ErrUnknownOutcome) {
					t.Fatalf("the call ended with %v", err)
				}
				if _ = c.Close(); len(voids) != test.voids {
					t.Errorf("%d voids were sent, want %d", len(voids), test.voids)
				}
			})
		})
	}
}
