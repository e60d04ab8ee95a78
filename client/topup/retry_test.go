package topup_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/topup"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// outage is a processor that is down until a time.
type outage struct {
	*topup.Simulated
	until time.Time
}

func (o outage) Charge(ctx context.Context, c topup.Charge) (topup.Outcome, error) {
	if time.Now().Before(o.until) {
		return topup.Outcome{}, topup.ErrTimeout
	}
	return o.Simulated.Charge(ctx, c)
}

// changing is a store whose top-ups read differently after their first try.
type changing struct {
	*fakeStore
	change func(*ballastv1.TopUpRecord) error
}

func (s changing) GetTopUp(ctx context.Context, id string, options ...client.ReadOption) (*ballastv1.TopUpRecord, error) {
	t, err := s.fakeStore.GetTopUp(ctx, id, options...)
	if err != nil {
		return nil, err
	}
	return t, s.change(t)
}

func TestARetryChargesOnlyWhatMayStillBeCharged(t *testing.T) {
	changed := func(change func(*ballastv1.TopUpRecord)) func(*fakeStore) topup.Store {
		return func(s *fakeStore) topup.Store {
			return changing{s, func(t *ballastv1.TopUpRecord) error { change(t); return nil }}
		}
	}
	for name, c := range map[string]struct {
		store   func(*fakeStore) topup.Store
		charges bool
	}{
		"nothing has changed": {changed(func(*ballastv1.TopUpRecord) {}), true},
		"a stop has begun":    {changed(func(t *ballastv1.TopUpRecord) { t.Stopped = new(true) }), false},
		"it has ended":        {changed(func(t *ballastv1.TopUpRecord) { t.State = ballastv1.TopUpState_TOP_UP_STATE_SUCCEEDED }), false},
		"it has a new lease":  {changed(func(t *ballastv1.TopUpRecord) { t.Lease++ }), false},
		"no member answers": {func(s *fakeStore) topup.Store {
			return changing{s, func(*ballastv1.TopUpRecord) error { return errDown }}
		}, false},
		"the store cannot read": {func(s *fakeStore) topup.Store { return struct{ topup.Store }{s} }, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				store := reliableStore()
				cards := outage{topup.NewSimulated(topup.SimulatedConfig{}), time.Now().Add(15 * time.Second)}
				work(t, 45*time.Second, c.store(store), cards) // within the first lease
				if charged, _ := cards.Settle(); len(charged) > 0 != c.charges {
					t.Errorf("charged %v", charged)
				}
				if !c.charges && store.made["account-0"] != 1 {
					t.Error("a card that was never tried is reported as declined")
				}
			})
		})
	}
}

func TestAStoreThatCannotReadChargesAgainUnderTheNextLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := reliableStore()
		cards := outage{topup.NewSimulated(topup.SimulatedConfig{}), time.Now().Add(15 * time.Second)}
		work(t, time.Minute, struct{ topup.Store }{store}, cards)
		if len(store.credited) != accounts {
			t.Errorf("credited %v", store.credited)
		}
	})
}
