package outcome

import ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"

// WorkersWaitText says why a restored cluster does nothing outside, and how to change that.
const WorkersWaitText = "top-ups and webhooks wait, because this cluster was restored under another id and may be a copy: " +
	"if it may charge cards and send events, run ballast token confirm --allow-workers"

// WorkersWait is the answer to a worker of such a cluster. It has a reason, so the workers of every
// release keep trying.
func WorkersWait() *Failure {
	f := Precondition(WorkersWaitText)
	f.Reason = ballastv1.Reason_REASON_WORKERS_WAIT
	return f
}
