package resources

import "testing"

func TestFitsBeside(t *testing.T) {
	const mib = 1 << 20
	for name, c := range map[string]struct {
		limit, second uint64
		current       Footprint
		fits          bool
	}{
		"no known limit":           {limit: 0, current: Footprint{Lasting: 1 << 40}, second: 1 << 40, fits: true},
		"the largest state twice":  {limit: 512 * mib, current: Footprint{Lasting: 165 * mib}, second: 165 * mib, fits: true},
		"no margin":                {limit: 512 * mib, current: Footprint{Lasting: 175 * mib}, second: 175 * mib},
		"ids count":                {limit: 512 * mib, current: Footprint{Lasting: 165 * mib, IDs: 20 * mib}, second: 165 * mib},
		"room for ids does not":    {limit: 512 * mib, current: Footprint{Lasting: 165 * mib, MostIDs: 99 * mib}, second: 165 * mib, fits: true},
		"a small state is in use":  {limit: 512 * mib, current: Footprint{Lasting: 50 * mib}, second: 250 * mib, fits: true},
		"a larger state is in use": {limit: 512 * mib, current: Footprint{Lasting: 100 * mib}, second: 250 * mib},
	} {
		k := NewMemoryMonitor(MemoryConfig{State: func() Footprint { return c.current }})
		k.room.Limit.Bytes = c.limit // Check would also limit the test's own memory
		if got := k.FitsBeside(c.second); got != c.fits {
			t.Errorf("%s: fits is %v, want %v", name, got, c.fits)
		}
	}
}
