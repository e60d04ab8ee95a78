package vfs

import (
	"errors"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
)

// Kind is the kind of a call that changes data or makes it durable.
type Kind string

// Inject sees these kinds of calls.
const (
	OpCreate   Kind = "create"
	OpWrite    Kind = "write"
	OpTruncate Kind = "truncate"
	OpSync     Kind = "sync"
	// OpWriteBack makes nothing durable.
	OpWriteBack Kind = "writeback"
	OpRename    Kind = "rename"
	OpRemove    Kind = "remove"
	OpMkdir     Kind = "mkdir"
	OpSyncDir   Kind = "syncdir"
)

// Op is one such call. For a rename, Path is the new name.
type Op struct {
	Kind Kind
	Path string
}

// Fault is what happens to a call.
type Fault int

// Faults.
const (
	// None: the call works.
	None Fault = iota
	// Fail: the call does nothing and returns EIO. After a failed sync, the kernel has dropped the
	// dirty pages. What was written before it never becomes durable, even if a later sync succeeds.
	Fail
	// FailPersisted: the call succeeds, durably if it is a sync, but still returns EIO.
	FailPersisted
	// PowerCut: the call succeeds, and all later calls return ErrPowerCut.
	PowerCut
)

// ErrPowerCut is the error of every call after a PowerCut.
var ErrPowerCut = errors.New("vfs: the power is cut")

// Mem is a file system in memory. It knows which data is durable and which is not.
type Mem struct {
	mu     sync.Mutex
	live   map[string]*inode // as processes see it
	synced map[string]*inode // names that survive a power cut
	names  []nameOp          // changes of names since their directory was synced, in order
	inject func(Op) Fault
	cut    bool
	limit  int64 // most bytes in all files; 0: no limit
}

// inode is a file or a directory.
type inode struct {
	dir     bool
	data    []byte
	durable []byte
	pending []change // since the last sync, in order
}

// change is a change of a file's content: a write, or a truncation if data is nil.
type change struct {
	off  int64
	data []byte
	lost bool // a sync failed after it
}

// nameOp is a change of a name. If node is nil, it removes the name. A rename is one nameOp with
// both names, so that it stays atomic.
type nameOp struct {
	dir, name string
	node      *inode
	from      string
}

// NewMem returns a file system with a root directory.
func NewMem() *Mem {
	root := &inode{dir: true}
	return &Mem{live: map[string]*inode{"/": root}, synced: map[string]*inode{"/": root}}
}

// Inject makes f decide every call from now on; nil ends that. f must not call the Mem.
func (m *Mem) Inject(f func(Op) Fault) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.inject = f
}

// Limit sets how many bytes of files the disk can hold; 0 means no limit. A write beyond that fails
// with ENOSPC after writing what fits, as on a real disk.
func (m *Mem) Limit(bytes int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.limit = bytes
}

// Used returns the number of bytes in all files.
func (m *Mem) Used() int64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.used()
}

func (m *Mem) used() (bytes int64) {
	for _, node := range m.live {
		bytes += int64(len(node.data))
	}
	return bytes
}

// room returns the length that a file can reach if a write tries to extend it to end bytes.
func (m *Mem) room(node *inode, end int64) int64 {
	have := int64(len(node.data))
	if m.limit == 0 || end <= have {
		return end
	}
	return min(end, have+max(m.limit-m.used(), 0))
}

// Crash returns a disk as a power cut at this moment could leave it. Everything that was synced is
// there. Of the rest, the seed decides: the names up to some point in time, and any pages of each
// file (see inode.left). The Mem itself does not change.
func (m *Mem) Crash(seed uint64) *Mem {
	m.mu.Lock()
	defer m.mu.Unlock()
	rng := rand.New(rand.NewPCG(seed, 1))
	names := maps.Clone(m.synced)
	for _, op := range m.names[:rng.IntN(len(m.names)+1)] {
		op.apply(names)
	}
	after := &Mem{live: map[string]*inode{}, synced: map[string]*inode{}}
	for _, name := range slices.Sorted(maps.Keys(names)) {
		node := names[name]
		if after.live[filepath.Dir(name)] == nil && name != "/" {
			continue // its directory is lost
		}
		data := node.left(rng)
		n := &inode{dir: node.dir, data: data, durable: slices.Clone(data)}
		after.live[name], after.synced[name] = n, n
	}
	return after
}

