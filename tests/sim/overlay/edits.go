package main

import (
	_ "embed"
	"regexp"
)

var (
	//go:embed turns.go.txt
	turnsFile string
	//go:embed hash.go.txt
	hashFile string
)

// hookFile is added to the simulator's tests.
const hookFile = `package sim

import "runtime"

func init() { seedRuntime = runtime.SimSeed }
`

// edit replaces every match of a regular expression in some files of Go's source.
type edit struct{ glob, pattern, replacement string }

// atStart inserts code at the start of a function, without moving any line.
func atStart(file, function, code string) edit {
	return edit{file, `(?m)^func ` + regexp.QuoteMeta(function) + `\([^{\n]*\{`, "${0} " + code + ";"}
}

// edits lists the sources of chance in Go. ../repeat_test.go and ../host.go replace the others.
var edits = []edit{
	// The order of goroutines.
	atStart("runtime/proc.go", "runqput", "if simEnqueue(gp) { return }"),
	atStart("runtime/proc.go", "schedule", "if sim.on && !getg().m.spinning { simPassTurn() }"),
	atStart("runtime/proc.go", "gosched_m", "if simHasTurn(gp) { simYield(gp) }"),
	{"runtime/coro.go", `gogo\(&gnext`, "if sim.on && bubble != nil { sim.turn.set(gnext) }; ${0}"},
	atStart("runtime/sema.go", "internal_sync_nanotime", "if sim.on { return 1 }"), // a mutex times its waiters

	// Random numbers, the choice of a select, and the order of simultaneous timers.
	atStart("runtime/rand.go", "rand", "if simHasTurn(getg()) { return simRandom() }"),
	{"runtime/rand.go", `(\.cheaprand.* = .*)\brand\(`, "${1}bootstrapRand("}, // a new thread must not draw from the seed
	{"runtime/select.go", `cheaprandn\(`, "randn("},
	// A timer draws only once, because a select starts its timers in the order of their addresses.
	atStart("runtime/time.go", "(t *timer) init", "if simHasTurn(getg()) { t.rand = rand32() }"),
	{"runtime/time.go", `cheaprand\(\)`, "t.rand"},

	// The order of maps, including those that are filled before the bubble begins.
	{"runtime/rand.go", `globalRand\.state\.Init\(`, "clear(seed[:]); ${0}"},
	atStart("runtime/rand.go", "maps_rand", "if !simHasTurn(getg()) { return 0 }"),
	{"internal/runtime/maps/*.go", `typ\.Hasher\(`, "simHash(typ, "},
	{"internal/runtime/maps/runtime_fast*.go", `hash = memHash.*`, "hash = simHash(typ, abi.NoEscape(unsafe.Pointer(&key)), 0)"},
	{"internal/runtime/maps/table.go", `(maxTableCapacity = )\d+`, "${1}8192"},
	atStart("internal/runtime/maps/table.go", "(t *table) split",
		`if holdsAddress(typ.Key) { fatal("a map has more than 7168 pointers as keys: simulate with OVERLAY=off") }`),

	// What a program can see of the collector.
	atStart("runtime/mgc.go", "GC", "if sim.on { return }"),
	{"runtime/mgc.go", `poolcleanup != nil`, "false"},
	atStart("runtime/mheap.go", "addfinalizer", "if sim.on { return true }"),
	atStart("runtime/mheap.go", "addCleanup", "if sim.on { return 0 }"),

	// The process. No real process has this id, and protobuf varies its text with the executable.
	atStart("os/exec.go", "Getpid", "return 1 << 23"),
	atStart("os/sys.go", "Hostname", `return "simulator", nil`),
	atStart("os/executable.go", "Executable", `return "", ErrNotExist`),
}
