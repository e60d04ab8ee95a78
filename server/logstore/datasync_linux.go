//go:build !portable

package logstore

import (
	"errors"
	"io/fs"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// dataSync syncs files. If beside is set, the kernel does it while the processor does other work.
//
// A goroutine in a system call keeps its processor until the runtime takes it away, which takes up
// to a millisecond. Most disks finish earlier, so a member with one processor would stand still
// during each sync and would not even send entries for the other members to write at the same time.
//
// Linux's asynchronous IO (io_submit(2)) returns at once and reports the end through a descriptor
// that the runtime polls like a connection. That adds up to a tenth of a millisecond. If the kernel
// does not offer it, or another sync is running, dataSync uses the blocking system call.
type dataSync struct {
	beside atomic.Bool
	mu     sync.Mutex // held by the running sync
	asked  bool       // the kernel was asked for a queue
	queue  uintptr    // aio_context_t; 0: none
	ended  *os.File   // an eventfd
	signal uint32     // its descriptor
	order  *ioOrder
}

// ioOrder is struct iocb, ioEnd struct io_event, of linux/aio_abi.h.
type (
	ioOrder struct {
		_                  uint64    // data
		_                  [2]uint32 // key, flags
		code               uint16
		_                  int16 // priority
		file               uint32
		_                  [4]uint64 // buffer, length, offset, reserved
		options, signalled uint32
	}
	ioEnd struct {
		_      [2]uint64 // data, order
		result int64
		_      int64 // second result
	}
)

const (
	ioDataSync = 3 // IOCB_CMD_FDSYNC
	ioSignal   = 1 // IOCB_FLAG_RESFD
)

// newDataSync returns a dataSync. End it with close.
func newDataSync() *dataSync { return &dataSync{order: &ioOrder{}} }

// ask gets a queue from the kernel when it is first needed. Returning a queue takes tens of
// milliseconds, and a process that only reads a log needs none. The caller holds mu.
func (s *dataSync) ask() {
	s.asked = true
	fd, err := unix.Eventfd(0, unix.EFD_CLOEXEC|unix.EFD_NONBLOCK)
	if err != nil {
		return
	}
	s.ended, s.signal = os.NewFile(uintptr(fd), "eventfd"), uint32(fd)
	if _, _, errno := unix.Syscall(unix.SYS_IO_SETUP, 1, uintptr(unsafe.Pointer(&s.queue)), 0); errno != 0 {
		s.queue = 0
	}
}

// sync returns once everything written to f is on the disk, including f's length.
func (s *dataSync) sync(f *os.File) error {
	taken, err := false, error(nil)
	if s.beside.Load() && s.mu.TryLock() {
		if !s.asked {
			s.ask()
		}
		if s.queue != 0 {
			taken, err = s.hand(f)
		}
		s.mu.Unlock()
	}
	if !taken {
		err = again(func() error { return unix.Fdatasync(int(f.Fd())) })
	}
	if err != nil {
		return &fs.PathError{Op: "fdatasync", Path: f.Name(), Err: err}
	}
	return nil
}

// again repeats a call that a signal interrupted.
func again(do func() error) (err error) {
	for err = do(); errors.Is(err, unix.EINTR); err = do() {
	}
	return err
}

// hand gives the sync to the kernel and waits for its end. taken reports whether the kernel
// accepted it; err is the result of the sync.
func (s *dataSync) hand(f *os.File) (taken bool, err error) {
	*s.order = ioOrder{code: ioDataSync, file: uint32(f.Fd()), options: ioSignal, signalled: s.signal}
	if _, _, errno := unix.Syscall(unix.SYS_IO_SUBMIT, s.queue, 1, uintptr(unsafe.Pointer(&s.order))); errno != 0 {
		return false, nil
	}
	var count [8]byte
	_, _ = s.ended.Read(count[:]) // if this fails, the next call waits and keeps the processor
	var end ioEnd
	err = again(func() error {
		if _, _, errno := unix.Syscall6(unix.SYS_IO_GETEVENTS, s.queue, 1, 1, uintptr(unsafe.Pointer(&end)), 0, 0); errno != 0 {
			return errno
		}
		return nil
	})
	if err == nil && end.result < 0 {
		err = syscall.Errno(-end.result)
	}
	return true, err
}

// close returns the queue to the kernel. Later syncs use the blocking system call.
func (s *dataSync) close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.asked = true // do not ask again
	if s.queue != 0 {
		_, _, _ = unix.Syscall(unix.SYS_IO_DESTROY, s.queue, 0, 0) // fails if there is no queue
		s.queue = 0
	}
	if s.ended == nil {
		return nil
	}
	err := s.ended.Close()
	s.ended = nil
	return err
}
