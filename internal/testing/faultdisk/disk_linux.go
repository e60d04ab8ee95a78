package faultdisk

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/ballastdb/ballast/internal/vfs"
)

// Disk decides the file calls of this process.
type Disk struct {
	listener int

	mu    sync.Mutex
	root  string // empty: nothing is mounted
	twin  *vfs.Mem
	fault vfs.Fault // of the running call
	wrong error     // the first difference between the Mem and the real files
}

// start intercepts the calls for the lifetime of the process.
func start() (*Disk, error) {
	listener, err := listen()
	if err != nil {
		return nil, err
	}
	d := &Disk{listener: listener}
	go d.serve()
	return d, nil
}

// Mount writes the content of mem into the real directory root, which must be empty. From then on,
// mem decides all calls below root, instead of the one that was mounted before. inject works as in
// vfs.Mem.Inject; nil means no faults.
func (d *Disk) Mount(root string, mem *vfs.Mem, inject func(vfs.Op) vfs.Fault) error {
	root, err := filepath.EvalSymlinks(root)
	if err != nil {
		return err
	}
	if err := d.Unmount(); err != nil {
		return err
	}
	if err := copyOut(mem, "/", root); err != nil {
		return fmt.Errorf("write the disk to %s: %w", root, err)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.root, d.twin = root, mem
	mem.Inject(func(op vfs.Op) vfs.Fault {
		if inject != nil {
			d.fault = inject(op)
		}
		return d.fault
	})
	return nil
}

// Unmount stops intercepting calls for the real files. It returns the first call whose result on
// them differed from that on the Mem.
func (d *Disk) Unmount() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.twin != nil {
		d.twin.Inject(nil)
	}
	err := d.wrong
	d.root, d.twin, d.wrong = "", nil, nil
	return err
}

// Compare fails if a real file differs from the Mem, which means that a call was missed. Nothing
// may write at the same time.
func (d *Disk) Compare() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return filepath.WalkDir(d.root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		name, _ := d.below(path)
		found, err := os.ReadFile(path)
		if want := d.twin.Bytes(name); err == nil && !bytes.Equal(found, want) {
			err = fmt.Errorf("%s: the file differs from the in-memory disk's copy: the copy has %d bytes, "+
				"and the file has %d", name, len(want), len(found))
		}
		return err
	})
}

// copyOut writes the content of mem at from to the real path to.
func copyOut(mem *vfs.Mem, from, to string) error {
	names, err := mem.ReadDir(from)
	if err != nil {
		return err
	}
	for _, name := range names {
		source, target := filepath.Join(from, name), filepath.Join(to, name)
		f, err := mem.OpenFile(source, os.O_RDONLY, 0)
		switch {
		case errors.Is(err, syscall.EISDIR):
			err = errors.Join(os.Mkdir(target, 0o700), copyOut(mem, source, target))
		case err == nil:
			err = errors.Join(f.Close(), os.WriteFile(target, mem.Bytes(source), 0o600))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// notice and answer are struct seccomp_notif and struct seccomp_notif_resp of linux/seccomp.h.
type (
	notice struct {
		id     uint64
		_      [2]uint32 // thread, flags
		number int32
		_      uint32 // architecture
		_      uint64 // instruction
		args   [6]uint64
	}
	answer struct {
		id    uint64
		value int64
		errno int32 // negative
		flags uint32
	}
)

// serve answers the calls, one at a time.
func (d *Disk) serve() {
	for {
		var n notice
		if _, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(d.listener), unix.SECCOMP_IOCTL_NOTIF_RECV,
			uintptr(unsafe.Pointer(&n))); errno != 0 {
			continue // a signal, or the end of the calling thread
		}
		a := d.answer(&n)
		// This may fail for the same reasons.
		_, _, _ = unix.Syscall(unix.SYS_IOCTL, uintptr(d.listener), unix.SECCOMP_IOCTL_NOTIF_SEND, uintptr(unsafe.Pointer(&a)))
	}
}

func (d *Disk) answer(n *notice) answer {
	d.mu.Lock()
	defer d.mu.Unlock()
	c := d.call(n)
	if c == nil {
		return answer{id: n.id, flags: unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE}
	}
	value, errno := d.do(n, c)
	return answer{id: n.id, value: value, errno: -int32(errno)}
}

// do does a call on the Mem and, if that allows it, on the real files.
func (d *Disk) do(n *notice, c *call) (int64, syscall.Errno) {
	d.fault = vfs.None
	decided := c.twin()
	if d.fault == vfs.Fail || d.fault == vfs.None && errors.Is(decided, vfs.ErrPowerCut) {
		return 0, unix.EIO
	}
	value, errno := int64(0), syscall.Errno(0)
	if !c.sync {
		value, errno = really(n)
	}
	if d.fault != vfs.None {
		return 0, unix.EIO
	}
	if (decided == nil) != (errno == 0) && d.wrong == nil {
		d.wrong = fmt.Errorf("%s: expected %v, as on the disk in memory, found %v", c.name, decided, errno) //nolint:errorlint // only shown
	}
	return value, errno
}

// really does the original call. Descriptors and memory are those of this process.
func really(n *notice) (int64, syscall.Errno) {
	value, _, errno := unix.Syscall6(uintptr(n.number), uintptr(n.args[0]), uintptr(n.args[1]), uintptr(n.args[2]),
		uintptr(n.args[3]), uintptr(n.args[4]), own)
	return int64(value), errno
}

// below returns the name on the Mem of a real path, if it is below the root.
func (d *Disk) below(path string) (string, bool) {
	rest, ok := strings.CutPrefix(path, d.root)
	if d.root == "" || !ok || rest != "" && rest[0] != '/' || strings.HasSuffix(rest, " (deleted)") {
		return "", false
	}
	return "/" + strings.TrimPrefix(rest, "/"), true
}
