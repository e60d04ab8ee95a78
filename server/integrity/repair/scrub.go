// Package repair finds damage before the damaged data is needed, and repairs it from other members.
// server/integrity/README.md describes the design. The package does not depend on raft's log or on
// accounting. It reaches what it works on through small interfaces.
package repair

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/internal/pace"
	"github.com/ballastdb/ballast/internal/vfs"
	"github.com/ballastdb/ballast/internal/wait"
)

// besideCallers is how many times slower the scrub is while callers are served. At its full rate,
// it would take a tenth of a busy member's processor time.
const besideCallers = 4

// Part is something that is scrubbed in small pieces. Only the scrub's goroutine calls it.
type Part interface {
	// Name is the part's name for messages, for example "memory".
	Name() string
	// Next checks the next small piece and returns how many bytes it read. After the last piece,
	// more is false, and the next call starts again. An error is ctx's, damage that was found, or
	// trouble of the host (see vfs.IsDamage). The next call continues after damage.
	Next(ctx context.Context) (bytes int, more bool, err error)
}

// ScrubConfig configures a Scrub. Zero values mean the defaults.
type ScrubConfig struct {
	Parts []Part
	// Found is called each time that damage is found, even the same damage. It is required.
	Found func(part string, err error)
	// Rate is the limit for all parts together, in bytes per second, on a member without
	// callers. Default 8 MiB/s.
	Rate int
	// Rest is the pause between two passes over a part. Default 10 s.
	Rest   time.Duration
	Logger hclog.Logger
}

// ScrubStatus is the progress of scrubbing a part.
type ScrubStatus struct {
	// Part is the part's name.
	Part string
	// Bytes is how much the current pass has read.
	Bytes uint64
	// Passes counts the completed passes. Last is when the newest one ended, or zero.
	Passes uint64
	Last   time.Time
	// Found counts the damage in the current pass. While that has found none, it is the count of
	// the previous pass.
	Found uint64
}

// Scrub checks everything that a member stores, again and again, slowly enough not to affect
// callers. Run is its only goroutine.
type Scrub struct {
	cfg   ScrubConfig
	parts []*scrubPart
}

// scrubPart is a part with its progress.
type scrubPart struct {
	Part
	rests time.Time // the part is not checked before this time

	mu     sync.Mutex
	status ScrubStatus
	found  uint64 // damage found in the current pass
}

// NewScrub returns a Scrub, which does nothing until Run.
func NewScrub(cfg ScrubConfig) *Scrub {
	if cfg.Rate == 0 {
		cfg.Rate = 8 << 20
	}
	if cfg.Rest == 0 {
		cfg.Rest = 10 * time.Second
	}
	if cfg.Logger == nil {
		cfg.Logger = hclog.NewNullLogger()
	}
	s := &Scrub{cfg: cfg}
	for _, p := range cfg.Parts {
		s.parts = append(s.parts, &scrubPart{Part: p, status: ScrubStatus{Part: p.Name()}})
	}
	return s
}

// Status returns the progress of each part.
func (s *Scrub) Status() []ScrubStatus {
	list := make([]ScrubStatus, len(s.parts))
	for i, p := range s.parts {
		p.mu.Lock()
		list[i] = p.status
		p.mu.Unlock()
	}
	return list
}

// Run scrubs until ctx ends. It takes one piece of each part in turn.
func (s *Scrub) Run(ctx context.Context) {
	work := pace.Slices{Job: pace.Scrub}
	for ctx.Err() == nil {
		read := 0
		for _, p := range s.parts {
			if time.Now().Before(p.rests) {
				continue
			}
			work.Rest()
			read += s.step(ctx, p)
		}
		pause := time.Duration(float64(read) / float64(s.cfg.Rate) * float64(time.Second))
		if read == 0 {
			pause = s.untilDue()
		} else if pace.HasCallers() {
			pause *= besideCallers
		}
		_ = wait.For(ctx, pause)
	}
}

// step checks one piece of a part.
func (s *Scrub) step(ctx context.Context, p *scrubPart) int {
	bytes, more, err := p.Next(ctx)
	if ctx.Err() != nil {
		return 0
	}
	if err != nil && !vfs.IsDamage(err) {
		s.cfg.Logger.Warn("the scrub cannot read at the moment, and tries again", "part", p.Name(), "error", err)
		p.rests = time.Now().Add(s.cfg.Rest)
		return bytes
	}
	if err != nil {
		s.cfg.Found(p.Name(), err)
	}
	p.note(bytes, more, err)
	if err != nil && bytes == 0 && more {
		// Nothing can be read there at the moment, and retrying at once would only fill the log.
		p.rests = time.Now().Add(s.cfg.Rest)
	}
	if !more {
		p.rests = time.Now().Add(s.cfg.Rest)
		s.cfg.Logger.Debug("a scrub has ended", "part", p.Name(), "found", p.status.Found)
	}
	return bytes
}

func (p *scrubPart) note(bytes int, more bool, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.status.Bytes += uint64(bytes)
	if err != nil {
		p.found++
		p.status.Found = p.found
	}
	if !more {
		p.status.Passes++
		p.status.Last, p.status.Bytes, p.status.Found, p.found = time.Now(), 0, p.found, 0
	}
}

// untilDue returns the time until the next part is due, but at least a millisecond.
func (s *Scrub) untilDue() time.Duration {
	pause := s.cfg.Rest
	for _, p := range s.parts {
		pause = min(pause, time.Until(p.rests))
	}
	return max(pause, time.Millisecond)
}
