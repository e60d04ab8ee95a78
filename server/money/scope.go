package money

import (
	"fmt"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/server/access"
	"github.com/ballastdb/ballast/server/outcome"
)

// byCharger is never changed.
var byCharger = &format.Facts{ByCharger: true}

// checkScope denies an operation that is outside the caller's scope. A hold may be made between
// this check and the operation, so the state decides whether it is reserved.
func (a *admission) checkScope(i int, op *format.Operation) *outcome.Failure {
	if op.HasLabelCondition() && !a.scope.ReadsLabels() {
		return outcome.NotDone(codes.PermissionDenied, fmt.Sprintf("operations[%d].if_labels: %s", i, access.LabelsDenial))
	}
	if !a.scope.Allows(op, a.books) {
		return outcome.NotDone(codes.PermissionDenied, fmt.Sprintf("operations[%d]: %s", i, a.scope.Denial()))
	}
	if a.scope == access.Charges && a.version >= format.Version5 && (len(op.Hold) > 0 || op.GetTerms().NoGrants) {
		op.Facts = byCharger
	}
	return nil
}

// IsCustomer implements access.Books.
func (m *Service) IsCustomer(slot uint32) bool {
	var id string
	m.cfg.Store.ReadIndexed(func(s *ledger.State, _ uint64) { id, _, _, _ = s.AccountNames(slot) })
	return id == "" || id[0] != format.SystemPrefix
}
