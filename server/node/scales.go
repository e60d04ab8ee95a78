package node

import (
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/access"
	"github.com/ballastdb/ballast/server/money"
)

// ownScale implements callers.Scales.
//
// Within one history, an account keeps its ledger and a ledger its scale. So a member that lags
// knows the right scale, or none. But a member without a leader may have been left behind by a
// restore, and its doors follow the restored cluster. Such a member gives no scale.
func (ds *doors) ownScale(secret string, of opinfo.Name) (scale uint32, known bool) {
	caller, informed := ds.informedCaller(secret)
	if !informed {
		return 0, false
	}
	scale, known = money.Scale(ds.machine, caller, of)
	return scale, known && !ds.gate.Closed()
}

// informedCaller returns the owner of a secret, if this member follows a leader or leads, and the
// owner may read accounts.
func (ds *doors) informedCaller(secret string) (caller access.Bearer, ok bool) {
	if ds.TLS == nil {
		return caller, ds.starting.Ended() && ds.monitoring.uninformed() == ""
	}
	caller, err := ds.parts.tokens.Bearer(secret) // it checks the same
	return caller, err == nil && ds.security.Guard.Allows(ballastv1.MoneyService_GetAccounts_FullMethodName, caller.Identity)
}
