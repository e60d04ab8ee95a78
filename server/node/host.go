package node

import (
	"context"
	"net"
	"time"

	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/internal/resolver"
	"github.com/ballastdb/ballast/internal/resources"
	"github.com/ballastdb/ballast/internal/vfs"
	"github.com/ballastdb/ballast/server/health"
)

// Host is the machine that a member runs on. The zero value is the real one. The simulator passes
// its own, and a build with the tag "faults" makes the real one misbehave.
type Host struct {
	// Clock returns the time for this member's stamps.
	Clock func() time.Time
	// Listen opens one of the member's addresses.
	Listen func(address string) (net.Listener, error)
	// Dial opens a connection to any address of another member.
	Dial func(ctx context.Context, address string) (net.Conn, error)
	// FS has the journal, its index and the snapshots. The rest of the data directory is always in
	// real files.
	FS vfs.FS
	// DiskFree changes the free space that the member sees on each volume, in bytes.
	DiskFree func(free uint64) uint64
	// DiskSize is the size of the disk that the member sees, in bytes. 0: the real size.
	DiskSize uint64
	// BeforeLogWrite is called before each write of the raft log and each trial write, and may
	// wait.
	BeforeLogWrite func()
	// ProcessorTime returns how much processor time the member has used.
	ProcessorTime func() time.Duration
	// MemoryLimit returns how much memory the member may use.
	MemoryLimit func() resources.MemoryLimit
	// MemoryInUse returns how much memory the member has, in bytes.
	MemoryInUse func() uint64
	// NoSecondState says that the memory has room for only one state, however small that is.
	NoSecondState bool
	// Collect returns all garbage to the system, and then returns the result of collected.
	Collect func(collected func() bool) bool
	// Counts counts the inodes below a folder, and the member's open files and threads.
	Counts func(dir string) []resources.Count
	// FirstVersion is the cluster version that a new cluster gets. 0: the newest.
	FirstVersion uint32

	// names resolves host names, unless Listen and Dial are given.
	names *resolver.Resolver
	// dialMember is Dial for raft, the doors and the checks of health, where tests inject faults.
	dialMember func(ctx context.Context, address string) (net.Conn, error)
	// damage damages the state in memory until ctx ends. nil: no damage.
	damage func(ctx context.Context, machine *fsm.FSM)
}

// complete fills in the real clock, disk and network.
func (h Host) complete(names *resolver.Resolver) Host {
	h.names = names
	if h.Clock == nil {
		h.Clock = time.Now
	}
	if h.ProcessorTime == nil {
		h.ProcessorTime = health.ProcessorTime
	}
	if h.MemoryLimit == nil {
		h.MemoryLimit = resources.FindMemoryLimit
	}
	if h.MemoryInUse == nil {
		h.MemoryInUse = resources.MemoryInUse
	}
	if h.Collect == nil {
		h.Collect = collect
	}
	if h.Counts == nil {
		h.Counts = resources.CountAll
	}
	if h.FS == nil {
		h.FS = vfs.OS{}
	}
	if h.dialMember == nil {
		h.dialMember = h.dial
	}
	return h
}

func (h Host) listen(address string) (net.Listener, error) {
	if h.Listen != nil {
		return h.Listen(address)
	}
	return h.names.Listen(address)
}

func (h Host) dial(ctx context.Context, address string) (net.Conn, error) {
	if h.Dial != nil {
		return h.Dial(ctx, address)
	}
	return h.names.Dial(ctx, address)
}

// dialOptions returns the options with this host's dialer, which ignores HTTPS_PROXY.
func (h Host) dialOptions(options ...grpc.DialOption) []grpc.DialOption {
	return append(options, grpc.WithContextDialer(h.dial), grpc.WithNoProxy())
}
