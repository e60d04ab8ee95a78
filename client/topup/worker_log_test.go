package topup_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/client/topup"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// waiting is a store that leases nothing, like a restored copy.
type waiting struct{ *fakeStore }

func (waiting) LeaseTopUps(context.Context, string, uint32, time.Duration) ([]*ballastv1.TopUpRecord, error) {
	return nil, errDown
}

func TestSameFailureIsLoggedOnceAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		worker, err := topup.New(topup.Config{
			Store: waiting{reliableStore()}, Processor: naming(""), Logger: hclog.New(&hclog.LoggerOptions{Output: &log}),
		})
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 150*time.Second)
		defer cancel()
		worker.Run(ctx)
		if lines := strings.Count(log.String(), errDown.Error()); lines != 3 {
			t.Errorf("the failure is logged %d times, want 3", lines)
		}
	})
}

// stolen is a processor that declines every card for good.
type stolen struct{ naming }

func (stolen) Charge(context.Context, topup.Charge) (topup.Outcome, error) {
	return topup.Outcome{Status: topup.Declined, Final: true, Reason: "stolen_card"}, nil
}

func TestADeclineIsLoggedWithItsReason(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		worker, err := topup.New(topup.Config{
			Store: reliableStore(), Processor: stolen{}, Logger: hclog.New(&hclog.LoggerOptions{Output: &log}),
		})
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		worker.Run(ctx)
		if text := log.String(); !strings.Contains(text, "final=true") || !strings.Contains(text, "reason=stolen_card") {
			t.Errorf("the log has:\n%s", text)
		}
	})
}

// lookingOnly is a store whose leases come long after the keys' lifetime.
type lookingOnly struct{ *fakeStore }

func (s lookingOnly) LeaseTopUps(ctx context.Context, worker string, limit uint32, lease time.Duration) ([]*ballastv1.TopUpRecord, error) {
	leased, err := s.fakeStore.LeaseTopUps(ctx, worker, limit, lease)
	for _, t := range leased {
		t.LookupOnly, t.ChargeBy = true, t.GetLeasedAt()-int64(time.Hour)
	}
	return leased, err
}

func TestAnUntriedCardIsNeitherLoggedNorCountedAsDeclined(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		worker, err := topup.New(topup.Config{
			Store: lookingOnly{reliableStore()}, Processor: topup.NewSimulated(topup.SimulatedConfig{}),
			Logger: hclog.New(&hclog.LoggerOptions{Output: &log}),
		})
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		worker.Run(ctx)
		if text := log.String(); !strings.Contains(text, "has no charge") || strings.Contains(text, "DECLINED") || worker.Stats().Declined > 0 {
			t.Errorf("the worker has %+v, and its log has:\n%.500s", worker.Stats(), text)
		}
	})
}
