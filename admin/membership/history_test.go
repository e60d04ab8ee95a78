package membership

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func hole() *ballastv1.JournalStatus {
	return &ballastv1.JournalStatus{Holes: 1, MissingEntries: 50, Missing: []*ballastv1.EntryRange{{First: 1, Last: 50}}}
}

// The old member stays until its history is copied. A dead one goes at once, and the command waits
// afterwards.
func TestReplaceWaitsForTheHistory(t *testing.T) {
	for _, dead := range []bool{false, true} {
		c := newCluster(place("node-4/y", "4", 0))
		c.nodes["o:4"].Journal = hole()
		if dead {
			delete(c.nodes, "o:2")
		}
		told := 0
		_, err := Replace(t.Context(), c, "node-2", "o:4", false, func(text string) {
			if !strings.Contains(text, "node-4 lacks 50 entries") {
				return
			}
			told++
			if told == 3 {
				c.done = append(c.done, "copied")
				c.nodes["o:4"].Journal = nil
			}
		})
		want := []string{"add node-4/y", "copied", "remove node-2"}
		if dead {
			slices.Reverse(want[1:])
		}
		if err != nil || !slices.Equal(c.done, want) {
			t.Errorf("%v: did %q, want %q", err, c.done, want)
		}
	}
}

func TestAddDoesNotSucceedBeforeTheHistoryIsThere(t *testing.T) {
	c := newCluster(place("node-4/y", "4", 0))
	c.nodes["o:4"].Journal = hole()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	_, err := Add(ctx, c, "o:4", false, func(text string) {
		if strings.Contains(text, "lacks") {
			cancel()
		}
	})
	if err == nil || !strings.Contains(err.Error(), "Do not remove any other member or disk") {
		t.Errorf("it ended with %v", err)
	}
}

func TestAddDoesNotWaitForHistoryThatNoMemberHas(t *testing.T) {
	for _, stay := range []bool{false, true} {
		c := newCluster(place("node-4/y", "4", 0))
		for _, s := range c.nodes {
			s.Journal = hole()
			s.Phase = ballastv1.Phase_PHASE_BACKFILLING_JOURNAL
		}
		var last string
		_, err := Add(t.Context(), c, "o:4", stay, func(text string) { last = text })
		if err != nil || !strings.Contains(last, "history that no member has") {
			t.Errorf("it ended with %v after %q", err, last)
		}
	}
}

func TestAWaitThatEndsSaysWhetherTheCopyAdvanced(t *testing.T) {
	for step := range uint64(2) {
		c := newCluster(place("node-4/y", "4", 0))
		c.nodes["o:4"].Journal = hole()
		ctx, cancel := context.WithCancel(t.Context())
		told := 0
		_, err := Replace(ctx, c, "node-2", "o:4", false, func(text string) {
			if strings.Contains(text, "lacks") {
				c.nodes["o:4"].Journal.MissingEntries -= step
				told++
			}
			if told == 2 {
				cancel()
			}
		})
		cancel()
		if err == nil || errors.Is(err, ErrCopying) != (step > 0) {
			t.Errorf("with steps of %d it ended with %v", step, err)
		}
	}
}
