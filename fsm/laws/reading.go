package laws

import "github.com/ballastdb/ballast/fsm/ledger"

// Reading is all that a caller can read of one account.
type Reading struct {
	ledger.Account
	// Grants are those with money left or held, in the order of spending.
	Grants     []ledger.Grant
	Allowances []ledger.Allowance
	// Policy and the open TopUp are zero if the account has none.
	Policy ledger.TopUpPolicy
	TopUp  ledger.TopUp
}

// Read returns the readings of all customers' accounts, in order of opening.
func Read(s *ledger.State) []Reading {
	readings := make([]Reading, 0, s.AccountCount())
	for slot := range uint32(s.AccountCount()) {
		account, _ := s.AccountBySlot(slot)
		if account.System {
			continue
		}
		id := []byte(account.ID)
		r := Reading{Account: account}
		r.Grants, _ = s.ActiveGrants(id)
		r.Allowances, _ = s.Allowances(id)
		r.Policy, _, _ = s.TopUpPolicy(id)
		r.TopUp, _ = s.TopUp([]byte(r.Policy.Open))
		readings = append(readings, r)
	}
	return readings
}

// Plain returns the part of the posted balance that is in no grant.
func (r *Reading) Plain() int64 {
	plain := r.Posted
	for i := range r.Grants {
		plain -= r.Grants[i].Left + r.Grants[i].Held
	}
	return plain
}

// Allowance returns the allowance with a name. One that does not exist is off.
func (r *Reading) Allowance(name string) (found ledger.Allowance) {
	found.Off = true
	for _, a := range r.Allowances {
		if a.Name == name {
			return a
		}
	}
	return found
}
