package transport

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestAppendsInFlightAreBounded(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		roundTrip, sync time.Duration
		bytes, want     int
		after           time.Duration
	}{
		"near":                 {roundTrip: ms, sync: ms, bytes: 100, want: minDepth},
		"near, on a slow disk": {roundTrip: ms, sync: 700 * ms, bytes: 100, want: 1},
		"far":                  {roundTrip: 300 * ms, sync: ms, bytes: 100, want: 32, after: 300 * ms},
		"far, on a slow disk":  {roundTrip: 300 * ms, sync: 100 * ms, bytes: 100, want: 5, after: 300 * ms},
		"far, large appends":   {roundTrip: 300 * ms, sync: ms, bytes: maxFlightBytes / 4, want: 4, after: 20 * ms},
		"very far":             {roundTrip: time.Minute, sync: ms, bytes: 100, want: maxDepth, after: 460 * ms},
	} {
		synctest.Test(t, func(t *testing.T) {
			f := newFlight(func() time.Duration { return c.roundTrip })
			f.launch(c.bytes)
			f.land(c.bytes, c.roundTrip+c.sync)
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			began := time.Now()
			for f.awaitRoom(ctx) {
				f.launch(c.bytes)
			}
			if took := f.lastSent.Sub(began); f.appends != c.want || took != c.after {
				t.Errorf("%s: %d appends within %v, want %d within %v", name, f.appends, took, c.want, c.after)
			}
		})
	}
}
