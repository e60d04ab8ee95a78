package archive_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/ballastdb/ballast/archive"
	"github.com/ballastdb/ballast/archive/replay"
	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/workers/archiver"
)

// threeBases fills an archive that begins with a snapshot, and has logs between and after its
// bases.
func (b *bank) threeBases(to *memory) (last uint64) {
	for range 3 {
		b.credit(300)
		b.snapshot()
		for range 3 {
			last = b.credit(20)
			b.archiveOnce(to)
		}
	}
	return last
}

// TestKilledAtEveryStep: an archiver keeps nothing outside the store, so a kill leaves the store as
// it was after some step. From each of these, a restore is right and has all that it had one step
// earlier, and a new archiver completes the archive.
func TestKilledAtEveryStep(t *testing.T) {
	b, whole := alone(t), storeAfter(nil)
	last := b.threeBases(whole)
	must(t, b.archiver(archiver.Config{Store: whole, Keep: new(time.Nanosecond)}).Once(b.ctx))
	steps, truth := whole.history(), b.entries(last)
	deletions := len(slices.DeleteFunc(slices.Clone(steps), func(s step) bool { return s.data != nil }))
	if deletions == 0 {
		t.Fatal("nothing has expired")
	}
	reached, refusals := uint64(0), 0
	for n := range len(steps) + 1 {
		killed := storeAfter(steps[:n])
		got, err := b.restore(b.catalog(killed, archive.Keys{}), archive.Until{}, truth)
		if errors.Is(err, archive.ErrUnreachable) && len(killed.names("/bases/")) == 0 {
			refusals++
		} else if err != nil || got < reached {
			t.Fatalf("after %d steps: restored up to entry %d, before to %d: %v", n, got, reached, err)
		}
		reached = got
		b.archiveOnce(killed)
		b.wantNewest(killed, last)
	}
	t.Logf("killed after each of %d steps, %d of them deletions: %d restores were right, and %d refused before the first base",
		len(steps), deletions, len(steps)+1-refusals, refusals)
}

// TestDamageInEveryObject: each object in turn has a flipped bit, is cut off, is missing, or has
// the content of another one. A restore takes another way and names the object, or it refuses,
// names it, and names a moment that is whole.
func TestDamageInEveryObject(t *testing.T) {
	slow.Test(t)
	b, whole := alone(t), storeAfter(nil)
	last := b.threeBases(whole)
	truth, names := b.entries(last), slices.DeleteFunc(whole.names(""), func(name string) bool { return strings.HasSuffix(name, "probe") })
	logs := whole.names("/log/")
	right, refused := 0, 0
	for i, name := range names {
		good := whole.objects[name].data
		variants := [][]byte{nil, good[:len(good)-1], good[:10], whole.objects[names[(i+1)%len(names)]].data}
		for _, at := range []int{0, 8, 13, 30, len(good) / 2, len(good) - 1} {
			flipped := slices.Clone(good)
			flipped[at] ^= 4
			variants = append(variants, flipped)
		}
		for _, content := range variants {
			damaged := storeAfter(append(whole.history(), step{name, content, time.Now()}))
			got, err := b.restore(b.catalog(damaged, archive.Keys{}), archive.Until{}, truth)
			refusal, ok := errors.AsType[*replay.RefusedError](err)
			switch {
			case err == nil && (got == last || content == nil && name == logs[len(logs)-1]): // nothing tells of a missing end
				right++
			case ok && namesObject(err, name, content == nil):
				refused++
				b.wantWhole(damaged, refusal.Whole, truth)
			default:
				t.Fatalf("with %d of the %d bytes of %s: restored up to entry %d of %d: %v", len(content), len(good), name, got, last, err)
			}
			catalog := b.catalog(damaged, archive.Keys{})
			must(t, catalog.CheckAll(b.ctx))
			if content != nil && (len(catalog.Damage) != 1 || !strings.HasSuffix(name, catalog.Damage[0].Name)) {
				t.Fatalf("reading all objects finds %v, want %s", catalog.Damage, name)
			}
		}
	}
	if right == 0 || refused == 0 {
		t.Error("both ways must occur")
	}
	t.Logf("%d objects damaged in 10 ways each: %d restores were right, %d refused and named the object", len(names), right, refused)
}

// namesObject reports whether an error names an object. Of a missing log object, only the indexes
// are known.
func namesObject(err error, name string, missing bool) bool {
	if _, rest, isLog := strings.Cut(name, "/log/"); isLog && missing {
		return strings.Contains(err.Error(), " to "+strings.TrimLeft(rest[21:41], "0")+" (")
	}
	return strings.Contains(err.Error(), name)
}

