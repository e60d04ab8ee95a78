package marks

import (
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/wait"
)

// takeWhole plays the leader for TakeWhole, and returns the last mark that it was asked for.
func (m *member) takeWhole() (mark, pack uint64) {
	mark, pack, err := m.tryWhole()
	must(m.t, err)
	return mark, pack
}

// tryWhole is takeWhole, and also returns the error of TakeWhole.
func (m *member) tryWhole() (mark, pack uint64, _ error) {
	result := make(chan error, 1)
	go func() {
		var err error
		pack, err = m.snapshotter.TakeWhole(m.t.Context(), 0)
		result <- err
	}()
	for len(result) == 0 {
		err := wait.For(m.t.Context(), settlingTick)
		if err == nil && Due(m.machine.SnapshotStats(), m.settings, m.snapshotter.Outdated()) == Request {
			mark, err = m.cadence.Mark(m.t.Context())
		}
		must(m.t, err)
	}
	return mark, pack, <-result
}

func TestOldPackStaysOnlyWhileItIsRead(t *testing.T) {
	t.Parallel()
	m := alone(t)
	_, err := m.cadence.Take(t.Context(), 0)
	must(t, err)
	list, err := m.kept.List()
	must(t, err)
	_, opened, err := m.kept.Open(list[0].ID) // as raft does at a start
	must(t, err)
	mark, pack := m.takeWhole()
	if m.kept.NewestIndex() != mark {
		t.Errorf("the snapshot is at %d, and the mark at %d", m.kept.NewestIndex(), mark)
	}
	before, err := m.store.PackBefore(pack)
	must(t, err)
	must(t, opened.Close())
	if after, err := m.store.PackBefore(pack); before == "" || after != "" || err != nil {
		t.Errorf("the old pack is %q with a reader, and %q without one: %v", before, after, err)
	}
}

func TestMarkThatAWholeSnapshotSkipsIsMadeUpFor(t *testing.T) {
	t.Parallel()
	m := alone(t)
	var skipped uint64
	m.snapshotter.cfg.Room = func(uint64) (err error) {
		if skipped == 0 {
			skipped, err = m.cadence.Mark(t.Context())
		}
		return err
	}
	if mark, _ := m.takeWhole(); mark <= skipped || m.kept.NewestIndex() != mark {
		t.Errorf("the mark at %d was skipped, and the snapshot is at %d", skipped, m.kept.NewestIndex())
	}
}

func TestWholeSnapshotMustFit(t *testing.T) {
	t.Parallel()
	m := alone(t)
	full := errors.New("the disk is full")
	m.snapshotter.cfg.RoomForWhole = func(uint64) error { return full }
	if mark, _, err := m.tryWhole(); !errors.Is(err, full) || mark != 0 {
		t.Errorf("without room, the member got the mark at %d: %v", mark, err)
	}
}

// The snapshot that is being received may build on packs that have an erased value.
func TestWholeSnapshotDoesNotCountWhileAnotherIsReceived(t *testing.T) {
	t.Parallel()
	m := alone(t)
	manifest, sender := io.Pipe()
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		offer := &raft.InstallSnapshotRequest{SnapshotVersion: raft.SnapshotVersionMax, LastLogIndex: 1000, LastLogTerm: 9}
		_, err := m.kept.Stage(t.Context(), offer, manifest, nil, nil)
		manifest.CloseWithError(err)
	}()
	_, err := sender.Write([]byte{0})
	must(t, err)
	_, _, err = m.tryWhole()
	sender.CloseWithError(errors.New("the sender has stopped"))
	<-ended
	if err == nil || !strings.Contains(err.Error(), "receiving another member's snapshot") {
		t.Errorf("the whole snapshot ended with %v", err)
	}
}
