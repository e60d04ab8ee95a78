package model

import ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"

// debtLimit returns the limit that binds an account with money of its own, and whether any is
// stated.
func (b *Books) debtLimit(a *account) (limit int64, stated bool) {
	for _, limit := range []*int64{a.debtLimit, b.ledgers[a.ledger]} {
		if limit != nil {
			return *limit, true
		}
	}
	return 0, false
}

func (b *Books) setLedgerLimits(op *ballastv1.SetLedgerLimits) Answer {
	if _, exists := b.ledgers[op.GetLedger()]; !exists {
		return refuse(ballastv1.ResultCode_RESULT_CODE_UNKNOWN_LEDGER)
	}
	b.ledgers[op.GetLedger()] = op.DebtLimit
	b.Postings.add(ballastv1.EntryKind_ENTRY_KIND_LIMITS_SET, "", "", posting{})
	return Answer{Code: applied}
}

// owesTooMuch reports whether an account's debt holds its top-ups back, given what staff have
// approved.
func (b *Books) owesTooMuch(a *account, approved int64) bool {
	debt := -b.Available(a.id)
	return debt-approved > 3*a.policy.GetAmount() && (a.debtLimit == nil || debt > *a.debtLimit)
}
