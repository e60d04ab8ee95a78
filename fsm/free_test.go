package fsm

import (
	"errors"
	"math/rand/v2"
	"runtime"
	"testing"

	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/vfs"
)

// A state machine that is still referenced does not keep its state, whatever marks it has. Only a
// reader does, and its next read fails.
func TestFreeDropsTheState(t *testing.T) {
	f := openOn(t, vfs.NewMem())
	deliver(f, newScript(3).grow(40).logs, rand.New(rand.NewPCG(5, 5)))
	persist(t, f)
	_, err := f.PinExact()
	must(t, err)
	reader, err := f.PinAccounts(1 << 20)
	must(t, err)
	f.BeginShutdown()
	collected := f.Free()
	runtime.GC()
	if collected() {
		t.Error("the state counts as collected while a reader has it")
	}
	if err := reader.Each(func(*ledger.Account) error { return nil }); !errors.Is(err, ErrShuttingDown) {
		t.Errorf("the reader ends with %v", err)
	}
	runtime.GC()
	if !collected() {
		t.Error("the state is still in memory")
	}
	runtime.KeepAlive(f)
}
