package fsm

import (
	"bytes"
	"cmp"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/vfs"
)

// TestFindsEveryOperation compares what is found by ids and references with all entries, before and
// after a restart.
func TestFindsEveryOperation(t *testing.T) {
	const upper, other = "5F3C1B1E-0A1B-4C3D-8E9F-001122334455", "nobody's id"
	fsys, s := vfs.NewMem(), newScript(5)
	s.operations(format.Operation{ID: []byte(upper), Kind: format.KindCredit, Credit: s.account(), Amount: 5, Reference: []byte("order 7")})
	s.operations(format.Operation{ID: []byte(strings.ToLower(upper[:35]) + "6"), Kind: format.KindCredit, Credit: s.account(), Amount: 5})
	f := openOn(t, fsys)
	euros := format.Operation{Kind: format.KindCredit, Credit: []byte("euros"), Amount: 5, Reference: []byte("reference")}
	s.grow(300).operations(format.Operation{Kind: format.KindCreateLedger, Ledger: []byte("eur"), Asset: []byte("EUR"), Scale: 2},
		format.Operation{Kind: format.KindCreateAccount, Credit: euros.Credit, Ledger: []byte("eur")}, euros, euros)
	deliver(f, s.logs, rand.New(rand.NewPCG(1, 1)))
	snapshot := persist(t, f)
	check := func(f *FSM) {
		t.Helper()
		newest := f.JournalEnd().Sequence
		must(t, f.WaitIndexed(t.Context(), newest))
		ids, want, references, within := [][]byte{[]byte(other)}, []uint64{0}, 0, map[string]int{}
		for sequence := uint64(1); sequence <= newest; sequence++ {
			e, err := f.Entry(sequence)
			must(t, err)
			ids, want = append(ids, bytes.ToUpper(e.OperationID)), append(want, sequence)
			if len(e.OperationID) != format.UUIDTextLen {
				ids[len(ids)-1] = e.OperationID
			}
			if string(e.Reference) == "reference" {
				named, err := f.NamedEntry(sequence)
				must(t, err)
				references++
				within[named.LedgerName]++
			}
		}
		found, err := f.FindOperations(t.Context(), ids)
		must(t, err)
		if len(found.Unknown) > 0 || found.Through != newest || len(found.Entries) != len(want)-1 {
			t.Fatalf("%d entries of %d were found, unknown are %+v", len(found.Entries), len(want)-1, found.Unknown)
		}
		for i, e := range found.Entries {
			if e.Key != i+1 || e.Sequence != want[i+1] {
				t.Fatalf("id %q is found at %d, want %d", ids[e.Key], e.Sequence, want[i+1])
			}
		}
		for _, limit := range []int{7, references, 2 * references} {
			found, err := f.FindReference(t.Context(), []byte("reference"), nil, 0, limit)
			must(t, err)
			if len(found.Entries) != min(limit, references) || !slices.IsSortedFunc(found.Entries, func(a, b FoundEntry) int {
				return cmp.Compare(a.Sequence, b.Sequence)
			}) {
				t.Errorf("at most %d of %d entries by their reference: %d were found", limit, references, len(found.Entries))
			}
		}
		if within["eur"] != 2 {
			t.Fatalf("entries with the reference are in %v", within)
		}
		for name, some := range within {
			found, whole, err := f.Lookup(t.Context(), []byte("reference"), []string{name, "another"}, 0, some)
			if err != nil || !whole || len(found) != some || slices.ContainsFunc(found, func(e StatementEntry) bool {
				return e.LedgerName != name
			}) {
				t.Errorf("%d of the %d entries of ledger %s were found, %v", len(found), some, name, err)
			}
		}
		if one, err := f.FindReference(t.Context(), []byte("order 7"), nil, 0, 5); err != nil || len(one.Entries) != 1 ||
			string(one.Entries[0].OperationID) != upper {
			t.Errorf("by its reference was found: %+v, %v", one.Entries, err)
		}
	}
	check(f)
	again := openOn(t, fsys.Clone())
	must(t, restore(again, snapshot))
	check(again)
}
