package sim

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ballastdb/ballast/internal/resources"
	"github.com/ballastdb/ballast/internal/vfs"
	"github.com/ballastdb/ballast/server/config"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/server/node"
)

// The ports of every host.
const clientPort, memberPort, operatorPort, httpPort, redisPort = 22001, 22011, 22021, 22031, 22041

// restartDelay is how long the service manager waits before it starts a member that has failed.
const restartDelay = 2 * time.Second

// host is a machine with a volume, and a service manager that keeps a member running on it.
type host struct {
	w        *world
	name, ip string

	// wanted is set while the operator wants it to be a member.
	wanted atomic.Bool
	// leaving is set from then until the cluster has removed it.
	leaving atomic.Bool
	// stray is set if the cluster may refuse its volume: it was wiped, rolled back or given up. It
	// has the refusals that would be right.
	stray atomic.Pointer[[]datadir.Problem]

	// The faults of the machine. The numbers count the faults that are active.
	clockError, syncTime        atomic.Int64
	slow, stuck, full, erroring atomic.Int32
	readsStuck, low             atomic.Int32
	reload                      reloadFaults

	mu sync.Mutex
	// volume is the path of the data directory. It is another one after each run.
	volume  string
	process *process
	// holds counts the reasons to keep it down. refusal is another: the member ended with code 78.
	holds   int
	refusal error
}

// ending is a way to end a process.
type ending int

const (
	terminate ending = iota // SIGTERM
	kill                    // SIGKILL
	powerCut                // what was not synced may be lost
)

// process is one run of a member.
//
// Goroutines cannot be killed. So a process that is killed loses its sockets, its volume is copied
// for the next run, and it then stops unseen on the old files.
type process struct {
	host    *host
	config  config.Config
	sockets *sockets
	disk    *disk
	stop    context.CancelFunc
	// hung and failed are set once its disk has done so. It may then end for that reason.
	hung, failed atomic.Bool

	halting sync.Once
	// halted is closed when it has lost its sockets. image and failure are set by then.
	halted  chan struct{}
	image   *vfs.Mem
	failure error
	// gone is closed when the host has its volume back.
	gone chan struct{}
}

func (h *host) address(port int) string { return fmt.Sprintf("%s:%d", h.ip, port) }

// options returns what the member would be started with. The caller has the lock.
func (h *host) options(s *sockets) node.Options {
	flags := map[string]string{
		"data_dir": h.volume, "client_address": h.address(clientPort), "member_address": h.address(memberPort),
		"operator_address": h.address(operatorPort), "http_address": h.address(httpPort), "redis_address": h.address(redisPort),
		"log_store": h.w.shape.LogStore, "disk_low": "64MiB", "disk_reserve": "0",
	}
	if h.w.shape.Peers {
		var peers []string
		for _, other := range h.w.hosts {
			if other == h || other.wanted.Load() || other.leaving.Load() {
				peers = append(peers, other.address(memberPort))
			}
		}
		flags["peers"] = strings.Join(peers, ",")
		flags["name"] = h.name
		flags["cluster_id"] = h.w.clusterID.String()
		flags["permit"] = "file:" + h.w.permit
	}
	loaded := must(config.Load(config.Input{Flags: flags, LookupEnv: noEnvironment}))
	return node.Options{Config: loaded.Config, Logger: h.w.logger(h.name, nil), Host: node.Host{Listen: s.listen, Dial: s.dial}}
}

func memoryLimit() resources.MemoryLimit {
	return resources.MemoryLimit{Bytes: 16 << 30, From: "the machine"}
}

func noEnvironment(string) (string, bool) { return "", false }

// offline returns the options of a command that an operator runs on the host.
func (h *host) offline() node.Options {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.options(h.w.network.socketsAt(h.ip))
}

// state returns the running process, or else the refusal that keeps the member down, if any.
func (h *host) state() (*process, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.process, h.refusal
}

// start starts the member, unless it runs or something keeps it down.
func (h *host) start() {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.process != nil || h.holds > 0 || h.refusal != nil {
		return
	}
	for _, path := range must(filepath.Glob(filepath.Join(h.volume, "snapshots", "*"))) {
		touch(path) // a status has the time of the newest snapshot's file
	}
	ctx, stop := context.WithCancel(context.Background())
	p := &process{host: h, sockets: h.w.network.socketsAt(h.ip), stop: stop, halted: make(chan struct{}), gone: make(chan struct{})}
	p.disk = &disk{root: h.volume, inject: p.diskFault, beforeCopy: h.w.copyDelay(ctx), beforeRead: p.awaitRead}
	options := h.options(p.sockets)
	options.Logger = h.w.logger(h.name, p.halted)
	options.Fatal = func(err error) { p.halt(powerCut, err) }
	options.Host.FS = p.disk
	options.Host.Clock = h.now
	options.Host.DiskFree = h.diskFree
	options.Host.DiskSize = 20 << 30
	options.Host.ProcessorTime = func() time.Duration { return 0 } // work takes no virtual time
	options.Host.MemoryLimit = memoryLimit
	options.Host.MemoryInUse = func() uint64 { return 256 << 20 }
	options.Host.Counts = func(string) []resources.Count { return nil }
	options.Host.BeforeLogWrite = p.awaitDisk
	options.Host.FirstVersion = h.w.shape.FirstVersion
	p.limitMemory(&options)
	p.config = options.Config
	h.process = p
	h.w.say("%s starts", h.name)
	go p.run(ctx, options)
}