// wantWhole checks that a moment which a refusal names can be restored by its time.
func (b *bank) wantWhole(from *memory, whole archive.Moment, truth []*ballastv1.Entry) {
	b.t.Helper()
	if whole.Index == 0 {
		return
	}
	got, err := b.restore(b.catalog(from, archive.Keys{}), archive.Until{Time: time.Unix(0, whole.Time)}, truth)
	if err != nil || got != whole.Sequence {
		b.t.Fatalf("%v is said to be whole, and gives entry %d: %v", whole, got, err)
	}
}

// TestDeletedObjectsAreUploadedAgain: that is the remedy for a damaged one.
func TestDeletedObjectsAreUploadedAgain(t *testing.T) {
	b, to := alone(t), storeAfter(nil)
	last := b.threeBases(to)
	logs := to.names("/log/")
	for _, name := range slices.Concat(to.names("/pages/"), to.names("/journal/")[:1], logs[len(logs)-2:len(logs)-1]) {
		must(t, to.Delete(b.ctx, name))
	}
	b.archiveOnce(to)
	b.wantNewest(to, last)
}

// TestStoreFailsOrHangs: callers go on, the archiver says what fails, and afterwards it catches up.
// A restore from such a store fails with the store's error, and blames no object.
func TestStoreFailsOrHangs(t *testing.T) {
	b, to := alone(t), storeAfter(nil)
	a, _ := b.keepArchiving(archiver.Config{Store: to})
	down := errors.New("the store is down")
	var calls atomic.Int64
	for _, fault := range []func(context.Context) error{
		func(context.Context) error { return down },
		func(context.Context) error { return map[bool]error{true: down}[calls.Add(1)%3 == 0] },
		func(ctx context.Context) error {
			select {
			case <-ctx.Done():
			case <-time.After(200 * time.Millisecond): // the timeout of a real store
			}
			return down
		},
	} {
		b.awaitArchived(a.Status, b.credit(10))
		to.setFault(fault)
		b.until("the archiver reports the store", func(context.Context) error {
			b.credit(10)
			if s := a.Status(); !strings.Contains(s.Failing, down.Error()) || s.Errors == 0 {
				return fmt.Errorf("its status is %+v", s)
			}
			return nil
		})
		b.snapshot()
		to.setFault(nil)
	}
	last := b.credit(10)
	b.awaitArchived(a.Status, last)
	b.wantNewest(to, last)
	if windows, err := b.catalog(to, archive.Keys{}).Windows(b.ctx); err != nil || len(windows) != 1 || !a.Status().Gap.IsZero() {
		t.Errorf("the archive has the windows %v, %v", windows, err)
	}

	truth := b.entries(last)
	for good := int64(0); ; good++ {
		from := storeAfter(to.history())
		catalog := b.catalog(from, archive.Keys{})
		calls.Store(0)
		from.setFault(func(context.Context) error { return map[bool]error{true: down}[calls.Add(1) > good] })
		got, err := b.restore(catalog, archive.Until{}, truth)
		if err == nil && got == last {
			break
		}
		if !errors.Is(err, down) || len(catalog.Damage) > 0 {
			t.Fatalf("from a store that fails after %d reads: entry %d, %v, %v", good, got, err, catalog.Damage)
		}
	}
}

// TestGap: the store is down for longer than the members keep their log.
func TestGap(t *testing.T) {
	b, to := alone(t), storeAfter(nil)
	_, err := b.client.Operator().SetSettings(b.ctx, &ballastv1.Settings{LogRetentionTime: durationpb.New(time.Second)})
	must(t, err)
	before := b.credit(10)
	b.archiveOnce(to)
	end := b.catalog(to, archive.Keys{}).Newest()
	inGap := b.credit(10)
	b.until("the member drops that log", func(ctx context.Context) error {
		b.credit(1)
		b.snapshot()
		s, err := b.cluster.Member(1).Status(ctx)
		if first := s.GetLog().GetFirstIndex(); err == nil && first <= end.Index+2 {
			err = fmt.Errorf("its log begins at %d", first)
		}
		return err
	})
	a, _ := b.keepArchiving(archiver.Config{Store: to})
	last := b.credit(10)
	b.awaitArchived(a.Status, last)
	b.wantNewest(to, last)
	windows, err := b.catalog(to, archive.Keys{}).Windows(b.ctx)
	if err != nil || len(windows) != 2 || windows[0].To.Sequence != before || a.Status().Gap.IsZero() {
		t.Fatalf("the archive has the windows %v, %v; the status is %+v", windows, err, a.Status())
	}
	_, err = b.restore(b.catalog(to, archive.Keys{}), archive.Until{Sequence: inGap}, b.entries(last))
	if refusal, ok := errors.AsType[*replay.RefusedError](err); !ok || refusal.Whole != end {
		t.Errorf("a moment in the gap gives %v, want a refusal that names %v", err, end)
	}
}

