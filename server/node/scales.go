package node

import (
	"time"

	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/access"
	"github.com/ballastdb/ballast/server/money"
)

// scalePatience is how long a door waits for its member's state before it asks the leader.
const scalePatience = 50 * time.Millisecond

// ownScale implements callers.Scales. A member writes its journal under the state's lock, and a
// door must not wait for a stalled disk while the leader can answer. Only a read that begins in the
// same moment as such a write still waits for it.
func (ds *doors) ownScale(secret string, of opinfo.Name) (scale uint32, known bool) {
	switch {
	case !ds.starting.Ended():
		return 0, false
	case !ds.machine.ReadWouldWait():
		return ds.readScale(secret, of)
	case ds.overdueScales.Load() > 0:
		return 0, false
	}
	return ds.awaitScale(secret, of)
}

// awaitScale is readScale, but gives up after scalePatience.
func (ds *doors) awaitScale(secret string, of opinfo.Name) (uint32, bool) {
	var scale uint32
	var known bool
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = ds.Panics.Do("reading a scale", func() error { scale, known = ds.readScale(secret, of); return nil })
	}()
	select {
	case <-done:
		return scale, known
	case <-time.After(scalePatience):
	}
	ds.overdueScales.Add(1)
	go func() {
		<-done
		ds.overdueScales.Add(-1)
	}()
	return 0, false
}

// readScale reads a scale from this member's state.
//
// Within one history, an account keeps its ledger and a ledger its scale. So a member that lags
// knows the right scale, or none. But a member without a leader may have been left behind by a
// restore, and its doors follow the restored cluster. Such a member gives no scale.
func (ds *doors) readScale(secret string, of opinfo.Name) (scale uint32, known bool) {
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
		return caller, ds.monitoring.uninformed() == ""
	}
	caller, err := ds.parts.tokens.Bearer(secret) // it checks the same
	return caller, err == nil && ds.security.Guard.Allows(ballastv1.MoneyService_GetAccounts_FullMethodName, caller.Identity)
}
