package flock

import (
	"errors"
	"syscall"
	"testing"
)

func open(t *testing.T, dir string) File {
	t.Helper()
	f, err := Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = f.Close() }) // the test may have closed it
	return f
}

func tries(t *testing.T, f File, mode Mode, want error) {
	t.Helper()
	if err := f.TryLock(mode); !errors.Is(err, want) {
		t.Fatalf("got %v, want %v", err, want)
	}
}

func TestCloseReleasesALockThatAChildShares(t *testing.T) {
	dir := t.TempDir()
	holder := open(t, dir)
	tries(t, holder, Exclusive, nil)
	inherited, err := syscall.Dup(int(holder.Fd())) // as a fork does
	if err != nil {
		t.Fatal(err)
	}
	if err := holder.Close(); err != nil {
		t.Fatal(err)
	}
	tries(t, open(t, dir), Exclusive, nil)
	if err := syscall.Close(inherited); err != nil {
		t.Fatal(err)
	}
}

func TestCloseLeavesTheLocksOfOthers(t *testing.T) {
	dir := t.TempDir()
	holder := open(t, dir)
	sharer := open(t, dir)
	refused := open(t, dir)
	tries(t, holder, Shared, nil)
	tries(t, sharer, Shared, nil)
	tries(t, refused, Exclusive, ErrHeld)
	if err := errors.Join(sharer.Close(), refused.Close()); err != nil {
		t.Fatal(err)
	}
	tries(t, open(t, dir), Exclusive, ErrHeld)
}
