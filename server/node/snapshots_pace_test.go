package node

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/ballastdb/ballast/server/diskpolicy"
	"github.com/ballastdb/ballast/transport"
)

func TestUrgentSnapshotIsNotPaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newBase(t)
		var err error
		f.transport, err = transport.New(transport.Config{
			ClusterID: [16]byte{7}, Incarnation: [16]byte{1}, LocalID: "a/01000000-0000-0000-0000-000000000000",
			LocalAddress: "a", Logger: f.Logger, Stager: &diskpolicy.Staging{}, Pages: f.snapshots, NewestSnapshot: f.snapshots.NewestIndex,
			CurrentTerm: func() uint64 { return 1 },
		})
		must(t, err)
		defer func() { must(t, f.transport.Close()) }()
		f.machine.ApplyBatch(markers(1, 1))
		mark, err := f.machine.PinExact()
		must(t, err)
		defer mark.Release()
		f.machine.ApplyBatch(markers(2, 2))
		pace := f.snapshotting.paceSnapshots()
		write := func(copyLimit uint64) time.Duration {
			f.machine.LimitCopies(copyLimit)
			began := time.Now()
			pace(snapshotLimit)
			pace(snapshotLimit)
			return time.Since(began)
		}
		if took := write(1 << 30); took == 0 {
			t.Error("a snapshot with room for copies is not paced")
		}
		if took := write(1); took > 0 {
			t.Errorf("an urgent snapshot waits for %s", took)
		}
	})
}
