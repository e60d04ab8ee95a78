package outcome

import (
	"github.com/ballastdb/ballast/internal/conditions"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// WorkersWaitText says why a restored cluster does nothing outside, and how to change that.
func WorkersWaitText(mayBeCopy bool) string {
	c := conditions.OfRestore(mayBeCopy)
	return c.What + ": " + c.Do
}

// WorkersWait is the answer to a worker of such a cluster. It has a reason, so the workers of every
// release keep trying.
func WorkersWait(mayBeCopy bool) *Failure {
	f := Precondition("%s", WorkersWaitText(mayBeCopy))
	f.Reason = ballastv1.Reason_REASON_WORKERS_WAIT
	return f
}
