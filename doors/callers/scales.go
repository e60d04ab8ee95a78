package callers

import (
	"context"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/opinfo"
)

// Scales returns how many decimal places the amounts of an account or a ledger have, from the state
// of the door's own member. If known is false, the door asks the leader, which also words every
// refusal. A nil Scales knows nothing.
//
// Doors cache no scales, because a door can outlive a restore, after which an id may belong to
// another ledger.
type Scales func(token string, of opinfo.Name) (scale uint32, known bool)

// OfAccount returns the scale of an account, if the door's own member knows it.
func (s Scales) OfAccount(token, id string) (scale uint32, known bool) {
	return s.of(token, opinfo.Name{Field: opinfo.Account, ID: id})
}

// OfLedger returns the scale of a ledger, and asks c if the door's own member does not know it. If
// there is no such ledger for the caller, the error is client.ErrUnknownLedger.
func (s Scales) OfLedger(ctx context.Context, c *client.Client, token, name string) (uint32, error) {
	if scale, known := s.of(token, opinfo.Name{Field: opinfo.Ledger, ID: name}); known {
		return scale, nil
	}
	ledger, err := c.Ledger(ctx, name)
	return ledger.GetScale(), err
}

func (s Scales) of(token string, name opinfo.Name) (scale uint32, known bool) {
	if s == nil {
		return 0, false
	}
	return s(token, name)
}
