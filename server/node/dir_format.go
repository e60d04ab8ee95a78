package node

import (
	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/snapshots"
)

// raiseFormat prepares the data directory for a snapshot at this cluster version. An older program
// then says that it is too old, instead of advising to give up a damaged member. Only that advice
// depends on it, so a failure stops nothing, and the next snapshot tries again.
func (st *storage) raiseFormat(clusterVersion uint32) {
	if !snapshots.Compresses(clusterVersion) {
		return
	}
	err := st.dir.RaiseFormat()
	if err != nil {
		st.Logger.Warn("an older program would take this member's snapshot for damaged", "error", err)
	}
}

// raisingOwner is a stateOwner that calls raiseFormat for each snapshot that is loaded or received.
type raisingOwner struct{ storage *storage }

// Receive implements snapshots.Owner.
func (o raisingOwner) Receive(meta []byte, digest page.Digest) (snapshots.Receiver, error) {
	described, err := fsm.NewCopy(meta)
	if err != nil {
		return nil, err
	}
	o.storage.raiseFormat(described.ClusterVersion())
	return stateOwner{o.storage.machine}.Receive(meta, digest)
}

// beforeSnapshot returns nil if this member may write its own snapshot.
func (sn *snapshotting) beforeSnapshot() error {
	err := sn.roomForSnapshot()
	if err == nil {
		sn.raiseFormat(sn.machine.ClusterVersion())
	}
	return err
}
