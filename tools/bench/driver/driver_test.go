package driver

import (
	"context"
	"errors"
	"io"
	"math"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"go.uber.org/goleak"

	"github.com/ballastdb/ballast/admin/workload"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// alternate runs a benchmark of four rounds, and returns what it prints.
func alternate(t *testing.T, subjects ...Subject) (string, error) {
	t.Helper()
	cmd := Command(&cobra.Command{Use: "test", SilenceUsage: true}, 4, func(ctx context.Context, r *Run, _ []string) error {
		return r.Alternate(ctx, "title", subjects...)
	})
	var out strings.Builder
	dir := t.TempDir()
	cmd.SetArgs([]string{"--dir", dir, "--out", t.TempDir()})
	cmd.SetOut(&out)
	cmd.SetErr(io.Discard)
	failure := cmd.ExecuteContext(t.Context())
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("%v is left on the disk, %v", left, err)
	}
	return out.String(), failure
}

// scripted has a value for each round, and fails when it has no more. Its name is added to ended
// when a turn is cleaned up.
func scripted(name string, ended *string, values ...float64) Subject {
	return Subject{name, func(_ context.Context, t *Turn) error {
		t.Cleanup(func() error {
			*ended += name
			return nil
		})
		if t.Round > len(values) {
			return io.EOF
		}
		t.Add("rate", values[t.Round-1])
		t.Add("p99 of no calls", math.NaN())
		return nil
	}}
}

func TestSubjectsAlternateAndAreComparedRoundByRound(t *testing.T) {
	var order string
	got, err := alternate(t, scripted("A", &order, 1000, 9000, 2000, 3000), scripted("B", &order, 500, 9000, 500, 6000))
	want := `| title | A | B |
|---|---:|---:|
| rate | 2,500 (1,000 to 9,000) | 3,250 (500 to 9,000) |
| A, divided by that |  | 1.5 (0.5 to 4) |

`
	if err != nil || order != "ABBAABBA" || !strings.HasPrefix(got, want) {
		t.Errorf("order %s, %v:\n%s", order, err, got)
	}
}

func TestSubjectThatFailsLosesItsFigures(t *testing.T) {
	var order string
	got, err := alternate(t, scripted("A", &order, 1, 1, 1, 1), scripted("B", &order, 7))
	if !errors.Is(err, io.EOF) || order != "ABBAAA" || !strings.Contains(got, "| rate | 1 |  |\n\nFailed, and without figures: B.") {
		t.Errorf("order %s, %v:\n%s", order, err, got)
	}
}

func TestLatencyCountsWhereACallWasDue(t *testing.T) {
	l := &Load{Began: time.Unix(0, 0)}
	for i := range time.Duration(100) {
		l.add(workload.Call{Intended: time.Unix(0, 1), Took: (100 - i) * time.Second})
	}
	l.add(workload.Call{Intended: time.Unix(1, 0), Took: time.Hour, Err: io.EOF})
	l.add(workload.Call{Intended: time.Unix(2, 0), Took: time.Millisecond})
	if l.Between(0, 1) != (Latency{50_000, 99_000, 100_000}) || l.Between(2, 9) != (Latency{1, 1, 1}) || !math.IsNaN(l.Between(1, 1).P99) {
		t.Errorf("seconds: %v, %v, %v", l.Between(0, 0), l.Between(1, 1), l.Between(2, 2))
	}
}

func TestFailedOrRefusedCallSpoilsALoad(t *testing.T) {
	for _, result := range []workload.Result{{Failed: 1, LastFailure: io.EOF}, {Refused: 1}} {
		if _, err := Flawless(result, nil); err == nil {
			t.Errorf("%+v passes", result)
		}
	}
}

func TestDeletedFilesDoNotLessenWhatWasWritten(t *testing.T) {
	after := Files{"same": 100, "grown": 30, "new": 5}
	if got := after.BytesSince(Files{"same": 100, "grown": 10, "deleted": 1000}); got != 25 {
		t.Errorf("%v bytes, want 25", got)
	}
}

func TestProgramWithoutFaultsGetsNone(t *testing.T) {
	if _, err := (Program{path: os.Args[0]}).locate(true); err == nil || !strings.Contains(err.Error(), "-tags faults") {
		t.Errorf("got %v", err)
	}
}
