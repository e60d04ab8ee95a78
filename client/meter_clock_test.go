package client_test

import (
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/ballasttest"
)

func TestAMetersWaitingChargeIsNoRefusal(t *testing.T) {
	u := newCustomer(t, startReal(t, ballasttest.WithRealTime()))
	for i, step := range []time.Duration{10 * time.Minute, 2 * time.Hour} {
		var ahead atomic.Int64
		c := u.connect(client.WithClock(func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }))
		meter := u.meter(c, 10)
		wantErr(u.T, meter.Add(u.Context(), 7), nil)
		ahead.Store(int64(step))
		err := meter.Close()
		if errors.Is(err, client.ErrRefused) || errors.Is(err, client.ErrInvalid) || errors.Is(err, client.ErrNotDone) {
			u.Errorf("%v ahead, the charge is booked after this error: %v", step, err)
		}
		ahead.Store(0)
		u.settles(c, int64(7*(i+1)), 0)
	}
}
