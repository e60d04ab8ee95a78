package dropped

import (
	"slices"
	"strings"

	"github.com/ballastdb/ballast/internal/opid"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// An old history may itself have begun with a restore: if that is given up, or after a second one.
// This file knows the entries that the restore and Apply had written there for themselves.

// isBookkeeping reports whether an entry was needed only in its own history.
func isBookkeeping(e *ballastv1.Entry) bool {
	ofRestore := e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_HOLD_EXTENDED && hasPrefix(e, "restore-")
	return ofRestore || hasPrefix(e, opid.StandIn, repayPrefix, labelsPrefix) || strings.HasPrefix(e.GetCreditAccount(), numbersPrefix)
}

// mayBeNeedless reports whether an entry's operation is sent again, but its refusal is harmless:
// the hold or the grant has ended already, or the policy has changed.
func mayBeNeedless(e *ballastv1.Entry) bool {
	return hasPrefix(e, opid.Expiry, ownPrefix+"off-", ownPrefix+"on-", ownPrefix+"stop-")
}

func hasPrefix(e *ballastv1.Entry, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(e.GetOperationId(), prefix) })
}

// replacedTopUp returns the id of the top-up in whose place Apply has written an entry, if any.
func replacedTopUp(e *ballastv1.Entry) string {
	id, own := strings.CutPrefix(e.GetOperationId(), ownPrefix)
	if !own {
		return ""
	}
	for _, step := range []string{"source-", "off-", "on-", "stop-", "count-"} {
		id = strings.TrimPrefix(id, step)
	}
	return id
}

// hasOutcome reports whether a settlement has ended a top-up with an entry.
func hasOutcome(e *ballastv1.Entry) bool { return isPayment(e) || isDecline(e) }
