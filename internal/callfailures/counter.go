package callfailures

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"
)

// Names for callers that have none of their own.
const (
	// Unknown is a caller that has proven no name.
	Unknown = "unknown"
	// Other stands for the callers beyond MaxNamed.
	Other = "other"
)

const (
	// MaxNamed is how many series with a caller's name a Counter keeps.
	MaxNamed = 200
	// staleAfter is how long a series must have had no failure before a new one may replace it.
	staleAfter = time.Hour
	// persistentSeconds is in how many seconds of a streak calls must fail. It is more than a
	// failover takes.
	persistentSeconds = 10
)

// Key identifies a series.
type Key struct {
	// Port is the name of a listener, such as "http".
	Port   string
	Cause  Cause
	Caller string
}

// Series has the failures of one Key.
type Series struct {
	Key
	Total uint64
	// Host is where the latest failed call came from.
	Host string
	// Streak counts the latest failures in a row, with no long pause between them. Since is the
	// time of the first one.
	Streak uint64
	Since  time.Time
	// Persistent means that the streak is long enough to need an operator, and has not ended.
	Persistent bool

	last time.Time
	// seconds counts the seconds of the streak that had a failure. The latest began at second.
	seconds int
	second  time.Time
}

// Counter counts failures in a bounded number of series. The zero value is ready for use.
type Counter struct {
	mu sync.Mutex
	// named has the series with a caller's name. Ports and causes bound the unnamed ones.
	named, unnamed map[Key]*Series
	shed           shedWork
}

// Add counts one failure of a call from host. An empty caller is Unknown.
func (c *Counter) Add(key Key, host string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	c.series(key, now).add(host, now)
	if key.Cause == Overloaded {
		c.shed.add(host, now)
	}
}

func (s *Series) add(host string, now time.Time) {
	if s.Total == 0 || now.Sub(s.last) > causes[s.Cause].pause {
		s.Streak, s.Since = 0, now
		s.seconds, s.second = 1, now
	} else if now.Sub(s.second) >= time.Second {
		s.seconds++
		s.second = now
	}
	s.Total++
	s.Streak++
	s.Host, s.last = host, now
}

func (s *Series) persists() bool {
	return s.seconds >= persistentSeconds && time.Since(s.last) <= causes[s.Cause].pause
}

// series finds or makes the series that counts for a key.
func (c *Counter) series(key Key, now time.Time) *Series {
	if c.named == nil {
		c.named, c.unnamed = map[Key]*Series{}, map[Key]*Series{}
	}
	in := c.named
	switch {
	case key.Caller == "":
		in, key.Caller = c.unnamed, Unknown
	case in[key] == nil && !c.makeRoom(now):
		in, key.Caller = c.unnamed, Other
	}
	if in[key] == nil {
		in[key] = &Series{Key: key}
	}
	return in[key]
}

// makeRoom reports whether there is room for another named series. It may drop stale ones.
func (c *Counter) makeRoom(now time.Time) bool {
	if len(c.named) >= MaxNamed {
		maps.DeleteFunc(c.named, func(_ Key, s *Series) bool { return now.Sub(s.last) >= staleAfter })
	}
	return len(c.named) < MaxNamed
}

// Read returns all series, the one with the longest streak first.
func (c *Counter) Read() (all []Series) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, in := range []map[Key]*Series{c.named, c.unnamed} {
		for _, s := range in {
			s.Persistent = s.persists()
			all = append(all, *s)
		}
	}
	slices.SortFunc(all, func(a, b Series) int {
		return cmp.Or(cmp.Compare(b.Streak, a.Streak), cmp.Compare(a.Caller, b.Caller), cmp.Compare(a.Cause, b.Cause))
	})
	return all
}
