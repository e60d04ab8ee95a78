package catchup

import (
	"fmt"
	"io"
	"slices"
	"sync"
	"text/tabwriter"
	"time"

	"github.com/ballastdb/ballast/admin/workload"
)

// Timeline collects calls by the second in which each was meant to start. Many goroutines may use
// it.
type Timeline struct {
	// Title names the run.
	Title string
	start time.Time

	mu      sync.Mutex
	seconds []second
	phases  []phase
	// answered is when the newest answer arrived.
	answered time.Time
}

type second struct {
	took       []time.Duration
	operations int
	failed     int
}

// phase is a named part of the run.
type phase struct {
	name     string
	from, to time.Duration
	// silence is the longest time without an answer that ended in this phase.
	silence time.Duration
}

func newTimeline(title string) *Timeline { return &Timeline{Title: title, start: time.Now()} }

// add counts a call. A failed one has no latency.
func (t *Timeline) add(c workload.Call) {
	t.mu.Lock()
	defer t.mu.Unlock()
	i := int(max(c.Intended.Sub(t.start), 0) / time.Second)
	for len(t.seconds) <= i {
		t.seconds = append(t.seconds, second{})
	}
	s := &t.seconds[i]
	if c.Err != nil {
		s.failed++
		return
	}
	s.took = append(s.took, c.Took)
	s.operations += c.Operations
	t.hear(c.Intended.Add(c.Took))
}

// hear records when a call was answered. The caller holds mu.
func (t *Timeline) hear(at time.Time) {
	if n := len(t.phases); n > 0 && !t.answered.IsZero() {
		t.phases[n-1].silence = max(t.phases[n-1].silence, at.Sub(t.answered))
	}
	if at.After(t.answered) {
		t.answered = at
	}
}

// silence returns the longest time without an answer that ended in a phase.
func (t *Timeline) silence(name string) (longest time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, p := range t.phases {
		if p.name == name {
			longest = max(longest, p.silence)
		}
	}
	return longest
}

// begin ends the last phase and starts another one.
func (t *Timeline) begin(name string) {
	now := time.Since(t.start)
	t.mu.Lock()
	defer t.mu.Unlock()
	t.endPhase(now)
	t.phases = append(t.phases, phase{name: name, from: now})
}

// end ends the last phase.
func (t *Timeline) end() {
	now := time.Since(t.start)
	t.mu.Lock()
	defer t.mu.Unlock()
	t.endPhase(now)
}

func (t *Timeline) endPhase(now time.Duration) {
	if n := len(t.phases); n > 0 && t.phases[n-1].to == 0 {
		t.phases[n-1].to = now
	}
}

// summary summarises the calls that were meant to start within some whole seconds.
type summary struct {
	calls, operations, failed int
	p50, p99, longest         time.Duration
}

// of summarises a phase. It covers the seconds that are completely in the phase, or for a phase
// shorter than a second, those that it touches.
func (t *Timeline) of(name string) summary {
	t.mu.Lock()
	defer t.mu.Unlock()
	var all []second
	for _, p := range t.phases {
		if p.name != name {
			continue
		}
		first, end := int((p.from+time.Second-1)/time.Second), int(p.to/time.Second)
		if end <= first {
			first, end = int(p.from/time.Second), int(p.to/time.Second)+1
		}
		all = append(all, t.seconds[min(first, len(t.seconds)):min(end, len(t.seconds))]...)
	}
	return summarise(all)
}

// between summarises the calls that were meant to start between two times of the run, in whole
// seconds.
func (t *Timeline) between(from, to time.Duration) summary {
	t.mu.Lock()
	defer t.mu.Unlock()
	end := min(int(to/time.Second), len(t.seconds))
	return summarise(t.seconds[min(int(from/time.Second), end):end])
}

// failed returns how many calls failed in the whole run.
func (t *Timeline) failed() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return summarise(t.seconds).failed
}

func summarise(seconds []second) (s summary) {
	var took []time.Duration
	for i := range seconds {
		took = append(took, seconds[i].took...)
		s.operations += seconds[i].operations
		s.failed += seconds[i].failed
	}
	s.calls = len(took)
	if s.calls == 0 {
		return s
	}
	slices.Sort(took)
	s.p50, s.p99, s.longest = quantile(took, 50), quantile(took, 99), took[len(took)-1]
	return s
}

// quantile returns a quantile of sorted values, from 0 to 100: the smallest value that this
// percentage does not exceed.
func quantile(sorted []time.Duration, percent int) time.Duration {
	return sorted[max((len(sorted)*percent+99)/100-1, 0)]
}

// phaseAt returns the phase in which a second starts.
func (t *Timeline) phaseAt(i int) string {
	name := ""
	for _, p := range t.phases {
		if p.from <= time.Duration(i)*time.Second+time.Second/2 {
			name = p.name
		}
	}
	return name
}

func (t *Timeline) writeTable(w io.Writer) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if _, err := fmt.Fprintf(w, "%s\n", t.Title); err != nil {
		return err
	}
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(table, "second\tphase\tcalls\tops\tp50 ms\tp99 ms\tmax ms\tfailed\t")
	for i := range t.seconds {
		s := summarise(t.seconds[i : i+1])
		fmt.Fprintf(table, "%d\t%s\t%d\t%d\t%.1f\t%.1f\t%.1f\t%d\t\n", i, t.phaseAt(i), s.calls, s.operations,
			milliseconds(s.p50), milliseconds(s.p99), milliseconds(s.longest), s.failed)
	}
	return table.Flush()
}

func milliseconds(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }

// latencies adds rows of a timeline: there may be no failed calls, and p99 in a phase is compared
// with p99 before.
func (r *rig) latencies(t *Timeline, name string) {
	before, during := t.of("before"), t.of(name)
	r.report.atMost("failed_calls", float64(t.failed()), unitCount, 0)
	r.report.add("before/p50", milliseconds(before.p50), "ms")
	r.report.add("before/p99", milliseconds(before.p99), "ms")
	r.report.add(name+"/p50", milliseconds(during.p50), "ms")
	r.report.atMost(name+"/p99", milliseconds(during.p99), "ms", 2*milliseconds(before.p99))
	r.report.add(name+"/max", milliseconds(during.longest), "ms")
}
