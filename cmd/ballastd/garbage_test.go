package main

import (
	"io"
	"math"
	"os"
	"path/filepath"
	"runtime/debug"
	"runtime/metrics"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/resources"
)

// With Go's defaults, a restore may need twice the state, which is more than a member's host has.
func TestCommandsLimitTheirGarbage(t *testing.T) {
	if os.Getenv("GOMEMLIMIT") != "" || resources.FindMemoryLimit().Bytes == 0 {
		t.Skip("the memory limit is set by the environment, or is not known")
	}
	const careless = 777
	t.Setenv("GOGC", "")
	defer debug.SetGCPercent(debug.SetGCPercent(careless))
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(math.MaxInt64))
	backup := filepath.Join(t.TempDir(), "empty.backup")
	if err := os.WriteFile(backup, nil, 0o600); err != nil {
		t.Fatal(err)
	}

	limited := false
	whileRunning := func(string) (string, bool) {
		settings := []metrics.Sample{{Name: "/gc/gogc:percent"}, {Name: "/gc/gomemlimit:bytes"}}
		for end := time.Now().Add(10 * time.Second); !limited && time.Now().Before(end); time.Sleep(time.Millisecond) {
			metrics.Read(settings)
			limited = settings[0].Value.Uint64() != careless && settings[1].Value.Uint64() < resources.FindMemoryLimit().Bytes
		}
		return "", false
	}
	run(t.Context(), []string{"backup", "verify", backup}, stdio{out: io.Discard, err: io.Discard, lookupEnv: whileRunning})
	if !limited {
		t.Error("the command ran without a limit for its garbage")
	}
}
