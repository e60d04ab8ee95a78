package ledger

// This file finds the limits that an operator must know about at the raise to cluster version 14.

// ZeroDebtLimits returns the ledgers with the debt limit 0. The state cannot tell whether somebody
// has stated that limit, or whether the ledger is from before cluster version 13.
func (s *State) ZeroDebtLimits() (ledgers []string) {
	for _, l := range s.Ledgers() {
		if !l.NoDebtLimit && l.DebtLimit == 0 {
			ledgers = append(ledgers, l.Name)
		}
	}
	return ledgers
}

// ReviewAccounts looks at a limited number of accounts, beginning with the slot from. It calls
// ownLimit for each open account that states a debt limit, and unlimited for each whose top-up
// policy is stored without a limit. next is the value of from for the next call, or 0 at the end.
func (s *State) ReviewAccounts(from uint64, ownLimit, unlimited func(account []byte)) (next uint64) {
	end := min(from+scanMax, s.accounts.Len())
	for at := from; at < end; at++ {
		slot := uint32(at)
		a := s.storedAccount(slot)
		var w wallet
		if a.flags&flagWallet != 0 {
			w, _, _ = s.wallets.of(slot)
		}
		if a.flags&flagClosed == 0 && a.ownLimit(w.debtLimit).stated {
			ownLimit(s.idAt(slot))
		}
		if a.flags&flagTopUp == 0 {
			continue
		}
		if p := decodePolicy(s.policies.table.Get(uint64(s.policies.byUser[slot]))); !p.hasLimit() {
			unlimited(s.idAt(slot))
		}
	}
	if end == s.accounts.Len() {
		return 0
	}
	return end
}
