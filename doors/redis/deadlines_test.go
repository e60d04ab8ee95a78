package redis

import (
	"testing"
	"time"
)

func TestASharedDeadlineIsNeverLateAndHardlyEarly(t *testing.T) {
	var d deadlines
	start := time.Now().Add(time.Hour)
	for _, after := range []time.Duration{0, time.Millisecond, deadlineStep, deadlineStep + 1, -time.Second, deadlineStep + 2, time.Second} {
		wanted := start.Add(after)
		if got, _ := d.by(t.Context(), wanted).Deadline(); got.After(wanted) || wanted.Sub(got) > deadlineStep {
			t.Errorf("the deadline at %v is %v early", after, wanted.Sub(got))
		}
	}
	if first := d.by(t.Context(), start.Add(time.Second)); first != d.by(t.Context(), start.Add(time.Second+deadlineStep)) {
		t.Error("two deadlines within a step have a context each")
	}
}
