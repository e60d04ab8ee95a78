package sim

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"runtime/debug"
	"runtime/pprof"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"github.com/ballastdb/ballast/internal/resources"
	"github.com/ballastdb/ballast/server/logstore"
)

// Each world has a process of its own. So a panic ends only one story, the goroutines of killed
// members go with it, and no pool of a library carries a channel from one bubble to the next.
const (
	// dirVariable is set in such a process, and names the folder for its files.
	dirVariable = "BALLAST_SIM_DIR"
	// reportPrefix begins the last line of its output.
	reportPrefix = "REPORT "
)

// outcome is how the process of a world ended.
type outcome struct {
	report
	timeline []byte
	cpu      time.Duration
}

// worldBytes is the memory that a large world needs, with its files.
const worldBytes = 2 << 30

// places limits the worlds that run at once to those that fit in memory.
var places = make(chan struct{}, max(1, resources.FindMemoryLimit().Bytes/worldBytes))

// isChild reports whether this is the process of a world.
func isChild() bool { return os.Getenv(dirVariable) != "" }

// spawn runs a test in a new process, where it must call inhabit.
func spawn(t *testing.T, test string, environment []string, args ...string) outcome {
	t.Helper()
	places <- struct{}{}
	defer func() { <-places }()
	dir, err := os.MkdirTemp(scratch(), "ballast-sim-") //nolint:usetesting // in memory, and gone after each of many stories
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	pattern := "^" + strings.ReplaceAll(test, "/", "$/^") + "$"
	child := exec.CommandContext(t.Context(), os.Args[0], append([]string{"-test.run", pattern}, args...)...)
	// With GOGC, the members leave the collector alone.
	child.Env = append(os.Environ(), dirVariable+"="+dir, "GOMAXPROCS=1", "GOGC=400", "TZ=UTC")
	child.Env = append(child.Env, environment...)
	output, err := child.CombinedOutput()
	if child.ProcessState == nil {
		t.Fatal(err)
	}
	timeline, last, _ := bytes.Cut(output, []byte("\n"+reportPrefix))
	o := outcome{timeline: timeline, cpu: child.ProcessState.UserTime() + child.ProcessState.SystemTime()}
	if err != nil || json.Unmarshal(last, &o.report) != nil {
		o.timeline = output
		o.Broken = append(o.Broken, fmt.Sprintf("the process has crashed or hangs (%v): see the end of the timeline", err))
	}
	return o
}

// scratch returns a folder in memory if there is one with enough room, and otherwise "".
func scratch() string {
	var stat unix.Statfs_t
	if unix.Statfs("/dev/shm", &stat) != nil || stat.Bavail*uint64(stat.Bsize) < 3<<30 {
		return ""
	}
	return "/dev/shm"
}

// inhabit forms a cluster, calls play and checks the books. It then reports, and ends the process.
func inhabit(t *testing.T, seed uint64, s shape, play func(*world)) {
	t.Helper()
	// Each erasure starts a segment, and a file system in memory reserves its space page by page.
	logstore.SegmentBytes = 1 << 20
	var seconds atomic.Int64
	go watch(&seconds)
	dir := enter(os.Getenv(dirVariable))
	removeChance(seed)
	synctest.Test(t, func(*testing.T) {
		w := newWorld(seed, s, dir, os.Stdout)
		go func() {
			for range time.Tick(time.Second) {
				seconds.Add(1)
			}
		}()
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			w.form()
			w.openShop()
			play(w)
			if len(w.report().Broken) == 0 {
				w.checkBooks()
			}
		}()
		<-ended
		w.say("the next random number is %x", rand.Uint64()) // shows a difference that no log line has
		pprof.StopCPUProfile()
		result := must(json.Marshal(w.report()))
		w.timeline.mu.Lock() // no line may follow
		fmt.Printf("\n%s%s\n", reportPrefix, result)
		syscall.Exit(0) // package testing forbids os.Exit(0)
	})
}

// watch ends the process with all stacks if virtual time stands still. It counts its own ticks, so
// that a busy machine slows it down too.
func watch(seconds *atomic.Int64) {
	const tick, patience = 10 * time.Millisecond, 6000
	for still, seen := 0, int64(0); still < patience; still++ {
		time.Sleep(tick)
		if now := seconds.Load(); now != seen {
			still, seen = 0, now
		}
	}
	debug.SetTraceback("all")
	panic("virtual time stands still: a goroutine spins, or waits for a sync.Mutex whose holder sleeps")
}
