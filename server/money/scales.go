package money

import (
	"context"

	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/server/access"
)

// Scale returns the scale of an account or a ledger, if the store has it and the limits of the
// caller's token allow a read of it.
func Scale(store Store, caller access.Bearer, of opinfo.Name) (scale uint32, known bool) {
	store.ReadIndexed(func(s *ledger.State, _ uint64) {
		name := of.ID
		if of.Class() == opinfo.Account {
			name = s.LedgerOf([]byte(of.ID))
		}
		var found ledger.LedgerInfo
		found, known = s.Ledger([]byte(name))
		scale = uint32(found.Scale)
	})
	limits := ledgerCheck{ctx: context.Background(), ledgers: caller.Ledgers, prefix: caller.Prefix, store: store}
	if !known || len(caller.Ledgers) > 0 && limits.name(of) != nil {
		return 0, false
	}
	return scale, true
}
