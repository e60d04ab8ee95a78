package archive_test

import (
	"context"
	"flag"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"
	"uuid"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/testing/s3test"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/workers/archiver"
)

var (
	measure = flag.Int("measure", 0, "measure for docs/performance.md, with restores of so many entries and of a tenth")
	round   = flag.Duration("round", 2*archiver.DefaultInterval, "length of one round of the measurement")
)

// TestMeasure prints the figures of docs/performance.md. All members, the callers, the
// archiver and SeaweedFS share the machine.
func TestMeasure(t *testing.T) {
	if *measure == 0 {
		t.Skip("it takes minutes: add -measure 10000000")
	}
	s3 := s3test.Start(t)
	open := func(t *testing.T, members int) (*bank, string) {
		b := openBank(t, testcluster.Options{Members: members, Config: map[string]string{"log_level": "warn"}})
		b.env = append(b.env, s3.Env...)
		return b, "s3://" + s3test.Bucket + "/" + t.Name()
	}
	t.Run("callers", func(t *testing.T) {
		b, target := open(t, 3)
		b.measureRate(target)
		b.measureQuiet(target)
	})
	t.Run("restore", func(t *testing.T) {
		b, target := open(t, 1)
		b.run(0, []string{"ballast", "settings", "set", "transfer_rate=4GiB"}) // shortens only the preparation
		for _, entries := range []int{*measure / 10, *measure} {
			b.measureRestore(fmt.Sprint(target, entries), entries)
		}
	})
}

// rate returns how many credits a second 256 callers get through, each with one at a time.
func (b *bank) rate() float64 {
	stop := b.load(256, 0)
	time.Sleep(*round / 4) // warms up
	began := time.Now()
	time.Sleep(*round)
	ended := time.Now()
	outside := func(a acknowledged) bool { return a.at.Before(began) || a.at.After(ended) }
	return float64(len(slices.DeleteFunc(stop(), outside))) / ended.Sub(began).Seconds()
}

// measureRate alternates rounds with and without an archiver. The archiver catches up before each
// round, so that all rounds begin alike, and each pays only for its own writes.
func (b *bank) measureRate(target string) {
	b.rate()
	// With a snapshot, the first archiver uploads its base before a round. Otherwise the base falls
	// due within one, and every kill begins it again.
	b.snapshot()
	var ratios []float64
	for i := range 5 {
		var rates [2]float64
		for _, with := range []int{i % 2, 1 - i%2} {
			a := b.startArchiver(nil, target)
			b.awaitArchived(a.status, b.credit(1))
			if with == 0 {
				a.kill()
			}
			rates[with] = b.rate()
			a.kill()
		}
		ratios = append(ratios, rates[1]/rates[0])
		b.t.Logf("round %d: %.0f credits a second alone, %.0f beside the archiver", i+1, rates[0], rates[1])
	}
	slices.Sort(ratios)
	b.t.Logf("RESULT callers keep %.2f of their rate (median; from %.2f to %.2f)", ratios[len(ratios)/2], ratios[0], ratios[len(ratios)-1])
}

// measureQuiet lets the archiver look at a quiet cluster many times more often than it usually
// does.
func (b *bank) measureQuiet(target string) {
	const interval = 50 * time.Millisecond
	b.run(0, []string{"ballast", "archive", "run", target, "--once"})
	a := b.startArchiver(nil, target, "--interval", interval.String())
	b.awaitArchived(a.status, b.credit(1))
	before, quiet := a.status().UploadedBytes, 3**round // an idle leader still writes one checkpoint
	time.Sleep(quiet)
	looks := int(quiet / interval)
	b.t.Logf("RESULT a quiet cluster: %d bytes uploaded in %v and %d looks, as many as in %v at the default interval",
		a.status().UploadedBytes-before, quiet, looks, time.Duration(looks)*archiver.DefaultInterval)
}

// measureRestore fills the cluster up to so many entries, of which the last tenth comes after the
// archive's base, and restores it.
func (b *bank) measureRestore(target string, entries int) {
	once := []string{"ballast", "archive", "run", target, "--once"}
	b.fill(entries * 9 / 10)
	b.snapshot()
	b.run(0, once)
	b.fill(entries)
	b.run(0, append(once, "--base-interval", "1000h"))
	syscall.Sync()
	began := time.Now()
	b.run(0, []string{
		"ballastd", "restore", target, "--data-dir", filepath.Join(b.t.TempDir(), "data"), "--cluster-id", uuid.New().String(), "--name", "n",
	})
	b.t.Logf("RESULT restore of %s: %v\n%s", render.Count(entries, "entry", "entries"), time.Since(began).Round(100*time.Millisecond),
		b.run(0, []string{"ballast", "archive", "list", target}))
}

// fill credits until the journal has about so many entries.
func (b *bank) fill(entries int) {
	const callers, batch = 4, 2000
	ctx, done := context.WithCancel(b.ctx)
	defer done()
	var all sync.WaitGroup
	for range callers {
		all.Go(func() {
			for ctx.Err() == nil {
				ops := credits(batch)
				results, err := b.client.Submit(b.ctx, ops...)
				if err == nil {
					err = client.AsRefusal(ops[batch-1], results[batch-1])
				}
				if err != nil {
					b.t.Error(err)
				}
				if err != nil || results[batch-1].GetSequence() >= uint64(entries) {
					done()
				}
			}
		})
	}
	all.Wait()
}
