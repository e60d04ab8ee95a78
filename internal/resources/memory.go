package resources

import (
	"fmt"
	"runtime/metrics"
	"sync"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/internal/render"
)

// MemoryConfig configures a Monitor.
type MemoryConfig struct {
	// Limit returns the process's memory limit. FindLimit does that.
	Limit func() MemoryLimit
	// InUse returns the memory that the process has. MemoryInUse does that.
	InUse func() uint64
	// State returns how much memory the state takes at present.
	State  func() Footprint
	Logger hclog.Logger
}

// MemoryUsage is the result of the last check.
type MemoryUsage struct {
	Level Level
	Limit MemoryLimit
	// Used is the memory that the process has at present, including garbage.
	Used uint64
	MemoryNeed
}

// MemoryMonitor measures memory, determines the level, and makes the garbage collector respect the
// limit. Its methods may be called from any goroutine.
type MemoryMonitor struct {
	cfg MemoryConfig

	mu   sync.Mutex
	room MemoryUsage
}

// NewMemoryMonitor returns a Monitor that has not checked anything yet.
func NewMemoryMonitor(cfg MemoryConfig) *MemoryMonitor { return &MemoryMonitor{cfg: cfg} }

// Usage returns the result of the last check. For a nil Monitor it is empty.
func (k *MemoryMonitor) Usage() MemoryUsage {
	if k == nil {
		return MemoryUsage{}
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.room
}

// Check measures once.
func (k *MemoryMonitor) Check() MemoryUsage {
	limit := k.cfg.Limit()
	state := k.cfg.State()
	used := k.cfg.InUse()
	k.mu.Lock()
	defer k.mu.Unlock()
	before := k.room
	k.room = MemoryUsage{Level: state.Next(before.Level, limit.Bytes), Limit: limit, Used: used, MemoryNeed: state.Needs(limit.Bytes)}
	if limit != before.Limit {
		limit.Collect()
		k.cfg.Logger.Info("this member's memory is limited", "limit", limit.Bytes, "from", limit.From)
	}
	k.reportChange(before.Level)
	return k.room
}

// MemoryInUse returns the memory that this process has from the kernel, without its program and
// without mapped files.
func MemoryInUse() uint64 {
	s := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
	metrics.Read(s)
	return s[0].Value.Uint64() - s[1].Value.Uint64()
}

func (k *MemoryMonitor) reportChange(before Level) {
	r := &k.room
	if r.Level == before {
		return
	}
	log := k.cfg.Logger.With("was", before.String(), "is", r.Level.String(), "limit", r.Limit.Bytes, "state", r.State,
		"start_needs", r.Start, "install_needs", r.Peak)
	switch {
	case r.Level >= Tight:
		log.Error("this member may soon fail to start, because its state needs almost all of its memory: give the member more memory; " +
			"docs/runbooks/memory-low.md says how")
	case r.Level == Low:
		log.Warn("memory is low: a snapshot needs room beside the state, and there is little or no such room; " +
			"docs/runbooks/memory-low.md says what to do")
	case before > Ample:
		log.Info("there is enough memory again")
	}
}

// Fits returns an error if a state of this size is certainly too large for this member's memory.
func (k *MemoryMonitor) Fits(bytes uint64) error {
	limit := k.Usage().Limit
	need := Footprint{Lasting: bytes}.Needs(limit.Bytes).Start
	if limit.Bytes == 0 || need <= limit.Bytes {
		return nil
	}
	return fmt.Errorf("the state does not fit in this member's memory: it needs at least %s, but %s allows %s: "+
		"give the member more memory (see docs/runbooks/memory-low.md)",
		render.Bytes(need), limit.From, render.Bytes(limit.Bytes))
}
