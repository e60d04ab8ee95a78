package childproc

import (
	"fmt"
	"os"
	"runtime"
)

// Share returns environment variables for each of several Go programs that run side by side on this
// machine. They give each program its share of the processors, at least one, as if it had its own
// machine.
//
// If every program uses all processors, there are more threads than processors. A waiting thread
// then delays the others in its program, most of all when the garbage collector stops them. If
// GOMAXPROCS is set, Share changes nothing.
func Share(programs int) []string {
	if os.Getenv("GOMAXPROCS") != "" {
		return nil
	}
	return []string{fmt.Sprintf("GOMAXPROCS=%d", shareOf(programs))}
}

// TakeShare limits this process itself to such a share, until giveBack is called.
func TakeShare(programs int) (giveBack func()) {
	if os.Getenv("GOMAXPROCS") != "" {
		return func() {}
	}
	before := runtime.GOMAXPROCS(shareOf(programs))
	return func() { runtime.GOMAXPROCS(before) }
}

func shareOf(programs int) int { return max(runtime.NumCPU()/programs, 1) }
