package fsm

import (
	"context"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/vfs"
)

// A request may have one UUID in two spellings. A leader with a hole must find both.
func TestRecallElsewhereFindsEverySpelling(t *testing.T) {
	const id = "5f3c1b1e-0a1b-4c3d-8e9f-001122334455"
	s := newScript(5)
	op := ledger.Operation{ID: []byte(id), Kind: ledger.KindCredit, Credit: s.account(), Amount: 5}
	s.operations(op)
	whole, holed := openOn(t, vfs.NewMem()), openOn(t, vfs.NewMem())
	deliver(whole, s.logs, rand.New(rand.NewPCG(1, 1)))
	must(t, restore(holed, persist(t, whole)))
	holed.others = func(ctx context.Context, ids [][]byte, through uint64) ([][]byte, error) {
		return whole.EntriesOf(ctx, ids, through)
	}
	for name, f := range map[string]*FSM{"whole": whole, "holed": holed} {
		ops := []ledger.Operation{op, op}
		ops[1].ID = []byte(strings.ToUpper(id))
		must(t, f.Recall(t.Context(), ops))
		for i := range ops {
			if ops[i].Found == nil {
				t.Errorf("%s: %s is proposed as searched and new", name, ops[i].ID)
			}
		}
	}
}
