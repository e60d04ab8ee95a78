package diskpolicy

import (
	"strings"
	"sync"
	"time"

	"github.com/ballastdb/ballast/server/status"
	"github.com/ballastdb/ballast/snapshots/pull"
)

// Progress records the progress of an incoming snapshot, for the status and the metrics.
type Progress struct {
	mu      sync.Mutex
	running bool
	index   uint64
	since   time.Time
	latest  pull.Progress
}

// Begin records the start of the snapshot of an index. end records its end.
func (i *Progress) Begin(index uint64) (end func()) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.running = true
	i.index = index
	i.since = time.Now()
	i.latest = pull.Progress{}
	return func() {
		i.mu.Lock()
		defer i.mu.Unlock()
		i.running = false
	}
}

// Note records how far the snapshot is.
func (i *Progress) Note(p pull.Progress) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.latest = p
}

// Facts returns the progress of the incoming snapshot, or nil if there is none.
func (i *Progress) Facts() *status.InstallFacts {
	i.mu.Lock()
	defer i.mu.Unlock()
	if !i.running {
		return nil
	}
	f := InstallFacts(i.index, i.since, i.latest)
	return &f
}

// InstallFacts describes a snapshot that is being sent or received.
func InstallFacts(index uint64, since time.Time, p pull.Progress) status.InstallFacts {
	f := status.InstallFacts{
		Index: index, Since: since, Step: p.Phase, PagesTotal: p.PagesTotal, PagesDone: p.PagesDone, PagesReused: p.PagesReused,
		BytesLeader: p.BytesFromLeader, BytesOthers: p.BytesFromOthers, BytesManifest: p.BytesManifest,
	}
	if p.Source != "" {
		name, _, _ := strings.Cut(string(p.Source), "/")
		f.Sources = []string{name}
	}
	return f
}
