//go:build !portable

package logstore

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"testing"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// TestDataSync: files are synced by the kernel's queue, by many at once, and without a queue;
// errors are the system call's.
func TestDataSync(t *testing.T) {
	f, err := os.Create(filepath.Join(t.TempDir(), "file"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	read, write, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer read.Close()
	defer write.Close()

	s := newDataSync()
	s.beside.Store(true)
	s.ask()
	if s.queue == 0 {
		t.Log("this kernel has no asynchronous IO to offer")
	}
	check := func() {
		t.Helper()
		if _, err := f.WriteString("written"); err != nil {
			t.Fatal(err)
		}
		if err := s.sync(f); err != nil {
			t.Errorf("a file: %v", err)
		}
		if err := s.sync(write); !errors.Is(err, unix.EINVAL) {
			t.Errorf("a pipe, which cannot be synced: %v, expected %v", err, unix.EINVAL)
		}
	}
	check()
	var all sync.WaitGroup
	for range 8 {
		all.Go(func() {
			for range 20 {
				if err := s.sync(f); err != nil {
					t.Errorf("one of many: %v", err)
				}
			}
		})
	}
	all.Wait()
	for range 2 {
		if err := s.close(); err != nil {
			t.Fatal(err)
		}
		check()
	}
}

// A disk that refuses to sync with "not supported" is told of, not asked for ever.
func TestUnsupportedSyncEnds(t *testing.T) {
	f, err := os.Create(filepath.Join(t.TempDir(), "file"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	s := newDataSync()
	defer func() { _ = s.close() }()
	done := make(chan error, 1)
	go func() {
		runtime.LockOSThread() // and the thread ends with it
		filter := []unix.SockFilter{
			{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS},
			{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: unix.SYS_FDATASYNC, Jf: 1},
			{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ERRNO | uint32(unix.EOPNOTSUPP)},
			{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ALLOW},
		}
		program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
		if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
			done <- err
			return
		}
		if err := unix.Prctl(unix.PR_SET_SECCOMP, unix.SECCOMP_MODE_FILTER, uintptr(unsafe.Pointer(&program)), 0, 0); err != nil {
			done <- err
			return
		}
		done <- s.sync(f)
	}()
	if err := <-done; !errors.Is(err, unix.EOPNOTSUPP) {
		t.Errorf("%v, expected %v", err, unix.EOPNOTSUPP)
	}
}

// However waiting for the end goes wrong, a sync returns only once its own order is done.
func TestEndIsThatOfTheOrder(t *testing.T) {
	f, err := os.Create(filepath.Join(t.TempDir(), "file"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	s := newDataSync()
	defer func() { _ = s.close() }()
	s.ask()
	if s.queue == 0 {
		t.Skip("this kernel has no asynchronous IO to offer")
	}
	s.beside.Store(true)
	if err := s.ended.SetReadDeadline(time.Unix(1, 0)); err != nil {
		t.Fatal(err)
	}
	if err := s.sync(f); err != nil {
		t.Error(err)
	}
	_ = s.ended.SetReadDeadline(time.Time{})
	for range 3 {
		if err := s.sync(f); err != nil {
			t.Error(err)
		}
	}
}
