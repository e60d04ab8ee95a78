package importer

import (
	"bufio"
	"fmt"
	"hash/maphash"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/long"
	"github.com/ballastdb/ballast/migrate/table"
)

// What a run remembers of a file does not grow with its rows, nor with its accounts.
func TestMemoryIsBoundedInBulk(t *testing.T) {
	long.Sweep(t)
	held := func(rows int) int64 {
		options, err := optionsFor(manyRows(t, rows)).withDefaults()
		if err != nil {
			t.Fatal(err)
		}
		options.Mapping = Mapping{IDFromRow: true, Account: "account", KindIs: "credit", Amount: "amount"}
		options.DryRun = true
		in, err := table.Open(t.Context(), options.File, nil, options.Mapping.Options)
		if err != nil {
			t.Fatal(err)
		}
		defer in.Close()
		before := liveHeap()
		r := &run{seed: maphash.MakeSeed(), Options: options, store: newFakeStore()}
		if err := r.prepare(t.Context(), in); err != nil {
			t.Fatal(err)
		}
		defer r.plan.close()
		if r.plan.rows != int64(rows) || r.plan.summary.OpensCount != rows/2 {
			t.Fatalf("%d rows, %d accounts", r.plan.rows, r.plan.summary.OpensCount)
		}
		return liveHeap() - before
	}
	few, many := held(keysInMemory), held(4*keysInMemory)
	t.Logf("%d kB for %d rows, %d kB for %d", few>>10, keysInMemory, many>>10, 4*keysInMemory)
	if many > few+1<<20 {
		t.Error("memory grows with the rows")
	}
}

// manyRows is a file with two equal rows for each account.
func manyRows(t *testing.T, rows int) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "rows.csv")
	file, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	out := bufio.NewWriter(file)
	fmt.Fprintln(out, "account,amount")
	for i := range rows {
		fmt.Fprintf(out, "a%d,1.00\n", i%(rows/2))
	}
	if err := out.Flush(); err != nil {
		t.Fatal(err)
	}
	return path
}

func liveHeap() int64 {
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}
