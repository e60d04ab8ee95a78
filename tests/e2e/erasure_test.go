package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/faults"
	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/tests/internal/residue"
)

const (
	oldPlan   = "starter-2026"
	allErased = "erased values of labels are gone"
)

// erasureOptions make a disk low at 2 MiB, so that a small log can exceed the room on it.
func erasureOptions(members int, store string) testcluster.Options {
	return testcluster.Options{
		Members: members, Config: map[string]string{"log_store": store, "disk_low": "2MiB", "disk_reserve": "0"},
	}
}

func (b *bank) changePlan() {
	b.t.Helper()
	b.label("account-0", map[string]string{"plan": oldPlan})
	b.label("account-0", map[string]string{"plan": "pro"})
}

func (b *bank) retainLog(d time.Duration) {
	b.t.Helper()
	b.set(&ballastv1.Settings{LogRetentionTime: durationpb.New(d)})
}

// fillLog makes the log grow quickly, with labels that never change.
func (b *bank) fillLog(mebibytes int) {
	b.t.Helper()
	labels := map[string]string{}
	for i := range 16 {
		labels[fmt.Sprint("k", i)] = strings.Repeat("v", 200)
	}
	for range 5 * mebibytes {
		var ops []*operation
		for range 64 {
			ops = append(ops, client.NewSetLabels("account-3", labels, nil))
		}
		must(b.t, b.submit(ops))
	}
}

// awaitSharedSnapshot waits until all members have the same snapshot, after an index.
func (b *bank) awaitSharedSnapshot(after uint64) (index uint64) {
	b.t.Helper()
	must(b.t, testcluster.Until(b.ctx(), "all members have the same snapshot", func(ctx context.Context) error {
		found := map[uint64]bool{}
		for _, s := range b.cluster.Statuses(ctx) {
			index = s.GetSnapshot().GetIndex()
			found[index] = true
		}
		if len(found) > 1 || index <= after {
			return fmt.Errorf("their snapshots are at %v", found)
		}
		return nil
	}))
	return index
}

// awaitRound waits until a member has begun its first round of erasure.
func (b *bank) awaitRound(m *testcluster.Member) {
	b.t.Helper()
	must(b.t, testcluster.Until(b.ctx(), "the first round begins", func(context.Context) error {
		_, err := os.Stat(m.DataDir() + "/erasure")
		return err
	}))
}

func (b *bank) awaitErased(m *testcluster.Member, values ...string) {
	b.t.Helper()
	must(b.t, testcluster.Until(b.ctx(), "the values are gone from "+m.Name, func(context.Context) error {
		if files := residue.FilesWith(b.t, m.Dir, values...); files != "" {
			return errors.New(files)
		}
		return nil
	}))
}

// A follower is away while the others clean their files. It needs no snapshot of theirs, and
// afterwards all have the same one, so they can repair each other's pages.
func TestErasureKeepsTheLogAndSharedSnapshots(t *testing.T) {
	t.Parallel()
	for _, store := range logStores() {
		t.Run(store, func(t *testing.T) {
			b := openBank(t, erasureOptions(3, store))
			b.retainLog(8 * time.Second)
			b.changePlan()
			b.awaitSharedSnapshot(0)
			b.checkEqual()
			followers := b.followers()
			away := followers[0]
			status, err := away.Status(b.ctx())
			must(t, errors.Join(err, away.Kill()))
			b.credit(8)
			for _, m := range []*testcluster.Member{b.leader(), followers[1]} {
				b.saysSoon(m, allErased)
				if s, err := m.Status(b.ctx()); err != nil || s.GetLog().GetFirstIndex() > status.GetLog().GetLastIndex() {
					t.Errorf("the log of %s is %v, and that of the follower was %v: %v", m.Name, s.GetLog(), status.GetLog(), err)
				}
			}
			must(t, away.Start())
			b.credit(8)
			b.saysSoon(away, allErased)
			b.awaitSharedSnapshot(0)
			for _, m := range b.cluster.Members {
				b.awaitErased(m, oldPlan)
			}
			b.check()
		})
	}
}

