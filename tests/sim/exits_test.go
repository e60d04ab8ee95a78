package sim

import (
	"errors"
	"io"
	"syscall"
	"testing"

	"github.com/ballastdb/ballast/server/datadir"
)

func TestAnExitIsExcusedOnlyForItsReason(t *testing.T) {
	exits := map[string]error{
		"failing disk": syscall.EIO,
		"stuck disk":   errors.New("the disk of the raft log hangs"),
		"wiped":        &datadir.RefusedError{Problem: datadir.Missing},
		"older":        &datadir.RefusedError{Problem: datadir.RolledBack},
		"forked":       &datadir.RefusedError{Problem: datadir.LeftBehind},
		"damage":       &datadir.RefusedError{Problem: datadir.Damaged},
		"a bug":        errors.New("the books do not add up"),
	}
	for fault, cause := range map[string]func(*process){
		"nothing":      func(*process) {},
		"failing disk": func(p *process) { p.failed.Store(true) },
		"stuck disk":   func(p *process) { p.hung.Store(true) },
		"wiped":        func(p *process) { p.host.stray.Store(&whenWiped) },
		"forked":       func(p *process) { p.host.w.forked.Store(true) },
	} {
		for reason, failure := range exits {
			w := &world{timeline: newTimeline(io.Discard)}
			p := &process{host: &host{w: w}, failure: failure}
			cause(p)
			_ = p.judgeEnd() // the report has the verdict
			if excused := len(w.report().Broken) == 0; excused != (fault == reason) {
				t.Errorf("after the fault %q, an exit for %q is excused: %v", fault, reason, excused)
			}
		}
	}
}