// down ends the member, and keeps it down until up is called. That starts it even if it was
// refused, as a reboot does.
func (h *host) down(how ending) (up func()) {
	h.mu.Lock()
	h.holds++
	p := h.process
	h.mu.Unlock()
	if p != nil {
		if how == terminate {
			p.stop()
		} else {
			p.halt(how, nil)
		}
		<-p.gone
	}
	return sync.OnceFunc(func() {
		h.mu.Lock()
		h.holds--
		h.refusal = nil
		h.mu.Unlock()
		h.start()
	})
}

// retire stops the member until the operator gives the host a new volume.
func (h *host) retire() {
	h.down(terminate)
	h.mu.Lock()
	defer h.mu.Unlock()
	h.holds--
	h.refusal = errors.New("it is retired")
}

// mount gives a host that is down another volume.
func (h *host) mount(volume string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	check(os.RemoveAll(h.volume))
	h.volume = volume
}

// copyVolume takes a snapshot of the volume of a running member, and returns its path.
func (h *host) copyVolume() string {
	awaitIdle()
	p, _ := h.state()
	path := h.w.newPath()
	check(p.disk.save(path, p.disk.image(true, h.w.chance())))
	return path
}

// awaitIdle returns when all other goroutines wait, because only then does virtual time pass.
func awaitIdle() { time.Sleep(time.Nanosecond) }

func (h *host) now() time.Time {
	if wrong := time.Duration(h.clockError.Load()); wrong != 0 {
		return time.Now().Round(0).Add(wrong)
	}
	return time.Now()
}

func (h *host) diskFree(uint64) uint64 {
	if h.full.Load() > 0 {
		return 4 << 10
	}
	if h.low.Load() > 0 {
		return 48 << 20
	}
	return 10 << 30
}

func (p *process) diskFault(vfs.Op) vfs.Fault {
	if p.host.erroring.Load() == 0 {
		return vfs.None
	}
	p.failed.Store(true)
	return vfs.Fail
}

// awaitDisk takes the time of one write of the raft log. If the process is killed meanwhile, the
// write misses the volume.
func (p *process) awaitDisk() {
	chance := rand.New(rand.NewPCG(p.host.w.chance(), 0))
	time.Sleep(between(chance, 100*time.Microsecond, 2*time.Millisecond) + time.Duration(p.host.syncTime.Load()))
	if p.host.slow.Load() > 0 {
		time.Sleep(between(chance, 20*time.Millisecond, 700*time.Millisecond))
	}
	var hung bool
	for p.host.stuck.Load() > 0 && !isClosed(p.halted) {
		hung = true
		p.hung.Store(true)
		time.Sleep(20 * time.Millisecond)
	}
	if isClosed(p.halted) {
		<-p.gone
		if hung && p.failure != nil {
			select {} // it has ended because this write hangs. raft would panic at the error
		}
	}
}

// halt ends the process for the rest of the world. failure is its own reason, if it has one.
func (p *process) halt(how ending, failure error) {
	p.halting.Do(func() {
		p.sockets.closeAll()
		p.image = p.disk.image(how == powerCut, p.host.w.chance())
		p.failure = failure
		close(p.halted)
	})
}

func (p *process) run(ctx context.Context, options node.Options) {
	returned := make(chan struct{})
	go func() {
		defer close(returned)
		p.halt(kill, node.Run(ctx, options))
	}()
	<-p.halted
	awaitIdle()
	h := p.host
	volume := h.w.newPath()
	check(p.disk.save(volume, p.image))
	refusal := p.judgeEnd()
	h.mu.Lock()
	h.volume = volume
	h.process = nil
	h.refusal = refusal
	h.mu.Unlock()
	close(p.gone)
	if p.failure != nil {
		time.AfterFunc(restartDelay, h.start)
	}
	p.stop()
	<-returned
	_ = os.RemoveAll(p.disk.root) // what is left goes with the story's folder
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
