package diskpolicy

import (
	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/snapshots"
)

// RaiseFormat prepares the data directory for a snapshot at this cluster version. An older program
// then says that it is too old, instead of advising to give up a damaged member. Only that advice
// depends on it, so a failure stops nothing, and the next snapshot tries again.
func (o RaisingOwner) RaiseFormat(clusterVersion uint32) {
	if !snapshots.Compresses(clusterVersion) {
		return
	}
	err := o.Dir.RaiseFormat()
	if err != nil {
		o.Logger.Warn("the data directory's format version could not be raised, "+
			"so an older release would report this member's snapshot as damaged", "error", err)
	}
}

// RaisingOwner is a StateOwner that calls RaiseFormat for each snapshot that is loaded or received.
type RaisingOwner struct {
	StateOwner
	Dir    *datadir.Dir
	Logger hclog.Logger
}

// Receive implements snapshots.Owner.
func (o RaisingOwner) Receive(meta []byte, digest page.Digest) (snapshots.Receiver, error) {
	described, err := fsm.NewCopy(meta)
	if err != nil {
		return nil, err
	}
	o.RaiseFormat(described.ClusterVersion())
	return o.StateOwner.Receive(meta, digest)
}

// StateOwner adapts the state machine for the snapshots.
type StateOwner struct{ Machine *fsm.FSM }

// Receive implements snapshots.Owner.
func (o StateOwner) Receive(meta []byte, digest page.Digest) (snapshots.Receiver, error) {
	r, err := o.Machine.Receive(meta, digest)
	if err != nil {
		return nil, err
	}
	return r, nil
}
