package catchup

import (
	"context"
	"encoding/xml"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/admin/workload"
	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// wave returns a stretch of 20 s whose calls take 2 ms. In second 15 they take slow, while a member
// writes a snapshot and the members wait for three quarters of their time.
func wave(phase string, slow time.Duration) *stretch {
	s := &stretch{phase: phase, length: 20 * time.Second, timeline: newTimeline(phase), snapshots: make([]int, 20), rate: 70_000}
	for i := range s.seconds() {
		call := workload.Call{Intended: s.timeline.start.Add(time.Duration(i) * time.Second), Took: 2 * time.Millisecond}
		sample := machineSecond{members: runQueue{running: 9, waiting: 1}}
		if i == 15 {
			call.Took = slow
			sample.members = runQueue{running: 1, waiting: 3}
			s.snapshots[i] = 1
		}
		s.timeline.add(call)
		s.machine = append(s.machine, sample)
	}
	return s
}

func threeRounds() *Tails {
	tails := &Tails{options: TailsOptions{Systems: []string{SystemBallast, SystemRedis}, Rounds: 3, Resync: 20 * time.Second}}
	for i, slow := range []time.Duration{3 * time.Second, 100 * time.Millisecond, 1200 * time.Millisecond} {
		resync := wave(PhaseResync, slow*3/2)
		resync.resyncs = []time.Duration{time.Second, 19 * time.Second, 21 * time.Second}
		tails.turns = append(tails.turns, &turn{system: SystemBallast, round: i + 1, stretches: []*stretch{wave(PhaseSteady, slow), resync}})
	}
	return tails
}

func TestTailsAreMediansOfRounds(t *testing.T) {
	var text strings.Builder
	if tails := threeRounds(); tails.WriteMarkdown(&text) != nil || tails.WriteSeconds(&text) != nil {
		t.Fatal("they were not written")
	}
	for _, want := range []string{
		"| three replicas: median and p99 | 2 and 1,200 ms | p99 at most 10 times the median: missed, 600.0 times |",
		"| p99 of the best and of the worst ten seconds | 2 and 1,200 ms |",
		"the longest call | 1,800 ms | at most twice the longest without them: met, 1.5 times |",
		"| resyncs finished in 20 s | 2 |",
		"| Ballast, steady: slow | 3 | 3 | 75 % |",
		"| Ballast, steady: others | 57 | 0 | 10 % |",
		"snapshot on 1",
	} {
		if !strings.Contains(text.String(), want) {
			t.Errorf("want %q in\n%s", want, &text)
		}
	}
	if strings.Contains(text.String(), "Redis") || strings.Contains(text.String(), "restart") {
		t.Errorf("what was not measured is in\n%s", &text)
	}
}

func TestPictureHasACurveForEachPhase(t *testing.T) {
	var text strings.Builder
	if err := threeRounds().WritePicture(&text, 1); err != nil {
		t.Fatal(err)
	}
	var svg struct {
		Texts  []string `xml:"text"`
		Curves []struct {
			Points string `xml:"points,attr"`
		} `xml:"polyline"`
	}
	if err := xml.Unmarshal([]byte(text.String()), &svg); err != nil {
		t.Fatal(err)
	}
	if len(svg.Curves) != 2 || len(strings.Fields(svg.Curves[0].Points)) != 20 || !slices.Contains(svg.Texts, "10 s") {
		t.Errorf("want two curves of 20 seconds on a scale up to 10 s in\n%s", &text)
	}
}

func TestSnapshotsAreMarkedInTheirSeconds(t *testing.T) {
	s := &stretch{timeline: newTimeline(""), snapshots: make([]int, 5)}
	ended := func(at, took time.Duration) map[string]any {
		return map[string]any{"@timestamp": s.timeline.start.Add(at).Format(time.RFC3339Nano), "took": float64(took)}
	}
	for _, member := range [][]map[string]any{
		{ended(-time.Second, time.Second), ended(2500*time.Millisecond, time.Second), ended(2900*time.Millisecond, time.Millisecond)},
		{ended(2100*time.Millisecond, time.Millisecond), ended(9*time.Second, 4500*time.Millisecond)},
	} {
		if err := s.markSnapshots(member); err != nil {
			t.Fatal(err)
		}
	}
	if want := []int{0, 1, 2, 0, 1}; !slices.Equal(s.snapshots, want) {
		t.Errorf("found %v, want %v", s.snapshots, want)
	}
}

func TestMissingRedisIsSkippedByName(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	tails, err := RunTails(t.Context(), TailsOptions{Systems: []string{SystemRedis}, Phases: []string{PhaseSteady}, Rounds: 1})
	var text strings.Builder
	if err != nil || tails.WriteMarkdown(&text) != nil || !strings.Contains(text.String(), "Redis is skipped: there is no redis-server") {
		t.Errorf("%v\n%s", err, &text)
	}
}

// submitFunc is a target.
type submitFunc func([]*ballastv1.Operation) (refused int, err error)

func (f submitFunc) Submit(_ context.Context, ops []*ballastv1.Operation) (int, error) { return f(ops) }

// A call without a latency would otherwise hide the slowest one.
func TestAFailedOrRefusedCallEndsAStretch(t *testing.T) {
	config := (&rig{Options: Options{Accounts: 2}}).loadConfig("test")
	for want, target := range map[string]submitFunc{
		"a call failed": func([]*ballastv1.Operation) (int, error) { return 0, io.EOF },
		"were refused":  func([]*ballastv1.Operation) (int, error) { return 1, nil },
	} {
		s := &stretch{timeline: newTimeline("")}
		if err := s.call(t.Context(), config, target); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("found %v, want %q", err, want)
		}
	}
}

func TestPrepaidCallsCaptureEarlierHolds(t *testing.T) {
	var holds, captured []string
	target := &prepaidTarget{Target: submitFunc(func(ops []*ballastv1.Operation) (int, error) {
		for _, op := range ops {
			if op.GetCaptureHold() == nil {
				holds = append(holds, op.GetId())
			} else {
				captured = append(captured, op.GetCaptureHold().GetHold())
			}
		}
		return 0, nil
	})}
	for range 4 {
		if _, err := target.Submit(t.Context(), slices.Repeat([]*ballastv1.Operation{client.NewCredit("key", 1)}, 50)); err != nil {
			t.Fatal(err)
		}
	}
	if len(holds) != 125 || !slices.Equal(captured, holds[:75]) {
		t.Errorf("%d holds and %d captures, want 125 and those of the first 75", len(holds), len(captured))
	}
}

func TestFallingBehindMeetsNoGoal(t *testing.T) {
	tails := threeRounds()
	tails.options.Rate = 100_000
	var text strings.Builder
	if err := tails.WriteMarkdown(&text); err != nil || strings.Contains(text.String(), ": met") {
		t.Errorf("at 70,000 of 100,000 a second: %v\n%s", err, &text)
	}
}
