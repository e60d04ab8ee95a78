package throttle

import (
	"fmt"
	"testing"
	"time"
)

func TestThrottle(t *testing.T) {
	limit, now := Throttle{Window: time.Minute, PerCaller: 3, Total: 5}, time.Unix(1e9, 0)
	allowed := func(caller string, kinds int) (n int) {
		for i := range 100 {
			if limit.Allow(caller, fmt.Sprint(i%kinds), now) {
				n++
			}
		}
		return n
	}
	for range 2 {
		if got := fmt.Sprint(allowed("repeats", 1), allowed("floods", 100), allowed("next", 100), allowed("last", 1)); got != "1 3 1 0" {
			t.Errorf("allowed: %s", got)
		}
		now = now.Add(time.Minute)
	}
}
