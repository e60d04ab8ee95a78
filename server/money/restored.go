package money

import (
	"cmp"
	"strings"
	"time"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/opid"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/outcome"
)

// This file enforces the precautions of a restored or recovered cluster.

func madeBy(p *ballastv1.Operation) string {
	return cmp.Or(p.GetReverse().GetMadeBy(), p.GetChargeback().GetMadeBy())
}

// isMeant reports whether a caller that names an entry by its number can only mean this one. If the
// entry cannot be taken back anyway, the state's own refusal says more.
func (m *Service) isMeant(e *format.Entry, madeBy string) bool {
	if madeBy != "" {
		return format.SameOperationID(e.OperationID, []byte(madeBy))
	}
	kind := opinfo.OfEntry(ballastv1.EntryKind(e.Kind))
	if !kind.Reversible && !kind.Payment || !m.cfg.Store.Precautions().IsLost(e.Sequence) {
		return true
	}
	m.refusedLostNumber.Store(new(time.Now()))
	return false
}

// lostNumberAlert is how long a member reports that it has refused a lost number.
const lostNumberAlert = time.Hour

// RefusedLostNumber reports whether this member has lately refused a call because it named a lost
// number without made_by.
func (m *Service) RefusedLostNumber() bool {
	refused := m.refusedLostNumber.Load()
	return refused != nil && time.Since(*refused) < lostNumberAlert
}

// mayLease refuses an operation that leases a top-up while workers wait. The leases of ballast
// dropped apply pass, because no charge follows them. The failure is one of a request's own, so
// that a client sends the other operations of a shared request again without it.
func (a *admission) mayLease(i int, p *ballastv1.Operation) *outcome.Failure {
	if p.GetLeaseTopUp() == nil || a.store == nil || strings.HasPrefix(p.GetId(), opid.Restored) {
		return nil
	}
	if precautions := a.store.Precautions(); precautions.WorkersWait() {
		return outcome.Invalid("operations[%d].lease_top_up: %s", i, outcome.WorkersWaitText(precautions.MayBeCopy))
	}
	return nil
}
