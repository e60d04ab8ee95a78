package conditions

import (
	"strings"

	"github.com/ballastdb/ballast/internal/workerkind"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// predecessorPrefix marks an archiver's problem as ArchivePredecessor. Members of any release pass
// the text on, so it must never change.
const predecessorPrefix = "the archive has the data of an earlier cluster: "

// PredecessorProblem returns the problem that an archiver reports if it has found a predecessor.
func PredecessorProblem(details string) string { return predecessorPrefix + details }

// IsPredecessorProblem reports whether PredecessorProblem has made a worker's problem.
func IsPredecessorProblem(problem string) bool { return strings.HasPrefix(problem, predecessorPrefix) }

// OfPredecessor returns the condition for the first archiver that reports a predecessor, if any.
func OfPredecessor(workers []*ballastv1.Worker) []Condition {
	for _, w := range workers {
		for _, p := range w.GetProcesses() {
			if w.GetKind() == workerkind.Archiver && IsPredecessorProblem(p.GetProblem()) {
				return []Condition{ArchivePredecessor.New("%s", p.GetProblem())}
			}
		}
	}
	return nil
}
