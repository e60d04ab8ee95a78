package redis

import (
	"maps"
	"slices"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Reads between the changes of a transaction are answered from the results of those changes. No
// other source shows the same moment.

// scalesOfReads returns the scales of the accounts that a transaction reads between its changes, or
// why one of them cannot be read.
func (c *session) scalesOfReads(steps []step, ops []*ballastv1.Operation) (map[string]uint32, error) {
	scales := map[string]uint32{}
	if len(ops) == 0 {
		return scales, nil
	}
	for _, s := range steps {
		for _, id := range s.accounts {
			if !slices.ContainsFunc(ops, func(op *ballastv1.Operation) bool { return accountOf(op) == id }) {
				return nil, errorLine("EXECABORT The transaction reads " + id +
					" and does not change it. Read it before MULTI, and WATCH it if it must not change. Nothing moved.")
			}
			if slices.ContainsFunc(ops, func(op *ballastv1.Operation) bool { return changesWithoutResult(op, id) }) {
				return nil, errorLine("EXECABORT The balance of " + id + " cannot be read in a transaction that transfers to it or ends " +
					"a hold. Read it afterwards. Nothing moved.")
			}
			scale, err := c.scale(id)
			if isUnknownAccount(err) && c.server.config.Ledger != "" {
				// The transaction opens it, or is refused.
				scale, err = c.newScale()
			}
			if err != nil {
				return nil, err
			}
			scales[id] = scale
		}
	}
	return scales, c.checkSharedMoney(slices.Sorted(maps.Keys(scales)), ops)
}

// checkSharedMoney refuses reads in a transaction that changes several accounts, if one of them has
// a parent. A change of one may then change the balance of another, which no result shows.
func (c *session) checkSharedMoney(read []string, ops []*ballastv1.Operation) error {
	if len(read) == 0 {
		return nil
	}
	changed := map[string]bool{}
	for _, op := range ops {
		changed[accountOf(op)] = true
	}
	if len(changed) == 1 {
		return nil
	}
	ctx := c.callContext()
	found, err := c.accounts(ctx, slices.Collect(maps.Keys(changed)))
	for _, a := range found {
		if a.GetParent() != "" {
			return errorLine("EXECABORT The balance of " + read[0] + " cannot be read in a transaction that changes several accounts, " +
				"if one of them has a parent. Read it afterwards. Nothing moved.")
		}
	}
	return err
}

// changesWithoutResult reports whether an operation may change an account without returning what is
// available afterwards.
func changesWithoutResult(op *ballastv1.Operation, account string) bool {
	endsHold := op.GetCaptureHold() != nil || op.GetVoidHold() != nil || op.GetCharge().GetHold() != ""
	return endsHold || op.GetRefund() != nil || op.GetTransfer().GetCreditAccount() == account
}

// availableAfter returns what is available on an account after the first done operations of a
// group; false if the account is not open yet.
func availableAfter(ops []*ballastv1.Operation, results []*ballastv1.Result, done int, account string) (int64, bool) {
	for i := done - 1; i >= 0; i-- {
		if accountOf(ops[i]) == account {
			return results[i].GetAvailable(), true
		}
	}
	for i := done; i < len(ops); i++ {
		if accountOf(ops[i]) == account {
			return results[i].GetAvailable() + amountTaken(ops[i], results[i]), ops[i].GetCreateAccount() == nil
		}
	}
	return 0, false
}

// amountTaken returns by how much an operation reduced what is available on the account that it
// names.
func amountTaken(op *ballastv1.Operation, r *ballastv1.Result) int64 {
	switch kind := op.GetKind().(type) {
	case *ballastv1.Operation_Credit:
		return -kind.Credit.GetAmount()
	case *ballastv1.Operation_Debit:
		return kind.Debit.GetAmount()
	case *ballastv1.Operation_Transfer:
		return kind.Transfer.GetAmount()
	case *ballastv1.Operation_Hold:
		return kind.Hold.GetAmount()
	case *ballastv1.Operation_BoundedChange:
		if kind.BoundedChange.GetAmount() > 0 {
			return -r.GetAmount()
		}
		return r.GetAmount()
	case *ballastv1.Operation_TransferUpTo, *ballastv1.Operation_Charge:
		return r.GetAmount()
	}
	return 0
}
