package logstore

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/testing/long"
	"github.com/ballastdb/ballast/internal/vfs"
)

// sourceOf writes a log whose entries have these terms, from index 1 on, and damages those whose
// term is negative. Each term begins with a no-op, as a leader's does.
func sourceOf(t *testing.T, kind Kind, terms ...int) Source {
	t.Helper()
	dir, term := t.TempDir(), uint64(0)
	var logs []*raft.Log
	for i, signed := range terms {
		log := wide(uint64(max(signed, -signed)), uint64(i+1), uint64(i+1))[0]
		if log.Term != term {
			log.Type, term = raft.LogNoop, log.Term
		}
		logs = append(logs, log)
	}
	s := openTest(t, dir, kind)
	must(t, errors.Join(s.SetUint64([]byte(TermKey), term), s.StoreLogs(logs), s.Close()))
	for i, signed := range terms {
		if signed < 0 {
			flipInFiles(t, dir, fmt.Sprintf("<entry %d>", i+1), 2)
		}
	}
	r, err := Salvage(dir)
	must(t, err)
	t.Cleanup(func() { must(t, r.Close()) })
	return Source{Log: r}
}

// termsOf writes a joined log, and returns the terms of its entries as a member reads them.
func termsOf(t *testing.T, j *Joined, kind Kind) (terms []int) {
	t.Helper()
	dir := t.TempDir()
	must(t, j.Write(dir, kind, 9, nil, hclog.NewNullLogger()))
	s := openTest(t, dir, kind)
	defer s.Close()
	for log, err := range s.entries(s.bounds()) {
		must(t, err)
		terms = append(terms, int(log.Term))
	}
	return terms
}

func TestJoinRespectsLogMatching(t *testing.T) {
	long.Test(t)
	smallSegments(t)
	for name, c := range map[string]struct {
		logs     [][]int
		snapshot location // of the first member
		applied  uint64   // of the last member
		want     []int
		covered  int
	}{
		"each lacks another entry":      {logs: [][]int{{1, -1, 1, 1}, {1, 1, -1, 1}, {1, 1, 1, -1}}, want: []int{1, 1, 1, 1}, covered: 3},
		"a longer log of an older term": {logs: [][]int{{1, 1, 1, 1, 1}, {1, -2, 2}, {1, 2, -2}}, want: []int{1, 2, 2}, covered: 3},
		"a stale entry fills no gap":    {logs: [][]int{{1, 1, 1}, {1, -2, 2}, {1, -2, 2}}, want: []int{1}},
		"nor one before a later term":   {logs: [][]int{{1, 1}, {1, -2, 3}, {1, -2, 3}}, want: []int{1}},
		"the end of the term before":    {logs: [][]int{{1, 1}, {1, -1, 2}, {1, -1, 2}}, want: []int{1, 1, 2}, covered: 3},
		"an entry that was applied":     {logs: [][]int{{1, -1, 3}, {1, -1, 3}, {1, 1}}, applied: 2, want: []int{1, 1, 3}, covered: 3},
		"a gap in an uncommitted tail":  {logs: [][]int{{1, 1, -1, 1}, {1, 1}, {-1, 1}}, want: []int{1, 1}, covered: 2},
		"a last entry that no log has":  {logs: [][]int{{1, 1, -1}, {1, 1, -1}, {1, 1}}, want: []int{1, 1}, covered: 1},
		"a gap that a snapshot covers": {
			logs: [][]int{{1, -1, 1, -1}, {1, -1, 1, 1}}, snapshot: location{index: 2, term: 1}, want: []int{1, 1}, covered: 2,
		},
		"a log that a snapshot overrules": {
			logs: [][]int{{1, 2, 2}, {1, 3, 3, 3}}, snapshot: location{index: 2, term: 2}, want: []int{1, 2, 2}, covered: 1,
		},
	} {
		t.Run(name, func(t *testing.T) {
			eachKind(t, func(t *testing.T, kind Kind) {
				var sources []Source
				for _, terms := range c.logs {
					sources = append(sources, sourceOf(t, kind, terms...))
				}
				sources[0].SnapshotIndex = c.snapshot.index
				sources[0].SnapshotTerm = c.snapshot.term
				sources[len(sources)-1].Applied = c.applied
				j, err := Join(sources)
				must(t, err)
				covered := len(slices.DeleteFunc(slices.Clone(sources), func(s Source) bool { return !j.Covers(s) }))
				if got := termsOf(t, j, kind); !slices.Equal(got, c.want) || covered != c.covered {
					t.Errorf("the joined log has the terms %v, and covers %d logs", got, covered)
				}
			})
		})
	}
}

// Seeded elections and replication make three logs, which are then damaged at random.
func TestJoinIsALeadersLogAndKnowsWhenItIsWhole(t *testing.T) {
	long.Test(t)
	smallSegments(t)
	for seed := range vfs.Seeds(40) {
		rng := rand.New(rand.NewPCG(seed, 0))
		logs := [][]int{{1}, {1}, {1}}
		led := [][]int{{1}}
		committed := []int{1}
		for term := 2; term < 7; term++ {
			pair := rng.Perm(3)[:2]
			leader := slices.MaxFunc(pair, func(a, b int) int {
				return slices.Compare([]int{logs[a][len(logs[a])-1], len(logs[a])}, []int{logs[b][len(logs[b])-1], len(logs[b])})
			})
			before := len(logs[leader])
			logs[leader] = slices.Concat(logs[leader], slices.Repeat([]int{term}, rng.IntN(4)))
			led = append(led, logs[leader])
			for i := range logs {
				if sent := before + rng.IntN(len(logs[leader])-before+1); i != leader && sent > before {
					logs[i] = logs[leader][:sent]
					committed = slices.MaxFunc([][]int{committed, logs[i]}, func(a, b []int) int { return len(a) - len(b) })
				}
			}
		}
		var sources []Source
		for _, log := range logs {
			damaged := slices.Clone(log)
			for range rng.IntN(4) {
				at := rng.IntN(len(log))
				damaged[at] = -log[at]
			}
			sources = append(sources, sourceOf(t, WAL, damaged...))
		}
		j, err := Join(sources)
		must(t, err)
		got := termsOf(t, j, WAL)
		begins := func(log, prefix []int) bool {
			return len(prefix) <= len(log) && slices.Equal(log[:len(prefix)], prefix)
		}
		whole := len(slices.DeleteFunc(sources, func(s Source) bool { return !j.Covers(s) })) >= 2
		if !slices.ContainsFunc(led, func(log []int) bool { return begins(log, got) }) || whole && !begins(got, committed) {
			t.Errorf("seed %d: %v were joined to %v (whole: %v), and %v is committed", seed, logs, got, whole, committed)
		}
	}
}

// A leader on a disk that was rolled back has committed other entries than the first member.
func TestJoinRefusesTwoHistories(t *testing.T) {
	smallSegments(t)
	kept, later := sourceOf(t, WAL, 1, 1, 1), sourceOf(t, WAL, 1, 2, 2, 2)
	kept.Applied, later.Applied = 3, 4
	for _, sources := range [][]Source{{kept, later}, {later, kept}} {
		if j, err := Join(sources); err == nil {
			t.Errorf("they were joined to the terms %v", termsOf(t, j, WAL))
		}
	}
}
