package index

import (
	"io/fs"
	"os"
	"testing"
	"testing/synctest"

	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/internal/vfs"
)

// If the indexes of all members are behind, writes that need a search wait. These tests stall work
// that all members do at the same entry.

// slowRemoval is a disk that removes no file until resume is closed.
type slowRemoval struct {
	vfs.FS
	resume chan struct{}
}

func (d slowRemoval) Remove(name string) error {
	<-d.resume
	return d.FS.Remove(name)
}

// slowCreation is a disk that creates no file until resume is closed.
type slowCreation struct {
	vfs.FS
	resume chan struct{}
}

func (d slowCreation) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	if flag&os.O_CREATE != 0 {
		<-d.resume
	}
	return d.FS.OpenFile(name, flag, perm)
}

func TestTheIndexKeepsUpWhileRunsAreDeleted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, resume := &model{fsys: vfs.NewMem()}, make(chan struct{})
		m.open(t)
		defer m.close(t)
		defer close(resume)
		synctest.Wait()
		m.x.fs = slowRemoval{m.fsys, resume}
		m.addRuns(t, fanIn+2*mostTails)
		if m.x.Behind() {
			t.Fatal("the index is behind")
		}
		m.check(t)
	})
}

func TestExpiryDoesNotPutTheIndexBehind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, resume := &model{fsys: vfs.NewMem()}, make(chan struct{})
		m.open(t)
		defer m.close(t)
		expire := func() {
			m.beginning += m.x.tailKeys
			m.j.Expire(journal.Beginning{Position: m.h.at(m.beginning)})
		}
		m.addRuns(t, 2)
		expire()
		m.wantFiles(t, 1)

		m.x.fs = slowCreation{m.fsys, resume}
		m.addRuns(t, 1)
		expire()
		if m.x.Behind() {
			t.Error("the index is behind")
		}
		close(resume)
		m.wantFiles(t, 1)
		m.check(t)
	})
}
