package archive_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/archive"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/workers/archiver"
)

// restoreAgain destroys the only member, and restores it under its old name.
func (b *bank) restoreAgain(source string, flags ...string) (said string, last uint64) {
	b.t.Helper()
	b.destroy()
	return b.restoreFirst(append([]string{source, "--cluster-id", b.cluster.ID.String(), "--name", b.cluster.Member(1).Name}, flags...)...)
}

// TestRetentionIsRemembered: a run without --keep deletes nothing that was not chosen, and goes on
// with what was, also after a restore.
func TestRetentionIsRemembered(t *testing.T) {
	t.Parallel()
	b, target := openBank(t, testcluster.Options{Members: 1, Clock: time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)}), t.TempDir()
	// after archives an entry some days later, and returns the command that tries to restore it.
	after := func(days time.Duration, says ...string) []string {
		_, err := b.client.AdvanceClock(b.ctx, days*24*time.Hour)
		must(t, err)
		last := b.credit(1)
		b.snapshot()
		b.run(0, archiveLine("run", target), says...)
		return archiveLine("verify", target, "--until-sequence", fmt.Sprint(last))
	}
	first := after(1)
	after(1)
	after(20, "has no retention")
	b.run(0, archiveLine("run", target, "--keep", "30d"))
	b.run(0, archiveLine("list", target), "It keeps 30d")
	b.run(0, first, "sound")

	b.restoreAgain(target)
	first = after(1, "keep=30d")
	after(1)
	after(40)
	b.run(1, first, "cannot be restored")
}

// TestNeverInTheClearAgain: that holds for the empty history after a restore, and for an archive of
// an older program, which has no settings.
func TestNeverInTheClearAgain(t *testing.T) {
	b, target := alone(t), t.TempDir()
	public, file := newKey(t)
	b.run(0, archiveLine("run", target, "--encrypt-to", public))
	b.restoreAgain(target, "--identity", file)
	b.credit(1)
	b.run(1, archiveLine("run", target), "unencrypted data", "--encrypt-to "+public)
	b.run(0, archiveLine("list", target), "encrypted for "+public)
	old := b.cluster.ID.String() + ".0"
	must(t, os.RemoveAll(filepath.Join(target, old, "settings")))
	b.run(1, archiveLine("run", target), "unencrypted data")
	if folders, _ := filepath.Glob(filepath.Join(target, "*.[0-9]*")); len(folders) != 1 {
		t.Errorf("the target has %q", folders)
	}
}

// TestTheNewKeyAloneRestoresThePresent, although the members take no snapshot after the change.
func TestTheNewKeyAloneRestoresThePresent(t *testing.T) {
	for name, snapshot := range map[string]bool{"with an old snapshot": true, "without any": false} {
		t.Run(name, func(t *testing.T) {
			b, to := alone(t), storeAfter(nil)
			if snapshot {
				b.snapshot()
			}
			var files []string
			var cfg archiver.Config
			alone := func(last uint64) {
				t.Helper()
				must(t, b.archiver(cfg).Once(b.ctx))
				keys, err := archive.DecryptWith(files[len(files)-1:])
				must(t, err)
				catalog := b.catalog(to, keys)
				if got, err := b.restore(catalog, archive.Until{}, b.entries(last)); err != nil || got != last || len(catalog.Damage) > 0 {
					t.Fatalf("key %d restores up to entry %d of %d: %v %v", len(files), got, last, err, catalog.Damage)
				}
			}
			last := b.credit(5)
			for range 3 {
				public, file := newKey(t)
				keys, err := archive.EncryptTo([]string{public})
				must(t, err)
				files = append(files, file)
				cfg = archiver.Config{Store: to, Keys: keys}
				alone(last)
				bases := len(to.names("/bases/"))
				last = b.credit(5)
				alone(last)
				if got := len(to.names("/bases/")); got != bases {
					t.Errorf("the same keys took it from %d bases to %d", bases, got)
				}
			}
			all, err := archive.DecryptWith(files)
			must(t, err)
			for sequence := uint64(accounts + 1); sequence <= last; sequence++ {
				if got, err := b.restore(b.catalog(to, all), archive.Until{Sequence: sequence}, b.entries(last)); err != nil || got != sequence {
					t.Fatalf("all keys restore up to entry %d, want %d: %v", got, sequence, err)
				}
			}
			for _, name := range to.names("/tails/") {
				must(t, to.Delete(b.ctx, name))
			}
			cfg.Keep = new(time.Nanosecond)
			alone(last)
		})
	}
}

// TestLostObjectsShowAndAreReplaced: the store loses what it had acknowledged, while the archiver
// runs. As long as it takes no writes, the status must not claim the lost entries.
func TestLostObjectsShowAndAreReplaced(t *testing.T) {
	b, to := alone(t), storeAfter(nil)
	b.snapshot()
	a, _ := b.keepArchiving(archiver.Config{Store: to})
	for _, folder := range []string{"/log/", "/pages/"} {
		lost := b.credit(1)
		b.awaitArchived(a.Status, lost)
		names := to.names(folder)
		last := b.credit(1)
		b.awaitArchived(a.Status, last)
		to.refuseWrites(folder)
		to.lose(names[len(names)-1])
		b.until("the status shows the loss", func(context.Context) error {
			if s := a.Status(); s.Sequence > lost || s.Failing == "" {
				return fmt.Errorf("the status is %+v", s)
			}
			return nil
		})
		to.refuseWrites("")
		b.awaitArchived(a.Status, last)
		b.wantNewest(to, last)
	}
}

// TestAnArchiverInTheClearStops when another one begins to encrypt.
func TestAnArchiverInTheClearStops(t *testing.T) {
	b, to := alone(t), storeAfter(nil)
	clear := b.archiver(archiver.Config{Store: to})
	ended := make(chan error, 1)
	go func() { ended <- clear.Run(b.ctx) }()
	b.awaitArchived(clear.Status, b.credit(1))
	public, _ := newKey(t)
	keys, err := archive.EncryptTo([]string{public})
	must(t, err)
	must(t, b.archiver(archiver.Config{Store: to, Keys: keys}).Once(b.ctx))
	if err := <-ended; !errors.Is(err, archiver.ErrEncrypted) {
		t.Errorf("it ended with %v", err)
	}
}

// TestRestoreAgainToALaterTime: the first restore went back too far. Its history covers the later
// time, but did not exist then.
func TestRestoreAgainToALaterTime(t *testing.T) {
	b, target := alone(t), t.TempDir()
	moments := []uint64{b.credit(1), b.credit(1), b.credit(1)}
	entries := b.entries(slices.Max(moments))
	b.run(0, archiveLine("run", target))
	for _, want := range moments[:2] {
		at := time.Unix(0, entries[want-1].GetLogTime()).UTC().Format(time.RFC3339Nano)
		said, got := b.restoreAgain(target, "--until", at)
		if got != want || !strings.Contains(said, "--leave-out MISTAKE") || strings.Contains(said, "--all") {
			t.Fatalf("restored up to entry %d, want %d:\n%s", got, want, said)
		}
		b.credit(1)
		b.run(0, archiveLine("run", target))
	}
}
