package doctor

import (
	"strings"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// checkRestore finds what waits for an operator after a restore.
func checkRestore(c *diagnosis) {
	f, waits := c.restore()
	if !waits {
		return
	}
	off := 0
	for _, t := range c.Callers.Tokens {
		if t.GetUnconfirmed() {
			off++
		}
	}
	if off > 0 {
		f.What += "; " + render.Count(off, "token is", "tokens are") + " off"
	}
	c.add(f)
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
