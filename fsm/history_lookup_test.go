package fsm

import (
	"bytes"
	"context"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/vfs"
)

// A request may have one UUID in two spellings. A leader with a hole must find both.
func TestRecallElsewhereFindsEverySpelling(t *testing.T) {
	const id = "5f3c1b1e-0a1b-4c3d-8e9f-001122334455"
	s := newScript(5)
	op := format.Operation{ID: []byte(id), Kind: format.KindCredit, Credit: s.account(), Amount: 5}
	s.operations(op)
	whole, holed := openOn(t, vfs.NewMem()), openOn(t, vfs.NewMem())
	deliver(whole, s.logs, rand.New(rand.NewPCG(1, 1)))
	must(t, restore(holed, persist(t, whole)))
	holed.others = func(ctx context.Context, ids [][]byte, through uint64, holdEnds bool) ([][]byte, error) {
		return whole.EntriesOf(ctx, ids, through, holdEnds)
	}
	for name, f := range map[string]*FSM{"whole": whole, "holed": holed} {
		ops := []format.Operation{op, op}
		ops[1].ID = []byte(strings.ToUpper(id))
		must(t, f.Recall(t.Context(), ops))
		for i := range ops {
			if ops[i].Found == nil {
				t.Errorf("%s: %s is proposed as searched and new", name, ops[i].ID)
			}
		}
	}
}

// A leader may meet damage before its scrub does. It asks the others then, as it does at a hole.
func TestRecallElsewhereIfTheEntryIsDamaged(t *testing.T) {
	s := newScript(5)
	op := format.Operation{ID: []byte("invoice-90"), Kind: format.KindCredit, Credit: s.account(), Amount: 5}
	s.operations(op)
	disk := vfs.NewMem()
	whole, damaged := openOn(t, vfs.NewMem()), openOn(t, disk)
	for _, f := range []*FSM{whole, damaged} {
		deliver(f, s.logs, rand.New(rand.NewPCG(1, 1)))
		must(t, f.WaitIndexed(t.Context(), f.JournalEnd().Sequence))
	}
	segments, err := disk.ReadDir("/journal")
	must(t, err)
	for _, name := range segments {
		path := filepath.Join("/journal", name)
		if at := bytes.Index(disk.Bytes(path), op.ID); at >= 0 {
			file, err := disk.OpenFile(path, os.O_RDWR, 0)
			must(t, err)
			_, err = file.WriteAt([]byte("X"), int64(at))
			must(t, err)
		}
	}
	asked := false
	damaged.others = func(ctx context.Context, ids [][]byte, through uint64, holdEnds bool) ([][]byte, error) {
		asked = true
		return whole.EntriesOf(ctx, ids, through, holdEnds)
	}
	ops := []format.Operation{op}
	if err := damaged.Recall(t.Context(), ops); err != nil || ops[0].Found == nil || !asked {
		t.Errorf("found %+v, asked the others: %v, error: %v", ops[0].Found, asked, err)
	}
}

// At cluster version 1 the state has no table of early ids, in which to look up the id's time.
func TestHoldWithATimeInItsIDAtVersion1(t *testing.T) {
	const id = "019f9a3c-6a00-7000-8000-000000000001"
	s, f := newScript(1), openOn(t, vfs.NewMem())
	f.ApplyBatch(s.logs)
	if _, found, err := f.Hold(t.Context(), []byte(id)); found || err != nil {
		t.Errorf("found %v, error %v; want neither", found, err)
	}
}
