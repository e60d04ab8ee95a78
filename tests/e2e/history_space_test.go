package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/faults"
	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// finishSegment writes more than a segment, and waits until the leader has compressed it.
func (b *bank) finishSegment() {
	long := strings.Repeat("x", 240)
	for request := range 130 { // more than a segment
		ops := make([]*operation, 1000)
		for i := range ops {
			ops[i] = client.NewCredit("account-0", 1, client.ID(fmt.Sprint(request, "-", i, long)), client.WithReference(long))
		}
		b.submitAll(ops)
	}
	b.takeSnapshot()
	must(b.t, testcluster.Until(b.ctx(), "a compressed segment", func(context.Context) error { return isCompressed(b.leader()) }))
}

func oldestSegment(m *testcluster.Member) string {
	return filepath.Join(m.DataDir(), "journal", fmt.Sprintf("%020d.journal", 1))
}

func isCompressed(m *testcluster.Member) error {
	file, err := os.Stat(oldestSegment(m))
	if err == nil && file.Size() > 16<<20 {
		err = fmt.Errorf("the oldest segment has %d bytes", file.Size())
	}
	return err
}

// A restore must fit on a disk like the one that the history came from.
func TestHistoryIsRestoredCompressed(t *testing.T) {
	slow.Test(t)
	b := openBank(t, testcluster.Options{ByHand: true, Members: 1})
	run, archive := operatorOf(b), t.TempDir()
	backup := filepath.Join(t.TempDir(), "backup")
	b.finishSegment()
	run(0, "backup "+backup)
	run(0, "archive run --once "+archive)
	for _, source := range []string{backup, archive} {
		m := newEmptyCluster(t).Member(1)
		must(t, m.Restore(b.ctx(), source))
		must(t, isCompressed(m))
	}
}

// History fills a disk. That is announced. Then writes are refused and no snapshot fits, and the
// retention frees space as soon as the entries are old enough.
func TestRetentionFreesAFullDisk(t *testing.T) {
	slow.Test(t)
	options := roomOptions()
	options.Members = 1
	b := openBank(t, options)
	m, run := b.leader(), operatorOf(b)
	b.finishSegment()
	leave(t, roomLow+158<<20, m)
	b.waitSays(0, "history will fill its disk in 11 days", "status")
	run(1, "cluster doctor", "history will fill its disk")

	leave(t, roomLow/2-1, m)
	b.waitRoom(m, ballastv1.DiskRoom_DISK_ROOM_TIGHT)
	run(0, "settings set id_window=10m journal_retention_time=10m --forget")
	must(t, m.Kill())
	must(t, m.SetFaults(faults.Faults{DiskFree: roomLow/2 - 1, ClockOffset: 12 * time.Minute}))
	must(t, m.Start())
	must(t, testcluster.Until(b.ctx(), "the oldest segment is removed", func(context.Context) error {
		_, err := os.Stat(oldestSegment(m))
		if errors.Is(err, os.ErrNotExist) {
			return nil
		}
		return errors.Join(errors.New("it is still there"), err)
	}))
}
