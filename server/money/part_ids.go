package money

import (
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/opid"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/outcome"
)

// checkPartID refuses a new charge or overrun under an id such as JOB/part1. Histories have steps
// with such ids, so its entry would count as the charge of JOB, which would then move nothing: see
// fsm/ledger/charge.md. A restore may bring such an operation back.
func (a *admission) checkPartID(i int, p *ballastv1.Operation, op *format.Operation) *outcome.Failure {
	if a.version < format.Version14 || !op.Overruns() || !opid.IsPart(op.ID) || p.GetRestored() {
		return nil
	}
	if isRetry, failure := a.isRetry(p, op); isRetry || failure != nil {
		return failure
	}
	job, suffix := opid.CutStep(p.GetId())
	return outcome.Invalid("operations[%d].id: a charge or an overrun cannot end in %s, because it would count as the charge of %q: "+
		"choose another ending, such as /part-%s", i, suffix, outcome.Clip(job), suffix[len("/part"):])
}

// isRetry reports whether an operation can only get the answer that its id already has, or a
// conflict. Another attempt after a refusal is no retry, because it could take effect.
func (a *admission) isRetry(p *ballastv1.Operation, op *format.Operation) (bool, *outcome.Failure) {
	var known format.Result
	var isKnown bool
	a.store.ReadIndexed(func(s *ledger.State, _ uint64) { known, isKnown = s.Operation(op.ID) })
	if isKnown && (known.Code == format.CodeApplied || op.Attempt <= known.Attempt && !p.GetRetryRefused()) {
		return true, nil
	}
	return a.isInHistory(op.ID)
}
