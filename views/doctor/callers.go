package doctor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ballastdb/ballast/internal/workerkind"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const (
	pageWorker = "docs/runbooks/worker-down.md"
	// workerLag is how far a worker may be behind. The alert has the same limit.
	workerLag = 5 * time.Minute
)

// Callers is what the leader knows about the programs that call the cluster.
type Callers struct {
	Workers *ballastv1.ListWorkersResponse
	Tokens  []*ballastv1.Token
	// Precautions hold callers back after a restore.
	Precautions *ballastv1.GetPrecautionsResponse
	// LeaderVersion is the version of the leader's program.
	LeaderVersion string
}

func checkCallers(c *diagnosis) { c.found = append(c.found, c.Callers.Findings(c.At)...) }

// Findings returns what is wrong with workers and tokens.
func (c Callers) Findings(now time.Time) (found []Finding) {
	for _, w := range c.Workers.GetWorkers() {
		active := slices.ContainsFunc(w.GetProcesses(), func(p *ballastv1.WorkerProcess) bool { return !p.GetStandby() })
		if !active && !c.Workers.GetIncomplete() {
			found = append(found, workerDown(w))
		}
		for _, p := range w.GetProcesses() {
			found = append(found, c.ofProcess(w, p, now)...)
		}
	}
	for _, t := range c.Tokens {
		if t.GetEndsSoon() != 0 {
			found = append(found, tokenEnding(t, now))
		}
	}
	return found
}

func workerDown(w *ballastv1.Worker) Finding {
	retire := fmt.Sprintf("ballast cluster forget-worker %s %s", w.GetKind(), w.GetName())
	if workerkind.HasPosition(w.GetKind()) {
		retire = "ballast sink delete " + workerkind.Record(w.GetKind(), w.GetName())
	}
	f := Finding{
		Check: "worker-down", Severity: Warning, Page: pageWorker,
		What: fmt.Sprintf("the worker %s %s has no active process", w.GetKind(), w.GetName()),
		Do:   "start it, or if it is retired, run " + retire, DoNot: "do not reset it: it continues where it stopped",
	}
	if len(w.GetProcesses()) > 0 {
		f.Do = "its standby should take over within a minute; if not, see the standby's log"
	}
	return f
}

func (c Callers) ofProcess(w *ballastv1.Worker, p *ballastv1.WorkerProcess, now time.Time) (found []Finding) {
	who := fmt.Sprintf("the worker %s %s on %s", w.GetKind(), w.GetName(), p.GetHost())
	behind := Finding{
		Check: "worker-behind", Severity: Warning, Page: pageWorker,
		Do: "check its log and what it sends to", DoNot: "do not reset it: it keeps trying by itself",
	}
	switch lag := time.Duration(p.GetLagSeconds()) * time.Second; {
	case p.GetProblem() != "":
		behind.What = fmt.Sprintf("%s has a problem (%s)", who, p.GetProblem())
		found = append(found, behind)
	case lag > workerLag && w.GetKind() != workerkind.TrialRestore:
		behind.What = fmt.Sprintf("%s is %v behind", who, lag)
		found = append(found, behind)
	}
	if ends := p.GetCertificateEnds(); ends != 0 {
		found = append(found, Finding{
			Check: "worker-certificate-ending", Severity: Warning, Page: pageCertificate,
			What: fmt.Sprintf("the certificate of %s %s", who, endsIn(time.Unix(0, ends).Sub(now))),
			Do:   "renew it, and replace its file on that host", DoNot: "do not change the name in it",
		})
	}
	if releaseOf(p.GetVersion()) != releaseOf(c.LeaderVersion) {
		found = append(found, Finding{
			Check: "worker-version", Severity: Warning, Page: pageWorker,
			What: fmt.Sprintf("%s runs %s, and the leader %s", who, WorkerVersion(p), c.LeaderVersion),
			Do:   "finish the upgrade with ballast cluster upgrade", DoNot: "do not raise the cluster version before that",
		})
	}
	return found
}

// WorkerVersion returns the version of a worker's process, also if it is too old to report one.
func WorkerVersion(p *ballastv1.WorkerProcess) string {
	return cmp.Or(p.GetVersion(), "0.4.0 or older")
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
	f := Finding{
		Check: "token-ending", Severity: Warning, Page: pageCertificate,
		What:  fmt.Sprintf("the token %s %s", t.GetName(), endsIn(left)),
		Do:    fmt.Sprintf("run ballast token renew %s, and give its callers the new secret", t.GetName()),
		DoNot: "do not revoke it while a caller needs it",
	}
	if t.GetEndsSoon() != t.GetExpires() {
		f.What = fmt.Sprintf("an old secret of the token %s %s, and was used in the last 15 minutes", t.GetName(), endsIn(left))
		f.Do = "give all its callers the new secret"
	}
	if left < day {
		f.Severity = Critical
	}
	return f
}
