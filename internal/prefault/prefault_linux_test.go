//go:build !portable

package prefault

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"
)

// TestPassMakesMemoryResident maps memory of its own, since nobody else touches that.
func TestPassMakesMemoryResident(t *testing.T) {
	const piece = 16 << 10
	mem, err := unix.Mmap(-1, 0, 4*window, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = unix.Munmap(mem) }()
	start := uintptr(unsafe.Pointer(unsafe.SliceData(mem)))
	skip := -start & (window - 1) // to where a window begins
	if err := unix.Madvise(mem[:piece], advisePopulate); err != nil {
		t.Skipf("the kernel does not ask for memory ahead: %v", err)
	}
	resident := func(from, to uintptr) int {
		pages := make([]byte, (to-from)/4096)
		if _, _, errno := unix.Syscall(unix.SYS_MINCORE, start+from, to-from, uintptr(unsafe.Pointer(&pages[0]))); errno != 0 {
			t.Fatal(errno)
		}
		return bytes.Count(pages, []byte{1})
	}

	var f frontier
	f.pass(start+skip+piece, piece)
	if got, want := resident(skip+piece, skip+hugePage), (hugePage-piece)/4096; got != want {
		t.Errorf("%d pages up to the edge are resident, want all %d", got, want)
	}
	if got := resident(skip+hugePage, skip+window); got != 0 {
		t.Errorf("%d pages behind the edge are resident, want none", got)
	}

	f.pass(start+skip+hugePage-piece, 2*piece) // reaches over the edge
	if got, want := resident(skip+hugePage, skip+window), (window-hugePage)/4096; got != want {
		t.Errorf("%d pages behind the edge are resident, want all %d", got, want)
	}
	if _, err := os.Stat("/sys/kernel/mm/transparent_hugepage"); err != nil {
		t.Skipf("the kernel has no huge pages: %v", err)
	}
	for number, want := range []bool{true, false} {
		if got := wantsHugePages(t, start+skip+uintptr(number)*window); got != want {
			t.Errorf("window %d is to have huge pages: %v, want %v", number, got, want)
		}
	}
}

// TestAdviceEndsBehindTheFrontier: memory that was given back must not be filled again by the
// kernel.
func TestAdviceEndsBehindTheFrontier(t *testing.T) {
	if _, err := os.Stat("/sys/kernel/mm/transparent_hugepage"); err != nil {
		t.Skipf("the kernel has no huge pages: %v", err)
	}
	mem, err := unix.Mmap(-1, 0, 6*window, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = unix.Munmap(mem) }()
	start := (uintptr(unsafe.Pointer(unsafe.SliceData(mem))) + window - 1) &^ (window - 1)
	var f frontier
	for at := uintptr(0); at < 2*window; at += hugePage {
		f.pass(start+at, hugePage)
	}
	f.pass(start+2*window, 2*window) // more than one at a time
	for number, want := range []bool{false, false, false, true} {
		if got := wantsHugePages(t, start+uintptr(number)*window); got != want {
			t.Errorf("window %d is to have huge pages: %v, want %v", number, got, want)
		}
	}
}

// wantsHugePages tells whether the mapping that an address is in was advised to have them: proc(5),
// smaps.
func wantsHugePages(t *testing.T, address uintptr) bool {
	t.Helper()
	smaps, err := os.ReadFile("/proc/self/smaps")
	if err != nil {
		t.Fatal(err)
	}
	inside := false
	for line := range strings.Lines(string(smaps)) {
		var from, to uintptr
		if n, _ := fmt.Sscanf(line, "%x-%x ", &from, &to); n == 2 {
			inside = from <= address && address < to
		} else if flags, ok := strings.CutPrefix(line, "VmFlags:"); ok && inside {
			return slices.Contains(strings.Fields(flags), "hg")
		}
	}
	t.Fatalf("no mapping has address %x", address)
	return false
}

func TestAheadKeepsWhatIsThere(t *testing.T) {
	b := []byte("what was written")
	Ahead(b)
	Ahead[uint64](nil)
	if string(b) != "what was written" {
		t.Errorf("it reads %q now", b)
	}
}
