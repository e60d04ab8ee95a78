package sim

import (
	"context"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/server/node"
)

// What a member logs while it takes in a snapshot without memory for two states.
const (
	reloadStaged  = "another member's snapshot is staged"
	reloadBegins  = "so it starts again to load the leader's snapshot"
	reloadStopped = "stopped in order"
	reloadLoaded  = "the leader's snapshot is loaded"
	reloadFailed  = "the leader's snapshot could not be loaded"
	reloadWipes   = "the raft log ends before the latest snapshot"
	reloadUp      = "restored a snapshot"
)

// reloadSteps has the steps of a reload, in order.
var reloadSteps = []string{reloadStaged, reloadBegins, reloadStopped, reloadLoaded, reloadWipes, reloadUp}

// reloadFaults are the faults of a host that wait for a reload.
type reloadFaults struct {
	// trap is sprung once.
	trap atomic.Pointer[trap]
	// loadTime is how long the member needs to free its state and load another one.
	loadTime atomic.Int64
}

// trap is a mishap that waits for a step of a reload.
type trap struct {
	step   string
	mishap mishap
	// armed is set once the snapshot is staged, because any start logs some of the steps.
	armed  atomic.Bool
	sprung chan (func())
}

// mishap hits a process while the goroutine that has reached a step waits. end undoes it.
type mishap struct {
	name   string
	strike func(*process) (end func())
}

var mishaps = []mishap{
	{"kill", func(p *process) func() { return p.crash(kill) }},
	{"power cut", func(p *process) func() { return p.crash(powerCut) }},
	{"full disk", func(p *process) func() { return raise(&p.host.full) }},
	{"failing disk", func(p *process) func() { return raise(&p.host.erroring) }},
	{"damaged staging area", (*process).damageStaged},
}

// crash ends the process, and returns when the host has its volume back.
func (p *process) crash(how ending) (restart func()) {
	p.halt(how, nil)
	<-p.gone
	return p.host.start
}

// damageStaged changes a byte of the staging area's pack, if there is one.
func (p *process) damageStaged() func() {
	dir := filepath.Join(p.disk.root, "snapshots")
	for _, name := range must(p.disk.ReadDir(dir)) {
		if number, ok := strings.CutSuffix(name, ".staged"); ok {
			pack := p.disk.loaded().Bytes(filepath.Join(dir, number+".pack"))
			pack[len(pack)/2] ^= 1
		}
	}
	return func() {}
}

// limitMemory gives the process the shape's memory, and lets it spring the host's trap.
func (p *process) limitMemory(options *node.Options) {
	options.Host.NoSecondState = p.host.w.shape.OneState
	options.Host.Collect = func(func() bool) bool { // real collections would not repeat exactly
		time.Sleep(time.Duration(p.host.reload.loadTime.Load()))
		return true
	}
	options.Logger = trapLogger{options.Logger, p}
}

// trapLogger springs a trap after the message of its step.
type trapLogger struct {
	hclog.Logger
	p *process
}

func (l trapLogger) Named(name string) hclog.Logger { return trapLogger{l.Logger.Named(name), l.p} }

func (l trapLogger) Info(message string, args ...any) {
	l.Logger.Info(message, args...)
	l.p.reach(message)
}

func (l trapLogger) Warn(message string, args ...any) {
	l.Logger.Warn(message, args...)
	l.p.reach(message)
}

func (p *process) reach(message string) {
	t := p.host.reload.trap.Load()
	if t == nil || isClosed(p.halted) {
		return
	}
	if message == reloadStaged {
		t.armed.Store(true)
	}
	if !t.armed.Load() || !strings.Contains(message, t.step) || !p.host.reload.trap.CompareAndSwap(t, nil) {
		return
	}
	p.host.w.say("%s: %s after %q", p.host.name, t.mishap.name, t.step)
	p.host.w.count("during a reload: "+t.mishap.name, 1)
	t.sprung <- t.mishap.strike(p)
}

// fallBehind keeps a member away until the others have deleted the log that it needs. The
// member takes a snapshot first, so that it comes back with a state.
func (w *world) fallBehind(h *host) (back func()) {
	w.await("no snapshot is taken", repairLimit, w.takeSnapshot)
	time.Sleep(time.Second)
	back = h.down(terminate)
	w.await("the others do not move on", repairLimit, func(ctx context.Context) error {
		if err := w.flood(ctx); err != nil {
			return err
		}
		return w.takeSnapshot(ctx)
	})
	time.Sleep(5 * time.Second) // until the log is trimmed
	return back
}

// disturbReload makes a member reload, and lets a mishap hit it at a step for some time. It reports
// whether the member has reached that step.
func (w *world) disturbReload(h *host, step string, m mishap, lasts time.Duration) bool {
	back := w.fallBehind(h)
	t := &trap{step: step, mishap: m, sprung: make(chan func(), 1)}
	h.reload.trap.Store(t)
	back()
	var end func()
	select {
	case end = <-t.sprung:
	case <-time.After(commandLimit):
		if h.reload.trap.CompareAndSwap(t, nil) {
			return false
		}
		end = <-t.sprung
	}
	time.Sleep(lasts)
	end()
	return true
}

var disturbedReload = fault{name: "disturb a member that loads a snapshot", do: func(b *blow) {
	b.disturbReload(b.host, pick(b.rand, reloadSteps...), pick(b.rand, mishaps...), b.lasts)
}}

// drawReloads gives some stories members without memory for two states, and a chapter about them.
// Only in a small shape does a member fall behind the log.
func (s *story) drawReloads(members int) {
	r := rand.New(rand.NewPCG(s.seed, 50))
	if !s.shape.Small || r.IntN(2) == 0 {
		return
	}
	s.shape.OneState = true
	s.chapters = append(s.chapters, chapter{seed: r.Uint64(), steps: []step{{
		fault: disturbedReload, target: r.IntN(members), lasts: between(r, 200*time.Millisecond, 5*time.Second), seed: r.Uint64(),
	}}})
}
