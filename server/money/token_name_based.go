package money

import (
	"slices"
	"strings"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/opid"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Two tenants derive the same UUID of version 3 or 5 from the same name. So from cluster version 14
// on, such a UUID needs the prefix as a new operation's id. Histories have such ids without it.

// checkNameBased returns an error if a request would use up an id that begins with such a UUID. A
// retry passes, and so does an id that is derived from one of the tenant's, such as HOLD/late.
func (c *ledgerCheck) checkNameBased(id string) error {
	given, what := id, "the id"
	if charge := c.op.GetCharge(); charge.GetHold() != "" { // the server replaces the id
		given, what = charge.GetHold(), "the hold"
		id = opid.OfHoldsCharge(given, charge.GetAmount())
	}
	isRead := c.op == nil && id == c.askedID
	if isRead || !opid.IsNameBased(given) || c.store.ClusterVersion() < format.Version14 {
		return nil
	}
	candidates := []string{given, id}
	if parent, _, isDerived := strings.CutLast(id, "/"); isDerived {
		candidates = append(candidates, parent)
	}
	for _, candidate := range candidates {
		if owned, err := c.hasUsed(candidate); owned || err != nil {
			return err
		}
	}
	return c.lacksPrefix(what, given)
}

// hasUsed reports whether an id has an outcome or a hold in the caller's ledgers.
func (c *ledgerCheck) hasUsed(id string) (bool, error) {
	var remembered *ballastv1.Result
	var holdsLedger string
	c.store.ReadIndexed(func(s *ledger.State, _ uint64) {
		if known, isKnown := s.Operation([]byte(id)); isKnown {
			remembered = rememberedResult(s, &known)
		}
		hold, _ := s.Hold([]byte(id)) // it may have outlived its entry
		holdsLedger = hold.Ledger
	})
	if slices.Contains(c.ledgers, holdsLedger) || remembered != nil && c.ownsResult(id, remembered) {
		return true, nil
	}
	e, found, err := c.store.Requested(c.ctx, []byte(id))
	if err != nil {
		return false, notSearched(c.ctx, err)
	}
	return found && slices.Contains(c.ledgers, ledgerOfEntry(c.store, &e)), nil
}
