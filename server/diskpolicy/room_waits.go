package diskpolicy

import (
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
)

const (
	// waitLogEvery is how often the log repeats that a write still waits for room.
	waitLogEvery = 30 * time.Second
	// waitEndsAfter is how long no write must have asked for room until the wait counts as over. A
	// write that still waits asks every fullTick.
	waitEndsAfter = 2 * time.Second
)

// roomWaits logs when writes begin and stop waiting for room. The zero value is ready to use.
type roomWaits struct {
	mu       sync.Mutex
	byVolume map[string]roomWait
}

type roomWait struct{ began, logged, asked time.Time }

// note records that a write waits.
func (r *roomWaits) note(logger hclog.Logger, volume string, free uint64, cause error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.byVolume == nil {
		r.byVolume = map[string]roomWait{}
	}
	w, known := r.byVolume[volume]
	w.asked = time.Now()
	if !known {
		w.began = w.asked
	}
	if time.Since(w.logged) >= waitLogEvery {
		w.logged = w.asked
		logger.Error("a write waits for room on the disk: free some space, see docs/runbooks/disk-full.md",
			"volume", volume, "free", free, "waited", w.asked.Sub(w.began).Round(time.Second), "error", cause)
	}
	r.byVolume[volume] = w
}

// end logs the waits that are over.
func (r *roomWaits) end(logger hclog.Logger) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for volume, w := range r.byVolume {
		if time.Since(w.asked) >= waitEndsAfter {
			delete(r.byVolume, volume)
			logger.Info("writes have stopped waiting for room on the disk", "volume", volume, "waited", w.asked.Sub(w.began).Round(fullTick))
		}
	}
}
