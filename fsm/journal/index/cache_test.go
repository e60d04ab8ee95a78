package index

import (
	"testing"
	"time"
)

func TestOnlyLastingRereadsArePressure(t *testing.T) {
	var p pressure
	play := func(from, until time.Duration, rereads int) float64 {
		for now := from; now < until; now += time.Second {
			p.add(now, rereads)
		}
		return p.rate(until)
	}
	if rate := play(0, 20*time.Second, 5000); rate != 0 {
		t.Errorf("after a burst: %v", rate)
	}
	if rate := play(20*time.Second, time.Minute, 9); rate != 0 {
		t.Errorf("with few rereads: %v", rate)
	}
	if rate := play(time.Minute, 90*time.Second, 40); rate != 40 {
		t.Errorf("with lasting rereads: %v", rate)
	}
	if rate := p.rate(100 * time.Second); rate != 0 {
		t.Errorf("after they have ended: %v", rate)
	}
}
