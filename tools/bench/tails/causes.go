package tails

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"runtime/metrics"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/procfs"

	"github.com/ballastdb/ballast/tools/bench/driver"
)

// The causes of slow seconds. Each background job is a further cause, under its own name.
const (
	leaderCollects   = "a garbage collection on the leader"
	followerCollects = "a garbage collection on a follower"
	callersCollect   = "a garbage collection in this benchmark"
	slowSync         = "a write to the log of over 16 ms"
	pageFaults       = "page faults"
	stolenTime       = "time that the host took"
	busyDisk         = "waiting for the disk"
	jobPrefix        = "the job "
)

// What the leader's garbage costs. These totals are figures of a stretch, and no causes.
const (
	leaderBytes   = "bytes that the leader allocates"
	leaderSeconds = "processor seconds of the leader's collector"
)

// fastWrites is the series of the writes to the log that are not slow.
const fastWrites = `ballast_log_write_seconds_bucket{le="0.016384"}`

// totals has a count for each cause, which only grows.
type totals map[string]float64

// floors has the counts that a second must reach, if one is not enough. Times are in seconds.
var floors = totals{pageFaults: 2000, stolenTime: 0.02, busyDisk: 0.02, leaderBytes: math.Inf(1), leaderSeconds: math.Inf(1)}

// timeline has the totals at the start of each second.
type timeline []totals

// causes returns what happened in a second: all that reached its floor, and three times its count in
// the median second. So what always happens explains nothing.
func (t timeline) causes(second int) (found []string) {
	if second+1 >= len(t) {
		return nil
	}
	for _, cause := range slices.Sorted(maps.Keys(t[second+1])) {
		counts := make([]float64, len(t)-1)
		for i := range counts {
			counts[i] = t[i+1][cause] - t[i][cause]
		}
		if count := counts[second]; count > 0 && count >= floors[cause] && count >= 3*driver.Median(counts) {
			found = append(found, cause)
		}
	}
	return found
}

// sum returns by how much a total has grown in the whole stretch.
func (t timeline) sum(name string) float64 { return t[len(t)-1][name] - t[0][name] }

// lap adds the present totals.
func (t *timeline) lap(ctx context.Context, of system) error {
	now := totals{}
	err := errors.Join(now.addMachine(of.PIDs()), of.count(ctx, now))
	if ctx.Err() != nil {
		return nil //nolint:nilerr // the stretch has ended
	}
	*t = append(*t, now)
	return err
}

// explain names the causes of each slow second without a snapshot. It counts all seconds by cause
// too, because a frequent job also falls into slow seconds by chance.
func (s *stretch) explain(slow time.Duration) {
	seconds, slowSeconds := totals{}, totals{}
	for i := range s.seconds() {
		if s.snapshots[i] {
			continue
		}
		p99, causes := s.load.Between(i, i).P99, s.timeline.causes(i)
		if len(causes) == 0 {
			causes = []string{"no known cause"}
		}
		isSlow := p99 > driver.Milliseconds(slow)
		if isSlow {
			s.turn.Tell("  second %d has a p99 of %.0f ms: %s", i, p99, strings.Join(causes, ", "))
		}
		for _, cause := range append(causes, "no snapshot") {
			seconds[cause]++
			if isSlow {
				slowSeconds[cause]++
			}
		}
	}
	for _, cause := range slices.Sorted(maps.Keys(seconds)) {
		s.add("seconds with "+cause, seconds[cause])
		s.add(fmt.Sprintf("seconds with %s and a p99 above %v", cause, slow), slowSeconds[cause])
	}
	if len(s.timeline) > 1 && s.timeline.sum(leaderBytes) > 0 {
		millions := s.rate * float64(len(s.timeline)-1) / 1e6
		s.add("the leader allocates for an operation, bytes", s.timeline.sum(leaderBytes)/millions/1e6)
		s.add("the leader's collector takes for a million operations, ms", 1000*s.timeline.sum(leaderSeconds)/millions)
	}
}

// addMachine adds what Linux knows of the servers and of the host, and the callers' collections.
func (t totals) addMachine(servers []int) error {
	for _, pid := range servers {
		process, err := procfs.NewProc(pid)
		if err != nil {
			return err
		}
		stat, err := process.Stat()
		if err != nil {
			return err
		}
		t[pageFaults] += float64(stat.MinFlt + stat.MajFlt)
	}
	cycles := []metrics.Sample{{Name: "/gc/cycles/total:gc-cycles"}}
	metrics.Read(cycles)
	t[callersCollect] = float64(cycles[0].Value.Uint64())
	proc, err := procfs.NewDefaultFS()
	if err != nil {
		return err
	}
	host, err := proc.Stat()
	t[stolenTime], t[busyDisk] = host.CPUTotal.Steal, host.CPUTotal.Iowait
	return err
}

// addMember adds what a member's metrics say. docs/runbooks/slow-member.md has the same for operators.
func (t totals) addMember(values map[string]float64) {
	collects := followerCollects
	if values[`ballast_raft_state{state="leader"}`] == 1 {
		collects = leaderCollects
		t[leaderBytes], t[leaderSeconds] = values["go_memstats_alloc_bytes_total"], values["go_cpu_classes_gc_total_cpu_seconds_total"]
	}
	t[collects] += values["go_gc_duration_seconds_count"]
	t[slowSync] += values["ballast_log_write_seconds_count"] - values[fastWrites]
	for series, value := range values {
		if job, found := strings.CutPrefix(series, `ballast_background_slices_total{work="`); found {
			t[jobPrefix+strings.TrimSuffix(job, `"}`)] += value
		}
	}
}

func (b *ballast) count(ctx context.Context, t totals) (err error) {
	for _, m := range b.Running() {
		values, unread := driver.Metrics(ctx, m)
		if _, found := values[fastWrites]; unread == nil && !found {
			unread = fmt.Errorf("%s has no metric %s", m.Name, fastWrites)
		}
		t.addMember(values)
		err = errors.Join(err, unread)
	}
	return err
}