// Clone returns an independent copy of what processes see, all of it durable. Use it to damage
// files.
func (m *Mem) Clone() *Mem {
	m.mu.Lock()
	defer m.mu.Unlock()
	c := &Mem{live: map[string]*inode{}, synced: map[string]*inode{}}
	for name, node := range m.live {
		n := &inode{dir: node.dir, data: slices.Clone(node.data), durable: slices.Clone(node.data)}
		c.live[name], c.synced[name] = n, n
	}
	return c
}

// Bytes returns the content of a file, which a test may read and damage; nil if there is no such
// file.
func (m *Mem) Bytes(name string) []byte {
	m.mu.Lock()
	defer m.mu.Unlock()
	if n := m.live[filepath.Clean(name)]; n != nil {
		return n.data
	}
	return nil
}

func (c change) apply(b []byte) []byte {
	end := c.off + int64(len(c.data))
	if c.data == nil {
		if c.off <= int64(len(b)) {
			return b[:c.off]
		}
		end = c.off
	}
	if end > int64(cap(b)) {
		// Double it, instead of adding a quarter as append does, because the race detector checks
		// each copied byte.
		more := make([]byte, len(b), max(end, 2*int64(cap(b))))
		copy(more, b)
		b = more
	}
	if old := int64(len(b)); end > old {
		b = b[:end]
		clear(b[old:max(old, c.off)])
	}
	copy(b[c.off:], c.data)
	return b
}

func (o nameOp) apply(names map[string]*inode) {
	if o.from != "" {
		delete(names, o.from)
		for name, node := range maps.Clone(names) {
			if moved := o.moves(name); moved != name {
				delete(names, name)
				names[moved] = node
			}
		}
	}
	if o.node == nil {
		delete(names, o.name)
		return
	}
	names[o.name] = o.node
}

// moves returns the name of a path after the change. A renamed directory takes its content with it.
func (o nameOp) moves(path string) string {
	if rest, ok := strings.CutPrefix(path, o.from); o.from != "" && ok && (rest == "" || rest[0] == '/') {
		return o.name + rest
	}
	return path
}

// do runs a call under the lock, with the fault that Inject chooses. work does the call. fail does
// what remains of a failed call.
func (m *Mem) do(kind Kind, path string, work func() error, fail func()) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.cut {
		return ErrPowerCut
	}
	fault := None
	if m.inject != nil {
		fault = m.inject(Op{kind, path})
	}
	if fault == Fail {
		if fail != nil {
			fail()
		}
		return &fs.PathError{Op: string(kind), Path: path, Err: syscall.EIO}
	}
	err := work()
	switch {
	case fault == PowerCut:
		m.cut = true
		return ErrPowerCut
	case fault == FailPersisted && err == nil:
		err = &fs.PathError{Op: string(kind), Path: path, Err: syscall.EIO}
	}
	return err
}

func (m *Mem) name(op nameOp) {
	op.dir = filepath.Dir(op.name)
	op.apply(m.live)
	m.names = append(m.names, op)
}

func missing(op, name string) error { return &fs.PathError{Op: op, Path: name, Err: fs.ErrNotExist} }

