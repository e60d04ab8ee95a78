package doctor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/workerkind"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// workerLag is how far a worker may be behind. The alert has the same limit.
const workerLag = 5 * time.Minute

// Callers is what the leader knows about the programs that call the cluster.
type Callers struct {
	Workers *ballastv1.ListWorkersResponse
	Tokens  []*ballastv1.Token
	// Precautions hold callers back after a restore.
	Precautions *ballastv1.GetPrecautionsResponse
	// LeaderVersion is the version of the leader's program.
	LeaderVersion string
}

// checkCallers checks workers and tokens.
func checkCallers(c *diagnosis) {
	for _, w := range c.Callers.Workers.GetWorkers() {
		active := slices.ContainsFunc(w.GetProcesses(), func(p *ballastv1.WorkerProcess) bool { return !p.GetStandby() })
		stopped := slices.ContainsFunc(w.GetProcesses(), func(p *ballastv1.WorkerProcess) bool { return workerkind.IsStopped(p.GetProblem()) })
		if !active && !stopped && !c.Callers.Workers.GetIncomplete() && !c.isIdleForRestore(w) {
			c.add(workerDown(w))
		}
		for _, p := range w.GetProcesses() {
			c.process(w, p)
		}
	}
	for _, t := range c.Callers.Tokens {
		if t.GetEndsSoon() != 0 {
			c.add(tokenEnding(t, c.At))
		}
	}
}

func workerDown(w *ballastv1.Worker) Finding {
	f := conditions.WorkerDown.New("the worker %s %s has no active process", w.GetKind(), w.GetName())
	switch name, urgent := strings.CutSuffix(w.GetName(), workerkind.UrgentSuffix); {
	case urgent:
		return f.Advise("run all processes of %s with --separate-renewals, or if that flag is retired, run ballast sink delete %s",
			name, w.GetName())
	case len(w.GetProcesses()) > 0:
		return f
	case workerkind.Of(w.GetKind()).HasPosition:
		return f.Advise("start it, or if it is retired, run ballast sink delete %s", workerkind.Record(w.GetKind(), w.GetName()))
	}
	return f.Advise("start it, or if it is retired, run ballast cluster forget-worker %s %s", w.GetKind(), w.GetName())
}

func (c *diagnosis) process(w *ballastv1.Worker, p *ballastv1.WorkerProcess) {
	who := fmt.Sprintf("the worker %s %s on %s", w.GetKind(), w.GetName(), p.GetHost())
	switch lag := time.Duration(p.GetLagSeconds()) * time.Second; {
	case w.GetKind() == workerkind.Archiver && conditions.IsPredecessorProblem(p.GetProblem()): // see checkArchivers
	case c.waitsForRestore(p):
	case workerkind.IsStopped(p.GetProblem()):
		state, remedy, _ := strings.Cut(p.GetProblem(), ": ")
		c.add(conditions.WorkerDown.New("%s was %s", who, state).Advise("%s", remedy))
	case p.GetProblem() != "":
		c.add(conditions.WorkerBehind.New("%s has a problem (%s)", who, p.GetProblem()))
	case lag > workerLag && w.GetKind() != workerkind.TrialRestore:
		c.add(conditions.WorkerBehind.New("%s is %v behind", who, lag))
	}
	if ends := p.GetCertificateEnds(); ends != 0 {
		c.add(conditions.WorkerCertificateEnding.New("the certificate of %s %s", who, conditions.Expiry(time.Unix(0, ends).Sub(c.At))))
	}
	// A sink of an unknown kind comes from another release or another program.
	if workerkind.Of(w.GetKind()).Known() && releaseOf(p.GetVersion()) != releaseOf(c.Callers.LeaderVersion) {
		c.add(conditions.WorkerVersion.New("%s runs %s, and the leader %s", who, WorkerVersion(p), c.Callers.LeaderVersion))
	}
}

// WorkerVersion returns the version of a worker's process, also if it has reported none.
func WorkerVersion(p *ballastv1.WorkerProcess) string {
	return cmp.Or(p.GetVersion(), "an unknown release")
}

// releaseOf returns a version without its commit and its build tags.
func releaseOf(version string) string {
	if end := strings.IndexAny(version, "+ "); end >= 0 {
		return version[:end]
	}
	return version
}

func tokenEnding(t *ballastv1.Token, now time.Time) Finding {
	left := time.Unix(0, t.GetEndsSoon()).Sub(now)
	if t.GetEndsSoon() != t.GetExpires() {
		return conditions.TokenEnding.New("an old secret of the token %s %s, and was used in the last 15 minutes",
			t.GetName(), conditions.Expiry(left)).CriticalIf(left < day)
	}
	return conditions.TokenEnding.New("the token %s %s", t.GetName(), conditions.Expiry(left)).CriticalIf(left < day).
		Advise("run ballast token renew %s, and give its callers the new secret", t.GetName())
}
