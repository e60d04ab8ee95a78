// Package heap sets how often the command line collects garbage.
//
// The program's packages allocate several megabytes while they are initialised. With Go's default,
// every command would collect twice before it begins. Go initialises packages in the order of their
// paths as soon as their imports are ready, so this package must import very little.
package heap

import (
	"context"
	"os"
	"runtime/debug"

	"github.com/ballastdb/ballast/internal/garbage"
)

// budget lets a small heap grow further than Go's default does. An import or an export keeps
// little, and would otherwise collect a hundred times a second. A large heap has the default.
var budget = garbage.Budget{Bytes: 64 << 20, Most: 400, Least: 100}

func init() {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(budget.Most)
	}
}

// generous lasts for as long as the budget applies.
var generous, endGenerous = context.WithCancel(context.Background())

// KeepSmall returns to Go's default, for a command that runs for weeks beside other programs.
func KeepSmall() { endGenerous() }

// Limit adjusts the collector to the size of the heap until KeepSmall is called.
func Limit() {
	budget.Keep(generous)
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(budget.Least)
	}
}