// A follower learns of the erasure later than the others. Payments continue, so members that chose
// the moment of a snapshot by themselves would take it at different indexes.
func TestErasureUnderLoadKeepsSnapshotsShared(t *testing.T) {
	slow.Test(t)
	b := openBank(t, erasureOptions(3, "wal"))
	b.retainLog(8 * time.Second)
	leader, late := b.leader(), b.followers()[0]
	must(t, late.Kill())
	b.changePlan()
	b.awaitRound(leader)
	must(t, late.Start())
	for _, m := range b.cluster.Members {
		must(t, testcluster.Until(b.ctx(), "the erasure ends on "+m.Name, func(context.Context) error {
			b.credit(1)
			if log, err := os.ReadFile(m.LogPath()); !strings.Contains(string(log), allErased) {
				return errors.Join(err, errors.New("its log does not say so"))
			}
			return nil
		}))
	}
	b.awaitSharedSnapshot(0)
	b.check()
}

func TestErasureEndsOnAQuietClusterAfterARestart(t *testing.T) {
	b := openBank(t, erasureOptions(3, "wal"))
	b.retainLog(5 * time.Second)
	b.changePlan()
	m := b.followers()[0]
	b.awaitRound(m)
	b.label("account-0", map[string]string{"name": "Ann Quillfeather"})
	b.label("account-0", nil, "name")
	b.saysSoon(m, "the later ones follow in the next round")
	must(t, errors.Join(m.Stop(b.ctx()), m.Start()))
	b.saysSoon(m, allErased)
	b.awaitErased(m, "Ann Quillfeather")
}

// The disk is not low, but has less room than the log takes.
func TestErasureNeverFillsTheDisk(t *testing.T) {
	t.Parallel()
	for _, store := range logStores() {
		t.Run(store, func(t *testing.T) {
			b := openBank(t, erasureOptions(1, store))
			m := b.leader()
			must(t, m.SetFaults(faults.Faults{DiskFree: 8 << 20}))
			must(t, testcluster.Until(b.ctx(), "the disk is measured", func(ctx context.Context) error {
				if s, err := m.Status(ctx); err != nil || s.GetDisk().GetFreeBytes() > 8<<20 {
					return errors.Join(err, errors.New("it has more room"))
				}
				return nil
			}))
			b.changePlan()
			b.awaitSharedSnapshot(0)
			b.fillLog(10)
			b.retainLog(time.Second)
			if store == "boltdb" {
				b.saysSoon(m, "a copy of the raft log does not fit")
				b.credit(4)
				must(t, b.cluster.Heal())
			}
			b.saysSoon(m, allErased)
			b.awaitErased(m, oldPlan)
			b.check()
		})
	}
}

func TestLogRepairCopiesOnlyWhatFits(t *testing.T) {
	t.Parallel()
	for _, store := range logStores() {
		t.Run(store, func(t *testing.T) {
			b := openBank(t, erasureOptions(1, store))
			m := b.leader()
			b.pay(1, 3)
			b.fillLog(10)
			snapshot := b.takeSnapshot()
			b.fillLog(4)
			must(t, m.Stop(b.ctx()))
			damageLog(t, m, payment(2), zeroPage)
			must(t, errors.Join(m.SetFaults(faults.Faults{DiskFree: 7 << 19}), m.Start()))
			b.waitReportsCondition(m, "disk-low")
			must(t, m.SetFaults(faults.Faults{DiskFree: 8 << 20}))
			b.check()
			if s, err := m.Status(b.ctx()); err != nil || s.GetLog().GetFirstIndex() != snapshot {
				t.Errorf("the snapshot is at %d, and the log is %v: %v", snapshot, s.GetLog(), err)
			}
		})
	}
}
