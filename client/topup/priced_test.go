package topup

import (
	"context"
	"testing"
	"time"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestAChargeHasThePriceInItsOwnScale(t *testing.T) {
	for _, c := range []struct {
		record *ballastv1.TopUpRecord
		want   Charge
	}{
		{&ballastv1.TopUpRecord{Amount: 550, Scale: 1}, Charge{Amount: 550, Scale: 1, Currency: "USD"}},
		{
			&ballastv1.TopUpRecord{Amount: 550, Scale: 1, Price: new(int64(500))},
			Charge{Amount: 500, Scale: 1, Currency: "USD", Credit: 550, CreditScale: 1},
		},
		{
			&ballastv1.TopUpRecord{Amount: 550, Scale: 1, Price: new(int64(4000)), Currency: new("EUR")},
			Charge{Amount: 4000, Scale: 2, Currency: "EUR", Credit: 550, CreditScale: 1},
		},
	} {
		if got := ChargeFor(c.record, "USD"); got != c.want {
			t.Errorf("%v: got %+v, want %+v", c.record, got, c.want)
		}
	}
}

// firstLease stops its worker at the first lease, and notes whether that has asked for prices.
type firstLease struct {
	Store
	stop   context.CancelFunc
	priced bool
}

func (s *firstLease) LeaseTopUps(context.Context, string, uint32, time.Duration) ([]*ballastv1.TopUpRecord, error) {
	s.stop()
	return nil, nil
}

func (s *firstLease) LeasePricedTopUps(context.Context, string, uint32, time.Duration) ([]*ballastv1.TopUpRecord, error) {
	s.priced = true
	s.stop()
	return nil, nil
}

func TestAWorkerAsksForPricesOnlyIfConfigured(t *testing.T) {
	for _, priced := range []bool{false, true} {
		ctx, stop := context.WithCancel(t.Context())
		store := &firstLease{stop: stop}
		worker, err := New(Config{Store: store, Processor: NewSimulated(SimulatedConfig{}), Priced: priced})
		if err != nil {
			t.Fatal(err)
		}
		if worker.Run(ctx); store.priced != priced {
			t.Errorf("with Priced %t, the worker asks for prices: %t", priced, store.priced)
		}
	}
	if _, err := New(Config{Store: struct{ Store }{}, Processor: NewSimulated(SimulatedConfig{}), Priced: true}); err == nil {
		t.Error("a store that cannot lease top-ups with a price is accepted")
	}
}
