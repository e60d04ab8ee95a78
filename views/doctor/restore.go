package doctor

import (
	"strings"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/workerkind"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// checkRestore finds what waits for an operator after a restore.
func checkRestore(c *diagnosis) {
	off := 0
	for _, t := range c.Callers.Tokens {
		if t.GetUnconfirmed() {
			off++
		}
	}
	switch f, waits := c.restore(); {
	case waits:
		if off > 0 {
			f.What += "; " + render.Count(off, "token is", "tokens are") + " off"
		}
		c.add(f)
	case off > 0 && off == len(c.Callers.Tokens): // a split or a copy leaves some off for good
		c.add(conditions.TokensOff.New("%s", conditions.TokensOff.Cause))
	}
}

func (c *diagnosis) restore() (_ Finding, workersWait bool) {
	p := c.Callers.Precautions
	return conditions.OfRestore(!p.GetKeepsId()), p.GetWorkersWait()
}

// waitsForRestore reports whether a process's problem is only what checkRestore finds.
func (c *diagnosis) waitsForRestore(p *ballastv1.WorkerProcess) bool {
	f, waits := c.restore()
	return waits && strings.Contains(p.GetProblem(), f.What)
}

// isIdleForRestore reports whether an unfinished restore explains why a sink has no active process.
// While a webhook sink waits, its urgent half may have no process at all.
func (c *diagnosis) isIdleForRestore(w *ballastv1.Worker) bool {
	isSink := workerkind.Of(w.GetKind()).HasPosition || w.GetKind() == workerkind.Postgres
	mayRun := len(w.GetProcesses()) > 0 || strings.HasSuffix(w.GetName(), workerkind.UrgentSuffix)
	return c.Callers.Precautions.GetWorkersWait() && isSink && mayRun
}