// TestTwoArchivers: they do no harm, even on a store without conditional writes.
func TestTwoArchivers(t *testing.T) {
	b := alone(t)
	for _, unconditional := range []bool{false, true} {
		to := storeAfter(nil)
		to.unconditional = unconditional
		one, stopOne := b.keepArchiving(archiver.Config{Store: to})
		other, stopOther := b.keepArchiving(archiver.Config{Store: to})
		stop := b.load(2, time.Millisecond)
		for range 3 {
			b.awaitArchived(one.Status, b.credit(200))
			b.snapshot()
		}
		stop()
		last := b.credit(1)
		b.awaitArchived(other.Status, last)
		stopOne()
		stopOther()
		b.wantNewest(to, last)
		truth, catalog := b.entries(last), b.catalog(to, archive.Keys{})
		windows, err := catalog.Windows(b.ctx)
		if err != nil || len(windows) != 1 || one.Status().Unconditional != unconditional {
			t.Fatalf("the archive has the windows %v, %v; the status is %+v", windows, err, one.Status())
		}
		for sequence := windows[0].From.Sequence + 1; sequence < last; sequence += 97 {
			if got, err := b.restore(catalog, archive.Until{Sequence: sequence}, truth); err != nil || got != sequence {
				t.Fatalf("restored up to entry %d, want %d: %v", got, sequence, err)
			}
		}
	}
}

// TestHistoriesNeverMix: all data is lost, and an operator forms an empty cluster with the old id.
// Its archiver writes nothing, whether the new log is shorter or longer than the archived one.
func TestHistoriesNeverMix(t *testing.T) {
	b, to := alone(t), storeAfter(nil)
	for range 10 {
		b.credit(1)
	}
	b.archiveOnce(to)
	steps := len(to.history())
	m := b.cluster.Member(1)
	must(t, m.Kill())
	must(t, os.RemoveAll(m.DataDir()))
	must(t, m.Wipe(b.ctx))
	must(t, m.Start())
	must(t, b.cluster.Form(b.ctx))
	b.open()
	for _, says := range []string{"this member only to", "another history"} {
		err := b.archiver(archiver.Config{Store: to}).Once(b.ctx)
		if err == nil || !strings.Contains(err.Error(), says) || !strings.Contains(err.Error(), "formed anew") || len(to.history()) != steps {
			t.Fatalf("the archiver made %d steps and says %v, want %q", len(to.history())-steps, err, says)
		}
		for range 30 {
			b.credit(1)
		}
	}
}

// TestSilentFollower: the archiver reads from a follower, and goes on with another one if that
// hangs.
func TestSilentFollower(t *testing.T) {
	t.Parallel()
	b, to := openBank(t, testcluster.Options{}), storeAfter(nil)
	a, _ := b.keepArchiving(archiver.Config{Store: to})
	for _, m := range b.cluster.Members {
		if leader, err := b.cluster.WaitLeader(b.ctx); err == nil && leader != m {
			must(t, m.Pause())
			b.awaitArchived(a.Status, b.credit(10))
			must(t, m.Resume())
		}
	}
	last := b.credit(10)
	b.awaitArchived(a.Status, last)
	b.wantNewest(to, last)
}

// TestAStalledArchiverIsSentAway: an open snapshot keeps its files and the whole journal on the
// member's disk. An archiver whose folder hangs still answers pings.
func TestAStalledArchiverIsSentAway(t *testing.T) {
	slow.Test(t) // the member waits for 90 seconds
	b := alone(t)
	b.snapshot()
	service, err := b.client.Operator().Archive(b.cluster.Member(1).ClientAddress)
	must(t, err)
	ctx, cancel := context.WithTimeout(b.ctx, 2*time.Minute)
	defer cancel()
	stream, err := service.ReadSnapshot(ctx)
	must(t, err)
	must(t, stream.Send(&ballastv1.ReadSnapshotRequest{Source: &ballastv1.ArchiveSource{ClusterId: b.cluster.ID.String()}}))
	for err == nil {
		_, err = stream.Recv()
	}
	if !strings.Contains(err.Error(), "has stalled") {
		t.Errorf("the call ends with %v", err)
	}
}
