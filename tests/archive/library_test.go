package archive_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/archive"
	"github.com/ballastdb/ballast/archive/replay"
	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/workers/archiver"
)

// alone opens a bank of one member, for a test that runs beside others.
func alone(t *testing.T) *bank {
	t.Helper()
	t.Parallel()
	return openBank(t, testcluster.Options{Members: 1})
}

// archiver returns an archiver that uploads a base for every snapshot.
func (b *bank) archiver(cfg archiver.Config) *archiver.Archiver {
	cfg.Client, cfg.Interval, cfg.BaseInterval = b.client, 20*time.Millisecond, time.Nanosecond
	cfg.Logger = hclog.New(&hclog.LoggerOptions{Output: b.t.Output(), Level: hclog.Warn})
	return archiver.New(cfg)
}

func (b *bank) archiveOnce(to *memory) {
	b.t.Helper()
	must(b.t, b.archiver(archiver.Config{Store: to}).Once(b.ctx))
}

// keepArchiving runs an archiver until stop is called or the test ends.
func (b *bank) keepArchiving(cfg archiver.Config) (a *archiver.Archiver, stop func()) {
	a = b.archiver(cfg)
	ctx, cancel := context.WithCancel(b.ctx)
	var running sync.WaitGroup
	running.Go(func() {
		if err := a.Run(ctx); err != nil {
			b.t.Error(err)
		}
	})
	stop = func() {
		cancel()
		running.Wait()
	}
	b.t.Cleanup(stop)
	return a, stop
}

// awaitArchived waits until an entry can be restored.
func (b *bank) awaitArchived(status func() archiver.Status, sequence uint64) {
	b.t.Helper()
	b.until("the archive has the entry", func(context.Context) error {
		if s := status(); s.Sequence < sequence {
			return fmt.Errorf("want entry %d, the status is %+v", sequence, s)
		}
		return nil
	})
}

func (b *bank) catalog(from *memory, keys archive.Keys) *archive.Catalog {
	b.t.Helper()
	a := &archive.Archive{Store: from, History: archive.History{Cluster: b.cluster.ID}, Keys: keys}
	catalog, err := a.Catalog(b.ctx)
	must(b.t, err)
	return catalog
}

// collected is the journal of a restore.
type collected struct{ entries []byte }

func (c *collected) Begin(*fsm.Copy) error {
	c.entries = nil
	return nil
}

func (c *collected) Import(entries []byte, _ int, _ journal.Hash) error {
	c.entries = append(c.entries, entries...)
	return nil
}

// restore restores a moment and returns its last entry's number. The test fails unless each
// restored entry is the one that the cluster's feed has.
func (b *bank) restore(from *archive.Catalog, until archive.Until, truth []*ballastv1.Entry) (uint64, error) {
	b.t.Helper()
	got := &collected{}
	state, err := replay.Restore(b.ctx, from, replay.Options{Until: until, Journal: got})
	if err != nil {
		return 0, err
	}
	rest := got.entries
	for sequence := state.Begin().Sequence + 1; sequence <= state.Journal().Sequence; sequence++ {
		e, size, err := format.DecodeEntry(rest)
		must(b.t, err)
		want := truth[sequence-1]
		if e.Sequence != sequence || e.Time != want.GetLogTime() || e.Amount != want.GetAmount() ||
			string(e.OperationID) != want.GetOperationId() {
			b.t.Fatalf("restored the entry %+v, want %v", e, want)
		}
		rest = rest[size:]
	}
	if len(rest) > 0 {
		b.t.Fatalf("the journal has %d bytes after the state's last entry", len(rest))
	}
	return state.Journal().Sequence, nil
}

// wantNewest checks that the archive's newest moment is all that the cluster has, up to last.
func (b *bank) wantNewest(from *memory, last uint64) {
	b.t.Helper()
	catalog := b.catalog(from, archive.Keys{})
	if got, err := b.restore(catalog, archive.Until{}, b.entries(last)); err != nil || got != last || len(catalog.Damage) > 0 {
		b.t.Fatalf("restored up to entry %d, want %d: %v %v", got, last, err, catalog.Damage)
	}
}