// OpenFile implements FS.
func (m *Mem) OpenFile(name string, flag int, _ fs.FileMode) (File, error) {
	name = filepath.Clean(name)
	m.mu.Lock()
	node, cut := m.live[name], m.cut
	m.mu.Unlock()
	switch {
	case cut:
		return nil, ErrPowerCut
	case node != nil && node.dir:
		return nil, &fs.PathError{Op: "open", Path: name, Err: syscall.EISDIR}
	case node != nil && flag&(os.O_CREATE|os.O_EXCL) == os.O_CREATE|os.O_EXCL:
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrExist}
	case node == nil && flag&os.O_CREATE == 0:
		return nil, missing("open", name)
	case node == nil:
		if err := m.do(OpCreate, name, func() error {
			if m.live[filepath.Dir(name)] == nil {
				return missing("open", name)
			}
			node = &inode{}
			m.name(nameOp{name: name, node: node})
			return nil
		}, nil); err != nil {
			return nil, err
		}
	}
	f := &memFile{fs: m, name: name, node: node, append: flag&os.O_APPEND != 0}
	if flag&os.O_TRUNC != 0 {
		if err := f.Truncate(0); err != nil {
			return nil, err
		}
	}
	return f, nil
}

// Rename implements FS.
func (m *Mem) Rename(oldname, newname string) error {
	oldname, newname = filepath.Clean(oldname), filepath.Clean(newname)
	return m.do(OpRename, newname, func() error {
		node := m.live[oldname]
		if node == nil {
			return missing("rename", oldname)
		}
		m.name(nameOp{name: newname, node: node, from: oldname})
		return nil
	}, nil)
}

// Remove implements FS.
func (m *Mem) Remove(name string) error {
	name = filepath.Clean(name)
	return m.do(OpRemove, name, func() error {
		if m.live[name] == nil {
			return missing("remove", name)
		}
		for path := range m.live {
			if path != name && filepath.Dir(path) == name {
				return &fs.PathError{Op: "remove", Path: name, Err: syscall.ENOTEMPTY}
			}
		}
		m.name(nameOp{name: name})
		return nil
	}, nil)
}

// Mkdir implements FS.
func (m *Mem) Mkdir(name string, _ fs.FileMode) error {
	name = filepath.Clean(name)
	return m.do(OpMkdir, name, func() error {
		switch {
		case m.live[name] != nil:
			return &fs.PathError{Op: "mkdir", Path: name, Err: fs.ErrExist}
		case m.live[filepath.Dir(name)] == nil:
			return missing("mkdir", name)
		}
		m.name(nameOp{name: name, node: &inode{dir: true}})
		return nil
	}, nil)
}

// ReadDir implements FS.
func (m *Mem) ReadDir(name string) ([]string, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	name = filepath.Clean(name)
	if m.cut {
		return nil, ErrPowerCut
	}
	if n := m.live[name]; n == nil || !n.dir {
		return nil, missing("open", name)
	}
	var names []string
	for path := range m.live {
		if path != name && filepath.Dir(path) == name && filepath.Base(path) != LostFound {
			names = append(names, filepath.Base(path))
		}
	}
	slices.Sort(names)
	return names, nil
}

// SyncDir implements FS.
func (m *Mem) SyncDir(name string) error {
	name = filepath.Clean(name)
	return m.do(OpSyncDir, name, func() error {
		var rest []nameOp
		for i, op := range m.names {
			dir := op.dir
			for _, later := range m.names[i+1:] {
				dir = later.moves(dir)
			}
			if dir != name {
				rest = append(rest, op)
				continue
			}
			op.apply(m.synced)
			if op.node == nil { // a later directory of this name inherits nothing
				within := func(path string) bool { return strings.HasPrefix(path, op.name+"/") }
				rest = slices.DeleteFunc(rest, func(r nameOp) bool { return within(r.name) })
				maps.DeleteFunc(m.synced, func(path string, _ *inode) bool { return within(path) })
			}
			for i, r := range rest { // the directory has its new name permanently
				rest[i].dir, rest[i].name, rest[i].from = op.moves(r.dir), op.moves(r.name), op.moves(r.from)
			}
		}
		m.names = rest
		return nil
	}, nil)
}
