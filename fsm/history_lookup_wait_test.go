package fsm

import (
	"context"
	"errors"
	"io/fs"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/vfs"
	"github.com/ballastdb/ballast/internal/wait"
)

// A member whose index cannot be written asks the others. If they cannot answer either, the search
// fails at once, and never takes the id for a new one. It succeeds again when the index is ready.
func TestRequestedWhileTheIndexIsNotReady(t *testing.T) {
	s := newScript(5)
	op := format.Operation{ID: []byte("invoice-90"), Kind: format.KindCredit, Credit: s.account(), Amount: 5}
	s.operations(op)
	disk := vfs.NewMem()
	whole := openOn(t, disk)
	deliver(whole, s.logs, rand.New(rand.NewPCG(1, 1)))
	snapshot := persist(t, whole)

	disk = disk.Clone()
	disk.Inject(func(op vfs.Op) vfs.Fault {
		if strings.HasPrefix(op.Path, "/derived/index/") {
			return vfs.Fail
		}
		return vfs.None
	})
	f := openOn(t, disk)
	must(t, restore(f, snapshot))
	await := func(what string, holds func() bool) {
		ctx, cancel := context.WithTimeout(t.Context(), 30*indexWaitTimeout)
		defer cancel()
		for !holds() {
			if wait.For(ctx, indexWaitTimeout/100) != nil {
				t.Fatal(what)
			}
		}
	}
	await("the index reports no failure", func() bool { return f.IndexErr() != nil })
	if f.Unindexed() != f.JournalEnd().Sequence {
		t.Errorf("%d of %d entries are not indexed", f.Unindexed(), f.JournalEnd().Sequence)
	}

	f.others = whole.EntriesOf
	if _, found, err := f.Requested(t.Context(), op.ID); err != nil || !found {
		t.Errorf("with another member: found %v, %v", found, err)
	}
	f.others = func(context.Context, [][]byte, uint64, bool) ([][]byte, error) { return nil, errors.New("no answer") }
	if _, found, err := f.Requested(t.Context(), op.ID); err == nil {
		t.Errorf("without another member: found %v, and no error", found)
	}
	disk.Inject(nil)
	await("the index does not recover", func() bool {
		_, found, err := f.Requested(t.Context(), op.ID)
		return err == nil && found
	})
}

// slowHoldsIndex is a disk on which the index of holds gets no file until resume is closed.
type slowHoldsIndex struct {
	vfs.FS
	resume chan struct{}
}

func (d slowHoldsIndex) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	if strings.HasPrefix(name, "/derived/holds/") {
		<-d.resume
	}
	return d.FS.OpenFile(name, flag, perm)
}

func TestSearchDoesNotWaitWhileTheIndexOfHoldsIsBuilt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newScript(5)
		s.operations(format.Operation{ID: []byte("invoice-90"), Kind: format.KindCredit, Credit: s.account(), Amount: 5})
		disk := vfs.NewMem()
		whole := openOn(t, disk)
		deliver(whole, s.logs, rand.New(rand.NewPCG(1, 1)))
		snapshot, resume := persist(t, whole), make(chan struct{})
		defer close(resume)
		f := openOn(t, slowHoldsIndex{disk.Clone(), resume})
		must(t, restore(f, snapshot))
		time.Sleep(indexWaitTimeout)

		job, newest := [][]byte{[]byte("job")}, f.JournalEnd().Sequence
		search := func() (time.Duration, error) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			began := time.Now()
			_, err := f.searchAnywhere(ctx, f.ends, job, newest)
			return time.Since(began), err
		}
		f.others = f.EntriesOf // a member that is just as far
		if took, err := search(); took > 0 || !errors.Is(err, ErrHoldsUnindexed) {
			t.Errorf("it took %s: %v", took, err)
		}
		f.others = func(context.Context, [][]byte, uint64, bool) ([][]byte, error) {
			time.Sleep(time.Second)
			return nil, errors.New("no answer")
		}
		_, _ = search()
		if took, err := search(); took > 0 || !errors.Is(err, ErrHoldsUnindexed) {
			t.Errorf("after a silent member, it took %s: %v", took, err)
		}
		time.Sleep(askingPause * time.Second)
		f.others = whole.EntriesOf
		if _, err := search(); err != nil {
			t.Errorf("with a member that has the index: %v", err)
		}
	})
}
