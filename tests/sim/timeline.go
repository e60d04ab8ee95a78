package sim

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
)

const handedOver = "a leader hands over before it stops"

// rarePaths names what a line in a member's log shows to have happened.
var rarePaths = map[string]string{
	"Installed remote snapshot":       "a snapshot installed",
	reloadLoaded:                      "a snapshot loaded at a start within the process",
	reloadFailed:                      "a staged snapshot not loaded",
	"snapshot not received":           "a snapshot disturbed on its way",
	"the newest snapshot is repaired": "a damaged snapshot repaired",
	"clearing log suffix":             "uncommitted entries overwritten",
	"this member has stopped writing": "a member stops beside a later epoch",
	"this member keeps its log":       "a member keeps its log from a rolled-back leader",
	"over, because it is unwell":      "a leader gives way by itself",
	"over, because this member stops": handedOver,
	"election won":                    "an election won",
}

// report is the result of a story.
type report struct {
	// Broken has the promises that were broken, each with its evidence.
	Broken []string
	// Counts says how often each fault and each rare path came up.
	Counts      map[string]int
	Faults      int
	ClusterTime time.Duration
}

// timeline writes what the story does and what every program logs, in order, and keeps the report.
type timeline struct {
	began time.Time

	mu     sync.Mutex
	out    io.Writer
	result report
	// elections has the times at which a member won one.
	elections []time.Time
}

func newTimeline(out io.Writer) *timeline {
	return &timeline{began: time.Now(), out: out, result: report{Counts: map[string]int{}}}
}

func (t *timeline) write(who string, line []byte) {
	t.mu.Lock()
	defer t.mu.Unlock()
	_, _ = fmt.Fprintf(t.out, "%9.4f %-8s %s\n", time.Since(t.began).Seconds(), who, bytes.TrimSpace(line))
	for text, path := range rarePaths {
		if bytes.Contains(line, []byte(text)) {
			t.result.Counts[path]++
		}
	}
	if bytes.Contains(line, []byte("election won")) {
		t.elections = append(t.elections, time.Now())
	}
}

// electionsSince returns the times of the elections that were won after a time.
func (t *timeline) electionsSince(since time.Time) []time.Time {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(t.elections), func(won time.Time) bool { return !won.After(since) })
}

// say writes a line of the story.
func (t *timeline) say(format string, args ...any) {
	t.write("STORY", fmt.Appendf(nil, format, args...))
}

func (t *timeline) count(what string, n int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.result.Counts[what] += n
}

// judged counts what a check has looked at. A check that had nothing to look at has not passed.
func (t *timeline) judged(what string, n int) {
	t.count(what, n)
	if n == 0 {
		t.broken("a check had nothing to judge", "no %s", what)
	}
}

// countFault counts a fault that begins.
func (t *timeline) countFault(name string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.result.Counts["fault: "+name]++
	t.result.Faults++
}

// broken records a broken promise.
func (t *timeline) broken(promise, format string, args ...any) {
	text := promise + ": " + fmt.Sprintf(format, args...)
	t.write("BROKEN", []byte(text))
	t.mu.Lock()
	defer t.mu.Unlock()
	t.result.Broken = append(t.result.Broken, text)
}

// abort is broken for a story that cannot go on. Only the goroutine that plays it may call abort.
func (t *timeline) abort(promise, format string, args ...any) {
	t.broken(promise, format, args...)
	runtime.Goexit()
}

func (t *timeline) report() report {
	t.mu.Lock()
	defer t.mu.Unlock()
	return report{slices.Clone(t.result.Broken), maps.Clone(t.result.Counts), t.result.Faults, time.Since(t.began)}
}

// logger returns the logger of a program. It falls silent when ended is closed.
func (t *timeline) logger(who string, ended <-chan struct{}) hclog.Logger {
	return hclog.New(&hclog.LoggerOptions{Level: hclog.Info, DisableTime: true, Output: writerFunc(func(line []byte) {
		if !isClosed(ended) {
			t.write(who, line)
		}
	})})
}

type writerFunc func([]byte)

func (f writerFunc) Write(b []byte) (int, error) {
	f(b)
	return len(b), nil
}
