package e2e

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// A running member can open no file at all. It names the open files, calls nothing damaged, and
// recovers without a restart.
func TestAMemberWithoutOpenFilesNamesThem(t *testing.T) {
	slow.Test(t)
	b := openBank(t, testcluster.Options{})
	b.credit(100)
	b.takeSnapshot()
	m := b.followers()[0]
	reports := func(what string, ok func([]conditions.Condition) bool) {
		t.Helper()
		must(t, testcluster.Until(b.ctx(), what, func(ctx context.Context) error {
			s, err := m.Status(ctx)
			found := conditions.Of(s)
			if slices.ContainsFunc(found, conditions.Damaged.Is) {
				t.Fatalf("damage is reported: %v", found)
			}
			if err == nil && !ok(found) {
				err = fmt.Errorf("it reports %v", found)
			}
			return err
		}))
	}
	enough := func(found []conditions.Condition) bool {
		return !slices.ContainsFunc(found, conditions.OpenFilesLow.Is) && !slices.ContainsFunc(found, conditions.DiskNotWritable.Is)
	}
	reports("all is well", enough)
	var usual unix.Rlimit
	must(t, unix.Prlimit(m.PID(), unix.RLIMIT_NOFILE, nil, &usual))
	must(t, unix.Prlimit(m.PID(), unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: 8, Max: usual.Max}, nil))
	reports("the open files are named, and the disk is not blamed", func(found []conditions.Condition) bool {
		i := slices.IndexFunc(found, conditions.DiskNotWritable.Is)
		return slices.ContainsFunc(found, conditions.OpenFilesLow.Is) && i >= 0 && found[i].Page == conditions.OpenFilesLow.Runbook
	})
	must(t, unix.Prlimit(m.PID(), unix.RLIMIT_NOFILE, &usual, nil))
	reports("all is well again", enough)
	b.credit(100)
	b.checkEqual()
	log, err := os.ReadFile(m.LogPath())
	must(t, err)
	for line := range strings.Lines(string(log)) {
		if strings.Contains(line, "found damage") {
			t.Error(line)
		}
	}
}
