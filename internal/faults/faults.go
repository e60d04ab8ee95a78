// Package faults makes one member's clock, disk, connections and memory misbehave. A file says
// how, and may change at any time. Tests write the file. Only builds with the tag "faults" use this
// package (server/node).
//
// Connections stall or are reset, but never lose bytes, because that is how TCP shows a lost
// network to its users. To cut what A sends to B, A stalls its writes to B and B stalls its reads
// from A. This stops requests in one direction and answers in the other.
package faults

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/ballastdb/ballast/internal/durable"
)

// EnvFile names the environment variable with the file's path.
const EnvFile = "BALLAST_TEST_FAULTS"

// EnvVersion names the environment variable with the cluster version that a new cluster gets
// instead of the newest.
const EnvVersion = "BALLAST_TEST_VERSION"

// Faults are the active faults. They last until the file changes. The zero value means none.
type Faults struct {
	// ClockOffset is added to the clock.
	ClockOffset time.Duration `json:"clock_offset,omitempty"`
	// LogStall is how long each write of the raft log waits before it starts. The wait ends early
	// if the file changes.
	LogStall time.Duration `json:"log_stall,omitempty"`
	// SnapshotStall is the same for each 256 KiB of a snapshot that begins while it is set.
	SnapshotStall time.Duration `json:"snapshot_stall,omitempty"`
	// StallWritesTo and StallReadsFrom are member addresses. On connections that this member opened
	// to them, sending or receiving stalls.
	StallWritesTo  []string `json:"stall_writes_to,omitempty"`
	StallReadsFrom []string `json:"stall_reads_from,omitempty"`
	// RefusedBy are member addresses that reset the connections that this member opened to them,
	// and refuse new ones, as a firewall may do.
	RefusedBy []string `json:"refused_by,omitempty"`
	// ResetAt resets the connections that this member opened before this time, in Unix nanoseconds.
	ResetAt int64 `json:"reset_at,omitempty"`
	// RoundTrip is added to connections that this member opens, from now on, to the member
	// addresses in Distant.
	RoundTrip time.Duration `json:"round_trip,omitempty"`
	Distant   []string      `json:"distant,omitempty"`
	// DiskFree limits the free space that the member sees, in bytes; 0 means no limit.
	DiskFree uint64 `json:"disk_free,omitempty"`
	// DamageAccount names an account whose balance in memory is changed once, as faulty memory
	// would do.
	DamageAccount string `json:"damage_account,omitempty"`
}

func (f Faults) equal(g Faults) bool {
	return f.ClockOffset == g.ClockOffset && f.DiskFree == g.DiskFree && f.DamageAccount == g.DamageAccount && f.LogStall == g.LogStall &&
		f.SnapshotStall == g.SnapshotStall && slices.Equal(f.StallWritesTo, g.StallWritesTo) && slices.Equal(f.StallReadsFrom, g.StallReadsFrom)
}

// Write atomically replaces the file at path with f.
func Write(path string, f Faults) error {
	data, err := json.Marshal(f)
	if err != nil {
		return err
	}
	return durable.WriteFile(path, data, 0o600)
}

// Read reads the file at path. If it does not exist, there are no faults.
func Read(path string) (Faults, error) {
	data, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return Faults{}, nil
	}
	if err != nil {
		return Faults{}, err
	}
	var f Faults
	if err := json.Unmarshal(data, &f); err != nil {
		return Faults{}, fmt.Errorf("faults file %s: %w", path, err)
	}
	return f, nil
}
