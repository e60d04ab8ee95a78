package compare

import (
	"fmt"
	"slices"
	"time"

	"github.com/ballastdb/ballast/admin/workload"
)

// Case is a workload, the targets that take turns, and the expected results.
type Case struct {
	// Summary describes it in one line.
	Summary string
	// Workload has the name of the case. Its Warmup and Duration are those of one turn, and the run
	// may override them.
	Workload workload.Config
	// Targets take turns. The first is ours. Those of missing systems are omitted.
	Targets []string
	// Rounds is the number of rounds; 0 means that of the run.
	Rounds int
	// Bars are the limits for the first target.
	Bars []Bar
}

// Name returns the name of the case.
func (c Case) Name() string { return c.Workload.Name }

// Bar is a limit for a figure.
type Bar struct {
	// Figure is a figure of the case's first target.
	Figure string
	// Of names another target. The bar then applies to the ratio to the same figure of that target.
	// If it is empty, the bar applies to the figure itself, which must not depend on the machine's
	// speed.
	Of string
	// Least or Most is the limit; the other one is 0.
	Least, Most float64
	// LogStore is the log store to which the bar applies; empty means any.
	LogStore string
}

// Figures of a target in a case.
const (
	Throughput  = "throughput"           // operations per second
	P50         = "p50"                  // ms
	P99         = "p99"                  // ms
	Longest     = "max"                  // ms
	Failed      = "failed"               // calls
	Refused     = "refused"              // operations
	ServerCPU   = "server_cpu_per_op"    // microseconds of all its processes
	ClientCPU   = "client_cpu_per_op"    // microseconds of the load generator's process
	Written     = "written_per_op"       // bytes that the disk wrote, for all processes
	Resident    = "resident"             // MiB of the largest process tree, at the end of a turn
	PerAccount  = "resident_per_account" // bytes of the largest member before the load
	ClientBytes = "client_alloc_bytes_per_op"
	ClientCount = "client_allocs_per_op"
	ServerBytes = "server_alloc_bytes_per_op"
	ServerCount = "server_allocs_per_op"
	LogEntries  = "log_entries_per_op"
	QueueBytes  = "queue_bytes" // of the member with the most
	GCShare     = "gc_cpu"      // part of the CPU time of all members
	GCPause     = "gc_pause"    // ms, the longest of any member in the measured time
)

func unitOf(figure string) string {
	switch figure {
	case Throughput:
		return workload.UnitThroughput
	case P50, P99, Longest, GCPause:
		return workload.UnitLatency
	case Failed:
		return workload.UnitCalls
	case GCShare:
		return workload.UnitRatio
	case ServerCPU, ClientCPU:
		return "us"
	case Written, ClientBytes, ServerBytes, QueueBytes, PerAccount:
		return "bytes"
	case Resident:
		return "MiB"
	}
	return "count"
}

// Find returns the named cases. Without names, it returns all.
func Find(names []string) ([]Case, error) {
	var found []Case
	for _, c := range Cases() {
		if slices.Contains(names, c.Name()) || len(names) == 0 {
			found = append(found, c)
		}
	}
	for _, name := range names {
		if !slices.ContainsFunc(found, func(c Case) bool { return c.Name() == name }) {
			return nil, fmt.Errorf("there is no case %q; ballastbench compare --help lists them", name)
		}
	}
	return found, nil
}

// scale applies the user's values, if they are not 0.
func (c Case) scale(accounts int, warmup, duration time.Duration, rounds int) Case {
	if accounts > 0 {
		c.Workload.Accounts = accounts
	}
	if warmup > 0 {
		c.Workload.Warmup = warmup
	}
	if duration > 0 {
		c.Workload.Duration = duration
	}
	if rounds > 0 {
		c.Rounds = rounds
	}
	return c
}
