package compare

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/ballastdb/ballast/admin/workload"
	"github.com/ballastdb/ballast/tools/bench/driver"
)

//go:embed wrk.lua
var wrkScript []byte

// wrkHandshakes is the time that wrk gets to connect, before it sends the first request. wrk
// itself needs about 10 ms for each TLS handshake.
const wrkHandshakes = 6 * time.Second

// wrk sends credits to an address. It counts in whole seconds, so times are rounded up. The
// warm-up must include wrkHandshakes. The latencies include the rest of the warm-up, but no request
// waits behind a handshake.
func wrk(access driver.Access, address string) caller {
	return func(ctx context.Context, t *driver.Turn, config load) (workload.Result, error) {
		script := filepath.Join(t.Dir, "wrk.lua")
		if err := os.WriteFile(script, wrkScript, 0o600); err != nil {
			return workload.Result{}, err
		}
		handshakes := t.Scaled(wrkHandshakes)
		if t.Smoke { // on a busy machine, some of many handshakes would time out
			config.Callers = 4
		}
		seconds := strconv.Itoa(int((config.Warmup + config.Duration + time.Second - 1) / time.Second))
		cmd := exec.CommandContext(ctx, "wrk", "-t1", "-c"+strconv.Itoa(config.Callers), "-d"+seconds, "--timeout", "20", "-s", script,
			access.URL(address), "--", strconv.Itoa(config.Accounts), strconv.Itoa(rand.N(1<<12)), fmt.Sprint(config.Warmup.Milliseconds()),
			fmt.Sprint(handshakes.Milliseconds()), strconv.FormatBool(config.ownIDs))
		cmd.Env = append(cmd.Environ(), access.Env()...)
		out, err := cmd.CombinedOutput()
		if err != nil {
			return workload.Result{}, fmt.Errorf("wrk: %w: %s", err, out)
		}
		if !t.Smoke && !strings.Contains(string(out), fmt.Sprintln("CONNECTED", config.Callers)) {
			summary, _, _ := strings.Cut(string(out), "RESULT")
			return workload.Result{}, fmt.Errorf("wrk did not open its %d connections within %v: %s", config.Callers, handshakes, summary)
		}
		return readWrk(config.Config, string(out))
	}
}

// readWrk reads what the script prints: the totals, and the latency at each thousandth. Times are
// in microseconds.
func readWrk(config workload.Config, out string) (workload.Result, error) {
	r := workload.NewResult(config)
	summary, figures, _ := strings.Cut(out, "RESULT")
	in := strings.NewReader(figures)
	if _, err := fmt.Fscan(in, &r.Calls, &r.Failed, &r.Elapsed, &r.Longest); err != nil {
		return r, fmt.Errorf("wrk printed no result: %w: %s", err, out)
	}
	r.Operations, r.Elapsed, r.Longest = r.Calls, r.Elapsed*time.Microsecond, r.Longest*time.Microsecond
	r.LastFailure = errors.New(summary)
	for range 1000 {
		var latency int64
		if _, err := fmt.Fscan(in, &latency); err != nil {
			return r, fmt.Errorf("wrk printed too few latencies: %w", err)
		}
		_ = r.Latency.RecordValues(latency, max(r.Calls/1000, 1)) // wrk's timeout is within the histogram's range
	}
	return r, nil
}
