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
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// History fills a disk. That is announced. Then writes are refused and no snapshot fits, and the
// retention frees space as soon as the entries are old enough.
func TestRetentionFreesAFullDisk(t *testing.T) {
	options := roomOptions()
	options.Members = 1
	b := openBank(t, options)
	m, run := b.leader(), operatorOf(b)
	long := strings.Repeat("x", 240)
	for request := range 130 { // more than a segment
		ops := make([]*operation, 1000)
		for i := range ops {
			ops[i] = client.NewCredit("account-0", 1, client.WithID(fmt.Sprint(request, "-", i, long)), client.WithReference(long))
		}
		b.submitAll(ops)
	}
	b.takeSnapshot()
	leave(t, 1<<30, m)
	b.waitSays(0, "history will fill its disk in 11 days", "status")
	run(1, "cluster doctor", "history will fill its disk")

	leave(t, roomLow/2-1, m)
	b.waitRoom(m, ballastv1.DiskRoom_DISK_ROOM_TIGHT)
	run(0, "settings set id_window=10m journal_retention_time=10m --forget")
	must(t, m.Kill())
	must(t, m.SetFaults(faults.Faults{DiskFree: roomLow/2 - 1, ClockOffset: 11 * time.Minute}))
	must(t, m.Start())
	must(t, testcluster.Until(b.ctx(), "the oldest segment is removed", func(context.Context) error {
		_, err := os.Stat(filepath.Join(m.DataDir(), "journal", fmt.Sprintf("%020d.journal", 1)))
		if errors.Is(err, os.ErrNotExist) {
			return nil
		}
		return errors.Join(errors.New("it is still there"), err)
	}))
}
