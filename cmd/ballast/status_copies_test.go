package main

import (
	"strings"
	"testing"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestStatusFailsIfHistoryHasNoCopy(t *testing.T) {
	f, s := start(t)
	for _, c := range []struct {
		missing    []*ballastv1.EntryRange
		code       int
		text, json string
	}{
		{nil, cli.ExitDone, "copies of the history: 1", `"history_copies": 1`},
		{[]*ballastv1.EntryRange{{First: 1, Last: 50}}, cli.ExitFailed, "no member that answers has entries 1 to 50", `"last": 50`},
	} {
		answer := soleLeader("a")
		answer.JournalLength = 100
		answer.Journal = &ballastv1.JournalStatus{Missing: c.missing}
		f.mu.Lock()
		f.status = answer
		f.mu.Unlock()
		if r := s.run("status"); r.code != c.code || !strings.Contains(r.out+r.err, c.text) {
			t.Errorf("want %d and %q: %+v", c.code, c.text, r)
		}
		if r := s.run("status", "-o", "json"); r.code != c.code || !strings.Contains(r.out, c.json) {
			t.Errorf("want %d and %q: %+v", c.code, c.json, r)
		}
	}
}
