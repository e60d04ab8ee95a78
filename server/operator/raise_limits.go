package operator

import (
	"fmt"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/feature"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/outcome"
)

// From cluster version 14 on, only a debt limit that somebody has stated leaves a cost uncharged.
// This file has what the raise to that version asks of the operator, and what it reports.

// How many names an answer has.
const (
	ledgersShown  = 50
	accountsShown = 10_000
)

// checkDebtLimits refuses the raise while a ledger has the debt limit 0, unless that is to be kept.
func (o *Service) checkDebtLimits(version uint32, keep []string) *outcome.Failure {
	var inDoubt []string
	o.cfg.Store.ReadIndexed(func(s *ledger.State, _ uint64) { inDoubt = s.ZeroDebtLimits() })
	inDoubt = slices.DeleteFunc(inDoubt, func(name string) bool { return slices.Contains(keep, name) })
	if len(inDoubt) == 0 {
		return nil
	}
	names := strings.Join(inDoubt[:min(ledgersShown, len(inDoubt))], ", ")
	if more := len(inDoubt) - ledgersShown; more > 0 {
		names += fmt.Sprintf(", and %d more in ballast ledger list", more)
	}
	remove := "ballast ledger set " + inDoubt[0] + " --no-debt-limit"
	if version < feature.OldestServed {
		remove = feature.RaiseCommand + " && " + remove
	}
	failure := outcome.Precondition("nothing was raised, because these ledgers have the debt limit 0, and charge no cost above "+
		"a balance: %s. Releases before 0.14.0 set that limit without asking, so choose for each ledger. To book such costs as debt, "+
		"run this, and raise again: %s. To leave them uncharged: ballast cluster raise-version --keep-debt-limit %s",
		names, remove, inDoubt[0])
	failure.Reason = ballastv1.Reason_REASON_DEBT_LIMITS_IN_DOUBT
	return failure
}

// reviewAccounts lists the accounts that state a debt limit, and those whose top-up policy has no
// limit. It reads in steps, so that writes go on meanwhile.
func (o *Service) reviewAccounts() (ownLimits, unlimited *ballastv1.AccountNames) {
	ownLimits, unlimited = &ballastv1.AccountNames{}, &ballastv1.AccountNames{}
	addTo := func(list *ballastv1.AccountNames) func([]byte) {
		return func(account []byte) {
			if list.Count++; list.Count <= accountsShown {
				list.Ids = append(list.Ids, string(account))
			}
		}
	}
	for from := uint64(0); ; {
		o.cfg.Store.ReadIndexed(func(s *ledger.State, _ uint64) { from = s.ReviewAccounts(from, addTo(ownLimits), addTo(unlimited)) })
		if from == 0 {
			return ownLimits, unlimited
		}
	}
}
